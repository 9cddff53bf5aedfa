//! Which answers come from the cache, and which never may.

use catalog_model::Action;
use serde_json::{Value, json};

use crate::test_frontend::{TestFrontend, book};

fn set_cost(item_number: u64, cost: u64) -> Action {
    Action::ChangeItem { item_number, title: None, topic: None, cost: Some(cost), add_quantity: None, if_match: None }
}

fn cost_of(body: &str) -> &str {
    body.split("\"cost\": ").nth(1).and_then(|rest| rest.split(',').next()).unwrap_or_default()
}

#[tokio::test]
async fn the_second_lookup_is_a_hit_and_each_form_has_its_own_entry() {
    let frontend = TestFrontend::open().await;
    let first = frontend.get("/lookup/1").await;
    assert_eq!(first.body, r#"{"title": "Book 1", "cost": 50, "quantity": 100}"#);
    assert!(first.is_miss(), "{first:?}");
    let second = frontend.get("/lookup/1").await;
    assert!(second.is_hit(), "{second:?}");
    assert_eq!((&second.body, second.revision), (&first.body, first.revision));
    assert_eq!((second.header("x-served-by"), second.header("content-type")), ("catalog-1", "application/json"));
    assert!(frontend.get("/get_quantity/1").await.is_miss());
    assert!(frontend.get("/get_quantity/1").await.is_hit());
    assert!(frontend.get("/v1/items/1").await.is_miss());
    assert!(frontend.get("/v1/items/1").await.is_hit());
}

#[tokio::test]
async fn a_write_elsewhere_invalidates_only_its_item() {
    let frontend = TestFrontend::open().await;
    let paths = ["/lookup/1", "/lookup/3", "/list", "/search/Distributed_systems", "/search/Graduate_School"];
    for path in paths {
        frontend.get(path).await;
        assert!(frontend.get(path).await.is_hit(), "{path}");
    }
    frontend.catalog.write(set_cost(1, 7));
    frontend.caught_up().await;
    for (path, hit) in paths.into_iter().zip([false, true, false, false, true]) {
        assert_eq!(frontend.get(path).await.is_hit(), hit, "{path}");
    }
    assert_eq!(cost_of(&frontend.get("/lookup/1").await.body), "7");
}

#[tokio::test]
async fn unknown_items_and_topics_are_cached_until_they_appear() {
    let frontend = TestFrontend::open().await;
    for (path, body) in [("/lookup/9", "null"), ("/get_quantity/9", "null"), ("/search/New", "[]")] {
        assert_eq!(frontend.get(path).await.body, body);
        assert!(frontend.get(path).await.is_hit(), "{path}");
    }
    assert_eq!(frontend.get("/v1/items/9").await.status, 404);
    assert!(frontend.get("/v1/items/9").await.is_hit());
    let body = r#"{"item_number": 9, "title": "t", "topic": "New", "cost": 1, "quantity": 2}"#;
    assert_eq!(frontend.json(reqwest::Method::POST, "/v1/items", body).await.status, 201);
    assert_eq!(frontend.get("/get_quantity/9").await.body, r#"{"quantity": 2}"#);
    assert_eq!(frontend.get("/search/New").await.body, r#"[{"item_number": 9, "title": "t"}]"#);
    assert_eq!(frontend.get("/v1/items/9").await.status, 200);
}

/// A read that overlaps a write must not cache the old value.
#[tokio::test]
async fn a_fill_that_races_an_invalidation_is_refused() {
    let frontend = TestFrontend::open().await;
    frontend.catalog.with(|state| state.hold_reads = true);
    let slow = frontend.begin("/lookup/1");
    frontend.reads(1).await;
    frontend.catalog.write(set_cost(1, 10));
    frontend.caught_up().await;
    frontend.catalog.with(|state| state.hold_reads = false);
    assert_eq!(cost_of(&slow.await.unwrap().body), "50", "it began before the write");
    let next = frontend.get("/lookup/1").await;
    assert!(next.is_miss(), "{next:?}");
    assert_eq!(cost_of(&next.body), "10");
}

#[tokio::test]
async fn concurrent_misses_of_a_key_share_one_call() {
    let frontend = TestFrontend::open().await;
    frontend.catalog.with(|state| state.hold_reads = true);
    let waiting: Vec<_> = (0..32).map(|_| frontend.begin("/lookup/1")).collect();
    frontend.reads(1).await;
    // When a later request has been answered, all 32 are waiting.
    frontend.get("/livez").await;
    crate::fake_catalog::eventually("all have missed", async || {
        frontend.get("/v1/cluster").await.body.contains("\"misses\":32,")
    })
    .await;
    frontend.catalog.with(|state| state.hold_reads = false);
    for reply in waiting {
        assert_eq!(cost_of(&reply.await.unwrap().body), "50");
    }
    assert_eq!(frontend.catalog.with(|state| state.reads), 1);
}

#[tokio::test]
async fn a_read_after_an_acknowledged_write_does_not_join_an_older_call() {
    let frontend = TestFrontend::open().await;
    frontend.catalog.with(|state| state.hold_reads = true);
    let slow = frontend.begin("/lookup/1");
    frontend.reads(1).await;
    let wrote = frontend.get("/update_c/1/10").await;
    assert_eq!(wrote.body, r#""Cost of item :1 successfully updated to:10""#);
    let after = frontend.begin("/lookup/1");
    frontend.reads(2).await;
    frontend.catalog.with(|state| state.hold_reads = false);
    assert_eq!(cost_of(&after.await.unwrap().body), "10");
    slow.await.unwrap();
    assert_eq!(cost_of(&frontend.get("/lookup/1").await.body), "10");
}

#[tokio::test]
async fn after_a_cut_the_cache_is_unused_until_the_stream_has_caught_up() {
    let frontend = TestFrontend::open_with("freshness_ms = 60000", vec![book(1, "x", 5), book(2, "x", 5)]).await;
    for path in ["/lookup/1", "/lookup/2", "/search/x"] {
        frontend.get(path).await;
    }
    frontend.catalog.with(|state| state.stream = false);
    let cut = async || frontend.get("/v1/cluster").await.body.contains("\"cut\"");
    crate::fake_catalog::eventually("the stream is cut", cut).await;
    assert!(frontend.get("/lookup/1").await.is_hit(), "nothing newer has been answered");
    frontend.catalog.write(set_cost(1, 7));
    let newer = frontend.send(frontend.request(reqwest::Method::GET, "/lookup/1").header("x-min-revision", "6")).await;
    assert_eq!((cost_of(&newer.body), newer.revision, newer.is_miss()), ("7", 6, true));
    for path in ["/lookup/1", "/get_quantity/1", "/lookup/2", "/lookup/2", "/search/x", "/list"] {
        let reply = frontend.get(path).await;
        assert!(reply.is_miss() && reply.revision >= 6, "{path}: {reply:?}");
    }
    frontend.catalog.with(|state| state.stream = true);
    frontend.caught_up().await;
    assert!(frontend.get("/lookup/2").await.is_hit(), "the second item never changed");
    assert_eq!(cost_of(&frontend.get("/lookup/1").await.body), "7");
}

#[tokio::test]
async fn no_older_answer_follows_a_refusal() {
    let frontend = TestFrontend::open_with("freshness_ms = 60000", vec![book(1, "x", 1)]).await;
    assert_eq!(frontend.get("/get_quantity/1").await.body, r#"{"quantity": 1}"#);
    frontend.catalog.with(|state| state.stream = false);
    let sell = Action::PlaceOrder { lines: vec![catalog_model::Line { item_number: 1, quantity: 1 }] };
    frontend.catalog.write(sell);
    assert_eq!(frontend.get("/buy/1").await.body, r#""Item is unavailable.""#);
    assert_eq!(frontend.get("/get_quantity/1").await.body, r#"{"quantity": 0}"#);
    assert!(frontend.get("/list").await.body.contains("\"quantity\": 0"));
}

#[tokio::test]
async fn beyond_the_freshness_bound_reads_need_a_quorum() {
    let frontend = TestFrontend::open_with("freshness_ms = 300\ndeadline_ms = 1000", vec![book(1, "x", 5)]).await;
    frontend.get("/lookup/1").await;
    // The stream is cut and there was a write elsewhere, so nothing proves the cache fresh.
    frontend.catalog.with(|state| state.stream = false);
    frontend.catalog.write(set_cost(1, 7));
    let stale = async || frontend.get("/lookup/1").await.source == "frontend-1; fwd=stale";
    crate::fake_catalog::eventually("freshness is lost", stale).await;
    assert_eq!(cost_of(&frontend.get("/lookup/1").await.body), "7");
    frontend.catalog.with(|state| state.quorum = false);
    for path in ["/lookup/1", "/list", "/v1/items", "/v1/items/1", "/v1/orders"] {
        let reply = frontend.get(path).await;
        assert_eq!((reply.status, reply.header("retry-after")), (503, "1"), "{path}");
    }
    assert_eq!(frontend.get("/readyz").await.status, 503);
    assert_eq!(frontend.get("/livez").await.status, 200);
    let unknown = frontend.get("/update_c/1/9").await;
    assert_eq!(unknown.status, 503);
    assert!(unknown.body.starts_with(r#"{"error": "outcome-unknown: "#), "{unknown:?}");
    assert!(!unknown.header("idempotency-key").is_empty());
    frontend.catalog.with(|state| (state.quorum, state.stream) = (true, true));
    crate::fake_catalog::eventually("it is ready again", async || frontend.get("/readyz").await.status == 200).await;
}

#[tokio::test]
async fn if_the_stream_lags_there_are_no_hits_beyond_the_freshness_bound() {
    let frontend = TestFrontend::open_with("freshness_ms = 300", vec![book(1, "x", 5)]).await;
    frontend.get("/lookup/1").await;
    let expected = async || frontend.get("/lookup/1").await.is_hit();
    crate::fake_catalog::eventually("a hit", expected).await;
    frontend.catalog.with(|state| state.quorum = false);
    let bounded = async || frontend.begin("/lookup/1").await.unwrap().status == 503;
    crate::fake_catalog::eventually("the bound", bounded).await;
}

#[tokio::test]
async fn compaction_drops_the_whole_cache() {
    let frontend = TestFrontend::open_with("freshness_ms = 60000", vec![book(1, "x", 5), book(2, "x", 5)]).await;
    for path in ["/lookup/1", "/lookup/2"] {
        frontend.get(path).await;
        assert!(frontend.get(path).await.is_hit());
    }
    frontend.catalog.with(|state| state.stream = false);
    crate::fake_catalog::eventually("the stream is cut", async || {
        frontend.get("/v1/cluster").await.body.contains("\"cut\"")
    })
    .await;
    frontend.catalog.write(set_cost(1, 7));
    frontend.catalog.write(set_cost(1, 8));
    frontend.catalog.with(|state| (state.oldest, state.stream) = (state.revision, true));
    frontend.caught_up().await;
    assert!(frontend.get("/lookup/2").await.is_miss());
    assert_eq!(cost_of(&frontend.get("/lookup/1").await.body), "8");
    assert!(frontend.get("/lookup/2").await.is_hit());
}

#[tokio::test]
async fn a_read_waits_for_its_minimum_revision_and_delays_no_other() {
    let frontend = TestFrontend::open_with("deadline_ms = 1000", vec![book(1, "x", 5)]).await;
    let with_min = |path: &str, min: &str| frontend.request(reqwest::Method::GET, path).header("x-min-revision", min);
    let ahead = tokio::spawn(with_min("/lookup/1", "1000000").send());
    let plain = frontend.get("/lookup/1").await;
    assert_eq!(plain.status, 200);
    let ahead = ahead.await.unwrap().unwrap();
    assert_eq!((ahead.status().as_u16(), ahead.headers()["retry-after"].to_str().unwrap()), (503, "1"));
    assert!(frontend.send(with_min("/lookup/1", "5")).await.is_hit(), "the position is there");
    let next = tokio::spawn(with_min("/lookup/1", "6").send());
    frontend.catalog.write(set_cost(1, 7));
    assert_eq!(cost_of(&next.await.unwrap().unwrap().text().await.unwrap()), "7");
    assert_eq!(frontend.send(with_min("/lookup/1", "x")).await.status, 400);
    assert_eq!(frontend.send(with_min("/v1/items/1", "-1")).await.status, 400);
}

#[tokio::test]
async fn linearizable_reads_see_writes_elsewhere_at_once() {
    let frontend = TestFrontend::open_with("freshness_ms = 60000", vec![book(1, "x", 5)]).await;
    frontend.get("/lookup/1").await;
    frontend.catalog.with(|state| state.stream = false);
    frontend.catalog.write(set_cost(1, 7));
    let read = frontend.get("/lookup/1?read=linearizable").await;
    assert_eq!((cost_of(&read.body), read.source.as_str()), ("7", "frontend-1; fwd=bypass"));
    assert_eq!(cost_of(&frontend.get("/lookup/1").await.body), "7", "no step back");
    for path in ["/lookup/1?read=x", "/v1/items?read=x", "/v1/items/1?read="] {
        assert_eq!(frontend.get(path).await.status, 400, "{path}");
    }
}

/// The front end asks the leader for its revision, and uses the cache only after it has applied all changes up to it.
#[tokio::test]
async fn a_linearizable_read_is_a_hit_once_the_stream_has_caught_up() {
    let frontend = TestFrontend::open_with("", vec![book(1, "x", 5)]).await;
    frontend.get("/lookup/1").await;
    let reads = frontend.catalog.with(|state| state.reads);
    let first = frontend.get("/lookup/1?read=linearizable").await;
    assert!(first.is_hit(), "{}", first.source);
    assert_eq!(frontend.catalog.with(|state| state.reads), reads, "no replica was asked");
    let mut before = first.revision;
    for cost in 10..60 {
        frontend.catalog.write(set_cost(1, cost));
        let read = frontend.get("/lookup/1?read=linearizable").await;
        assert_eq!(cost_of(&read.body), cost.to_string());
        assert!(read.revision > before, "it names a state that has the write");
        before = read.revision;
    }
}

#[tokio::test]
async fn without_a_cache_every_read_goes_to_a_replica() {
    let frontend = TestFrontend::open_with("cache = false", vec![book(1, "x", 5)]).await;
    for _ in 0..3 {
        let reply = frontend.get("/lookup/1").await;
        assert_eq!((reply.status, reply.source.as_str()), (200, "frontend-1; fwd=bypass"));
    }
    assert_eq!(frontend.catalog.with(|state| state.reads), 3);
    frontend.get("/update_c/1/7").await;
    assert_eq!(cost_of(&frontend.get("/lookup/1").await.body), "7");
}

#[tokio::test]
async fn a_client_can_invalidate_an_item() {
    let frontend = TestFrontend::open().await;
    frontend.get("/lookup/1").await;
    let reply = frontend.get("/invalidate/1").await;
    assert_eq!((reply.body.as_str(), reply.header("content-type")), ("Invalidated entry for item 1", "text/plain"));
    assert!(frontend.get("/lookup/1").await.is_miss());
}

#[tokio::test]
async fn before_the_first_quorum_the_front_end_is_alive_but_not_ready() {
    let frontend = TestFrontend::start("deadline_ms = 500", vec![book(1, "x", 5)]).await;
    frontend.catalog.with(|state| state.quorum = false);
    assert_eq!(frontend.get("/livez").await.status, 200);
    let ready = frontend.get("/readyz").await;
    // The first ReadIndex may have been answered before the quorum was lost.
    assert!([200, 503].contains(&ready.status));
    frontend.catalog.with(|state| state.quorum = true);
    crate::fake_catalog::eventually("it is ready", async || frontend.get("/readyz").await.status == 200).await;
}

/// Twelve cans, and a six-pack and a pair of them, which have another topic. All `paths` are cached.
async fn brewery(paths: &[&str]) -> TestFrontend {
    let books = vec![book(1, "cans", 12), book(2, "other", 5)];
    let frontend = TestFrontend::open_with("freshness_ms = 60000", books).await;
    for (number, sku, cans) in [(3, "SIX", 6), (4, "PAIR", 2)] {
        let parts = json!([{"item_number": 1, "quantity": cans}]);
        let kit = json!({"item_number": number, "sku": sku, "title": sku, "topic": "packs", "cost": 9, "parts": parts});
        assert_eq!(frontend.json(reqwest::Method::POST, "/v1/items", &kit.to_string()).await.status, 201);
    }
    frontend.caught_up().await;
    for path in paths {
        frontend.get(path).await;
        assert!(frontend.get(path).await.is_hit(), "{path}");
    }
    frontend
}

#[tokio::test]
async fn kits_and_parts_are_never_older_than_what_was_revealed_of_each_other() {
    // A miss would keep the whole cache unused until the stream is back, and so hide an outdated entry. So each path is
    // the first to be read after its own change.
    let paths = [
        "/v1/items/3",
        "/lookup/3",
        "/get_quantity/3",
        "/v1/items?sku=SIX",
        "/v1/items?sku=SIX&sku=PAIR",
        "/v1/items?topic=packs",
        "/list",
    ];
    let order = |line: Value| json!({"lines": [line]});
    let can = order(json!({"item_number": 1, "quantity": 1}));
    let pair = order(json!({"sku": "PAIR", "quantity": 1}));
    let too_many = order(json!({"sku": "PAIR", "quantity": 6}));
    let mut cases = Vec::from(paths.map(|path| ("POST /v1/orders", can.clone(), 201, path)));
    for path in ["/get_quantity/1", "/get_quantity/3"] {
        cases.extend([
            ("POST /v1/holds", pair.clone(), 201, path),
            ("POST /v1/orders", too_many.clone(), 409, path),
            ("POST /v1/orders:batch", json!({"orders": [pair]}), 200, path),
            ("PATCH /v1/items/4", json!({"cost": 8}), 200, path),
            ("GET /v1/items/1?read=linearizable", Value::Null, 200, path),
        ]);
    }
    for (route, body, status, path) in cases {
        let frontend = brewery(&[path, "/lookup/2"]).await;
        frontend.catalog.with(|state| state.stream = false);
        let lines = vec![catalog_model::Line { item_number: 1, quantity: 1 }];
        frontend.catalog.write(Action::PlaceOrder { lines });
        let before = frontend.get(path).await;
        assert!(before.is_hit(), "nothing has revealed the sale elsewhere");

        let (method, target) = route.split_once(' ').unwrap();
        let revealing = frontend.json(method.parse().unwrap(), target, &body.to_string()).await;
        assert_eq!(revealing.status, status, "{route}: {revealing:?}");
        assert!(method == "GET" || frontend.get("/lookup/2").await.is_hit(), "{route} leaves other items cached");
        let after = frontend.get(path).await;
        assert!(after.is_miss() && after.body != before.body, "{path} after {route}: {after:?}");
    }
}

#[tokio::test]
async fn a_cached_kit_follows_the_title_of_its_part_and_outlasts_other_sales() {
    let paths = ["/v1/items/3", "/v1/items?sku=SIX", "/v1/items?topic=packs"];
    let frontend = brewery(&paths).await;
    frontend.get("/buy/2").await;
    frontend.caught_up().await;
    for path in paths {
        assert!(frontend.get(path).await.is_hit(), "{path}");
    }
    frontend.json(reqwest::Method::PATCH, "/v1/items/1", r#"{"title": "Lager"}"#).await;
    frontend.caught_up().await;
    for path in paths {
        assert!(frontend.get(path).await.body.contains("Lager"), "{path}");
    }
}
