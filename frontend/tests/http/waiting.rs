//! Waiting lists on the real rules, and their progress in the cache. Each response must match the OpenAPI document.

use catalog_model::{CommandId, v2::Action};
use reqwest::Method;
use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    fake_catalog::eventually,
    shop::{NONE, with},
    skus::cut_stream,
};

const LIST: &str = "/v1/items/3/waiting-list";

/// Of item 3, of which there are 5.
fn units(quantity: u64) -> Value {
    json!({"lines": [{"item_number": 3, "quantity": quantity}]})
}

fn wait(customer: &str, quantity: u64) -> Value {
    with(with(units(quantity), "customer", customer), "wait", true)
}

fn problem(code: &str) -> Value {
    json!({"type": format!("/problems/{code}")})
}

/// Ada holds all units, and Bob waits for one.
async fn open() -> Described {
    let shop = Described::open("freshness_ms = 60000").await;
    shop.expect("POST /v1/holds ada", wait("ada", 5), 201, json!({"state": "held", "ticket": null})).await;
    shop.expect("POST /v1/holds bob", wait("bob", 1), 202, json!({"state": "waiting", "position": 1})).await;
    eventually("a hit", async || shop.frontend.get(LIST).await.is_hit()).await;
    shop
}

#[tokio::test]
async fn a_place_becomes_a_hold_and_an_order_under_one_id() {
    let shop = open().await;
    shop.expect("POST /v1/orders", units(1), 409, json!({"left": 0, "held": 5, "waiting": 1})).await;
    shop.expect("POST /v1/holds", wait("bob", 1), 409, problem("already-waiting")).await;
    shop.expect("POST /v1/holds/bob/order", NONE, 409, problem("still-waiting")).await;
    shop.expect("PATCH /v1/items/3", json!({"opens_at": "2099-01-01T00:00:00Z"}), 409, problem("sale-running")).await;
    shop.expect("DELETE /v1/holds/ada", NONE, 204, NONE).await;
    let turn = json!({"state": "held", "ticket": 1, "position": null, "seconds_left": 60});
    shop.expect("POST /v1/holds bob", wait("bob", 1), 201, turn).await;
    shop.expect("PATCH /v1/holds/bob", json!({"seconds": 9000}), 200, json!({"seconds_left": 600})).await;
    shop.expect("POST /v1/holds/bob/order", NONE, 201, json!({"customer": "bob"})).await;
}

#[tokio::test]
async fn buying_the_last_hold_ends_the_list_even_if_changes_do_not_arrive() {
    let shop = open().await;
    cut_stream(&shop).await;
    shop.expect("POST /v1/holds/ada/order", NONE, 201, NONE).await;
    shop.expect(&format!("GET {LIST}"), NONE, 200, json!({"waiting": 0, "called": 1, "sold_out": 1})).await;
    shop.expect("POST /v1/holds bob", wait("bob", 1), 200, json!({"state": "sold-out"})).await;
    shop.expect("PATCH /v1/holds/bob", json!({"seconds": 9}), 409, problem("not-served")).await;
    shop.expect("POST /v1/holds", wait("eve", 1), 409, json!({"left": 0, "held": 0, "waiting": 0})).await;
}

#[tokio::test]
async fn a_change_elsewhere_reaches_the_cached_list_although_the_stock_stays() {
    let shop = open().await;
    let first = shop.frontend.get(LIST).await;
    let poll = async |status, place: &str| {
        let request = shop.frontend.request(Method::GET, place).header("if-none-match", first.header("etag"));
        shop.send(status, Method::GET, "/v1/items/{n}/waiting-list", request).await
    };
    assert!(poll(304, LIST).await.is_hit());
    poll(304, &format!("{LIST}?read=linearizable")).await;
    shop.frontend.catalog.write(Action::ReleaseHold { hold: CommandId::from_key("bob").unwrap() });
    shop.frontend.caught_up().await;
    assert_eq!(value(&poll(200, LIST).await.body)["waiting"], 0);
    shop.expect("DELETE /v1/items/3", NONE, 204, NONE).await;
    poll(404, LIST).await;
}

#[tokio::test]
async fn nothing_is_sold_before_the_opening() {
    let (shop, time) = (Described::open("freshness_ms = 60000").await, json!({"opens_at": "2099-01-01T00:00:00.000Z"}));
    shop.expect("PATCH /v1/items/3", time.clone(), 200, NONE).await;
    for request in ["POST /v1/orders", "POST /v1/holds"] {
        shop.expect(request, units(1), 409, with(time.clone(), "type", "/problems/not-open")).await;
    }
    let batch = shop.expect("POST /v1/orders:batch", json!({"orders": [units(1)]}), 200, NONE).await;
    assert_eq!(value(&batch.body)["orders"][0]["problem"]["opens_at"], time["opens_at"]);
    assert_eq!(shop.frontend.get("/buy/3").await.body, r#""Item is unavailable.""#);
    shop.expect("POST /v1/holds ada", wait("ada", 1), 202, json!({"position": null, "ticket": null})).await;
    shop.expect(&format!("GET {LIST}"), NONE, 200, with(time, "state", "scheduled")).await;

    cut_stream(&shop).await;
    for _ in 0..2 {
        shop.expect("POST /v1/items/3/open", NONE, 200, json!({"opens_at": null})).await;
        shop.expect(&format!("GET {LIST}"), NONE, 200, json!({"state": "open", "served": 1})).await;
    }
    shop.expect("POST /v1/items/99/open", NONE, 404, problem("no-such-item")).await;
}

#[tokio::test]
async fn holds_are_filtered_by_customer_item_and_state() {
    let shop = open().await;
    for (query, expected) in [
        ("item=3", &["ada"][..]),
        ("state=waiting", &["bob"]),
        ("customer=bob", &[]),
        ("customer=bob&state=any", &["bob"]),
        ("item=1&state=any", &[]),
    ] {
        let page = value(&shop.expect(&format!("GET /v1/holds?{query}"), NONE, 200, NONE).await.body);
        let customers: Vec<_> = page["holds"].as_array().unwrap().iter().map(|hold| hold["customer"].clone()).collect();
        assert_eq!(customers, expected, "{query}");
    }
    for query in ["state=sold", "item=x", "item=0", "customer="] {
        shop.expect(&format!("GET /v1/holds?{query}"), NONE, 400, NONE).await;
    }
}

#[tokio::test]
async fn an_invalid_place_is_refused_with_its_cause() {
    let shop = Described::open("").await;
    let two_items = json!([{"item_number": 1, "quantity": 1}, {"item_number": 3, "quantity": 1}]);
    for (name, member, cause) in [
        ("customer", NONE, "needs a customer"),
        ("lines", two_items, "one item"),
        ("replaces", json!("other"), "replaces"),
        ("claim_seconds", json!(0), "claim_seconds"),
        ("wait_seconds", json!(2_592_001), "wait_seconds"),
    ] {
        let refused = shop.expect("POST /v1/holds", with(wait("ada", 1), name, member), 422, NONE).await;
        assert!(refused.body.contains(cause), "{refused:?}");
    }
}
