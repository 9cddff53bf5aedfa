//! The front end's one line about a slow or failed order names the fault.
//!
//! A fault makes its stage last a certain time at least. A busy machine can make any other stage longer still, so a
//! test orders under a lasting fault until a line blames that.

use std::time::Duration;

use anyhow::{Context, ensure};
use futures::future::join_all;
use serde_json::Value;
use tests::{Client, Options, Request, TestCluster, disk::Disk, eventually, net::Link, shop::Shop};

const ORDER: &str = r#"{"lines": [{"item_number": 1, "quantity": 1}], "customer": "lovelace"}"#;
const SYNC: Duration = Duration::from_millis(400);
const ONE_WAY: Duration = Duration::from_millis(150);

async fn start(name: &str, options: Options) -> (TestCluster, Disk) {
    let options = options.steady().set("log_format", "'json'");
    let prepare = |cluster: &TestCluster| Disk::prepare(cluster).expect("the disk layer");
    let (cluster, disk) = TestCluster::start_after(name, options, prepare).await;
    Shop::new(&cluster).order_with_retries("first", 1).await;
    (cluster, disk)
}

/// Orders, and finds the line by the request id of the response.
async fn line_of_an_order(cluster: &TestCluster) -> Value {
    let response = Client::new().send(Request::post(cluster.front() + "/v1/orders", ORDER)).await;
    let id = response.header("x-request-id").expect("a request id");
    cluster.wait_for_log("frontend-1", id).await;
    let line = eventually("the line is complete", || async {
        let log = cluster.log("frontend-1");
        anyhow::Ok(serde_json::from_str::<Value>(log.lines().find(|line| line.contains(id)).context("no line")?)?)
    })
    .await;
    let text = line.to_string();
    cluster.say(&text);
    let key = response.header("idempotency-key").expect("a key");
    assert!(!text.contains(key) && !text.contains("lovelace"), "{line}");
    assert_eq!(line["order"], key[key.len() - 8..]);
    assert_eq!(line["status"], response.status);
    let stages = line.as_object().unwrap().keys().filter(|name| name.ends_with("_ms"));
    let sum: Duration = stages.map(|name| time(&line, name)).sum();
    // Each stage is rounded down.
    assert!(sum.abs_diff(time(&line, "ms")) < Duration::from_millis(20), "{line}");
    line
}

async fn line_that_blames(cluster: &TestCluster, cause: &str) -> Value {
    eventually(cause, || async {
        let line = line_of_an_order(cluster).await;
        ensure!(line["cause"] == cause, "{line}");
        Ok(line)
    })
    .await
}

fn time(line: &Value, field: &str) -> Duration {
    Duration::from_millis(line[field].as_u64().unwrap_or(0))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_line_tells_a_distant_leader_slow_disks_and_an_election_apart() {
    let (cluster, disk) = start("slow-orders", Options::new().proxied()).await;
    let leader = cluster.leader().await;

    for node in cluster.cluster.nodes().iter().filter(|node| **node != leader) {
        cluster.net().set_both(node, &leader, Link { latency: ONE_WAY, ..Link::default() });
    }
    let line = line_that_blames(&cluster, "network").await;
    assert!(time(&line, "leader_network_ms") >= ONE_WAY * 2, "{line}");
    assert_eq!(line["leader"], leader);
    cluster.net().heal();

    // To the leader, the followers' disks look like distance.
    cluster.followers().await.iter().for_each(|node| disk.slow(node, SYNC));
    line_that_blames(&cluster, "disk").await;
    cluster.catalogs().iter().for_each(|node| disk.slow(node, SYNC));
    let line = line_that_blames(&cluster, "disk").await;
    assert!(time(&line, "sync_ms") >= SYNC / 2, "{line}");
    cluster.catalogs().iter().for_each(|node| disk.heal(node));

    cluster.pause("leader").await;
    let line = line_of_an_order(&cluster).await;
    assert_eq!(line["cause"], "election", "{line}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_line_tells_a_full_queue_from_a_timeout_on_a_hung_disk() {
    let (cluster, disk) = start("full-queue", Options::single().set("queue", 1).set("deadline_ms", 1_500)).await;
    disk.hang_syncs("catalog-1", true);
    let line = line_that_blames(&cluster, "disk").await;
    assert_eq!(line["problem"], "outcome-unknown");
    assert_eq!(line["order_server"], "order-1");

    let lines = join_all((0..4).map(|_| line_of_an_order(&cluster))).await;
    let line = lines.iter().find(|line| line["problem"] == "overloaded").expect("two orders fit at most");
    assert_eq!(line["cause"], "queue-full");
    assert_eq!(line["full_queue"], "queue");
    disk.heal("catalog-1");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_timeout_without_a_majority_is_not_blamed_on_the_disk() {
    let (cluster, _disk) = start("no-majority", Options::new().set("deadline_ms", 1_500)).await;
    for follower in cluster.followers().await {
        cluster.pause(&follower).await;
    }
    eventually("the line blames the lost majority", || async {
        let line = line_of_an_order(&cluster).await;
        // After an election timeout the leader takes no more entries.
        ensure!(line["cause"] == "no-quorum" || line["cause"] == "leader-unavailable", "{line}");
        Ok(())
    })
    .await;
}
