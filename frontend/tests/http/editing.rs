//! What editors use: `if_unchanged`, `max_quantity` and `opens_at`.

use reqwest::Method;
use serde_json::json;

use crate::{
    described::{Described, value},
    test_frontend::TestFrontend,
};

#[tokio::test]
async fn an_edit_conflicts_with_another_edit_but_not_with_a_sale() {
    let described = Described::open("").await;
    let patch = async |status, body| described.json(status, Method::PATCH, "/v1/items/{n}", "/v1/items/1", &body).await;
    for (member, seen, new) in [
        ("title", json!("Book 1"), json!("New")),
        ("topic", json!("x"), json!("z")),
        ("cost", json!(50), json!(60)),
        ("sku", json!(null), json!("A")),
        ("options", json!(null), json!({"Size": "L"})),
        ("attributes", json!(null), json!({"vendor": "Ada"})),
        ("per_customer", json!(null), json!(9)),
        ("opens_at", json!(null), json!("2030-12-01T09:00:00+01:00")),
    ] {
        let order = json!({"lines": [{"item_number": 1, "quantity": 1}], "customer": "ada"});
        described.json(201, Method::POST, "/v1/orders", "/v1/orders", &order).await;
        let edit = json!({member: new, "if_unchanged": {member: seen}});
        patch(200, edit.clone()).await;
        assert_eq!(value(&patch(409, edit).await.body)["type"], "/problems/edit-conflict", "{member}");
    }
    assert_eq!(value(&described.frontend.get("/v1/items/1").await.body)["opens_at"], "2030-12-01T08:00:00.000Z");
    patch(400, json!({"opens_at": "2030-12-01T09:00:00"})).await;
    patch(400, json!({"reason": "none", "if_unchanged": {"cost": 60}})).await;
    patch(400, json!({"cost": 1, "if_unchanged": {"quantity": 5}})).await;
    patch(422, json!({"add_quantity": 1, "reason": ""})).await;
}

#[tokio::test]
async fn a_sale_adds_an_item_to_the_list_of_low_stock_at_once() {
    let frontend = TestFrontend::open().await;
    let low = async || value(&frontend.get("/v1/items?max_quantity=4").await.body)["items"].take();
    assert_eq!(low().await, json!([]));
    frontend.get("/buy/3").await;
    assert_eq!(low().await[0]["item_number"], 3);
    frontend.json(Method::PATCH, "/v1/items/3", r#"{"tracked": false}"#).await;
    assert_eq!(low().await, json!([]));
    assert_eq!(frontend.get("/v1/items?max_quantity=-1").await.status, 400);
}
