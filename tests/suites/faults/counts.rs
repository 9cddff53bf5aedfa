//! Stock counts and replaced holds while customers hold and buy, and leaders are killed.

use std::time::Duration;

use tests::{
    Options, TestCluster,
    trial::{HELD, ITEMS, Trial, items_csv},
    workload::selling::Selling,
};
use tokio::time::sleep;

/// How long the load runs before and after each kill.
const LOAD: Duration = Duration::from_millis(1500);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn counts_under_holds_never_oversell_while_leaders_are_killed() {
    let options = Options::new().frontends(2).items_csv(items_csv(&[&ITEMS[..], &HELD].concat()));
    let cluster = TestCluster::start("counts", options).await;
    let mut trial = Trial::begin_with(cluster, 1, 2, false, Some(Selling::SHORT)).await.expect("a cluster that serves");
    for _ in 0..2 {
        sleep(LOAD).await;
        let killed = trial.cluster.kill("leader").await;
        sleep(LOAD).await;
        trial.cluster.restart(&killed).await;
    }
    trial.faults_ended().await;
    let (cluster, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    let violations: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(violations.is_empty(), "promises were broken:\n{}", violations.join("\n"));
    let checked = &report.selling_checked;
    cluster.say(&format!("checked: {checked:?}"));
    assert!(checked["counts"] > 0 && checked["replaced"] > 0, "nothing was counted or replaced");
}
