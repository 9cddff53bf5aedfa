//! Stock counts, order states and what became of holds, on the real rules. Each response must match the OpenAPI
//! document.

use serde_json::{Value, json};

use crate::{
    described::{Described, value},
    test_frontend::{Reply, TestFrontend},
};

pub const NONE: Value = Value::Null;

impl Described {
    /// Sends `METHOD /path [key]`, and expects `status` and a body with at least these `members`.
    pub async fn expect(&self, request: &str, body: Value, status: u16, members: Value) -> Reply {
        let words: Vec<_> = request.split(' ').collect();
        let method: reqwest::Method = words[0].parse().unwrap();
        let mut builder = self.frontend.request(method.clone(), words[1]);
        if let Some(key) = words.get(2) {
            builder = builder.header("idempotency-key", *key);
        }
        if !body.is_null() {
            builder = builder.json(&body);
        }
        let route = http_api::routes::Target::of(words[1].split('?').next().unwrap()).label;
        let reply = self.send(status, method, route, builder).await;
        for (name, expected) in members.as_object().into_iter().flatten() {
            assert_eq!(&value(&reply.body)[name], expected, "{name} of {request}: {}", reply.body);
        }
        reply
    }
}

/// An order or a hold of item 3, of which there are 5.
fn units(quantity: u64) -> Value {
    json!({"lines": [{"item_number": 3, "quantity": quantity}], "customer": "ada"})
}

pub fn with(mut body: Value, name: &str, member: impl Into<Value>) -> Value {
    body[name] = member.into();
    body
}

#[tokio::test]
async fn a_count_shows_the_units_of_a_main_that_does_not_sell() {
    let shop = Described::open("").await;
    shop.expect("POST /v1/holds h", units(3), 201, NONE).await;
    shop.expect("PUT /v1/locations/north", json!({"sells": "always"}), 200, NONE).await;
    shop.expect("PUT /v1/locations/main", json!({"sells": "never"}), 200, NONE).await;
    let stock = json!({"available": 0, "held": 3, "set_aside": 7, "on_hand": 10});
    shop.expect("PUT /v1/items/3/stock", json!({"on_hand": 10, "if_on_hand": 5}), 200, stock.clone()).await;
    shop.expect("GET /v1/items/3/stock", NONE, 200, stock).await;
}

#[tokio::test]
async fn a_count_includes_held_units() {
    let (shop, count) = (Described::open("").await, "PUT /v1/items/3/stock");
    shop.expect("POST /v1/holds h", units(3), 201, NONE).await;
    shop.expect(count, json!({"on_hand": 5, "if_on_hand": 5}), 200, json!({"available": 2, "held": 3, "on_hand": 5}))
        .await;
    let changed = json!({"type": "/problems/stock-changed", "on_hand": 5});
    shop.expect(count, json!({"on_hand": 9, "if_on_hand": 4}), 409, changed).await;
    shop.expect(count, json!({"on_hand": 0}), 409, json!({"type": "/problems/below-held", "held": 3})).await;
    shop.expect(count, json!({"on_hand": -1}), 422, NONE).await;

    let page = shop.expect("GET /v1/items?stock=true&after=1", NONE, 200, NONE).await;
    assert_eq!(["quantity", "held", "on_hand"].map(|name| value(&page.body)["items"][0][name].clone()), [2, 3, 5]);

    shop.expect(
        count,
        json!({"on_hand": 0, "if_on_hand": 5, "end_holds": true}),
        200,
        json!({"on_hand": 0, "ended_holds": 1}),
    )
    .await;
    shop.expect("POST /v1/holds/h/order", NONE, 404, json!({"released": true})).await;
}

#[tokio::test]
async fn a_batch_of_counts_applies_once_and_all_rows_or_none() {
    let shop = Described::open("").await;
    let counts = |second: u64| {
        let rows = json!([{"item_number": 3, "on_hand": 7}, {"item_number": second, "on_hand": 100}]);
        json!({"counts": rows, "overwrite": true})
    };
    shop.expect("POST /v1/stock:batch", counts(99), 404, json!({"item_number": 99})).await;
    shop.expect("POST /v1/stock:batch", counts(3), 422, json!({"count": 1})).await;
    shop.expect("GET /v1/items/3", NONE, 200, json!({"quantity": 5})).await;
    for left in [6, 5] {
        shop.expect("POST /v1/stock:batch k", counts(1), 200, json!({"counted": 2, "changed": 1})).await;
        shop.expect("POST /v1/orders", units(1), 201, NONE).await;
        shop.expect("GET /v1/items/3", NONE, 200, json!({"quantity": left})).await;
    }
}

#[tokio::test]
async fn orders_and_their_retries_show_the_current_state() {
    let (shop, order) = (Described::open("").await, json!({"lines": units(2)["lines"]}));
    shop.expect("POST /v1/orders a", order.clone(), 201, json!({"state": "placed"})).await;
    for state in ["partly-returned", "returned"] {
        shop.expect("POST /v1/orders/a/returns", json!({"lines": units(1)["lines"]}), 200, json!({"state": state}))
            .await;
    }
    shop.expect("POST /v1/orders b", order.clone(), 201, NONE).await;
    shop.expect("POST /v1/orders/b/cancel", NONE, 200, NONE).await;
    shop.expect("POST /v1/orders b", order.clone(), 201, json!({"state": "cancelled", "returned": order["lines"]}))
        .await;
}

#[tokio::test]
async fn the_store_says_what_became_of_a_hold() {
    let (shop, give_up) = (Described::open("").await, json!({"unless_bought": true}));
    for key in ["cancelled", "released", "bought"] {
        shop.expect(&format!("POST /v1/holds {key}"), units(1), 201, NONE).await;
    }
    shop.expect("POST /v1/orders/cancelled/cancel", give_up.clone(), 200, NONE).await;
    shop.expect("GET /v1/orders/cancelled", NONE, 404, json!({"cancelled": true})).await;
    shop.expect("DELETE /v1/holds/released", NONE, 204, NONE).await;
    for key in ["cancelled", "released", "unknown"] {
        let flag = |name| (key == name).then_some(true);
        let fate = json!({"cancelled": flag("cancelled"), "released": flag("released")});
        shop.expect(&format!("GET /v1/holds/{key}"), NONE, 404, fate.clone()).await;
        shop.expect(&format!("POST /v1/holds/{key}/order"), NONE, 404, fate).await;
    }
    let order = shop.expect("POST /v1/holds/bought/order", NONE, 201, NONE).await;
    let named = json!({"order": value(&order.body)["id"]});
    shop.expect("GET /v1/holds/bought", NONE, 404, named.clone()).await;
    shop.expect("POST /v1/orders/bought/cancel", give_up, 409, named.clone()).await;
    shop.expect("POST /v1/holds", with(units(1), "replaces", "bought"), 409, named).await;
    shop.expect("GET /v1/orders/bought", NONE, 200, json!({"state": "placed"})).await;
}

#[tokio::test]
async fn a_hold_is_replaced_in_one_step_or_stays() {
    let shop = Described::open("").await;
    shop.expect("POST /v1/holds old", with(units(5), "grace_seconds", 259_201), 422, NONE).await;
    shop.expect("POST /v1/holds old", with(units(5), "grace_seconds", 259_200), 201, NONE).await;
    shop.expect("POST /v1/holds", with(units(6), "replaces", "old"), 409, NONE).await;
    shop.expect("GET /v1/holds/old", NONE, 200, NONE).await;
    shop.expect("POST /v1/holds", with(units(1), "replaces", "old"), 201, NONE).await;
    shop.expect("GET /v1/holds/old", NONE, 404, json!({"released": true})).await;
    shop.expect("GET /v1/items/3/stock", NONE, 200, json!({"available": 4, "held": 1})).await;
}

#[tokio::test]
async fn limits_count_live_holds_and_come_with_new_items() {
    let shop = Described::open("").await;
    shop.expect("POST /v1/holds h", units(2), 201, NONE).await;
    shop.expect("PATCH /v1/items/3", json!({"per_customer": 2}), 200, NONE).await;
    shop.expect("POST /v1/holds/h/order", NONE, 201, NONE).await;
    shop.expect("POST /v1/orders", units(2), 409, json!({"has": 2})).await;

    let item = json!({"item_number": 9, "title": "T", "topic": "t", "cost": 1, "quantity": 1});
    shop.expect("POST /v1/items", with(item.clone(), "per_customer", 1), 201, NONE).await;
    for (row, limit) in [(item.clone(), json!(1)), (with(item, "per_customer", NONE), NONE)] {
        shop.expect("POST /v1/items:batch", json!({"items": [row]}), 409, json!({"count": 1})).await;
        shop.expect("POST /v1/items:batch", json!({"items": [row], "existing": "update"}), 200, NONE).await;
        shop.expect("GET /v1/items/9/stock", NONE, 200, json!({"per_customer": limit})).await;
    }
}

#[tokio::test]
async fn a_withdrawal_reports_or_ends_holds() {
    for (query, headers, status) in [("", ["1", ""], 201), ("?end_holds=true", ["", "1"], 404)] {
        let shop = Described::open("").await;
        shop.expect("POST /v1/holds h", units(1), 201, NONE).await;
        let reply = shop.expect(&format!("DELETE /v1/items/3{query}"), NONE, 204, NONE).await;
        assert_eq!(["live-holds", "ended-holds"].map(|name| reply.header(name)), headers);
        shop.expect("POST /v1/holds/h/order", NONE, status, NONE).await;
    }
}

#[tokio::test]
async fn a_withdrawal_reports_absent_units_and_its_kits() {
    let shop = crate::script::play(
        r#"
        POST /v1/items {"item_number": 8, "title": "Two", "topic": "x", "cost": 1, "parts": [{"sku": "A", "quantity": 2}]} => 201
        POST /v1/items {"item_number": 9, "title": "Six", "topic": "x", "cost": 1, "parts": [{"sku": "A", "quantity": 6}]} => 201
        PATCH /v1/items/1 {"add_quantity": 1} => 200
        PATCH /v1/items/1 {"add_quantity": 5, "promised": true} => 200
        POST /v1/orders {"lines": [{"sku": "A", "quantity": 3}, {"sku": "B", "quantity": 1}]} => 201
        "#,
    )
    .await;
    for (item, headers) in [(1, ["3", "2", "8, 9"]), (3, ["1", "", ""])] {
        let reply = shop.expect(&format!("DELETE /v1/items/{item}"), NONE, 204, NONE).await;
        assert_eq!(["committed-units", "absent-units", "broken-kits"].map(|name| reply.header(name)), headers);
    }
}

#[tokio::test]
async fn ending_a_hold_invalidates_its_other_items_even_if_changes_do_not_arrive() {
    for (request, body, status) in [
        ("PUT /v1/items/3/stock", json!({"on_hand": 0, "if_on_hand": 5, "end_holds": true}), 200),
        ("DELETE /v1/items/3?end_holds=true", NONE, 204),
        ("POST /v1/holds", with(units(1), "replaces", "h"), 201),
    ] {
        let shop = Described::open("freshness_ms = 60000").await;
        let both = json!({"lines": [{"item_number": 1, "quantity": 1}, {"item_number": 3, "quantity": 1}]});
        shop.expect("POST /v1/holds h", both, 201, NONE).await;
        shop.frontend.caught_up().await;
        shop.expect("GET /v1/items/1", NONE, 200, json!({"quantity": 99})).await;
        shop.frontend.catalog.with(|state| state.stream = false);
        shop.expect(request, body, status, NONE).await;
        shop.expect("GET /v1/items/1", NONE, 200, json!({"quantity": 100})).await;
    }
}

/// Proxies add a key to every request, and repeat it with that key.
#[tokio::test]
async fn a_batch_of_orders_with_a_key_in_the_header_buys_once() {
    let shop = Described::open("").await;
    let batch = json!({"orders": [units(1), units(1), with(units(1), "idempotency_key", "own")]});
    let first = value(&shop.expect("POST /v1/orders:batch proxy-1", batch.clone(), 200, NONE).await.body);
    shop.expect("POST /v1/orders:batch proxy-1", batch, 200, json!({"orders": first["orders"]})).await;
    let retry = format!("POST /v1/orders {}", first["orders"][1]["idempotency_key"].as_str().unwrap());
    shop.expect(&retry, units(1), 201, first["orders"][1]["order"].clone()).await;
    shop.expect("GET /v1/orders/own", NONE, 200, NONE).await;
    shop.expect("GET /v1/items/3", NONE, 200, json!({"quantity": 2})).await;
}

#[tokio::test]
async fn large_costs_are_exact_or_refused_on_both_surfaces() {
    for (method, path, item, refusal) in
        [("PATCH", "/v1/items/1", "", 422), ("POST", "/update_c", r#""item_number": 1,"#, 400)]
    {
        let frontend = TestFrontend::open().await;
        for (cost, status) in
            [("9007199254740991.0", 200), ("9007199254740993.0", refusal), ("9007199254740990.5", refusal)]
        {
            let reply = frontend.json(method.parse().unwrap(), path, &format!(r#"{{{item} "cost": {cost}}}"#)).await;
            assert_eq!(reply.status, status, "{cost}: {reply:?}");
            assert_eq!(value(&frontend.get("/v1/items/1").await.body)["cost"], 9_007_199_254_740_991_u64);
        }
    }
}
