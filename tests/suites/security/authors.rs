//! The journal names the token of each write, and `/v1/access` tells a client its own.

use catalog_model::{
    Buyer, CommandId, GuardedLine, KeyOrigin,
    levels::NEWEST_LEVEL,
    v2::{Action, Command, Purchase},
};
use order_link::{
    BATCH_PATH, PlaceBatch,
    v2::{LEVEL_HEADER, encode_batch},
};
use reqwest::RequestBuilder;
use serde_json::{Value, json};
use tests::{Options, TestCluster};

use crate::stranger::{client, status, token};

async fn document(request: RequestBuilder) -> Value {
    request.send().await.unwrap().error_for_status().unwrap().json().await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_write_has_its_token_in_the_journal() {
    let cluster = TestCluster::start("authors", Options::single().secure()).await;
    let (http, till) = (client(&cluster), token(&cluster, "till-3", &["--can", "read,buy,edit"]).await);
    let [front, order, replica] = ["frontend-1", "order-1", "catalog-1"].map(|node| cluster.url(node));
    let get = |server: &str, path: &str| http.get(format!("{server}{path}"));
    let post = |server: &str, path: &str| http.post(format!("{server}{path}"));

    let anyone = json!({"tokens_required": true, "name": null, "rights": ["browse"]});
    assert_eq!(document(get(&front, "/v1/access")).await, anyone);
    let own = json!({"tokens_required": true, "name": "till-3", "rights": ["browse", "read", "buy", "edit", "stock", "price"]});
    assert_eq!(document(get(&front, "/v1/access").bearer_auth(&till)).await, own);

    let newest =
        async || document(get(&front, "/v1/journal?order=newest&limit=1&read=linearizable").bearer_auth(&till)).await;
    let mut before = newest().await;
    let purchase =
        Purchase::new(vec![GuardedLine { item_number: 1, quantity: 1, max_unit_cost: None }], Buyer::default());
    let revision = before["revision"].as_u64().unwrap();
    let mut misnamed = Command::new(CommandId::new(), KeyOrigin::Made, revision, Action::Buy(purchase));
    misnamed.by = Some("admin".into());
    let misnamed = encode_batch(&PlaceBatch { commands: vec![&misnamed], wait_ms: 60_000 });
    let lines = json!({"lines": [{"item_number": 1, "quantity": 2}]});
    cluster.ctl(&["hold", "1", "--key", "held"]).await;
    for (kind, request) in [
        ("order", get(&front, "/buy/1")),
        ("order", get(&order, "/buy/1")),
        ("order", post(&front, "/v1/orders").header("idempotency-key", "a").json(&lines)),
        ("order", post(&order, "/v1/orders").json(&lines)),
        ("order", post(&front, "/v1/orders:batch").json(&json!({"orders": [lines]}))),
        ("order", post(&order, BATCH_PATH).header(LEVEL_HEADER, NEWEST_LEVEL.to_string()).body(misnamed)),
        ("order", post(&front, "/v1/holds/held/order")),
        ("return", post(&front, "/v1/orders/a/returns")),
        ("cancel", post(&order, "/v1/orders/held/cancel")),
        ("price", get(&front, "/update_c/1/9")),
        ("adjustment", get(&replica, "/update_q/1/1")),
        ("count", http.put(format!("{front}/v1/items/1/stock")).json(&json!({"on_hand": 3, "overwrite": true}))),
        ("added", post(&front, "/v1/items:batch").json(&json!({"items": [{"item_number": 9, "title": "a"}]}))),
        ("withdrawn", http.delete(format!("{front}/v1/items/1"))),
    ] {
        let response = request.bearer_auth(&till).send().await.unwrap();
        let page = newest().await;
        let entry = &page["entries"][0];
        assert!(
            *entry != before["entries"][0] && entry["kind"] == kind && entry["by"] == "till-3",
            "{response:?}: {entry}"
        );
        before = page;
    }

    let stream =
        get(&front, "/v1/journal").header("accept", "text/event-stream").bearer_auth(&till).send().await.unwrap();
    cluster.ctl(&["token", "remove", "till-3"]).await;
    assert!(stream.text().await.expect("the stream ends").contains("event: entry"));
    assert_eq!(status(get(&front, "/v1/access").bearer_auth(&till)).await, 401);
}
