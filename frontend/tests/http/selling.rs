//! Holds, returns, cancellations and limits, and what they do to cached answers.

use reqwest::Method;
use serde_json::{Value, json};

use crate::test_frontend::{Reply, TestFrontend, book};

fn value(reply: &Reply) -> Value {
    serde_json::from_str(&reply.body).unwrap_or_else(|error| panic!("{error}: {reply:?}"))
}

/// Item 3, of which there are 5.
async fn quantity(frontend: &TestFrontend) -> Value {
    value(&frontend.get("/get_quantity/3").await)["quantity"].clone()
}

async fn hold(frontend: &TestFrontend, quantity: u64) -> Reply {
    let body = json!({"lines": [{"item_number": 3, "quantity": quantity}], "customer": "ada"}).to_string();
    frontend.json(Method::POST, "/v1/holds", &body).await
}

#[tokio::test]
async fn a_hold_is_bought_once_at_its_prices() {
    let frontend = TestFrontend::open().await;
    let held = hold(&frontend, 2).await;
    let (place, id) = (held.header("location"), value(&held)["id"].clone());
    assert_eq!((held.status, place), (201, format!("/v1/holds/{}", held.header("idempotency-key")).as_str()));
    assert_eq!(value(&frontend.get(place).await), value(&held));
    assert_eq!(value(&frontend.get("/v1/holds").await)["holds"], json!([value(&held)]));
    let extended = frontend.json(Method::PATCH, place, r#"{"seconds": 60}"#).await;
    assert_eq!((extended.status, &value(&extended)["seconds_left"]), (200, &json!(60)));
    let buy = async || frontend.send(frontend.request(Method::POST, &format!("{place}/order"))).await;
    let (first, second) = (buy().await, buy().await);
    assert_eq!((first.status, second.status, &first.body), (201, 201, &second.body));
    assert_eq!((&value(&first)["id"], &value(&first)["customer"]), (&id, &json!("ada")));
    assert_eq!(value(&frontend.get(first.header("location")).await), value(&first));
    assert_eq!(frontend.catalog.with(|state| state.status().orders), 1);
}

/// Neither the release of a hold nor its outcome names the items whose units are back.
#[tokio::test]
async fn a_release_is_not_followed_by_older_stock_even_if_changes_do_not_arrive() {
    let frontend = TestFrontend::open_with("freshness_ms = 60000", vec![book(3, "x", 5)]).await;
    let held = hold(&frontend, 2).await;
    assert_eq!(quantity(&frontend).await, 3);
    assert!(frontend.get("/get_quantity/3").await.is_hit());
    frontend.catalog.with(|state| state.stream = false);
    frontend.send(frontend.request(Method::DELETE, held.header("location"))).await;
    assert_eq!(quantity(&frontend).await, 5);
}

#[tokio::test]
async fn cached_stock_follows_holds_returns_and_cancellations() {
    let frontend = TestFrontend::open().await;
    assert_eq!(quantity(&frontend).await, 5);
    let held = hold(&frontend, 2).await;
    assert_eq!(quantity(&frontend).await, 3);
    let released = frontend.send(frontend.request(Method::DELETE, held.header("location"))).await;
    assert_eq!((released.status, released.body.as_str()), (204, ""));
    assert_eq!(quantity(&frontend).await, 5);
    for what in ["returns", "cancel"] {
        let order = r#"{"lines": [{"item_number": 3, "quantity": 4}]}"#;
        let order = frontend.json(Method::POST, "/v1/orders", order).await;
        assert_eq!(quantity(&frontend).await, 1);
        let back = format!("{}/{what}", order.header("location"));
        assert_eq!(frontend.send(frontend.request(Method::POST, &back)).await.status, 200);
        assert_eq!(quantity(&frontend).await, 5, "{what}");
    }
}

#[tokio::test]
async fn stock_has_held_units_and_the_limit() {
    let frontend = TestFrontend::open().await;
    let limited = frontend.json(Method::PATCH, "/v1/items/3", r#"{"per_customer": 4}"#).await;
    assert_eq!((limited.status, &value(&limited)["quantity"]), (200, &json!(5)));
    hold(&frontend, 2).await;
    for _ in 0..2 {
        let stock = frontend.get("/v1/items/3/stock").await;
        assert_eq!(
            value(&stock),
            json!({"available": 3, "held": 2, "on_hand": 5, "per_customer": 4, "sellable": 3, "revision": stock.revision})
        );
    }
    frontend.json(Method::PATCH, "/v1/items/3", r#"{"per_customer": null}"#).await;
    assert_eq!(value(&frontend.get("/v1/items/3/stock").await)["per_customer"], Value::Null);
    assert_eq!(frontend.get("/v1/items/99/stock").await.status, 404);
}

#[tokio::test]
async fn an_order_is_read_by_the_key_it_was_sent_under() {
    let frontend = TestFrontend::open().await;
    let order = frontend.request(Method::POST, "/v1/orders").header("content-type", "application/json");
    let order =
        order.header("idempotency-key", "drop-17/ada").body(r#"{"lines": [{"item_number": 3, "quantity": 1}]}"#);
    let order = frontend.send(order).await;
    assert_eq!(order.status, 201, "{order:?}");
    assert_eq!(frontend.get("/v1/orders/drop-17%2Fada").await.body, order.body);
    for none in ["drop-17%2Fbob", "%zz", "a%20b"] {
        let missing = frontend.get(&format!("/v1/orders/{none}")).await;
        assert!(missing.status == 404 && missing.body.contains("no-such-order"), "{missing:?}");
    }
}

#[tokio::test]
async fn an_order_that_never_came_can_be_cancelled_by_its_key() {
    let frontend = TestFrontend::open().await;
    let cancel = frontend.send(frontend.request(Method::POST, "/v1/orders/drop-17%2Fada/cancel")).await;
    assert_eq!((cancel.status, &value(&cancel)["order"]), (200, &Value::Null));
    for (place, body) in [("a%20b/cancel", ""), ("ada/cancel", "[]"), ("ada/returns", r#"{"lines": 1}"#)] {
        let refused = frontend.json(Method::POST, &format!("/v1/orders/{place}"), body).await;
        assert_eq!(refused.status, 400, "{place}: {refused:?}");
    }
    let nothing = frontend.json(Method::POST, "/v1/orders/ada/returns", r#"{"lines": []}"#).await;
    assert!(nothing.status == 422 && nothing.body.contains("leave it out"), "{nothing:?}");
}
