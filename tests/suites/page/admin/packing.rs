//! Packing: orders by the shop's own number, the packing screen, and what is printed.

mod barcodes;
mod checks;
mod paper;
mod station;
mod waiting;

use reqwest::Method;
use serde_json::{Value, json};
use tests::Options;

use super::{Admin, DIALOG, HISTORY, VIEW};

const TITLE: &str = "#admin-title";
const TOAST: &str = ".admin .toast";

fn units(lines: &[(u64, u64)]) -> Value {
    lines.iter().map(|(item, quantity)| json!({"item_number": item, "quantity": quantity})).collect()
}

impl Admin {
    /// Places an order with the shop's own number, and returns its id.
    async fn order(&self, number: &str, lines: &[(u64, u64)]) -> String {
        self.create("/v1/orders", json!({"reference": number, "lines": units(lines)})).await
    }

    /// The tracking number and the units of each shipment of an order.
    async fn parcels(&self, id: &str) -> Value {
        let order = self.get(&format!("/v1/orders/{id}")).await;
        let units = |one: &Value| -> u64 {
            one["lines"].as_array().unwrap().iter().map(|line| line["quantity"].as_u64().unwrap()).sum()
        };
        order["shipments"].as_array().into_iter().flatten().map(|one| json!([one["reference"], units(one)])).collect()
    }

    async fn field(&self, name: &str) -> Value {
        self.value(&format!("document.querySelector('.admin [name={name}]').value")).await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_go_by_the_shops_number_and_a_label_is_no_quantity() {
    let Some(admin) = Admin::start("admin-order-numbers", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    let id = admin.order("SO-1001", &[(1, 2), (2, 3)]).await;
    admin.order("#77", &[(3, 1)]).await;
    admin.order("1042", &[(3, 1)]).await;
    admin.write(Method::PUT, "/v1/channels/etsy/orders/1042", json!({"version": 1, "lines": units(&[(3, 1)])})).await;
    let plain = admin.create("/v1/orders", json!({"customer": "SO-1001", "lines": units(&[(3, 1)])})).await;
    let short = format!("…{}", &plain[plain.len() - 8..]);

    admin.visit("orders", "5 orders").await;
    let names = "[...document.querySelectorAll('.order-name a')].map((one) => one.textContent)";
    assert_eq!(admin.value(names).await, json!([short, "etsy 1042", "1042", "#77", "SO-1001"]));
    admin.search("1042").await;
    admin.sees_rows(2).await;
    let rows = admin.download("Download CSV").await;
    assert_eq!(rows.iter().map(|row| row["channel"].as_str()).collect::<Vec<_>>(), ["etsy", ""]);
    for (typed, name) in [("Etsy 1042", "etsy 1042"), ("77", "#77"), (&short, &short), ("SO-1001", "SO-1001")] {
        admin.search(typed).await;
        admin.sees(TITLE, &format!("Order {name}")).await;
    }

    admin.choose("Ship").await;
    admin.sees(DIALOG, "Ship order SO-1001").await;
    admin.scan("1Z999").await;
    admin.scan("1Z999").await;
    assert_eq!(admin.field("reference").await, "1Z999");
    admin.script("document.querySelector('[name=item-2]').select()").await;
    admin.type_slowly("1").await;
    admin.script("document.querySelector('[name=item-1]').select()").await;
    admin.scan("00340434161094").await;
    assert_eq!([admin.field("item-1").await, admin.field("reference").await], ["2", "00340434161094"]);
    assert_eq!(admin.parcels(&id).await, json!([]));
    admin.save().await;
    admin.sees(TOAST, "Shipped 3 units of order SO-1001.").await;
    assert_eq!(admin.parcels(&id).await, json!([["00340434161094", 3]]));

    // The store would take both of two partial shipments.
    admin.sees(VIEW, "Partly shipped").await;
    admin.choose("Ship").await;
    admin.fill("item-2", "1").await;
    admin.post(&format!("/v1/orders/{id}/shipments"), json!({"lines": units(&[(2, 1)])})).await;
    admin.is_refused("in the meantime").await;
    admin.choose("Cancel").await;
    admin.sees(VIEW, "Shipment 2").await;
    admin.choose("Cancel order").await;
    admin.sees(DIALOG, "Cancel order SO-1001?").await;
    admin.is_asked("Are the shipped goods back?").await;
    admin.saves_with("Not back, damaged, or counted already").await;
    admin.sees(TOAST, "Cancelled order SO-1001.").await;

    admin.visit("items/1", "On shelf").await;
    admin.sees(HISTORY, "Sold 2 · SO-1001").await;
    admin.visit("items/3", "To ship 4").await;
    admin.choose("Count").await;
    admin.fill("on_shelf", "1").await;
    admin.is_refused(&format!("(orders #77, 1042, etsy 1042, {short})")).await;
    admin.has_no_errors().await;
}
