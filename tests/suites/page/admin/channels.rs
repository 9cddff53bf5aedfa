//! Owed and promised units, orders of other channels, and the questions that keep the stock right.

mod record;

use reqwest::Method;
use serde_json::json;
use tests::Options;

use super::{Admin, DIALOG, HISTORY, VIEW, basket, button, scan::QUESTION};

const STOCK: &str = "[data-key=Stock]";
const WARNINGS: &str = ".warnings";

impl Admin {
    async fn with_shipments(name: &str) -> Option<Self> {
        let admin = Self::start(name, Options::single()).await?;
        admin.patch("/v1/shop", json!({"shipments": true})).await;
        Some(admin)
    }

    async fn accept_shortage(&self) {
        self.type_into("[name=accept_shortage]", " ").await;
        self.save().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shortages_are_owed_and_promises_are_kept() {
    let Some(admin) = Admin::with_shipments("admin-owed").await else { return };
    let id = admin.create("/v1/orders", basket("ann", 1, 2)).await;
    admin.visit("items/1", "On shelf 100 To ship 2").await;
    admin.choose("Count").await;
    admin.fill("on_shelf", "1").await;
    admin.is_refused("record the missing units as owed").await;
    admin.accept_shortage().await;
    admin.sees(STOCK, "On shelf 1 To ship 2 Held 0 Available 0 Owed 1 Sellable now 0").await;
    admin.sees("[data-key='Orders that wait']", "ann 2").await;
    admin.sees(HISTORY, "+1 owed").await;

    admin.choose("Promise").await;
    admin.type_slowly("6\r").await;
    admin.sees(STOCK, "Available 5 Promised 6 Sellable now 5").await;
    admin.choose("Take promise back").await;
    admin.fill("add_quantity", "6").await;
    admin.is_refused("all but 5 of the promised units").await;
    admin.accept_shortage().await;
    admin.sees(STOCK, "Available 0 Owed 1").await;
    admin.looks_right("owed-item").await;
    admin.visit(&format!("orders/{id}"), "2 to ship").await;
    admin.choose("Ship").await;
    admin.is_refused("the shelf has 1 of item #1").await;

    admin.patch("/v1/items/1", json!({"add_quantity": 4, "promised": true})).await;
    admin.visit("items/1", "Promised 4").await;
    for (units, answer, stock) in [
        ("1", "They come on top", "Available 4 Promised 4"),
        ("3", "These are the promised units", "Available 4 Promised 1"),
    ] {
        admin.choose("Receive").await;
        admin.fill("add_quantity", units).await;
        admin.is_asked("has 4 promised units").await;
        admin.saves_with(answer).await;
        admin.sees(STOCK, stock).await;
    }

    for item in [2, 3] {
        admin.create("/v1/orders", basket("bob", item, item)).await;
    }
    admin.visit("count", "Expected").await;
    admin.fill("count-2", "1").await;
    admin.fill("count-3", "0").await;
    admin.choose("Save").await;
    admin.sees(QUESTION, ": 1 missing").await;
    admin.sees(QUESTION, ": 3 missing").await;
    admin.looks_right("shortage").await;
    admin.choose("Record them as owed").await;
    admin.sees(VIEW, "Saved.").await;
    admin.visit("", "3 owed").await;
    admin.looks_right("owed").await;
    admin.visit("items?show=owed", "2 items").await;
    admin.click(".admin tbody .hint a").await;
    admin.sees(VIEW, "1 order").await;
    admin.sees(VIEW, "bob").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_menu_of_channels_reads_many_orders_only_when_it_is_used() {
    let Some(admin) = Admin::start("admin-channel-menu", tests::Options::single()).await else { return };
    let order = |channel| json!({"channel": channel, "lines": [{"item_number": 1, "quantity": 1}]});
    admin.post("/v1/orders", order("fair")).await;
    admin.post("/v1/orders:batch", json!({"orders": vec![order("web"); 60]})).await;
    let record = "const ask = fetch;
         window.limits = [];
         window.fetch = (url, options) => {
           const { pathname, searchParams } = new URL(url, location);
           if (pathname === '/v1/orders') limits.push(Number(searchParams.get('limit')));
           return ask(url, options);
         };";
    admin.before_each_page(&format!("{{ {record} }}")).await;
    admin.visit("", "Net sales").await;
    admin.until("document.querySelector('[name=known-channel] [value=web]')").await;
    // The card "To do" counts up to 101 orders.
    assert_eq!(admin.value("limits.filter((limit) => limit > 101)").await, json!([]));

    admin.click("[name=known-channel]").await;
    admin.until("document.querySelector('[name=known-channel] [value=fair]')").await;
    assert_eq!(admin.value("limits.filter((limit) => limit > 101)").await, json!([1000]));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_channels_order_is_shown_once_under_its_number() {
    let Some(admin) = Admin::with_shipments("admin-channels").await else { return };
    admin.create("/v1/orders", basket("ann", 1, 1)).await;
    let unknown = json!({"sku": "GONE", "title": "<b>Vase</b>", "quantity": 1});
    let line = |cost| json!({"item_number": 1, "quantity": 1, "unit_cost": cost});
    for version in [1, 2] {
        let order = json!({"version": version, "customer": "bob", "lines": [line(700), line(500), unknown]});
        admin.write(Method::PUT, "/v1/channels/etsy/orders/1042", order).await;
    }
    admin.write(Method::PUT, "/v1/channels/ebay/orders/1042", json!({"version": 1, "lines": [unknown]})).await;

    admin.visit("orders", "etsy 1042").await;
    admin.sees_rows(2).await;
    admin.select("unmatched", "true").await;
    admin.sees(VIEW, "No known item").await;
    admin.looks_right("channel-orders").await;
    admin.click(".admin tbody a").await;
    admin.sees(VIEW, "Order ebay 1042").await;
    admin.visit("orders", "2 orders").await;
    admin.select("known-channel", "etsy").await;
    admin.sees_rows(1).await;
    let rows = admin.download("Download CSV").await;
    assert_eq!(
        rows.iter().map(|row| [&row["amount"], &row["to_ship"]]).collect::<Vec<_>>(),
        [["7.00", "2"], ["5.00", "0"]]
    );
    admin.click(".admin tbody a").await;
    admin.sees(VIEW, "<b>Vase</b> Unmatched GONE").await;
    admin.sees(VIEW, "Total €12.00").await;
    for label in ["Return items", "Cancel order"] {
        assert_eq!(admin.value(&format!("!document.querySelector({:?})", button(label))).await, true, "{label}");
    }
    admin.looks_right("channel-order").await;
    admin.choose("Erase personal data").await;
    admin.save().await;
    admin.sees(VIEW, "Customer Erased").await;

    admin.visit("?channel=etsy", "Net sales €12.00").await;
    admin.visit("items/1?channel=etsy", "Sold 2 · etsy").await;
    assert!(!admin.text(HISTORY).await.contains("Sold 1"));
    record::amounts_add_up(&admin).await;
    record::a_cancellation_brings_no_goods_back(&admin).await;
    record::warnings_reach_staff(&admin).await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn split_orders_stale_returns_and_recounted_shelves_stay_right() {
    let Some(admin) = Admin::with_shipments("admin-questions").await else { return };
    admin.write(Method::PUT, "/v1/locations/north", json!({"name": "North", "sells": "always"})).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 9, "location": "north", "sku": "MUG"})).await;
    let id =
        admin.create("/v1/orders", json!({"locations": ["main"], "lines": [{"item_number": 1, "quantity": 5}]})).await;
    let order = format!("/v1/orders/{id}");
    let two = json!([{"item_number": 1, "quantity": 2}]);
    admin.post(&format!("{order}/reallocations"), json!({"to": "north", "lines": two, "restock": true})).await;

    admin.visit(&format!("orders/{id}"), "5 to ship").await;
    admin.choose("Ship").await;
    admin.is_refused("Choose which location’s part").await;
    admin.select("from", "north").await;
    admin.save().await;
    assert_eq!(admin.get(&order).await["to_ship"], json!([{"item_number": 1, "location": "main", "quantity": 3}]));

    admin.count_shelf(1, json!({"on_shelf": 9, "location": "north"})).await;
    admin.choose("Cancel shipment").await;
    admin.is_asked("Were these units counted already?").await;
    admin.saves_with("Yes, or I do not know: add nothing").await;
    assert_eq!(admin.text(WARNINGS).await, "");
    admin.sees(VIEW, "5 to ship").await;

    admin.choose("Return items").await;
    admin.sees(DIALOG, "Up to 5").await;
    admin.post(&format!("{order}/returns"), json!({"lines": [{"item_number": 1, "quantity": 1}]})).await;
    admin.is_refused("since you opened this form").await;
    assert_eq!(admin.get(&order).await["returned"][0]["quantity"], 1);
    admin.visit("items/1", "North 9").await;

    admin.choose_more("Withdraw").await;
    admin.save().await;
    admin.visit("items", "Add product").await;
    admin.choose("Add product").await;
    for (name, text) in [("title", "Mug"), ("cost", "5"), ("sku", "MUG"), ("quantity", "5")] {
        admin.fill(name, text).await;
    }
    admin.is_asked("still has 4 sold or held units. Does your figure of 5 include them?").await;
    admin.saves_with("Yes: save 1").await;
    admin.sees(VIEW, "On shelf 1").await;
    admin.has_no_errors().await;
}
