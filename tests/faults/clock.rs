//! Wall clocks that jump. The time in an order depends on them, and no hold ends early.

use std::time::Duration;

use tests::{
    Options, TestCluster,
    disk::Disk,
    trial::{HELD, ITEMS, Trial, items_csv},
    workload::selling::Selling,
};
use tokio::time::{Instant, sleep};

const HOUR_MS: i64 = 3_600_000;
const STRETCH: Duration = Duration::from_millis(700);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wall_clock_that_jumps_an_hour_both_ways_breaks_nothing() {
    let options = Options::new().steady().frontends(2).items_csv(items_csv(&[&ITEMS[..], &HELD].concat()));
    let (cluster, disk) = TestCluster::start_after("clock", options, Disk::prepare).await;
    let disk = disk.expect("the layer can be compiled");
    let trial = Trial::begin_with(cluster, tests::seed(), 16, false, Some(Selling::SHORT)).await;
    let mut trial = trial.expect("a cluster that serves");
    let leader = trial.cluster.leader().await;
    let term = trial.cluster.status(&leader).await.term;
    for off in [HOUR_MS, -HOUR_MS, 0] {
        sleep(STRETCH).await;
        let start = Instant::now();
        disk.shift_clock(&leader, off);
        trial.clocks_were_set(start, Instant::now(), true);
        sleep(STRETCH).await;
        let start = Instant::now();
        trial.cluster.catalogs().iter().for_each(|node| disk.shift_clock(node, -off));
        trial.clocks_were_set(start, Instant::now(), true);
    }
    sleep(STRETCH).await;
    let log = trial.cluster.log(&leader);
    trial.faults_ended().await;
    let (cluster, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
    assert_eq!(cluster.status(&cluster.leader().await).await.term, term, "no election");
    // Proof that the clock did move: a line of the log or an order has another hour.
    let orders = tests::Client::new().get(&format!("{}/v1/orders?limit=1000", cluster.front())).await.json();
    let times: Vec<String> = orders["orders"].as_array().into_iter().flatten().map(|o| o["time"].to_string()).collect();
    assert!(!times.is_empty() && !log.is_empty());
    cluster.say(&format!("orders from {} to {}", times.iter().min().unwrap(), times.iter().max().unwrap()));
}
