//! Returns and cancellations of units that have not been shipped never leave a wrong shelf unnoticed.

use reqwest::Method;
use serde_json::json;

use super::OUTCOME;
use crate::admin::{DIALOG, VIEW, basket, screen_pairs::start};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_return_does_not_restock_units_that_were_shipped_while_its_form_was_open() {
    let Some(admin) = start("admin-return-shipped").await else { return };
    let postage = json!({"title": "Postage", "topic": "Fees", "cost": 400, "quantity": 9, "requires_shipping": false});
    admin.post("/v1/items", postage).await;
    let lines = json!([{"item_number": 1, "quantity": 2}, {"item_number": 2, "quantity": 1}]);
    let order = format!("orders/{}", admin.create("/v1/orders", json!({"lines": lines})).await);
    admin.visit(&order, "To ship").await;
    admin.choose("Return items").await;
    admin.fill("item-1", "1").await;
    admin.post(&format!("/v1/{order}/shipments"), json!({"lines": [{"item_number": 1, "quantity": 1}]})).await;
    admin.is_refused("a shipment was recorded or cancelled since you opened this form").await;
    admin.choose("Cancel").await;

    admin.sees(VIEW, "Partly shipped").await;
    admin.choose("Return items").await;
    admin.fill("item-1", "1").await;
    admin.fill("item-2", "1").await;
    admin.is_asked("Were these units shipped?").await;
    admin.choose("They were not shipped").await;
    admin.sees(DIALOG, "the order has 0 units of “Postage” left to ship").await;
    admin.fill("item-2", "0").await;
    admin.is_asked("Were these units shipped?").await;
    admin.saves_with("They were not shipped").await;
    admin.sees(OUTCOME, "Pay back €9.00.").await;
    let stock = admin.get("/v1/items/1/stock?read=linearizable").await;
    assert_eq!([&stock["on_shelf"], &stock["available"]], [2, 2]);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cancellation_is_refused_if_its_amount_or_its_shipped_units_are_out_of_date() {
    let Some(admin) = start("admin-cancel-outdated").await else { return };
    let order = format!("orders/{}", admin.create("/v1/orders", basket("ada", 1, 3)).await);
    let one = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    admin.post(&format!("/v1/{order}/shipments"), one.clone()).await;
    for (change, body, refusal) in [
        ("shipments", one.clone(), "a shipment was recorded or cancelled since"),
        ("refunds", json!({"amount": 100}), "a refund was recorded since"),
        ("returns", json!({"lines": one["lines"], "unshipped": false}), "units were returned since"),
    ] {
        admin.visit("orders", "1 order").await;
        admin.visit(&order, "Partly shipped").await;
        admin.choose("Cancel order").await;
        admin.is_asked("Are the shipped goods back?").await;
        admin.post(&format!("/v1/{order}/{change}"), body).await;
        admin.choose("They are back: put them into stock").await;
        admin.sees(DIALOG, refusal).await;
        admin.choose("Keep order").await;
    }
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_damaged_units_leave_a_shelf_that_is_short() {
    let Some(admin) = start("admin-damaged-or-missing").await else { return };
    admin.write(Method::PUT, "/v1/locations/north", json!({})).await;
    let first = admin.create("/v1/orders", basket("ada", 1, 1)).await;
    let second = admin.create("/v1/orders", basket("bob", 1, 1)).await;
    admin.create("/v1/orders", basket("cy", 1, 1)).await;
    admin.count_shelf(1, json!({"on_shelf": 1, "accept_shortage": true})).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 1, "location": "north"})).await;
    let on_main_shelf =
        async || admin.get("/v1/items/1/stock?read=linearizable").await["locations"][0]["on_shelf"].clone();

    admin.visit(&format!("orders/{first}"), "To ship").await;
    admin.choose("Return items").await;
    admin.click("[name=restock]").await;
    admin.is_asked("Missing or damaged?").await;
    admin.saves_with("They were not found").await;
    assert_eq!(on_main_shelf().await, 1);

    admin.visit(&format!("orders/{second}"), "To ship").await;
    admin.choose("Change location").await;
    admin.select("to", "north").await;
    admin.select("restock", "damaged").await;
    admin.save().await;
    assert_eq!(on_main_shelf().await, 0);
    assert_eq!(admin.text(".warnings").await, "");
    admin.has_no_errors().await;
}
