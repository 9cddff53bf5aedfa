//! The journal, erasures, limited sales, kits, the warehouse and webhooks across restarts and snapshots.

use std::time::Duration;

use tests::{
    Options, TIMEOUT, TestCluster,
    history::reports::OfficeHistory,
    net::Link,
    office::Partner,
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
    for check in [
        "journal_once",
        "erasure",
        "opening",
        "durability",
        "parts_conserved",
        "kit_quantity",
        "kit_freshness",
        "net_sales",
    ] {
        assert!(report.selling_checked.get(check) > Some(&0), "{check} found nothing to look at");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_warehouse_survives_restarts() {
    let options = Options::new().frontends(2).items_csv(items_csv(&[&ITEMS[..], &HELD].concat()));
    let cluster = TestCluster::start("warehouse", options).await;
    let selling = Selling { customers: 1, rate: 10, sku_clients: 1, ..Selling::SHORT };
    let mut trial = Trial::begin_with(cluster, 1, 1, false, Some(selling)).await.expect("a cluster that serves");
    trial.start_office(1, 1);
    trial.office.as_mut().expect("it was started").open_warehouse();
    let steps = |seen: &OfficeHistory| seen.shifts.values().map(Vec::len).sum::<usize>();
    wait_until(&trial, "200 steps", |seen| steps(seen) >= 200).await;
    trial.cluster.ctl(&["snapshot"]).await;
    trial.cluster.kill_at_once(&trial.cluster.catalogs());
    trial.cluster.start_all().await.expect("all replicas start again");
    wait_until(&trial, "400 steps", |seen| steps(seen) >= 400 && seen.chores.len().min(seen.trades.len()) >= 300).await;
    trial.faults_ended().await;
    let (cluster, history, report) = trial.judge().await.expect("a cluster at rest can be read");
    let violations: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(violations.is_empty(), "promises were broken:\n{}", violations.join("\n"));
    let questions = &history.office.questions;
    cluster.say(&format!("careless clients were asked: {questions:?}"));
    assert!(questions.contains_key("condition-needed") && questions.len() > 1, "{questions:?}");
    for check in [
        "never_negative",
        "location_sums",
        "one_state",
        "shelf_count",
        "true_shortage",
        "physical_units",
        "true_record",
        "who_waits",
        "net_sales",
    ] {
        assert!(report.selling_checked.get(check) > Some(&0), "{check} found nothing to look at");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_system_misses_nothing_when_it_and_the_leader_fail() {
    let partner = Partner::start(1).await;
    let options = Options::new().frontends(2).items_csv(items_csv(&[&ITEMS[..], &HELD].concat()));
    let cluster = TestCluster::start("partner", options.webhooks_to(partner.address()).proxied()).await;
    // So that events reach the partner before this front end knows of them.
    let slow = Link { latency: Duration::from_millis(60), ..Link::default() };
    cluster.catalogs().iter().for_each(|catalog| cluster.net().set_both("frontend-2/watch", catalog, slow));
    let selling = Selling { customers: 1, rate: 10, sku_clients: 1, ..Selling::SHORT };
    let mut trial = Trial::begin_with(cluster, 1, 1, false, Some(selling)).await.expect("a cluster that serves");
    trial.start_office(1, 0);
    trial.office.as_mut().expect("it was started").connect(partner.clone());
    partner.set_failures(0.0);
    wait_until(&trial, "100 entries", |_| partner.counts().0 >= 100).await;
    partner.set_failures(1.0);
    // By the third attempt of each subscription, the leader has stored its position.
    wait_until(&trial, "six failures", |_| partner.counts().1 >= 6).await;
    let leader = trial.cluster.kill("leader").await;
    partner.set_failures(0.0);
    trial.cluster.restart(&leader).await;
    let before = partner.counts().0;
    wait_until(&trial, "100 more entries", |_| partner.counts().0 >= before + 100).await;
    trial.faults_ended().await;
    let (_, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    let violations: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(violations.is_empty(), "promises were broken:\n{}", violations.join("\n"));
    for check in ["webhooks", "mirror", "pushed_mirror", "told_is_known"] {
        assert!(report.selling_checked.get(check) > Some(&0), "{check} found nothing to look at");
    }
}
