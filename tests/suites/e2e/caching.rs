//! Distribution of reads over the replicas, the cache, and its invalidation.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    sync::atomic::{AtomicUsize, Ordering},
};

use futures::future::join_all;
use serde_json::json;
use tests::{Answer, Options, Request, TestCluster, eventually};

use crate::shop::{BOUGHT, Shop};

/// Whether a replica was asked. `stale` occurs on a machine so busy that the freshness bound has passed.
fn is_miss(answer: &Answer) -> bool {
    ["fwd=uri-miss", "fwd=stale"].contains(&answer.cache())
}

/// Cache misses go to the replicas in turn. Each answer names its replica.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn misses_are_spread_round_robin_over_the_replicas() {
    let cluster = TestCluster::start("round-robin", Options::new().set("cache", false)).await;
    let shop = Shop::new(&cluster);
    eventually("the front end sees every replica", || async {
        let view = shop.get("/v1/cluster").await.expect(200).json();
        let all_active = view["catalogs"].as_array().is_some_and(|all| all.iter().all(|one| one["active"] == true));
        if all_active { Ok(()) } else { Err(view.to_string()) }
    })
    .await;
    let mut served = BTreeMap::new();
    for _ in 0..10 {
        for item in 1..=3 {
            let answer = shop.get(&format!("/lookup/{item}")).await.expect(200);
            assert!(!answer.is_hit(), "the cache is off");
            *served.entry(answer.served_by().to_owned()).or_insert(0) += 1;
        }
    }
    cluster.say(&format!("30 lookups were served by {served:?}"));
    assert_eq!(served.keys().collect::<Vec<_>>(), ["catalog-1", "catalog-2", "catalog-3"]);
    assert!(served.values().all(|count| (7..=13).contains(count)), "not round robin: {served:?}");
}

/// The first lookup goes to a replica, the next ones are served from the cache. Lookup and quantity have separate
/// entries.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_second_lookup_is_served_from_the_cache() {
    let cluster = TestCluster::start("caching", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(5, 9).await;
    for path in [format!("/lookup/{}", item.number), format!("/get_quantity/{}", item.number)] {
        let first = shop.get(&path).await.expect(200);
        assert!(is_miss(&first), "{path}: the other view's entry does not serve this one: {first:?}");
        // Nothing is cached while the stream of changes lags. Then a later miss fills the entry.
        let fill = RefCell::new(first.clone());
        let second = eventually("a hit", || async {
            let answer = shop.get(&path).await.expect(200);
            if answer.is_hit() { Ok(answer) } else { Err(format!("{:?}", fill.replace(answer))) }
        })
        .await;
        assert_eq!(second.body, first.body);
        assert_eq!(second.served_by(), fill.borrow().served_by(), "a hit names the replica of its fill");
        assert!(second.revision() >= first.revision());
    }
    shop.withdraw(&item).await;
}

/// The writes go to another front end, or are the store's own, so only the stream of changes can invalidate the stock.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stock_is_cached_until_a_commit_changes_it() {
    let cluster = TestCluster::start("stock-cache", Options::new().frontends(2)).await;
    let shop = Shop::new(&cluster);
    shop.patch("/v1/shop", json!({"shipments": true})).await.expect(200);
    let item = shop.own_item(5, 9).await.number;
    let stock = format!("/v1/items/{item}/stock");
    let page = format!("/v1/items?stock=true&numbers={item}");
    let lines = json!([{"item_number": item, "quantity": 2}]);
    for (key, path, body, expected) in [
        ("ada", "/v1/holds", json!({"lines": lines}), [2, 0, 9]),
        ("pay", "/v1/holds/ada/order", json!({}), [0, 2, 9]),
        ("ship", "/v1/orders/ada/shipments", json!({}), [0, 0, 7]),
    ] {
        shop.warm(&stock).await;
        shop.warm(&page).await;
        let written = shop.post_under(key, "frontend-2", path, body).await;
        assert!(written.status < 300, "{written:?}");
        for (path, pointer) in [(&stock, ""), (&page, "/items/0")] {
            let hit = eventually("a hit at the revision of the write", || async {
                let hit = shop.warm(path).await;
                if hit.revision() >= written.revision() { Ok(hit.json()) } else { Err(hit.text()) }
            })
            .await;
            let shown = hit.pointer(pointer).expect("the item");
            assert_eq!([&shown["held"], &shown["committed"], &shown["on_shelf"]], expected, "{path} after {key}");
        }
    }
    shop.post("/v1/holds", json!({"lines": lines, "seconds": 1})).await.expect(201);
    eventually("the hold ends", || async {
        let hit = shop.warm(&stock).await;
        if hit.json()["sellable"] == 7 { Ok(()) } else { Err(hit.text()) }
    })
    .await;
}

/// Lists and searches are cached until an item of their topic changes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn searches_are_cached_until_their_topic_changes() {
    let cluster = TestCluster::start("caching", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(5, 9).await;
    let search = format!("/search/{}", item.topic);
    shop.warm(&search).await;
    let new_title = json!({"title": "Another title"});
    shop.patch(&format!("/v1/items/{}", item.number), new_title).await.expect(200);
    let after = shop.get(&search).await.expect(200);
    assert!(after.text().contains("Another title"), "{after:?}");
    assert!(!after.is_hit());
    let moved = json!({"topic": format!("{}_moved", item.topic)});
    shop.patch(&format!("/v1/items/{}", item.number), moved).await.expect(200);
    assert_eq!(shop.get(&search).await.expect(200).text(), "[]", "an item that leaves a topic leaves its search");
    shop.withdraw(&item).await;
}

/// A buy or an update removes the item's entries at once. The next lookup goes to a replica and is current.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_invalidates_the_item() {
    let cluster = TestCluster::start("caching", Options::new()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(5, 9).await;
    let (lookup, quantity) = (format!("/lookup/{}", item.number), format!("/get_quantity/{}", item.number));
    let writes = [format!("/buy/{}", item.number), format!("/update_q/{}/3", item.number)];
    for (write, left) in writes.iter().zip([8, 11]) {
        shop.warm(&lookup).await;
        shop.warm(&quantity).await;
        let written = shop.get(write).await.expect(200);
        for path in [&lookup, &quantity] {
            let read = shop.get(path).await.expect(200);
            assert_eq!(read.json()["quantity"], left, "{path} after {write}");
            assert!(!read.is_hit(), "{path} after {write}: {read:?}");
            assert!(read.revision() >= written.revision());
        }
    }
    shop.withdraw(&item).await;
}

/// All front ends get the invalidation when the write commits.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_invalidates_at_every_front_end() {
    let cluster = TestCluster::start("invalidation", Options::new().frontends(2)).await;
    let shop = Shop::new(&cluster);
    let elsewhere = cluster.url("frontend-2") + "/lookup/1";
    for left in [99, 98, 97] {
        eventually("a hit at the other front end", || async {
            let answer = shop.client.get(&elsewhere).await;
            if answer.is_hit() { Ok(()) } else { Err(format!("{answer:?}")) }
        })
        .await;
        assert_eq!(shop.buy(1).await.text(), BOUGHT);
        let began = std::time::Instant::now();
        eventually("the other front end tells the new stock", || async {
            let answer = shop.client.get(&elsewhere).await;
            if answer.json()["quantity"] == left { Ok(()) } else { Err(format!("{answer:?}")) }
        })
        .await;
        cluster.say(&format!("the other front end followed within {:.1} ms", began.elapsed().as_secs_f64() * 1e3));
    }
}

/// A write invalidates only its own item.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_write_keeps_the_entries_of_other_items() {
    let cluster = TestCluster::start("caching", Options::single().set("freshness_ms", 30_000)).await;
    let shop = Shop::new(&cluster);
    let (written, left_alone) = (shop.own_item(5, 9).await, shop.own_item(6, 9).await);
    let filled = shop.warm(&format!("/lookup/{}", left_alone.number)).await;
    for cost in 10..13 {
        shop.get(&format!("/update_c/{}/{cost}", written.number)).await.expect(200);
    }
    let hit = shop.warm(&format!("/lookup/{}", left_alone.number)).await;
    assert_eq!(hit.revision(), filled.revision(), "the entry is the one of before the writes");
    shop.withdraw(&written).await;
    shop.withdraw(&left_alone).await;
}

/// The compatible `/invalidate` removes the entries of one item.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalidate_drops_the_items_entries() {
    let cluster = TestCluster::start("caching", Options::single()).await;
    let shop = Shop::new(&cluster);
    let item = shop.own_item(5, 9).await;
    let lookup = format!("/lookup/{}", item.number);
    shop.warm(&lookup).await;
    shop.get(&format!("/invalidate/{}", item.number)).await.expect(200);
    let read = shop.get(&lookup).await.expect(200);
    assert!(is_miss(&read), "{read:?}");
    shop.withdraw(&item).await;
}

/// `/v1/cluster` counts hits and misses.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cluster_document_counts_hits_and_misses() {
    let cluster = TestCluster::start("counters", Options::single()).await;
    let shop = Shop::new(&cluster);
    let counters = || async { shop.get("/v1/cluster").await.expect(200).json()["frontend"]["cache"].clone() };
    let before = counters().await;
    shop.get("/lookup/5").await.expect(200);
    shop.warm("/lookup/5").await;
    let after = counters().await;
    for counter in ["hits", "misses", "entries"] {
        assert!(after[counter].as_u64() > before[counter].as_u64(), "{counter}: {before} then {after}");
    }
    assert_eq!(shop.buy(5).await.text(), BOUGHT);
    eventually("the invalidation is counted", || async {
        let now = counters().await;
        if now["invalidations"].as_u64() > before["invalidations"].as_u64() { Ok(()) } else { Err(now) }
    })
    .await;
}

/// With `cache = false` the front end asks a replica each time, and still reads its own writes.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cache_can_be_switched_off() {
    let cluster = TestCluster::start("uncached", Options::single().set("cache", false)).await;
    let shop = Shop::new(&cluster);
    for left in [99, 98, 97] {
        assert_eq!(shop.buy(3).await.text(), BOUGHT);
        for _ in 0..3 {
            let answer = shop.client.send(Request::get(cluster.front() + "/lookup/3")).await.expect(200);
            assert!(!answer.is_hit(), "{answer:?}");
            assert_eq!(answer.json()["quantity"], left);
        }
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
