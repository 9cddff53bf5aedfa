//! The journal, erasures and limited sales across restarts and snapshots.

use tests::{
    Options, TIMEOUT, TestCluster,
    history::reports::OfficeHistory,
    trial::{HELD, ITEMS, Trial, items_csv},
    try_eventually,
    workload::selling::Selling,
};

async fn wait_until(trial: &Trial, what: &str, test: impl Fn(&OfficeHistory) -> bool) {
    let office = trial.office.as_ref().expect("it was started");
    let seen = try_eventually(what, 2 * TIMEOUT, || async { office.has_seen(&test).then_some(()).ok_or("not yet") });
    // The checks say better what went wrong.
    if let Err(error) = seen.await {
        trial.cluster.say(&error.to_string());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_journal_and_waiting_lists_survive_restarts() {
    let options = Options::new().frontends(2).items_csv(items_csv(&[&ITEMS[..], &HELD].concat()));
    let cluster = TestCluster::start("office", options).await;
    let selling = Selling { customers: 2, rate: 40, sku_clients: 1, ..Selling::SHORT };
    let mut trial = Trial::begin_with(cluster, 1, 1, false, Some(selling)).await.expect("a cluster that serves");
    trial.start_office(1, 1);
    wait_until(&trial, "two sales and an erasure", |seen| seen.sales.len() >= 2 && !seen.erased.is_empty()).await;
    for node in trial.cluster.catalogs() {
        trial.cluster.kill(&node).await;
    }
    trial.cluster.start_all().await.expect("all replicas start again");
    wait_until(&trial, "two more sales", |seen| seen.sales.len() >= 4).await;
    trial.faults_ended().await;
    let (cluster, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    let violations: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(violations.is_empty(), "promises were broken:\n{}", violations.join("\n"));
    cluster.say(&format!("checked: {:?}", report.selling_checked));
    for check in ["journal_once", "erasure", "opening", "durability"] {
        assert!(report.selling_checked.get(check) > Some(&0), "{check} found nothing to look at");
    }
}
