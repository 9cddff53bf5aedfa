//! Wall clocks that jump. The time in an order depends on them, and no hold ends early.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::json;
use tests::{
    Options, TestCluster,
    disk::Disk,
    eventually,
    shop::Shop,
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
    trial.faults_ended().await;
    let (cluster, _, report) = trial.judge().await.expect("a cluster at rest can be read");
    let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
    assert_eq!(cluster.status(&cluster.leader().await).await.term, term, "no election");
}

/// The jumps above may be over before a majority has agreed on them. Here each lasts until the store has followed it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hold_outlasts_jumps_of_all_clocks_beyond_its_end() {
    let (cluster, disk) = TestCluster::start_after("clock-hold", Options::new().steady(), Disk::prepare).await;
    let (disk, shop) = (disk.expect("the layer can be compiled"), Shop::new(&cluster));
    let (held, sold) = (shop.own_item(1, 1).await.number, shop.own_item(1, 1_000_000).await.number);
    shop.post("/v1/holds", json!({"lines": [{"item_number": held, "quantity": 1}], "seconds": 600})).await.expect(201);
    for off in [HOUR_MS, -HOUR_MS, 0] {
        cluster.catalogs().iter().for_each(|node| disk.shift_clock(node, off));
        eventually("an order has the new time", || async {
            let order = shop.order_with_retries(&rand::random::<u64>().to_string(), sold).await;
            let time: Timestamp = order["time"].as_str().unwrap().parse().unwrap();
            let error_ms = time.as_millisecond() - Timestamp::now().as_millisecond() - off;
            (error_ms.abs() < HOUR_MS / 2).then_some(()).ok_or(time)
        })
        .await;
        assert_eq!(shop.stock(held).await, 0, "the hold ended when the clocks jumped to {off:+} ms");
    }
}
