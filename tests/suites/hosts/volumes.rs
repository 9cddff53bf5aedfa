//! The volumes and the published port of compose.yaml: no store is founded, lost or opened by accident.

use cluster_config::containers::Compose;
use tests::{eventually, shop::Shop};

use crate::project::Project;

const REPLICAS: [&str; 3] = ["catalog-1", "catalog-2", "catalog-3"];
const BACKUP: &str = "/var/lib/catalog-store/shop.backup";

/// Runs a replica's program once on its volume, as the manual does.
fn run(compose: &Compose, replica: &str, arguments: &[&str]) {
    compose.compose(&[&["run", "--rm", "-T", replica], arguments].concat()).unwrap();
}

async fn wait_for_log(compose: &Compose, service: &str, words: &str) {
    eventually(words, || async {
        let log = compose.log_end(service, 20).unwrap();
        log.contains(words).then_some(()).ok_or(log)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn empty_volumes_found_no_second_store_and_a_restore_can_be_undone() {
    let Some(project) = Project::new("volumes").await else { return };
    let compose = &project.compose;
    let stock = async || Shop::new(&project.up().await).stock(1).await;
    {
        let cluster = project.up().await;
        Shop::new(&cluster).buy(1).await.expect(200);
        compose.compose(&["exec", "-T", "catalog-1", "catalogctl", "backup", BACKUP]).unwrap();
        Shop::new(&cluster).buy(1).await.expect(200);
    }
    compose.down(false).unwrap();
    for replica in REPLICAS {
        run(compose, replica, &["--set-aside", "restore-1"]);
    }
    compose.up(&REPLICAS).unwrap();
    wait_for_log(compose, "catalog-1", "no new store is founded without permission").await;

    compose.down(false).unwrap();
    run(compose, "catalog-1", &["--restore", BACKUP]);
    assert_eq!(stock().await, 99);

    compose.down(false).unwrap();
    for replica in REPLICAS {
        run(compose, replica, &["--set-aside", "undo-1", "--put-back", "restore-1"]);
    }
    assert_eq!(stock().await, 98);
}
