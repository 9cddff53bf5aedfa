//! Amounts, cancellations and warnings of reported orders. These steps share the store of another test.

use reqwest::Method;
use serde_json::{Value, json};

use super::WARNINGS;
use crate::admin::{Admin, ENTER, HISTORY, VIEW};

const TIMELINE: &str = "[data-key=Timeline]";
const STORED: &str = "[data-key=Warnings]";
const RECENT: &str = "[data-key='Recent warnings']";

/// Returns the order's address in the admin.
async fn report(admin: &Admin, channel: &str, order: &Value) -> String {
    let order = admin.write(Method::PUT, &format!("/v1/channels/{channel}/orders/7"), order.clone()).await;
    format!("orders/{}", order["id"].as_str().unwrap())
}

/// The sums of columns in the CSV file of a channel, with amounts in cents.
async fn sums<const N: usize>(admin: &Admin, channel: &str, columns: [&str; N]) -> [u64; N] {
    admin.visit(&format!("orders?channel={channel}"), "1 order").await;
    let rows = admin.download("Download CSV").await;
    columns.map(|column| {
        let cells = rows.iter().map(|row| &row[column]).filter(|cell| !cell.is_empty());
        cells.map(|cell| cell.replace('.', "").parse::<u64>().unwrap()).sum()
    })
}

pub async fn amounts_add_up(admin: &Admin) {
    let mut order = json!({"version": 1, "lines": [
        {"id": "<a>", "item_number": 2, "quantity": 3, "shipped": 3, "total": 1000},
        {"id": "b", "item_number": 3, "title": "Old mug", "quantity": -1, "unit_cost": 400},
        {"id": "c", "title": "Tip", "quantity": 1, "total": 200},
    ]});
    let address = report(admin, "till", &order).await;
    order["version"] = json!(2);
    order["discount"] = json!(120);
    report(admin, "till", &order).await;

    admin.visit(&address, "line <a> 3 reported as shipped – 3 €10.00").await;
    admin.sees(VIEW, "Old mug Taken back line b €4.00 −1 −€4.00").await;
    admin.sees(VIEW, "discount of €1.20, €0.20 is on lines without an item").await;
    admin.sees(VIEW, "Discount −€1.00 Total €9.00 Taken back −€4.00 Net €5.00").await;
    admin.sees(TIMELINE, "Amount corrected by −€1.00").await;
    assert!(!admin.text(VIEW).await.to_lowercase().contains("unmatched"));
    admin.looks_right("exchange").await;
    admin.visit("items/2?kind=correction", "Amount corrected by −€1.00 · till 7").await;
    admin.visit("?channel=till&days=7&as=table", "Net sales €5.00 Sold €10.00 Returned €4.00 Corrected −€1.00").await;
    admin.sees(VIEW, "Returned Corrected Net").await;
    assert_eq!(sums(admin, "till", ["amount", "returned_total", "taken_back_total"]).await, [900, 0, 400]);
}

pub async fn a_cancellation_brings_no_goods_back(admin: &Admin) {
    let plain = json!({"item_number": 2, "quantity": 2, "shipped": 2, "unit_cost": 300});
    let in_basket = json!({"id": "a", "item_number": 2, "quantity": 3, "shipped": 2, "total": 600});
    for (channel, line, unshipped) in [("plain", plain, 0), ("basket", in_basket, 1)] {
        report(admin, channel, &json!({"version": 1, "lines": [line]})).await;
        let address = report(admin, channel, &json!({"version": 2, "cancelled": true, "lines": [line]})).await;
        admin.visit(&address, "Shipped and not back: 2 units.").await;
        admin.sees(VIEW, "Total €6.00 Cancelled −€6.00 Net €0.00").await;
        admin.sees(TIMELINE, "Cancelled").await;
        assert!(!admin.text(VIEW).await.to_lowercase().contains("returned"));
        admin.picture("admin-cancelled-shipped.png", false).await;
        assert_eq!(sums(admin, channel, ["returned", "returned_total"]).await, [unshipped, 600]);
    }
}

pub async fn warnings_reach_staff(admin: &Admin) {
    const KEPT: &str = "no longer accounted for 2 units, which stayed out of stock";
    admin.patch("/v1/items/4", json!({"sku": "BOWL", "title": "<b>Bowl</b>"})).await;
    for (version, sku) in [(1, "BOWL"), (2, "DISH")] {
        let line = json!({"sku": sku, "title": "Dish", "quantity": 2, "shipped": 1, "unit_cost": 500});
        report(admin, "woo", &json!({"version": version, "lines": [line]})).await;
    }
    admin.visit("orders?channel=woo", "Unmatched Warning").await;
    admin.picture("admin-warned-list.png", false).await;
    admin.visit("pack/pick-list?channel=woo", "Dish (may also be listed under its old name)").await;
    admin.visit("?as=table", KEPT).await;
    admin.sees(RECENT, "<b>Bowl</b> · Order woo 7").await;
    admin.looks_right("recent-warnings").await;
    admin.type_into(&format!("{RECENT} a[href*=orders]"), &ENTER.to_string()).await;
    admin.sees(STORED, KEPT).await;
    admin.sees(VIEW, "<b>Bowl</b> Kept BOWL").await;
    admin.looks_right("kept").await;

    // The response repeats the stored warning, which is not about this shipment.
    admin.choose("Ship").await;
    admin.save().await;
    assert_eq!(admin.text(WARNINGS).await, "");
    admin.visit("items/4?kind=warning", KEPT).await;
    admin.sees(HISTORY, "Warning · woo 7").await;
    admin.picture("admin-warned-item.png", true).await;

    let sale = json!({"lines": [{"item_number": 5, "quantity": 1}]});
    let shelf = admin.get("/v1/items/5/stock").await["on_shelf"].take();
    let id = admin.create("/v1/orders", sale.clone()).await;
    admin.post(&format!("/v1/orders/{id}/shipments"), sale).await;
    admin.count_shelf(5, json!({"on_shelf": shelf})).await;
    admin.visit(&format!("orders/{id}"), "Shipment 1").await;
    admin.choose("Return items").await;
    admin.fill("item-5", "1").await;
    admin.is_asked("Were these units counted already?").await;
    admin.saves_with("No: add them to the stock").await;
    admin.sees(".admin .toast", "The order has a new warning.").await;
    admin.sees(STORED, "1 unit went back into stock after a count had found a surplus").await;
}
