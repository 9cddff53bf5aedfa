//! Holds, returns and cancellations.

use reqwest::Method;
use serde_json::{Value, json};

use super::{Running, header, problem};

fn expected(status: u16, code: &str) -> (u16, String) {
    (status, code.to_owned())
}

#[tokio::test]
async fn a_hold_is_made_extended_and_bought_once() {
    let shop = Running::start(20_000, 100).await;
    let body = json!({"lines": [{"item_number": 1, "quantity": 2}], "seconds": 60, "customer": "ada"}).to_string();
    let made = shop.post("/v1/holds", &body).await;
    assert_eq!(made.status(), 201);
    let place = header(&made, "location").to_owned();
    assert_eq!(place, format!("/v1/holds/{}", header(&made, "idempotency-key")));
    let made: Value = made.json().await.unwrap();
    assert_eq!((&made["seconds_left"], &made["total"], &made["customer"]), (&json!(60), &json!(20), &json!("ada")));
    assert_eq!(shop.get(&place).await.json::<Value>().await.unwrap(), made);
    assert_eq!(shop.get("/v1/holds").await.json::<Value>().await.unwrap()["holds"], json!([made]));

    let extend = |seconds: u32| {
        let request = shop.request(Method::PATCH, &place).header("content-type", "application/json");
        request.body(json!({ "seconds": seconds }).to_string()).send()
    };
    assert_eq!(extend(90).await.unwrap().json::<Value>().await.unwrap()["seconds_left"], 90);
    assert_eq!(problem(extend(0).await.unwrap()).await, expected(422, "invalid-order"));

    let mut orders = Vec::new();
    for body in ["", "{}"] {
        let bought = shop.post(&format!("{place}/order"), body).await;
        assert_eq!((bought.status().as_u16(), header(&bought, "idempotency-key")), (201, ""));
        assert_eq!(header(&bought, "location"), place.replace("holds", "orders"));
        orders.push(bought.json::<Value>().await.unwrap());
    }
    assert_eq!((&orders[0], &orders[0]["id"]), (&orders[1], &made["id"]));
    assert_eq!(shop.catalog.stock(1), 1, "two of three were sold, once");
    let late = extend(90).await.unwrap().json::<Value>().await.unwrap();
    assert_eq!((&late["type"], &late["order"]), (&json!("/problems/already-bought"), &made["id"]));
}

#[tokio::test]
async fn a_hold_under_a_key_is_released_by_it() {
    let shop = Running::start(20_000, 100).await;
    let body = json!({"lines": [{"item_number": 1, "quantity": 3}]}).to_string();
    let hold = shop.request(Method::POST, "/v1/holds").header("content-type", "application/json").body(body);
    assert_eq!(hold.header("idempotency-key", "drop-17/ada").send().await.unwrap().status(), 201);
    assert_eq!(shop.catalog.stock(1), 0);
    let release = || shop.request(Method::DELETE, "/v1/holds/drop-17%2Fada").send();
    let released = release().await.unwrap();
    assert_eq!((released.status().as_u16(), released.text().await.unwrap().as_str()), (204, ""));
    assert_eq!(shop.catalog.stock(1), 3);
    assert_eq!(problem(release().await.unwrap()).await, expected(404, "no-such-hold"));
    assert_eq!(problem(shop.get("/v1/holds/drop-17%2Fada").await).await, expected(404, "no-such-hold"));
    assert_eq!(problem(shop.get("/v1/holds/a%20b").await).await, expected(400, "bad-request"));
    assert_eq!(problem(shop.post("/v1/holds/a/order", "[]").await).await, expected(400, "bad-request"));
}

#[tokio::test]
async fn an_order_is_read_by_the_key_it_was_sent_under() {
    let shop = Running::start(20_000, 100).await;
    let body = json!({"lines": [{"item_number": 1, "quantity": 1}]}).to_string();
    let order = shop.request(Method::POST, "/v1/orders").header("content-type", "application/json").body(body);
    let order = order.header("idempotency-key", "drop-17/ada").send().await.unwrap().json::<Value>().await.unwrap();
    assert_eq!(shop.get("/v1/orders/drop-17%2Fada").await.json::<Value>().await.unwrap(), order);
    assert_eq!(problem(shop.get("/v1/orders/drop-17%2Fbob").await).await, expected(404, "no-such-order"));
}

#[tokio::test]
async fn orders_are_taken_back_and_cancelled() {
    let shop = Running::start(20_000, 100).await;
    let body = json!({"lines": [{"item_number": 2, "quantity": 4}], "note": "gift"}).to_string();
    let order = shop.post("/v1/orders", &body).await;
    let place = header(&order, "location").to_owned();
    assert_eq!(order.json::<Value>().await.unwrap()["note"], "gift");
    let returned = shop.request(Method::POST, &format!("{place}/returns")).send().await.unwrap();
    assert_eq!(returned.status(), 200);
    let returned: Value = returned.json().await.unwrap();
    assert_eq!(returned["returned"], json!([{"item_number": 2, "quantity": 4}]));
    assert_eq!(shop.get(&place).await.json::<Value>().await.unwrap(), returned);
    assert_eq!(problem(shop.post("/v1/orders/ada-1/returns", "{}").await).await, expected(404, "no-such-order"));

    let cancelled = shop.post(&format!("{place}/cancel"), "").await.json::<Value>().await.unwrap();
    let mut marked = returned;
    marked["state"] = "cancelled".into();
    assert_eq!((&cancelled["cancelled"], &cancelled["order"]), (&json!(true), &marked));
    let void = shop.post("/v1/orders/ada-1/cancel", "").await;
    assert_eq!(void.status(), 200);
    assert_eq!(void.json::<Value>().await.unwrap()["order"], Value::Null);
}

/// A front end refuses these requests.
#[tokio::test]
async fn requests_that_order_servers_have_always_accepted_still_work() {
    let shop = Running::start(20_000, 100).await;
    let body = json!({"lines": [{"item_number": 1, "quantity": 1}]}).to_string();
    assert_eq!(shop.post("/v1/orders?x=1", &body).await.status(), 201);
    let read = shop.request(Method::GET, "/v1/orders").header("x-min-revision", "+1").header("x-min-revision", "x");
    assert_eq!(read.send().await.unwrap().status(), 200);
}
