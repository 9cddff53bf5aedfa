//! Front ends and order servers that are cut from the catalogs.
//!
//! The load writes and reads through both front ends, so the freshness check sees each answer that is too old. The
//! tests make sure that there were such answers or refusals.

use anyhow::Context;
use tests::{
    Answer, Client, Request,
    checks::freshness::BOUND,
    history::{Operation, Outcome},
    observe,
    trial::judge,
    workload::buyer::Buyer,
};
use tokio::time::Instant;
use uuid::Uuid;

use super::*;

/// A default read at a front end, with any status.
async fn look(client: &Client, front: &str, item: u64) -> Answer {
    client.try_send(Request::get(format!("{front}/lookup/{item}"))).await.expect("an answer")
}

async fn hits_again(client: &Client, front: &str) {
    eventually("hits again", || async {
        let mut hits = false;
        for (item, _) in ITEMS {
            hits |= look(client, front, item).await.is_hit();
        }
        hits.then_some(()).context("none of the items is answered from the cache")
    })
    .await;
}

/// Only the stream of changes is cut. The cache may answer for one more second. After that, reads are linearizable.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_front_end_cut_from_its_stream_serves_nothing_stale() {
    let mut test = NetworkTest::begin("cut-stream", Options::new().frontends(2)).await;
    let client = Client::new();
    for how in CUTS {
        let cut_off = test.cluster().url("frontend-1");
        hits_again(&client, &cut_off).await;
        for catalog in test.cluster().catalogs() {
            test.net().set_both("frontend-1/watch", &catalog, Link::cut(how));
        }
        test.cluster().say(&format!("frontend-1 is cut from its stream: {how:?}"));
        let mut answers = Vec::new();
        for _ in 0..3 {
            test.run().await;
            answers.push(look(&client, &cut_off, ITEMS[0].0).await.status);
        }
        assert!(answers.contains(&200), "reads end although only the stream is cut: {answers:?}");
        test.heal();
        hits_again(&client, &cut_off).await;
    }
    test.buys("with the stream back").await;
    test.judge().await;
}

/// A front end reaches only a replica that was the leader and has been replaced. Its stream looks alive but proves
/// nothing. After the freshness bound the front end refuses reads.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_front_end_with_an_old_leader_serves_nothing_stale() {
    let test = NetworkTest::begin("deposed-stream", Options::new().frontends(2)).await;
    let client = Client::new();
    let (stranded, other) = (test.cluster().url("frontend-1"), test.cluster().url("frontend-2"));
    let old = test.cluster().leader().await;
    hits_again(&client, &stranded).await;
    test.net().part(&[old.clone(), "frontend-1".to_owned()], &test.others(&[&old]), Cut::Silent);
    test.cluster().say(&format!("frontend-1 sees {old} alone, which the others do not see"));
    test.other_leader(&old).await;
    eventually("the stranded front end refuses to read", || async {
        let answer = look(&client, &stranded, ITEMS[0].0).await;
        ensure!(answer.status == 503 && answer.header("retry-after").is_some(), "{answer:?}");
        Ok(())
    })
    .await;
    test.run().await;
    let elsewhere = look(&client, &other, ITEMS[0].0).await;
    assert_eq!(elsewhere.status, 200, "the other one sees the majority: {elsewhere:?}");
    test.heal();
    hits_again(&client, &stranded).await;
    test.judge().await;
}

/// One order server is cut from the catalogs, then the other from the front ends. Writes use the other server or are
/// refused. Reads continue.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cut_links_to_order_servers_lose_nothing() {
    let mut test = NetworkTest::begin("cut-orders", Options::new()).await;
    let client = Client::new();
    for how in CUTS {
        test.net().part(&["order-1".to_owned()], &test.cluster().catalogs(), how);
        test.cluster().say(&format!("order-1 is cut from the catalogs: {how:?}"));
        test.run().await;
        test.net().part(&["order-2".to_owned()], &[tests::net::ANYBODY.to_owned()], how);
        test.cluster().say(&format!("order-2 is cut from the front end: {how:?}"));
        test.run().await;
        let answer = look(&client, &test.cluster().front(), ITEMS[0].0).await;
        assert_eq!(answer.status, 200, "reads need no order server: {answer:?}");
        test.heal();
        test.buys("after that").await;
        test.run().await;
    }
    test.judge().await;
}

/// A front end that reaches no catalog for longer than the freshness bound refuses reads, although its cache is full.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_front_end_cut_from_all_catalogs_serves_nothing_stale() {
    let options = Options::new().frontends(2).proxied().set("deadline_ms", 1000);
    let cluster = TestCluster::start("cut-off", options).await;
    let (client, stranded) = (Client::new(), cluster.url("frontend-2"));
    hits_again(&client, &stranded).await;
    let before = look(&client, &stranded, 1).await.text();
    cluster.net().part(&["frontend-2".to_owned()], &cluster.catalogs(), Cut::Silent);
    let bought = client.get(&format!("{}/buy/1", cluster.front())).await;
    assert_eq!(bought.text(), "\"Record successfully bought\"");
    let acknowledged = Instant::now();
    // The bound is one second. A read within it may be answered a deadline later.
    let mut refused = 0;
    while acknowledged.elapsed() < Duration::from_secs(4) {
        let late = acknowledged.elapsed() > Duration::from_secs(1);
        let answer = look(&client, &stranded, 1).await;
        assert!(!late || answer.text() != before, "shown {:?} after it was sold: {answer:?}", acknowledged.elapsed());
        refused += usize::from(answer.status == 503);
        sleep(Duration::from_millis(50)).await;
    }
    assert!(refused > 0, "it never said that it could not know");
    cluster.net().heal();
    hits_again(&client, &stranded).await;
    assert_ne!(look(&client, &stranded, 1).await.text(), before);
}

/// This front end gets only reads, all from its cache, while its stream is cut. Writes and misses would tell it of
/// later revisions. Here only the freshness bound can close the cache.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_front_end_with_reads_only_serves_nothing_stale_without_its_stream() {
    const PAUSE: Duration = Duration::from_millis(50);
    let item = ITEMS[0].0;
    let options = Options::new().frontends(2).proxied().items_csv(items_csv(&ITEMS));
    let cluster = TestCluster::start("cut-reader", options).await;
    let client = Client::new();
    let before = observe::items(&client, &cluster.front()).await.expect("the stock before the first write");
    let fronts: Vec<String> = cluster.cluster.layout.frontends.iter().map(|node| node.listen.clone()).collect();
    let began = Instant::now();
    let mut reader = Buyer::new(fronts.clone(), 0, began);
    let mut writer = Buyer::new(fronts, 1, began);
    for how in CUTS {
        let cut_off = cluster.url("frontend-1");
        eventually("the item is in the cache", || async {
            look(&client, &cut_off, item).await.is_hit().then_some(()).context("no hit")
        })
        .await;
        for catalog in cluster.catalogs() {
            cluster.net().set_both("frontend-1/watch", &catalog, Link::cut(how));
        }
        cluster.say(&format!("frontend-1, which is only read from, is cut from its stream: {how:?}"));
        let (cut, reads) = (Instant::now(), reader.history.reads.len());
        while cut.elapsed() < 3 * BOUND {
            let mut write = writer.begin(Uuid::new_v4(), Operation::Buy(item));
            while !writer.send(&mut write).await && cut.elapsed() < tests::TIMEOUT {}
            writer.history.writes.push(write);
            reader.look(item, false).await;
            sleep(PAUSE).await;
        }
        let first = writer.history.writes.iter().filter(|write| write.start >= cut.duration_since(began));
        let first = first.filter(|write| matches!(write.outcome, Outcome::Ok(_))).map(|write| write.end).min();
        let due = first.expect("a buy while the stream is cut") + BOUND;
        let judged = reader.history.reads[reads..].iter().filter(|read| read.start > due).count();
        assert!(judged > 0, "no read was answered past the bound, though only the stream is cut");
        cluster.net().heal();
    }
    let mut history = reader.history;
    history.merge(writer.history);
    let report = judge(&cluster, &before, &history, began.elapsed()).await.expect("a cluster at rest can be read");
    let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
}
