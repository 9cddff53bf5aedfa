//! Stock in the cache.

use catalog_model::Action;
use serde_json::Value;

use crate::{
    described::value,
    fake_catalog::eventually,
    script::{play, play_with},
    test_frontend::{Reply, TestFrontend},
};

const STOCK: &str = "/v1/items/3/stock";
/// Item 20 is a kit of item 3.
const PATHS: [&str; 9] = [
    STOCK,
    "/v1/items/sku:B/stock",
    "/v1/items/20/stock",
    "/v1/items?stock=true",
    "/v1/items?stock=true&numbers=3",
    "/v1/items?stock=true&topic=Graduate_School",
    "/v1/items?stock=true&topic=Kits",
    "/v1/items?stock=true&sku=B",
    "/v1/items?stock=true&sku=B&sku=UNKNOWN",
];
const KIT: &str = r#"POST /v1/items {"item_number": 20, "title": "Pair", "topic": "Kits", "cost": 9, "parts": [{"sku": "B", "quantity": 2}]} => 201"#;
/// Each changes the stock of item 3.
const STEPS: &str = r#"POST /v1/holds ada {"lines": [{"sku": "B", "quantity": 1}]} => 201
    POST /v1/holds/ada/order => 201
    POST /v1/orders/ada/shipments => 200
    PATCH /v1/items/3 {"add_quantity": 2, "promised": true} => 200
    PATCH /v1/items/3 {"add_quantity": 2, "arrived": true} => 200
    PUT /v1/locations/north {} => 200
    POST /v1/transfers {"from": "main", "to": "north", "lines": [{"sku": "B", "quantity": 2}]} => 200
    PATCH /v1/shop {"shipments": false} => 200
    PATCH /v1/items/3 {"per_customer": 4} => 200
    PATCH /v1/items/3 {"opens_at": "2099-01-01T00:00:00Z"} => 200
    POST /v1/items/3/open => 200
    DELETE /v1/items/3 => 204"#;

async fn warm(frontend: &TestFrontend, path: &str) {
    eventually(path, async || frontend.get(path).await.is_hit()).await;
}

/// While the stream is cut, the first response of a replica ends all hits. So each path is looked up before that.
async fn read_at_once(frontend: &TestFrontend) -> Vec<Reply> {
    frontend.catalog.with(|state| {
        state.hold_reads = true;
        state.reads = 0;
    });
    let reads = PATHS.map(|path| frontend.begin(path));
    eventually("each read is a hit or waits for the replica", async || {
        let hits = reads.iter().filter(|read| read.is_finished()).count();
        hits + frontend.catalog.with(|state| state.reads) >= PATHS.len()
    })
    .await;
    frontend.catalog.with(|state| state.hold_reads = false);
    futures::future::try_join_all(reads).await.unwrap()
}

fn content(reply: &Reply) -> (u16, Value) {
    let mut body = value(&reply.body);
    let revision = body["revision"].take();
    assert!(reply.status != 200 || revision == reply.revision, "{reply:?}");
    (reply.status, body)
}

/// One front end takes each write while its stream is cut, one learns of it only from its stream, and one has no
/// cache.
#[tokio::test]
async fn cached_stock_equals_uncached_stock_after_each_kind_of_change() {
    let (writer, follower, uncached) = tokio::join!(play(KIT), play(KIT), play_with("cache = false", KIT));
    for step in STEPS.lines() {
        for path in PATHS {
            tokio::join!(warm(&writer.frontend, path), warm(&follower.frontend, path));
        }
        let before = content(&uncached.frontend.get(STOCK).await);
        uncached.play(step).await;
        assert_ne!(content(&uncached.frontend.get(STOCK).await), before, "{step}");
        follower.frontend.catalog.repeat_last_entry_of(&uncached.frontend.catalog);
        follower.frontend.caught_up().await;
        writer.frontend.catalog.with(|state| state.stream = false);
        writer.play(step).await;
        for (path, written) in PATHS.into_iter().zip(read_at_once(&writer.frontend).await) {
            let expected = content(&uncached.frontend.get(path).await);
            assert_eq!(content(&written), expected, "writer: {path} after {step}");
            assert_eq!(content(&follower.frontend.get(path).await), expected, "follower: {path} after {step}");
        }
        writer.frontend.catalog.with(|state| state.stream = true);
    }
}

#[tokio::test]
async fn stock_stays_cached_while_other_items_sell_and_ship() {
    let shop = play(r#"PATCH /v1/items/1 {"add_quantity": 1} => 200"#).await;
    let paths = [STOCK, "/v1/items/sku:B/stock", "/v1/items?stock=true&sku=B"];
    for path in paths {
        warm(&shop.frontend, path).await;
    }
    shop.play(r#"POST /v1/orders ada {"lines": [{"sku": "A", "quantity": 1}]} => 201"#).await;
    shop.play("POST /v1/orders/ada/shipments => 200").await;
    shop.frontend.caught_up().await;
    let revision = shop.frontend.catalog.with(|state| state.revision);
    for path in ["/v1/items/3/stock?read=linearizable"].into_iter().chain(paths) {
        let reply = shop.frontend.get(path).await;
        assert!(reply.is_hit() && reply.revision == revision, "{path}: {reply:?}");
    }
}

#[tokio::test]
async fn an_item_that_is_withdrawn_while_a_replica_reads_its_stock_is_not_cached() {
    let frontend = TestFrontend::open().await;
    warm(&frontend, "/v1/items/1/stock").await;
    let withdrawal = Action::WithdrawItem { item_number: 3, if_match: None };
    frontend.catalog.with(|state| state.write_during_read = Some(withdrawal.into()));
    assert_eq!(frontend.get(STOCK).await.status, 200);
    assert_eq!(frontend.get(STOCK).await.status, 404);
}

#[tokio::test]
async fn a_refusal_with_several_short_lines_waits_for_the_stream_in_a_batch_too() {
    let order = r#"{"lines": [{"sku": "A", "quantity": 1}, {"sku": "B", "quantity": 9}]}"#;
    let single = format!("POST /v1/orders {order} => 409");
    let batch = format!(r#"POST /v1/orders:batch {{"orders": [{order}]}} => 200"#);
    for step in [single, batch] {
        let shop = play("").await;
        warm(&shop.frontend, "/v1/items/2").await;
        shop.frontend.catalog.with(|state| state.stream = false);
        shop.play(&step).await;
        assert!(!shop.frontend.get("/v1/items/2").await.is_hit(), "{step}");
    }
}
