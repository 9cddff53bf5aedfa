//! Flaws that this store must not have. The original store, an earlier program with the same HTTP surface, had them.

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use futures::future::join_all;
use serde_json::json;
use tests::{Client, Options, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop, UNAVAILABLE};

/// A restarted replica has the cost that was set while it was down.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_replica_is_not_stale() {
    let cluster = TestCluster::start("not-stale", Options::new()).await;
    let shop = Shop::new(&cluster);
    for victim in ["catalog-1", "catalog-2", "catalog-3"] {
        let cost: u64 = 60 + victim.bytes().last().map_or(0, u64::from);
        cluster.kill(victim).await;
        shop.get(&format!("/update_c/1/{cost}")).await.expect(200);
        cluster.restart(victim).await;
        let told = shop.get_at(victim, "/lookup/1").await.expect(200);
        assert_eq!((told.served_by(), told.json()["cost"].as_u64()), (victim, Some(cost)));
    }
}

/// A restarted server has an empty cache.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cache_does_not_outlive_a_restart() {
    let cluster = TestCluster::start("cache-restart", Options::new()).await;
    let shop = Shop::new(&cluster);
    shop.warm("/lookup/1").await;
    cluster.kill("frontend-1").await;
    shop.get_at("catalog-1", "/update_c/1/77").await.expect(200);
    cluster.restart("frontend-1").await;
    let first = shop.get("/lookup/1").await.expect(200);
    assert!(!first.is_hit(), "{first:?}");
    assert_eq!(first.json()["cost"], 77, "the first answer after a restart is fresh");
}

/// A late cache fill must not bring back an old value. Reads wait at a paused replica while the other replicas
/// commit writes of the same items. Then the replica continues and answers with the old state.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_fill_never_brings_an_old_value_back() {
    let cluster = TestCluster::start("late-fill", Options::new()).await;
    let shop = Shop::new(&cluster);
    let mut forced = 0;
    for round in 1..=12 {
        let mut items = Vec::new();
        for _ in 0..9 {
            items.push(shop.own_item(1, 10).await.number);
        }
        let (late, old) = race_fills_with_writes(&shop, &items).await;
        cluster.say(&format!("round {round}: {late} reads were answered after the writes, {old} answers are old"));
        forced += usize::from(late > 0);
        for _ in 0..20 {
            for item in &items {
                let read = shop.get(&format!("/lookup/{item}")).await.expect(200);
                assert_eq!(read.json()["cost"], 2, "item {item}: {read:?}");
            }
        }
        if forced == 3 {
            return;
        }
    }
    panic!("only {forced} of 12 rounds had reads that were still under way when the writes were acknowledged");
}

/// Reads all of `items` while a replica is paused, sets their cost to 2, and resumes the replica. Returns how many
/// reads were answered after the writes, and how many of the answers are older than the writes.
async fn race_fills_with_writes(shop: &Shop<'_>, items: &[u64]) -> (usize, usize) {
    let cluster = shop.cluster;
    let paused = cluster.followers().await.pop().expect("two follow");
    cluster.wait_caught_up().await;
    cluster.pause(&paused).await;
    let answered = AtomicUsize::new(0);
    let reads = join_all(items.iter().map(async |item| {
        let read = shop.get(&format!("/lookup/{item}")).await.expect(200);
        answered.fetch_add(1, Ordering::Relaxed);
        read.json()["cost"].as_u64()
    }));
    let writes = async {
        // Reads that go to the other replicas are answered at once. The remaining ones wait at the paused replica.
        eventually("some reads are answered", || async {
            if answered.load(Ordering::Relaxed) > 0 { Ok(()) } else { Err("none") }
        })
        .await;
        let paths: Vec<_> = items.iter().map(|item| format!("/update_c/{item}/2")).collect();
        for written in join_all(paths.iter().map(|path| shop.get(path))).await {
            assert_eq!(written.status, 200, "{written:?}");
        }
        let late = items.len() - answered.load(Ordering::Relaxed);
        cluster.resume(&paused);
        late
    };
    let (costs, late) = tokio::join!(reads, writes);
    (late, costs.iter().filter(|cost| **cost == Some(1)).count())
}

/// 32 customers buy ten units of item 4. Exactly ten buys succeed, the ledger has ten orders, and replicas agree.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_oversold() {
    let cluster = TestCluster::start("no-oversell", Options::new()).await;
    let shop = Shop::new(&cluster);
    let front = cluster.front() + "/buy/4";
    let customers = join_all((0..32).map(|_| async {
        let client = Client::new();
        let mut bought = 0;
        loop {
            let answer = client.get(&front).await.expect(200);
            match answer.text().as_str() {
                BOUGHT => bought += 1,
                UNAVAILABLE => return bought,
                other => panic!("{other}"),
            }
        }
    }));
    let bought: u64 = customers.await.into_iter().sum();
    cluster.say(&format!("32 customers bought {bought} of 10"));
    assert_eq!(bought, 10);
    assert_eq!(shop.lookup(4).await["quantity"], 0);
    assert_eq!(shop.units_ordered(4).await, 10);
    cluster.wait_equal_hashes().await;
    for node in cluster.catalogs() {
        assert_eq!(shop.get_at(&node, "/get_quantity/4").await.expect(200).json(), json!({"quantity": 0}), "{node}");
        assert_eq!(cluster.status(&node).await.orders, 10, "{node}");
    }
}

/// Concurrent writes through all servers have one order. Replicas are equal afterwards, and no update is lost.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_do_not_diverge() {
    let cluster = TestCluster::start("no-divergence", Options::new()).await;
    let shop = Shop::new(&cluster);
    let nodes = ["frontend-1", "catalog-1", "catalog-2", "catalog-3", "order-1", "order-2"];
    let writers = join_all(nodes.iter().flat_map(|node| [(node, 0), (node, 1)]).map(|(node, n)| {
        let shop = &shop;
        async move {
            for step in 0..25 {
                let path = match (node.starts_with("order-"), n) {
                    (true, _) => "/buy/1".to_owned(),
                    (false, 0) => "/update_q/1/7".to_owned(),
                    (false, _) => format!("/update_c/2/{step}"),
                };
                let answer = shop.get_at(node, &path).await.expect(200);
                assert!(!answer.text().contains("error") && answer.text() != UNAVAILABLE, "{answer:?}");
            }
        }
    }));
    writers.await;
    let (applied, hash) = cluster.wait_equal_hashes().await;
    cluster.say(&format!("300 writes through 6 servers: applied {applied}, hash {hash} everywhere"));
    let expected = 100 + 4 * 25 * 7 - 4 * 25;
    for node in cluster.catalogs() {
        assert_eq!(shop.get_at(&node, "/lookup/1").await.json()["quantity"], expected, "{node}");
    }
}

/// Buys and updates continue without catalog 1.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn catalog_1_is_no_single_point_of_failure() {
    let cluster = TestCluster::start("without-first", Options::new()).await;
    let shop = Shop::new(&cluster);
    cluster.kill("catalog-1").await;
    for item in [1, 2, 5] {
        assert_eq!(shop.buy(item).await.expect(200).text(), BOUGHT);
        let set = shop.get(&format!("/update_c/{item}/11")).await.expect(200);
        assert_eq!(set.text(), format!("\"Cost of item :{item} successfully updated to:11\""));
        assert_eq!(shop.lookup(item).await["cost"], 11);
    }
}

/// A restart of all catalogs keeps items and orders.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plain_restart_keeps_the_table() {
    let cluster = TestCluster::start("plain-restart", Options::new()).await;
    let shop = Shop::new(&cluster);
    shop.get("/update_c/1/33").await.expect(200);
    assert_eq!(shop.buy(1).await.text(), BOUGHT);
    let list = shop.get("/list").await.expect(200).text();
    let (_, hash) = cluster.wait_equal_hashes().await;
    for node in cluster.catalogs() {
        cluster.stop(&node).await;
    }
    cluster.start_all().await.expect("all are back");
    assert_eq!(cluster.wait_equal_hashes().await.1, hash);
    let after = eventually("the list is served", || async {
        let answer = shop.get("/list").await;
        if answer.status == 200 { Ok(answer.text()) } else { Err(format!("{answer:?}")) }
    });
    assert_eq!(after.await, list);
    assert_eq!(shop.ledger("frontend-1").await.len(), 1);
}

/// A buy that is repeated with its key buys once, through any server. Orders have ids and are listed, and input is
/// checked.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retry_does_not_buy_twice() {
    let cluster = TestCluster::start("flaws", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(4, 10).await;
    let key = format!("customer-7/{}", item.number);
    let body = json!({"item_number": item.number});
    let mut revisions = Vec::new();
    for node in ["frontend-1", "order-1", "order-2", "frontend-1"] {
        let answer = shop.post_under(&key, node, "/buy/", body.clone()).await.expect(200);
        assert_eq!((answer.text().as_str(), answer.header("idempotency-key")), (BOUGHT, Some(key.as_str())), "{node}");
        revisions.push(answer.revision());
    }
    assert!(revisions.iter().all(|revision| *revision == revisions[0]), "one outcome: {revisions:?}");
    assert_eq!(shop.stock(item.number).await, 9);
    assert_eq!(shop.units_ordered(item.number).await, 1);
    let other = json!({"item_number": 1});
    for node in ["frontend-1", "order-2"] {
        assert_eq!(shop.post_under(&key, node, "/buy/", other.clone()).await.status, 422, "{node}");
    }
    let concurrent = join_all((0..8).map(|n| {
        let node = ["frontend-1", "order-1", "order-2"][n % 3];
        shop.post_under("the-same-key-at-once", node, "/buy/", body.clone())
    }));
    for answer in concurrent.await {
        assert_eq!(answer.expect(200).text(), BOUGHT);
    }
    assert_eq!(shop.stock(item.number).await, 8, "eight tries at once under one key buy once");
    shop.withdraw(&item).await;
    tokio::time::timeout(Duration::from_secs(5), shop.get("/buy/0")).await.expect("validated at once").expect(400);
}
