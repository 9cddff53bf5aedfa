//! `/v1/test/clock`. No test here waits for an effect: each must be there when the response is.

use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use tests::{TIMEOUT, receiver::Receiver};
use tokio::time::timeout;

use super::{Dev, Request};

const HOUR: u64 = 3_600;
const DAY: u64 = 24 * HOUR;

fn time_of(text: &Value) -> SystemTime {
    plain_text::utc::parse(text.as_str().expect("a time")).expect("RFC 3339")
}

impl Dev {
    pub(super) async fn advance(&self, seconds: u64) -> SystemTime {
        time_of(&self.send("POST /v1/test/clock", json!({"advance_seconds": seconds})).await.expect(200).json()["time"])
    }

    /// Holds one unit of item 1 for the customer `key`.
    async fn hold(&self, key: &str, mut options: Value) {
        options["lines"] = json!([{"item_number": 1, "quantity": 1}]);
        options["customer"] = key.into();
        let answer = self.send_under(key, "POST /v1/holds", options).await;
        assert!(matches!(answer.status, 201 | 202), "{}", answer.text());
    }

    async fn states(&self, keys: &[&str]) -> Vec<String> {
        let mut states = Vec::new();
        for key in keys {
            states.push(self.get(&format!("/v1/holds/{key}")).await["state"].as_str().unwrap_or("gone").to_owned());
        }
        states
    }

    async fn order(&self, key: &str) -> Value {
        let order = json!({"lines": [{"item_number": 1, "quantity": 1}], "customer": "ada"});
        self.send_under(key, "POST /v1/orders", order).await.expect(201).json()
    }
}

#[tokio::test]
async fn holds_end_and_grace_periods_run_out() {
    let store = Dev::start(&[]).await;
    store.add(2).await;
    for key in ["late", "too-late"] {
        store.hold(key, json!({"seconds": HOUR})).await;
    }
    store.advance(HOUR / 2).await;
    assert_eq!(store.get("/v1/items/1/stock").await["available"], 0);
    assert_eq!(store.get("/v1/items/1").await["quantity"], 0);
    store.advance(HOUR / 2).await;
    assert_eq!(store.get("/v1/items/1/stock").await["available"], 2);
    assert_eq!(store.get("/v1/items/1").await["quantity"], 2);
    assert_eq!(store.states(&["late"]).await, ["ended"]);
    store.advance(3 * DAY - HOUR).await;
    assert_eq!(store.send("POST /v1/holds/late/order", Value::Null).await.json()["state"], "placed");
    store.advance(HOUR).await;
    store.send("POST /v1/holds/too-late/order", Value::Null).await.expect(404);
}

#[tokio::test]
async fn more_holds_end_than_fit_into_one_entry() {
    let store = Dev::start(&[]).await;
    store.add(1_200).await;
    let client = tests::Client::new();
    let hold = json!({"lines": [{"item_number": 1, "quantity": 1}], "seconds": HOUR});
    for _ in 0..24 {
        let holds = (0..50).map(|_| async { client.send(store.request("POST /v1/holds", &hold)).await.expect(201) });
        futures::future::join_all(holds).await;
    }
    store.advance(HOUR).await;
    assert_eq!(store.get("/v1/items/1/stock").await["available"], 1_200);
}

#[tokio::test]
async fn a_sale_opens_and_its_list_is_served_turn_by_turn() {
    let store = Dev::start(&[]).await;
    store.add(1).await;
    let opens_at = plain_text::utc::seconds(store.advance(10 * DAY).await + Duration::from_secs(DAY));
    store.send("PATCH /v1/items/1", json!({"opens_at": opens_at})).await.expect(200);
    let patient = json!({"wait": true, "claim_seconds": 2 * HOUR, "seconds": 2 * HOUR});
    store.hold("first", patient.clone()).await;
    store.advance(DAY - HOUR).await;
    assert_eq!(store.states(&["first"]).await, ["waiting"]);
    store.advance(2 * HOUR).await;
    store.hold("second", patient.clone()).await;
    store.hold("impatient", json!({"wait": true, "wait_seconds": 2 * HOUR})).await;
    store.hold("third", patient).await;
    let all = ["first", "second", "impatient", "third"];
    assert_eq!(store.states(&all).await, ["held", "waiting", "waiting", "waiting"]);
    store.advance(4 * HOUR).await;
    assert_eq!(store.states(&all).await, ["ended", "ended", "timed-out", "held"]);
    store.advance(30 * DAY).await;
    assert_eq!(store.states(&all).await, ["gone"; 4]);
}

#[tokio::test]
async fn keys_expire_and_sales_fall_on_a_new_day() {
    let store = Dev::start(&[]).await;
    store.add(5).await;
    let reprice = || store.send_under("new-price", "PATCH /v1/items/1", json!({"cost": 150}));
    let first = store.order("first").await;
    reprice().await.expect(200);
    store.send("PATCH /v1/items/1", json!({"cost": 200})).await.expect(200);
    store.advance(DAY - HOUR).await;
    assert_eq!(reprice().await.header("idempotent-replayed"), Some("true"));
    let now = store.advance(HOUR).await;
    assert_eq!(store.get("/v1/items/1").await["cost"], 200);
    assert_eq!(reprice().await.expect(200).header("idempotent-replayed"), None);
    assert_eq!(store.get("/v1/items/1").await["cost"], 150);
    assert_eq!(store.order("first").await["id"], first["id"]);
    let second = store.order("second").await;
    assert!(time_of(&second["time"]) >= now);
    let sales = store.get("/v1/sales").await;
    assert_eq!(sales["total"]["sold"]["units"], 2, "the default period ends on the store's today: {sales}");
    for order in [first, second] {
        let day = &order["time"].as_str().expect("a time")[..10];
        assert_eq!(store.get(&format!("/v1/sales?from={day}&to={day}")).await["total"]["sold"]["units"], 1);
    }
}

#[tokio::test]
async fn old_orders_are_erased() {
    let store = Dev::start(&[]).await;
    store.add(5).await;
    store.order("old").await;
    store.send("PATCH /v1/shop", json!({"erase_after_days": 730, "confirm_erasure": true})).await.expect(200);
    store.advance(729 * DAY).await;
    store.order("new").await;
    assert_eq!(store.get("/v1/orders/old").await["customer"], "ada");
    store.advance(2 * DAY).await;
    let old = store.get("/v1/orders/old").await;
    assert_eq!((&old["state"], &old["customer"]), (&json!("placed"), &Value::Null));
    assert_eq!(store.get("/v1/orders/new").await["customer"], "ada");
}

#[tokio::test]
async fn events_have_the_time_of_the_store_and_signatures_that_of_the_machine() {
    let (receiver, mut deliveries) = Receiver::accepting().await;
    let store = Dev::start(&["--allow-webhook", &receiver.address]).await;
    store.add(1).await;
    let now = store.advance(100 * DAY).await;
    store.send("POST /v1/webhooks", json!({"url": receiver.url("/"), "types": ["order.placed"]})).await.expect(201);
    store.order("ada").await;
    let delivery = timeout(TIMEOUT, deliveries.recv()).await.expect("in time").expect("a delivery");
    assert!(time_of(&delivery.events()[0]["timestamp"]) >= now);
    let signed = Duration::from_secs(delivery.headers["webhook-timestamp"].parse().expect("seconds"));
    assert!(SystemTime::UNIX_EPOCH + signed <= SystemTime::now());
}

#[tokio::test]
async fn a_retry_or_a_wrong_request_does_not_move_it() {
    let store = Dev::start(&[]).await;
    let advance = |seconds| store.send_under("once", "POST /v1/test/clock", json!({"advance_seconds": seconds}));
    for _ in 0..2 {
        assert_eq!(advance(60).await.expect(200).json()["ahead_seconds"], 60);
    }
    assert_eq!(advance(61).await.expect(422).json()["type"], "/problems/key-reused");
    for (body, status) in [
        (json!({"advance_seconds": -1}), 422),
        (json!({"advance_seconds": 1.5}), 422),
        (json!({"advance_seconds": 36_525 * DAY}), 422),
        (json!({"advance_seconds": u64::MAX}), 422),
        (json!({"advance_seconds": "60"}), 400),
        (json!({"seconds": 60}), 400),
        (Value::Null, 400),
    ] {
        let answer = store.send("POST /v1/test/clock", body).await.expect(status);
        assert_eq!(answer.header("content-type"), Some("application/problem+json"));
    }
    let foreign = Request::post(format!("{}/v1/test/clock", store.url), r#"{"advance_seconds": 5}"#);
    tests::Client::new().send(foreign.header("origin", "https://other.example")).await.expect(403);
    assert_eq!(store.send("POST /v1/test/clock", json!({"advance_seconds": 0})).await.json()["ahead_seconds"], 60);
}
