//! Commands for operators: status, leader change, snapshots.

use serde_json::{Value, json};
use tests::{Options, TestCluster, eventually};

use crate::ctl;

fn names(servers: &Value) -> Vec<&str> {
    servers.as_array().expect("servers").iter().filter_map(|server| server["node"].as_str()).collect()
}

fn server<'a>(servers: &'a Value, node: &str) -> &'a Value {
    servers.as_array().expect("servers").iter().find(|server| server["node"] == node).expect("the server")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operators_see_the_cluster_change_its_leader_and_build_snapshots() {
    let cluster = TestCluster::start("ctl-operating", Options::new().steady()).await;
    ctl(&cluster, &["buy", "1"]).await.expect(0);
    let leader = cluster.leader().await;
    let seen = ctl(&cluster, &["status", "-o", "json"]).await.expect(0).document();
    let all = ["catalog-1", "catalog-2", "catalog-3", "order-1", "order-2", "frontend-1"];
    assert_eq!(names(&seen), all);
    for node in all {
        assert_eq!(server(&seen, node)["state"], "up", "{seen}");
    }
    assert_eq!(server(&seen, &leader)["role"], "leader");
    let verdict = ctl(&cluster, &["status", "--production", "-o", "json"]).await.expect(1).out;
    for gap in ["no TLS", "no archive", "all replicas on one host", "a single front end"] {
        assert!(verdict.contains(gap), "{verdict}");
    }
    // One address is enough to find the whole cluster.
    let front = cluster.cluster.address("frontend-1").expect("an address").to_owned();
    let by_address = {
        let program = tests::cluster::binaries().expect("programs").join("catalogctl");
        let output = std::process::Command::new(program).args(["-a", &front, "-o", "json", "status"]).output();
        serde_json::from_slice::<Value>(&output.expect("it runs").stdout).expect("JSON")
    };
    assert_eq!(names(&by_address), all);

    let to = cluster.followers().await.remove(0);
    let told = ctl(&cluster, &["transfer-leader", &to, "-o", "json"]).await.expect(0).document();
    assert_eq!(told, json!({"leader": to}));
    assert_eq!(cluster.leader().await, to);
    let told = ctl(&cluster, &["transfer-leader"]).await.expect(0).out;
    assert!(told.ends_with(" leads now\n") && !told.starts_with(&to), "{told}");
    let run = ctl(&cluster, &["transfer-leader", "catalog-9"]).await.expect(2);
    assert!(run.err.contains("catalog-1, catalog-2, catalog-3"), "{run:?}");

    let built = ctl(&cluster, &["snapshot", "-o", "json"]).await.expect(0).json();
    assert_eq!(built.len(), 3, "{built:?}");
    for built in &built {
        let node = built["node"].as_str().expect("a name");
        assert!(built["snapshot"].as_u64() > Some(0), "{built}");
        assert_eq!(Some(cluster.status(node).await.snapshot), built["snapshot"].as_u64());
    }
    assert!(ctl(&cluster, &["snapshot", "catalog-2"]).await.expect(0).out.contains("catalog-2: "));

    let follower = cluster.followers().await.remove(0);
    cluster.kill(&follower).await;
    let run = ctl(&cluster, &["snapshot", &follower, "--timeout", "1"]).await.expect(3);
    assert!(run.err.contains("catalogctl status"), "{run:?}");
    ctl(&cluster, &["transfer-leader", &follower, "--timeout", "30"]).await.expect(1);
    // The front end notices a moment later.
    eventually("it is seen to be down", || async {
        let seen = ctl(&cluster, &["status", "-o", "json"]).await.expect(0).document();
        if server(&seen, &follower)["state"] == "down" { Ok(()) } else { Err(seen) }
    })
    .await;
    let table = ctl(&cluster, &["status"]).await.expect(0).out;
    let line = table.lines().find(|line| line.starts_with(&follower)).expect("its line");
    assert!(line.contains("down"), "{table}");
    for node in cluster.cluster.nodes() {
        if node != follower {
            cluster.kill(&node).await;
        }
    }
    ctl(&cluster, &["status"]).await.expect(3);
    ctl(&cluster, &["transfer-leader", "--timeout", "1"]).await.expect(3);
}

/// `status` must fail if nothing can be bought, so that it differs from a healthy shop.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_says_when_nothing_can_be_bought() {
    let cluster = TestCluster::start("ctl-outage", Options::new()).await;
    let down = cluster.followers().await;
    cluster.kill_at_once(&down);
    let words = format!(
        "nothing can be bought: 2 of 3 catalogs are down, and 2 must be up; cluster-config up starts {}",
        down.join(", ")
    );
    // The front end notices a moment later.
    eventually("it says who is down", || async {
        let run = ctl(&cluster, &["status"]).await.expect(3);
        if run.err.contains(&words) && run.out.lines().count() >= 7 { Ok(()) } else { Err(format!("{run:?}")) }
    })
    .await;
    // The JSON document is the same in both cases.
    let run = ctl(&cluster, &["status", "-o", "json"]).await.expect(3);
    assert!(run.err.contains(&words), "{run:?}");
    assert_eq!(server(&run.document(), &down[0])["state"], "down");

    cluster.restart(&down[0]).await;
    ctl(&cluster, &["status"]).await.expect(0);
    cluster.kill_at_once(&["order-1".to_owned(), "order-2".to_owned()]);
    eventually("it says that no order server is up", || async {
        let run = ctl(&cluster, &["status"]).await;
        let is_said = run.err.contains("no order server is up; cluster-config up starts order-1, order-2");
        if is_said && run.status == Some(3) { Ok(()) } else { Err(format!("{run:?}")) }
    })
    .await;
}
