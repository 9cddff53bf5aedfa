//! Orders by SKU while SKUs move and tracking is switched, across restarts and snapshots.

use std::time::Duration;

use tests::{
    Options, TestCluster, eventually,
    history::skus::SkuOutcome,
    trial::{HELD, ITEMS, Trial, items_csv},
    workload::selling::Selling,
};
use tokio::time::sleep;

/// How long the load runs before and after the restarts.
const LOAD: Duration = Duration::from_secs(2);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn skus_and_untracked_items_survive_restarts_and_snapshots() {
    let options = Options::new()
        .frontends(2)
        .raft("snapshot_entries", 100)
        .raft("log_kept_entries", 20)
        .items_csv(items_csv(&[&ITEMS[..], &HELD].concat()));
    let (cluster, selling) =
        (TestCluster::start("skus", options).await, Selling { customers: 2, rate: 20, ..Selling::SHORT });
    let mut trial = Trial::begin_with(cluster, 1, 1, false, Some(selling)).await.expect("a cluster that serves");
    let cluster = &trial.cluster;
    sleep(LOAD).await;
    let behind = cluster.kill("leader").await;
    let leader = cluster.leader().await;
    let missed = cluster.status(&leader).await.last_log + 10;
    eventually("the log is too short for the killed replica", || async {
        let purged = cluster.status(&leader).await.purged;
        (purged > missed).then_some(()).ok_or(purged)
    })
    .await;
    cluster.restart(&behind).await;
    for node in cluster.catalogs() {
        cluster.kill(&node).await;
        cluster.restart(&node).await;
    }
    sleep(LOAD).await;
    trial.faults_ended().await;
    let (cluster, history, report) = trial.judge().await.expect("a cluster at rest can be read");
    let violations: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(violations.is_empty(), "promises were broken:\n{}", violations.join("\n"));
    cluster.say(&format!("checked: {}", report.selling_checked["skus"]));
    assert!(history.sku_writes.iter().any(|write| matches!(write.decision, Some((_, SkuOutcome::Sold(..))))));
}
