//! Pairs of features that need tokens, deliveries or the passing of time, which scripts of requests lack.

use serde_json::{Value, json};
use tests::{Client, TIMEOUT, receiver::Receiver};
use tokio::time::timeout;

use super::Dev;

fn lines(item_number: u64, quantity: u64) -> Value {
    json!([{"item_number": item_number, "quantity": quantity}])
}

#[tokio::test]
async fn releasing_a_tokens_kits_frees_the_parts_that_they_were_held_with() {
    let mut store = Dev::start(&["--token", "bot=read,buy,edit"]).await;
    let line = store.output.next_line().await.expect("text").expect("a token");
    let bearer = line.replace("bot=", "Bearer ");
    let send = async |line: &str, body: Value, status: u16| {
        Client::new().send(store.request(line, &body).header("authorization", &bearer)).await.expect(status).json()
    };
    send("POST /v1/items", json!({"title": "Can", "topic": "t", "cost": 100, "quantity": 12}), 201).await;
    send("POST /v1/items", json!({"title": "Pack", "topic": "t", "cost": 500, "parts": lines(1, 6)}), 201).await;
    send("POST /v1/holds", json!({"lines": lines(2, 2), "discount": 1}), 201).await;
    send("PATCH /v1/items/2", json!({"parts": lines(1, 4)}), 200).await;
    assert_eq!(send("GET /v1/holds:summary", Value::Null, 200).await["holders"][0]["units"], 12);
    assert_eq!(send("GET /v1/items/2/stock", Value::Null, 200).await["sellable"], 0);
    assert_eq!(send("POST /v1/holds:release", json!({"by": "bot"}), 200).await["holds"], 1);
    assert_eq!(send("GET /v1/items/2/stock", Value::Null, 200).await["sellable"], 3);
}

#[tokio::test]
async fn a_hold_that_the_clock_ends_pays_a_channels_debt_at_its_location() {
    let store = Dev::start(&[]).await;
    store.add(0).await;
    store.send("PUT /v1/locations/north", json!({})).await.expect(200);
    store.send("PATCH /v1/items/1", json!({"add_quantity": 3, "location": "north"})).await.expect(200);
    store.send("POST /v1/holds", json!({"lines": lines(1, 3), "seconds": 3_600})).await.expect(201);
    let report = json!({"version": 1, "locations": ["north"], "lines": lines(1, 2)});
    store.send("PUT /v1/channels/etsy/orders/1", report).await.expect(200);
    assert_eq!(store.get("/v1/items/1/stock").await["owed"], 2);
    store.send("POST /v1/test/clock", json!({"advance_seconds": 3_600})).await.expect(200);
    let stock = store.get("/v1/items/1/stock").await;
    assert!(stock["sellable"] == 1 && stock["owed"].is_null(), "{stock}");
}

#[tokio::test]
async fn the_refund_of_an_order_that_was_erased_by_age_is_delivered() {
    let (receiver, mut deliveries) = Receiver::accepting().await;
    let store = Dev::start(&["--allow-webhook", &receiver.address]).await;
    store.add(1).await;
    store.send("POST /v1/webhooks", json!({"url": receiver.url("/"), "types": ["order.refunded"]})).await.expect(201);
    store.send_under("old", "POST /v1/orders", json!({"lines": lines(1, 1), "customer": "ada"})).await.expect(201);
    store.send("PATCH /v1/shop", json!({"erase_after_days": 730, "confirm_erasure": true})).await.expect(200);
    store.send("POST /v1/test/clock", json!({"advance_seconds": 731 * 86_400})).await.expect(200);
    let order = store.send("POST /v1/orders/old/refunds", json!({"amount": 30})).await.json();
    assert!(order["refunded"] == 30 && order["customer"].is_null(), "{order}");
    let delivery = timeout(TIMEOUT, deliveries.recv()).await.expect("in time").expect("a delivery");
    assert_eq!(delivery.events()[0]["data"]["amount"], 30);
}
