//! Any kind of request can cause a panic, so the block must work for each kind.

use catalog_model::v2::{Action, ChannelLine, ChannelReport};
use reqwest::Method;
use serde_json::{Value, json};
use tests::{Options, Request, TestCluster, shop::Shop};

const BLOCKED: &str = "01a21f4a-9bba-76ac-8640-77cc8092a738";

/// A channel's report takes no idempotency key, so only a fingerprint can block it. This is that of version 2 of Etsy's
/// order 7, with two units of item 1.
fn fingerprint_of_report() -> String {
    let mut line = ChannelLine::new(2);
    line.item_number = Some(1);
    let report = ChannelReport::new("etsy".into(), "7".into(), 2, vec![line]);
    format!("{:016x}", catalog_rules::fingerprint_of(&Action::ReportOrder(Box::new(report))))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_kind_of_write_is_refused_under_a_blocked_key_and_succeeds_under_another() {
    let options = Options::single().set("blocked_requests", json!([BLOCKED, fingerprint_of_report()]));
    let cluster = TestCluster::start("blocked", options).await;
    let shop = Shop::new(&cluster);
    shop.patch("/v1/shop", json!({"shipments": true})).await.expect(200);
    let item = shop.own_item(10, 100).await.number;
    let lines = json!([{"item_number": item, "quantity": 1}]);
    shop.post_under("order", "frontend-1", "/v1/orders", json!({"lines": lines})).await.expect(201);
    shop.post_under("hold", "frontend-1", "/v1/holds", json!({"lines": lines})).await.expect(201);
    let book = json!({"title": "A book", "topic": "Blocks", "cost": 1, "quantity": 1, "sku": "BOOK"});
    let kit = json!({"title": "A kit", "topic": "Blocks", "cost": 1, "parts": lines});
    let writes: [(Method, &str, Value); 15] = [
        (Method::POST, "/v1/items", book),
        (Method::POST, "/v1/items", kit),
        (Method::POST, "/v1/items:batch", json!({"items": [{"sku": "BOOK", "cost": 2}], "existing": "update"})),
        (Method::PATCH, &format!("/v1/items/{item}"), json!({"add_quantity": 5})),
        (Method::PUT, &format!("/v1/items/{item}/stock"), json!({"on_shelf": 50, "if_on_shelf": 105})),
        (
            Method::POST,
            "/v1/stock:batch",
            json!({"counts": [{"item_number": item, "on_shelf": 40, "if_on_shelf": 50}]}),
        ),
        (Method::PATCH, "/v1/shop", json!({"name": "Another name"})),
        (Method::POST, "/v1/orders", json!({"lines": lines})),
        (Method::POST, "/v1/holds", json!({"lines": lines, "wait": true, "customer": "ada"})),
        (Method::PATCH, "/v1/holds/hold", json!({"seconds": 900})),
        (Method::POST, "/v1/orders/order/shipments", json!({})),
        (Method::POST, "/v1/orders/order/refunds", json!({"amount": 1})),
        (Method::POST, "/v1/orders/order/returns", json!({})),
        (Method::PUT, "/v1/locations/north", json!({"name": "North"})),
        (Method::POST, "/v1/transfers", json!({"from": "main", "to": "north", "lines": lines})),
    ];

    let journal = async || shop.get("/v1/journal?read=linearizable&limit=1000").await.expect(200).json();
    for (at, (method, path, body)) in writes.into_iter().enumerate() {
        let send = async |key: &str| {
            let request = Request::new(method.clone(), cluster.front() + path).body(body.to_string());
            shop.client.send(request.header("content-type", "application/json").header("idempotency-key", key)).await
        };
        let before = journal().await;
        let refused = send(BLOCKED).await;
        assert_eq!(refused.json()["type"], "/problems/request-blocked", "{method} {path}: {}", refused.text());
        assert_eq!(journal().await["entries"], before["entries"], "{method} {path}");
        let accepted = send(&format!("free-{at}")).await;
        assert!(matches!(accepted.status, 200 | 201), "{method} {path}: {}", accepted.text());
    }

    let stock = shop.stock(1).await;
    for (version, status, sold) in [(1, 200, 1), (2, 422, 1), (3, 200, 3), (2, 422, 3)] {
        let report = json!({"version": version, "lines": [{"item_number": 1, "quantity": version}]});
        let answer = shop.put("/v1/channels/etsy/orders/7", report).await.expect(status).json();
        assert_eq!(answer["type"] == "/problems/request-blocked", status == 422, "{answer}");
        assert_eq!(shop.stock(1).await, stock - sold, "after version {version}");
    }
}
