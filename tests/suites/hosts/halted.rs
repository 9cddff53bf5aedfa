//! A bug in the rules under Compose. `tests/suites/e2e/failed_entries.rs` has the other cases, with local processes.

use std::{fs, process::Command};

use serde_json::json;
use tests::{eventually, shop::Shop};

use crate::project::{Project, repository};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn halted_containers_stay_up_and_advise_steps_that_containers_have() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("deploy")).unwrap();
    fs::copy(repository().join("deploy/compose.toml"), folder.path().join("deploy/compose.toml")).unwrap();
    let fixed = fs::read_to_string(repository().join("compose.yaml")).unwrap();
    let file = folder.path().join("compose.yaml");
    fs::write(&file, fixed.replace("environment: {", "environment: {CATALOG_TEST_PLANTED_BUG: 'order:unlucky', "))
        .unwrap();
    let Some(project) = Project::of_file("halted", &file).await else { return };
    let cluster = project.up().await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 10).await.number;
    let order = json!({"lines": [{"item_number": item, "quantity": 1}], "customer": "unlucky"});
    shop.post_under("first", "frontend-1", "/v1/orders", order.clone()).await.expect(503);

    let replica = project.compose.id("catalog-2").unwrap();
    let status = eventually("status advises a rescue", || async {
        let status = docker(&["exec", &replica, "catalogctl", "status"]);
        if status.contains("a rescue by hand") { Ok(status) } else { Err(status) }
    })
    .await;
    let advice = Vec::from_iter(status.lines().filter(|line| line.contains("halted at entry")));
    assert!(!advice.is_empty() && !advice.concat().contains("cluster-config"), "{status}");
    for node in cluster.catalogs() {
        let container = project.compose.id(&node).unwrap();
        assert_eq!(docker(&["inspect", "--format", "{{.RestartCount}}", &container]).trim(), "0", "{node}");
    }
    drop(cluster);

    fs::write(&file, fixed).unwrap();
    let cluster = project.up().await;
    let shop = Shop::new(&cluster);
    shop.post_under("first", "frontend-1", "/v1/orders", order).await.expect(201);
    assert_eq!(shop.stock(item).await, 9);
    cluster.wait_equal_hashes().await;
}

/// Returns standard output and standard error, whatever the exit status.
fn docker(arguments: &[&str]) -> String {
    let output = Command::new("docker").args(arguments).output().unwrap();
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}
