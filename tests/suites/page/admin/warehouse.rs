//! Orders to ship, and stock by location.

use reqwest::Method;
use serde_json::json;
use tests::Options;

use super::{Admin, DIALOG, HISTORY, VIEW};

const STOCK: &str = "[data-key=Stock]";

impl Admin {
    async fn pick(&self, name: &str, value: &str) {
        self.click(&format!(".admin [name={name}] option[value='{value}']")).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_are_shipped_and_locations_are_counted() {
    let Some(admin) = Admin::start("admin-warehouse", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/berlin", json!({"name": "<b>Berlin</b>", "sells": "when-named"})).await;
    let lines = json!([{"item_number": 1, "quantity": 3}, {"item_number": 2, "quantity": 1}]);
    let id = admin.create("/v1/orders", json!({"lines": lines})).await;
    admin.create("/v1/orders", json!({"lines": [{"item_number": 3, "quantity": 1}], "shipped": true})).await;

    admin.visit("items/1", "On shelf 100 To ship 3 Held 0 Available 97").await;
    admin.choose("Transfer").await;
    admin.fill("quantity", "98").await;
    admin.is_refused("main has only 97 available units").await;
    admin.fill("quantity", "7").await;
    admin.save().await;
    admin.sees(STOCK, "Set aside 7 Available 90").await;
    admin.sees(STOCK, "<b>Berlin</b> Sells only if an order chooses it 7 0 7").await;
    admin.sees(HISTORY, "Moved 7 (main −7, berlin +7)").await;

    admin.choose("Count").await;
    admin.fill("on_shelf", "2").await;
    admin.is_refused("Choose a location").await;
    admin.pick("location", "main").await;
    admin.is_refused(&format!("3 units to ship (orders …{})", &id[id.len() - 8..])).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 1})).await;
    admin.fill("on_shelf", "10").await;
    admin.is_refused("from 93 to 94").await;
    admin.pick("changed", "count").await;
    admin.save().await;
    admin.sees(STOCK, "main 10 3 7").await;
    admin.choose("Receive").await;
    admin.pick("location", "berlin").await;
    admin.fill("add_quantity", "1").await;
    admin.save().await;
    admin.sees(STOCK, "Set aside 8 Available 7").await;

    admin.visit("", "Orders to ship").await;
    admin.visit("orders", "2 orders").await;
    admin.pick("fulfilment", "unshipped").await;
    admin.sees_rows(1).await;
    admin.visit(&format!("orders/{id}"), "3 from main 3 to ship").await;
    admin.choose("Ship").await;
    admin.fill("item-1", "1").await;
    admin.pick("location", "berlin").await;
    admin.is_refused("has only 0 available units of item #2").await;
    admin.fill("item-2", "0").await;
    admin.fill("reference", "<i>1Z</i>").await;
    admin.save().await;
    admin.sees(VIEW, "Partly shipped").await;
    admin.sees(VIEW, "References <i>1Z</i>").await;

    admin.choose("Cancel order").await;
    admin.is_asked("This order has 1 shipped unit.").await;
    admin.choose("Go back").await;
    admin.choose("Keep order").await;
    admin.choose("Return items").await;
    admin.fill("item-1", "1").await;
    admin.is_asked("Were these units shipped?").await;
    admin.saves_with("They were not shipped").await;
    admin.sees(VIEW, "1 to ship 1 returned").await;
    admin.choose("Ship").await;
    admin.save().await;
    admin.sees(VIEW, "Status Partly returned Shipped").await;
    let events =
        "[...document.querySelectorAll('.milestones li:has(time)')].map((one) => one.innerText.match(/\\w+/)[0])";
    assert_eq!(admin.value(events).await, json!(["Placed", "Shipped", "Returned", "Shipped"]));
    let returned = admin.get("/v1/journal?kind=return").await["entries"][0]["time"].take();
    assert_eq!(admin.value("document.querySelectorAll('.milestones time')[2].dateTime").await, returned);
    admin.visit("orders?fulfilment=unshipped", "No orders match").await;
    admin.visit("items/1", "On shelf 16 To ship 0 Held 0 Set aside 7 Available 9").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mistakes_are_corrected() {
    let Some(admin) = Admin::start("admin-corrections", Options::single()).await else { return };
    admin.visit("settings", "Not recorded").await;
    admin.choose("Edit").await;
    admin.sees(DIALOG, "Record shipments").await;
    admin.click("[name=shipments]").await;
    admin.save().await;
    admin.sees(VIEW, "Shipments Recorded").await;
    admin.choose("Add location").await;
    admin.fill("code", "main").await;
    admin.fill("name", "<b>North</b>").await;
    admin.is_refused("exists").await;
    admin.fill("code", "north").await;
    admin.save().await;
    admin.patch("/v1/items/1", json!({"add_quantity": 5, "location": "north"})).await;
    let id = admin.create("/v1/orders", json!({"lines": [{"item_number": 1, "quantity": 3}]})).await;
    admin.post(&format!("/v1/orders/{id}/shipments"), json!({"reference": "typo"})).await;
    admin.choose("Change").await;
    admin.select("sells", "never").await;
    admin.save().await;
    admin.sees(VIEW, "Does not sell").await;
    admin.looks_right("locations").await;
    assert_eq!(admin.download("Count sheet").await[0]["on_shelf:main"], "97");

    admin.visit("orders", "1 order").await;
    admin.search("typo").await;
    admin.choose("Edit reference").await;
    admin.fill("reference", "<i>1Z</i>").await;
    admin.save().await;
    admin.sees(VIEW, "Reference <i>1Z</i>").await;
    admin.looks_right("shipment").await;
    admin.choose("Cancel shipment").await;
    admin.save().await;
    admin.choose("Change location").await;
    admin.select("to", "north").await;
    admin.is_refused("Say what became").await;
    admin.select("restock", "no").await;
    admin.looks_right("reallocation").await;
    admin.save().await;
    admin.sees(VIEW, "3 from <b>North</b> 3 to ship").await;

    admin.visit("import", "Choose a file").await;
    admin.upload("item_number,Location,Qty\n1,north,9\n", "Say what this file is for").await;
    admin.choose("It is a count: the units replace the stock").await;
    admin.is_read("whether the quantities include such units").await;
    admin.choose("Everything on the shelf was counted").await;
    admin.is_read("stock at north 5 → 9").await;
    admin.imports("Import 1 item", "1 changed").await;
    admin.visit("items?show=low&location=north", "6 items").await;

    admin.post(&format!("/v1/orders/{id}/shipments"), json!({})).await;
    admin.visit(&format!("orders/{id}"), "Shipment 2").await;
    admin.choose("Cancel order").await;
    admin.is_asked("3 shipped units").await;
    admin.saves_with("Not back, damaged, or counted already").await;
    admin.visit("items/1", "To ship 0 Held 0 Set aside 97 Available 6").await;
    admin.sees(HISTORY, "Shipment of 3 cancelled").await;
    admin.choose("Edit").await;
    admin.click("[name=requires_shipping]").await;
    admin.save().await;
    admin.sees(VIEW, "Needs shipping No").await;
    admin.choose("Edit").await;
    admin.click("[name=fee]").await;
    admin.save().await;
    admin.sees(VIEW, "Fee Yes").await;
    admin.visit("items", "Add product").await;
    admin.choose("Add product").await;
    admin.fill("title", "Postage").await;
    admin.fill("cost", "3").await;
    admin.click("[name=fee]").await;
    admin.save().await;
    admin.sees(VIEW, "Postage").await;
    admin.sees(VIEW, "Fee Yes").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_unit_leaves_the_shelf_and_a_withdrawal_warns_of_the_order_that_waits() {
    let Some(admin) = Admin::start("admin-damaged", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    let order = json!({"lines": [{"item_number": 1, "quantity": 1}]});
    let id = admin.create("/v1/orders", order.clone()).await;
    admin.create("/v1/orders", order).await;
    admin.count_shelf(1, json!({"on_shelf": 1, "accept_shortage": true})).await;

    admin.visit(&format!("orders/{id}"), "To ship").await;
    admin.choose("Return items").await;
    admin.click("[name=restock]").await;
    admin.is_asked("Missing or damaged?").await;
    admin.saves_with("They are here, but damaged").await;
    let stock = admin.get("/v1/items/1/stock?read=linearizable").await;
    assert_eq!((&stock["on_shelf"], &stock["owed"]), (&json!(0), &json!(1)));

    admin.visit("items/1", "Orders that wait").await;
    admin.choose_more("Withdraw").await;
    admin.save().await;
    admin.sees(".warnings", "the withdrawn item #1 lacks 1 sold or held unit").await;
    admin.looks_right("warning").await;
    admin.choose("Dismiss").await;
    admin.until("!document.querySelector('.warnings .notice') && document.activeElement.id === 'admin-title'").await;
    admin.has_no_errors().await;
}
