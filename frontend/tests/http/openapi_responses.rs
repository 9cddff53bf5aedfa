//! Compares `/openapi.json` with the front end's responses: they must have the described statuses, headers and members.

use catalog_model::Action;
use frontend::front::MAX_LOOKERS;
use reqwest::Method;
use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    fake_catalog::eventually,
};

#[tokio::test]
async fn answers_have_the_described_form() {
    let described = Described::open("").await;
    let frontend = &described.frontend;
    for (path, place) in [
        ("/v1/items", "/v1/items?limit=1"),
        ("/v1/items", "/v1/items?read=linearizable"),
        ("/v1/items/{n}", "/v1/items/1"),
        ("/v1/items/{n}/waiting-list", "/v1/items/1/waiting-list"),
        ("/v1/cluster", "/v1/cluster"),
        ("/v1/shop", "/v1/shop"),
        ("/v1/journal", "/v1/journal"),
        ("/v1/sales", "/v1/sales"),
        ("/v1/stock", "/v1/stock"),
        ("/v1/retention", "/v1/retention"),
        ("/v1/retention/{days}/preview", "/v1/retention/30/preview"),
        ("/v1/holds:summary", "/v1/holds:summary"),
        ("/v1/access", "/v1/access"),
        ("/v1/items:changes", "/v1/items:changes"),
        ("/v1/items:summary", "/v1/items:summary"),
        ("/v1/items:export", "/v1/items:export"),
        ("/v1/orders:export", "/v1/orders:export"),
        ("/v1/sales:export", "/v1/sales:export"),
        ("/v1/stock:export", "/v1/stock:export"),
        ("/problems/{code}", "/problems/out-of-stock"),
        ("/livez", "/livez"),
        ("/readyz", "/readyz"),
        ("/metrics", "/metrics"),
        ("/openapi.json", "/openapi.json"),
    ] {
        let reply = described.get(200, path, place).await;
        if !reply.header("etag").is_empty() {
            let known = frontend.request(Method::GET, place).header("if-none-match", reply.header("etag"));
            described.send(304, Method::GET, path, known).await;
        }
    }
    let mut changes = described.stream("/v1/watch", "/v1/watch").await;
    changes.next("bookmark").await;

    let (items, item) = ("/v1/items", "/v1/items/{n}");
    let new = json!({"title": "New", "topic": "x", "cost": 3, "quantity": 4});
    described.json(201, Method::POST, items, items, &new).await;
    described.json(200, Method::PATCH, item, "/v1/items/4", &json!({"cost": 5})).await;
    described.json(409, Method::PATCH, item, "/v1/items/4", &json!({"add_quantity": -9})).await;
    described.json(404, Method::PATCH, item, "/v1/items/99", &json!({"cost": 5})).await;
    let late = frontend.request(Method::PATCH, "/v1/items/4").header("content-type", "application/json");
    described.send(412, Method::PATCH, item, late.header("if-match", "\"1.0\"").body(r#"{"cost": 6}"#)).await;
    let taken = json!({"item_number": 1, "title": "New", "topic": "x", "cost": 3, "quantity": 4});
    described.json(409, Method::POST, items, items, &taken).await;
    described
        .json(422, Method::POST, items, items, &json!({"title": "", "topic": "x", "cost": 3, "quantity": 4}))
        .await;
    described.json(413, Method::POST, items, items, &Value::from(" ".repeat(70_000))).await;
    described.send(415, Method::POST, items, frontend.request(Method::POST, items).body("{}")).await;
    let foreign = frontend.request(Method::DELETE, "/v1/items/4").header("sec-fetch-site", "cross-site");
    described.send(403, Method::DELETE, item, foreign).await;
    described.send(204, Method::DELETE, item, frontend.request(Method::DELETE, "/v1/items/4")).await;
    described.send(404, Method::DELETE, item, frontend.request(Method::DELETE, "/v1/items/4")).await;
    for none in ["/v1/items/4", "/v1/items/x"] {
        described.get(404, item, none).await;
    }
    described.get(400, items, "/v1/items?limit=0").await;
    assert_eq!(changes.next("change").await["changes"][0]["type"], "put");
    while changes.next("change").await["changes"][0]["type"] != "withdrawn" {}

    described.json(200, Method::PATCH, "/v1/shop", "/v1/shop", &json!({"currency": "EUR"})).await;
    let preview = "/v1/items:preview";
    for file in
        ["sku,title,price,stock\nA,Mug,1.50,3\n", "sku,title,price\nA,Mug,x\n", "sku,title,price,left\nA,Mug,1,3\n"]
    {
        described.send(200, Method::POST, preview, frontend.request(Method::POST, preview).body(file)).await;
    }
    let release = "/v1/holds:release";
    described.json(200, Method::POST, release, release, &json!({"by": "till"})).await;
    let erase = "/v1/customers:erase";
    described.json(200, Method::POST, erase, erase, &json!({"customer": "ada"})).await;
    described.json(422, Method::POST, erase, erase, &json!({"customer": ""})).await;
    let batch = "/v1/items:batch";
    described
        .json(
            200,
            Method::POST,
            batch,
            batch,
            &json!({"items": [{"item_number": 7, "title": "a", "topic": "x", "cost": 1, "quantity": 1}]}),
        )
        .await;
    let bad = json!({"items": [{"item_number": 1.5, "title": "a", "topic": "x", "cost": 1, "quantity": 1}]});
    described.json(422, Method::POST, batch, batch, &bad).await;

    let (orders, order) = ("/v1/orders", "/v1/orders/{id}");
    let line = |item_number: u64, quantity: u64| json!([{"item_number": item_number, "quantity": quantity}]);
    let placed = described.json(201, Method::POST, orders, orders, &json!({"lines": line(3, 2)})).await;
    let short = described.json(409, Method::POST, orders, orders, &json!({"lines": line(3, 9)})).await;
    assert_eq!((&value(&short.body)["wanted"], &value(&short.body)["left"]), (&json!(9), &json!(3)));
    described.json(404, Method::POST, orders, orders, &json!({"lines": line(99, 1)})).await;
    described.json(422, Method::POST, orders, orders, &json!({"lines": []})).await;
    described.get(200, orders, orders).await;
    described.get(200, order, placed.header("location")).await;
    described.get(404, order, "/v1/orders/00000000-0000-0000-0000-000000000000").await;
    let batch = "/v1/orders:batch";
    let both = json!({"orders": [{"lines": line(3, 1)}, {"lines": line(3, 9), "idempotency_key": "ada-1"}]});
    let both = described.json(200, Method::POST, batch, batch, &both).await;
    assert!(
        value(&both.body)["orders"][0]["order"].is_object() && value(&both.body)["orders"][1]["problem"].is_object()
    );
    described.json(422, Method::POST, batch, batch, &json!({"orders": [{"lines": line(3, 0)}]})).await;

    let (returns, cancel) = ("/v1/orders/{id}/returns", "/v1/orders/{id}/cancel");
    let place = placed.header("location");
    let one = json!({ "lines": line(3, 1), "restock": false });
    described.json(200, Method::POST, returns, &format!("{place}/returns"), &one).await;
    let many =
        described.json(409, Method::POST, returns, &format!("{place}/returns"), &json!({"lines": line(3, 9)})).await;
    assert_eq!(value(&many.body)["left"], 1);
    described.json(404, Method::POST, returns, "/v1/orders/none/returns", &json!({})).await;
    for place in [place, "/v1/orders/none"] {
        let request = frontend.request(Method::POST, &format!("{place}/cancel"));
        described.send(200, Method::POST, cancel, request).await;
    }

    described.get(200, "/v1/items/{n}/stock", "/v1/items/3/stock").await;
    described.get(404, "/v1/items/{n}/stock", "/v1/items/99/stock").await;
    let count = json!({"on_hand": 9, "overwrite": true});
    described.json(200, Method::PUT, "/v1/items/{n}/stock", "/v1/items/1/stock", &count).await;
    let counts = json!({"counts": [{"item_number": 1, "on_hand": 8, "if_on_hand": 9}]});
    described.json(200, Method::POST, "/v1/stock:batch", "/v1/stock:batch", &counts).await;
    described.json(200, Method::POST, "/v1/items/{n}/open", "/v1/items/1/open", &json!({})).await;
    let (holds, hold, buy) = ("/v1/holds", "/v1/holds/{id}", "/v1/holds/{id}/order");
    let held = described.json(201, Method::POST, holds, holds, &json!({"lines": line(3, 1), "customer": "ada"})).await;
    described.json(409, Method::POST, holds, holds, &json!({"lines": line(3, 9)})).await;
    described.get(200, holds, holds).await;
    let place = held.header("location");
    described.get(200, hold, place).await;
    described.get(404, hold, "/v1/holds/none").await;
    described.json(200, Method::PATCH, hold, place, &json!({"seconds": 60})).await;
    for _ in 0..2 {
        described.send(201, Method::POST, buy, frontend.request(Method::POST, &format!("{place}/order"))).await;
    }
    described.send(404, Method::POST, buy, frontend.request(Method::POST, "/v1/holds/none/order")).await;
    let bought = described.send(409, Method::DELETE, hold, frontend.request(Method::DELETE, place)).await;
    assert_eq!(value(&bought.body)["order"], value(&held.body)["id"]);
    let held = described.json(201, Method::POST, holds, holds, &json!({"lines": line(3, 1)})).await;
    described.send(204, Method::DELETE, hold, frontend.request(Method::DELETE, held.header("location"))).await;

    let (location, ship) = ("/v1/locations/{code}", "/v1/orders/{id}/shipments");
    described.json(200, Method::PATCH, "/v1/shop", "/v1/shop", &json!({"shipments": true})).await;
    for place in ["/v1/locations/berlin", "/v1/locations/spare"] {
        described.json(200, Method::PUT, location, place, &json!({"sells": "when-named"})).await;
    }
    let moved = json!({"from": "main", "to": "berlin", "lines": line(1, 5)});
    for status in [200, 409] {
        described.json(status, Method::POST, "/v1/transfers", "/v1/transfers", &moved).await;
    }
    for (status, code) in [(204, "spare"), (404, "spare"), (409, "berlin")] {
        let request = frontend.request(Method::DELETE, &format!("/v1/locations/{code}"));
        described.send(status, Method::DELETE, location, request).await;
    }
    let placed = described.json(201, Method::POST, orders, orders, &json!({"lines": line(1, 2)})).await;
    for (status, on_shelf) in [(409, 1), (200, 2)] {
        let count = json!({"on_shelf": on_shelf, "location": "main", "overwrite": true});
        described.json(status, Method::PUT, "/v1/items/{n}/stock", "/v1/items/1/stock", &count).await;
    }
    for status in [200, 409] {
        let place = format!("{}/shipments", placed.header("location"));
        described.json(status, Method::POST, ship, &place, &json!({"reference": "1Z"})).await;
    }
    for (method, path, body, status) in [
        ("GET", "shipments", Value::Null, 200),
        ("PATCH", "shipments/1", json!({"reference": "2Z"}), 200),
        ("POST", "shipments/1/cancel", Value::Null, 200),
        ("POST", "shipments/2/cancel", Value::Null, 404),
        ("POST", "reallocations", json!({"to": "berlin"}), 200),
        ("POST", "reallocations", json!({"to": "berlin"}), 409),
    ] {
        described.expect(&format!("{method} {}/{path}", placed.header("location")), body, status, Value::Null).await;
    }
    for place in ["/v1/locations", "/v1/journal?location=main", "/v1/items?stock=true&location=berlin"] {
        described.get(200, place.split('?').next().unwrap(), place).await;
    }

    let webhook = described.subscribe_example().await;
    for (request, body, status) in [
        ("PUT /v1/channels/etsy/orders/1".to_owned(), json!({"version": 1, "lines": line(3, 9)}), 200),
        ("GET /v1/channels/etsy/orders/1".to_owned(), Value::Null, 200),
        (format!("POST {}/refunds", placed.header("location")), json!({"amount": 1}), 200),
        (format!("POST {}/erase", placed.header("location")), Value::Null, 200),
        ("GET /v1/webhooks".to_owned(), Value::Null, 200),
        (format!("GET {webhook}"), Value::Null, 200),
        (format!("PATCH {webhook}"), json!({"paused": true}), 200),
        (format!("POST {webhook}/seek"), json!({"after": "start"}), 200),
        (format!("POST {webhook}/rotate"), Value::Null, 200),
        (format!("POST {webhook}/test"), Value::Null, 200),
        (format!("DELETE {webhook}"), Value::Null, 204),
        (format!("DELETE {webhook}"), Value::Null, 404),
    ] {
        described.expect(&request, body, status, Value::Null).await;
    }

    let mut cluster = described.stream("/v1/cluster", "/v1/cluster").await;
    while cluster.next("cluster").await["samples"].as_array().unwrap().is_empty() {}
    let mut lookers = Vec::new();
    for _ in 1..MAX_LOOKERS {
        lookers.push(described.stream("/v1/cluster", "/v1/cluster").await);
    }
    let too_many = frontend.request(Method::GET, "/v1/cluster").header("accept", "text/event-stream");
    described.send(429, Method::GET, "/v1/cluster", too_many).await;

    frontend.catalog.write(Action::WithdrawItem { item_number: 7, if_match: None });
    frontend.catalog.with(|state| state.oldest = state.revision);
    described.get(410, "/v1/watch", "/v1/watch?after=1").await;
    described.get(400, "/v1/watch", "/v1/watch?after=x").await;

    let seen = described.seen.lock().unwrap();
    for (path, method, _) in described.operations() {
        let success = format!("{method} {path} 2");
        assert!(seen.iter().any(|seen| seen.starts_with(&success)), "{method} {path} was not tried");
    }
}

#[tokio::test]
async fn errors_of_an_unavailable_store_have_the_described_form() {
    let described = Described::open("freshness_ms = 300\ndeadline_ms = 1000").await;
    let frontend = &described.frontend;
    let mut cluster = described.stream("/v1/cluster", "/v1/cluster").await;
    // A server must have been seen up before it can be reported as down. The first message comes at once, the others
    // after each round of the observer.
    for _ in 0..3 {
        cluster.next("cluster").await;
    }
    frontend.catalog.with(|state| (state.stream, state.quorum) = (false, false));
    while cluster.next("cluster").await["events"].as_array().unwrap().is_empty() {}
    eventually("it is not fresh", async || frontend.get("/readyz").await.status == 503).await;
    described.get(503, "/readyz", "/readyz").await;
    described.get(503, "/v1/items", "/v1/items?read=linearizable").await;
    let (orders, batch) = ("/v1/orders", "/v1/orders:batch");
    let line = json!([{"item_number": 3, "quantity": 1}]);
    let unknown = described.json(503, Method::POST, orders, orders, &json!({"lines": line})).await;
    assert!(value(&unknown.body)["idempotency_key"].is_string(), "{unknown:?}");
    let unknown = json!({"orders": [{"lines": line}]});
    assert!(!described.json(200, Method::POST, batch, batch, &unknown).await.header("retry-after").is_empty());
}
