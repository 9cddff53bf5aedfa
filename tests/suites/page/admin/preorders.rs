//! The shop says that its first books are examples, and both views say which units are only promised.

use serde_json::json;
use tests::Options;

use super::{Admin, VIEW};
use crate::shop;

const STOCK: &str = ".row[data-number='8'] .stock";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn examples_and_preorders_are_named() {
    let Some(admin) = Admin::start("preorders", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    shop::open(&admin, &admin.cluster).await;
    admin.until("document.querySelector('#examples').checkVisibility()").await;
    admin.looks_right("shop-examples").await;
    admin.post("/v1/items", json!({"title": "Sequel", "topic": "Graduate_School", "cost": 900, "quantity": 0})).await;
    admin.until("!document.querySelector('#examples').checkVisibility()").await;

    admin.patch("/v1/items/8", json!({"add_quantity": 50, "promised": true})).await;
    admin.sees(STOCK, "Preorder").await;
    shop::add(&admin, &[1, 8]).await;
    admin.sees("#basket-body .lines li:last-child", "Preorder").await;
    admin.click("#basket-body .hold").await;
    admin.sees("#held li:last-child", "Waiting for stock").await;
    assert!(!admin.text("#held li").await.contains("Waiting"));
    admin.looks_right("shop-preorder").await;
    admin.visit("holds", "1 × Sequel Waiting for stock").await;
    admin.looks_right("holds-preorder").await;

    shop::open(&admin, &admin.cluster).await;
    admin.click("#held .primary").await;
    admin.sees("#orders-body .order-lines li:last-child", "Waiting for stock").await;
    let order = admin.get("/v1/orders?read=linearizable").await["orders"][0]["id"].take();
    admin.visit(&format!("orders/{}", order.as_str().unwrap()), "Sequel Waiting for stock").await;
    assert_eq!(admin.text(VIEW).await.matches("Waiting for stock").count(), 1);

    admin.post("/v1/items", json!({"title": "Postage", "topic": "Fees", "cost": 400, "fee": true})).await;
    admin.post("/v1/items", json!({"title": "Atlas", "topic": "Maps", "cost": 900, "quantity": 1})).await;
    shop::open(&admin, &admin.cluster).await;
    admin.sees("#books", "Atlas").await;
    assert!(!admin.text("#books").await.contains("Postage"), "a fee is no product");

    // An arrival leaves the item's quantity as it is.
    admin.sees(STOCK, "Preorder").await;
    admin.patch("/v1/items/8", json!({"add_quantity": 21, "arrived": true})).await;
    admin.sees(STOCK, "20 in stock").await;
    admin.click(".row[data-number='8'] .title").await;
    admin.sees("#book", "20 now, and 29 to preorder").await;
    admin.has_no_errors().await;
}
