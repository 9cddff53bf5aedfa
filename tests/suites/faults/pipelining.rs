//! What must hold while several batches and entries are in flight between distant machines. `simulate --zones` has the
//! times.

use std::{cell::Cell, time::Duration};

use anyhow::ensure;
use futures::future::{join, join_all};
use serde_json::{Value, json};
use tests::{
    Options, TestCluster, eventually,
    net::{Cut, Link},
    shop::Shop,
};
use tokio::time::sleep;

const ROUND_TRIP: Duration = Duration::from_millis(40);
const CLIENTS: u32 = 24;

fn zones() -> Options {
    Options::new().orders(3).frontends(3).proxied().set("threads", 4)
}

fn order(item: u64, quantity: u64) -> Value {
    json!({"lines": [{"item_number": item, "quantity": quantity}]})
}

/// Waits until a replica has so many entries that it does not know to be committed.
async fn wait_for_entries_in_flight(cluster: &TestCluster, replica: &str, count: u64) {
    eventually("entries are in flight", || async {
        let status = cluster.status(replica).await;
        ensure!(status.last_log >= status.committed + count, "{status:?}");
        Ok(())
    })
    .await;
}

/// Sells at all front ends while `event` happens. Each order must be placed once, and later entries must not have
/// earlier times.
async fn sell_during(cluster: &TestCluster, event: impl Future<Output = ()>) {
    cluster.net().set_round_trip(ROUND_TRIP);
    let (shop, is_over) = (Shop::new(cluster), Cell::new(false));
    let item = shop.own_item(1, 1_000_000).await.number;
    let client = async |number: u32| {
        let (front, mut sold) = (format!("frontend-{}", number % 3 + 1), 0);
        while !is_over.get() {
            sleep(ROUND_TRIP * number / CLIENTS).await;
            eventually("an order is acknowledged", || async {
                let answer = shop.post_under(&format!("{number}-{sold}"), &front, "/v1/orders", order(item, 1)).await;
                ensure!(answer.status == 201, "{}", answer.text());
                Ok(())
            })
            .await;
            sold += 1;
        }
        sold
    };
    let happens = async {
        wait_for_entries_in_flight(cluster, &cluster.leader().await, 3).await;
        event.await;
        wait_for_entries_in_flight(cluster, &cluster.leader().await, 3).await;
        is_over.set(true);
    };
    let sold: u64 = join(join_all((0..CLIENTS).map(client)), happens).await.0.into_iter().sum();
    cluster.wait_equal_hashes().await;
    assert_eq!((shop.stock(item).await, shop.units_ordered(item).await), (1_000_000 - sold, sold));
    let ledger = shop.ledger("frontend-1").await;
    let times: Vec<_> = ledger.iter().map(|order| order["time"].as_str().expect("an order has a time")).collect();
    assert!(times.is_sorted(), "{times:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_level_rises_among_entries_of_the_level_before() {
    let earlier = |cluster: &TestCluster| cluster.catalogs().iter().for_each(|node| cluster.set_earlier(node, true));
    let (cluster, ()) = TestCluster::start_after("pipelined-level", zones(), earlier).await;
    sell_during(&cluster, async { cluster.finish_upgrade().await.unwrap() }).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_leadership_returns_to_the_preferred_replica_with_entries_in_flight() {
    let cluster = TestCluster::start("preferred", zones().steady().set("preferred_leaders", "[3]")).await;
    let returns = async {
        // If it has won the first election, the test must not pass for that reason.
        if cluster.leader().await == "catalog-3" {
            cluster.ctl(&["transfer-leader", "catalog-1"]).await;
        }
        let returned = tests::try_eventually("catalog-3 leads", Duration::from_secs(120), || async {
            ensure!(cluster.leader().await == "catalog-3");
            Ok(())
        });
        returned.await.unwrap();
    };
    sell_during(&cluster, returns).await;
}

/// The followers store the leader's entries, but it hears nothing from them. Each order has its own bit of the
/// quantity.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_in_flight_are_unknown_and_refused_ones_are_never_placed() {
    let cluster = TestCluster::start("pipelined-refusals", zones().steady().set("deadline_ms", 1_500)).await;
    cluster.net().set_round_trip(ROUND_TRIP);
    let (shop, leader) = (Shop::new(&cluster), cluster.leader().await);
    let (item, front) = (shop.own_item(0, 1 << 20).await.number, leader.replace("catalog", "frontend"));
    for follower in cluster.followers().await {
        cluster.net().set(&follower, &leader, Link::cut(Cut::Silent));
    }
    let attempt = async |bit: u32| {
        sleep(Duration::from_millis(15) * bit * bit).await;
        (1_u64 << bit, shop.post_at(&front, "/v1/orders", order(item, 1 << bit)).await)
    };
    let (answers, ()) = join(join_all((0..16).map(attempt)), wait_for_entries_in_flight(&cluster, &leader, 2)).await;
    cluster.net().heal();
    shop.order_with_retries("healed", 1).await;
    let placed = (1 << 20) - shop.stock(item).await;
    let mut unknown = 0;
    for (bit, answer) in answers {
        match answer.status {
            201 => assert_ne!(placed & bit, 0),
            _ if answer.text().contains("outcome-unknown") => unknown |= bit,
            _ => assert_eq!(placed & bit, 0, "it was refused: {}", answer.text()),
        }
    }
    assert_ne!(placed & unknown, 0, "no order was in doubt and yet placed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_original_that_its_retry_has_overtaken_gets_the_same_outcome() {
    let cluster = TestCluster::start("overtaken", Options::new().proxied().steady().set("deadline_ms", 30_000)).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 1).await.number;
    let send = async |key, server, quantity| shop.post_under(key, server, "/v1/orders", order(item, quantity)).await;
    shop.post_at("order-1", "/v1/orders", order(1, 1)).await.expect(201);
    cluster.catalogs().iter().for_each(|replica| cluster.net().set("order-1", replica, Link::cut(Cut::Silent)));
    let retries = async {
        sleep(Duration::from_millis(300)).await;
        let answers = (send("last", "order-2", 1).await.expect(201), send("too-many", "order-2", 2).await.expect(409));
        shop.get(&format!("/update_q/{item}/10")).await.expect(200);
        cluster.net().heal();
        answers
    };
    let ((placed, refused), retried) =
        join(join(send("last", "order-1", 1), send("too-many", "order-1", 2)), retries).await;
    assert_eq!(placed.expect(201).json()["id"], retried.0.json()["id"]);
    assert_eq!(refused.expect(409).json()["type"], retried.1.json()["type"], "although there is stock now");
    assert_eq!(shop.stock(item).await, 10);
}

/// Responses to frontend-1 are slow, so a read index is always on its way that the leader gave before the latest order.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_index_serves_no_read_that_began_after_it_was_requested() {
    let cluster = TestCluster::start("late-read", Options::new().frontends(2).proxied().steady()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(1, 100).await.number;
    let slow = Link { latency: Duration::from_millis(300), ..Link::default() };
    cluster.catalogs().iter().for_each(|replica| cluster.net().set(replica, "frontend-1", slow));
    for left in (90..100).rev() {
        shop.warm(&format!("/v1/items/{item}")).await;
        shop.post_at("frontend-2", "/v1/orders", order(item, 1)).await.expect(201);
        assert_eq!(shop.stock(item).await, left, "a linearizable read lacks an acknowledged order");
    }
}
