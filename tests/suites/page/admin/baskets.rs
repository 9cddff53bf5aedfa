//! Exact amounts, refunds and kits: in the office, in the stockroom and in the shop.

use cluster_layout::Right;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::{Admin, DIALOG, HISTORY, VIEW, button};
use crate::{browser::browser, holds, shop};

const CAN: u64 = 1;
const CARTON: u64 = 2;
/// The first number after those of the example books.
const SIX: u64 = 8;
const ITEMS: &str = "[data-key=Items]";

impl Admin {
    /// Has 100 cans, and 101 cartons that are not sold alone.
    async fn brewery(&self) {
        self.patch("/v1/shop", json!({"name": "Hill Brewery", "currency": "EUR"})).await;
        let items = json!([
            {"item_number": CAN, "title": "Can", "sku": "CAN", "cost": 349},
            {"item_number": CARTON, "title": "Carton", "sku": "BOX", "cost": 0, "on_sale": false},
        ]);
        self.post("/v1/items:batch", json!({"existing": "update", "items": items})).await;
    }

    async fn add_six_pack(&self) {
        let parts = json!([{"sku": "CAN", "quantity": 6}, {"sku": "BOX", "quantity": 1}]);
        let kit = json!({"title": "Six-pack", "topic": "Beer", "cost": 1799, "sku": "SIX", "parts": parts});
        assert_eq!(self.post("/v1/items", kit).await["item_number"], SIX);
    }

    async fn fill_in(&self, fields: &[(&str, &str)]) {
        for (name, text) in fields {
            self.fill(name, text).await;
        }
    }

    async fn lacks_button(&self, label: &str) {
        assert_eq!(self.value(&format!("!document.querySelector({:?})", button(label))).await, true, "{label}");
    }

    async fn free_cans(&self) -> Value {
        shop::stock(&self.cluster, CAN).await.0
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_basket_is_sold_returned_and_refunded_to_the_cent() {
    let Some(browser) = browser("admin-baskets").await else { return };
    let (cluster, [office, till]) = TestCluster::start_after("admin-baskets", Options::single().secure(), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        let add = |name, rights: &[Right]| token_file::add(file, name, rights, None, None).unwrap();
        [add("office", &[Right::Read, Right::Buy, Right::Price]), add("till", &[Right::Read, Right::Buy])]
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.brewery().await;
    admin.add_six_pack().await;
    admin.visit("orders", "you need a token").await;
    admin.sign_in(&office).await;

    admin.choose("New order").await;
    admin.scan_all(&["SIX", "SIX", "CAN"]).await;
    admin.fill_in(&[("row-2-units", "3"), ("row-2-total", "10"), ("discount", "2")]).await;
    admin.sees(DIALOG, "Total €43.98").await;
    admin.looks_right("new-order").await;
    admin.save().await;
    admin.sees(ITEMS, "€35.98 less €1.57 discount – 2 €34.41 Can CAN 12 Carton BOX 2").await;
    admin.sees(ITEMS, "€3.19 3 €9.57 Before the discount €45.98 Discount −€2.00 Total €43.98").await;

    // The first pack cost 17.21, a can of the second 2.87, and a loose one 3.19.
    admin.choose("Return items").await;
    admin.scan("CAN").await;
    admin.sees(DIALOG, "Which one is “CAN”?").await;
    admin.looks_right("return-which").await;
    admin.click(".line-choices button").await;
    admin.sees(DIALOG, "Pay back €2.87").await;
    admin.fill_in(&[("line-1", "2"), ("line-1-part-1", "1"), ("line-2", "1")]).await;
    admin.is_refused("The whole kits leave 0 units of “Can”").await;
    admin.looks_right("return-parts").await;
    admin.fill("line-1", "1").await;
    admin.sees(DIALOG, "Pay back €23.27").await;
    admin.save().await;
    admin.sees(".admin .toast", "Returned 9 units worth €23.27").await;
    admin.sees(".milestones", "Returned 8 × Can (CAN), 1 × Carton (BOX), worth €23.27").await;
    assert_eq!(admin.free_cans().await, 93);

    admin.choose("Refund").await;
    admin.select("line", "2").await;
    admin.fill_in(&[("amount", "6,39"), ("reason", "dented")]).await;
    admin.is_refused("only €6.38 is left").await;
    admin.looks_right("refund").await;
    admin.fill("amount", "5").await;
    shop::lose_first_answers(&admin).await;
    admin.save().await;
    admin.sees(ITEMS, "Total €43.98 Returned −€23.27 Refunded −€5.00 Net €15.71").await;
    admin.sees(".milestones li:last-child", "Refunded €5.00").await;
    admin.looks_right("basket").await;

    admin.visit("orders", "2 × Six-pack and 1 more").await;
    let rows = admin.download("Download CSV").await;
    let columns = ["line", "kit", "quantity", "returned", "amount", "refunded", "kit_title", "kit_quantity"];
    let rows: Vec<String> = rows.iter().map(|row| columns.map(|name| row[name].as_str()).join(",")).collect();
    assert_eq!(
        rows,
        ["1,8,9,7,25.83,5.00,Six-pack,2", "1,8,3,0,8.58,,Six-pack,0", "2,,3,1,9.57,,,", "1,8,2,1,0.00,,Six-pack,0"]
    );
    admin.visit("items/1", "Sold 15, 12 in kits").await;
    admin.sees(HISTORY, "Refunded €5.00 dented office 0 93").await;
    admin.picture("admin-kit-history.png", false).await;
    admin.visit("?as=table&days=7", "Net sales €15.71 Sold €43.98 Returned €23.27 Refunded €5.00").await;
    admin.sees("[data-key='Best sellers']", "Can CAN 7 €15.71").await;
    admin.select("kits", "whole").await;
    admin.sees("[data-key='Best sellers']", "Six-pack SIX 1 €14.33").await;
    admin.looks_right("refunded-sales").await;

    let lines = json!([{"id": "<i>a</i> \"ü\"", "sku": "SIX", "quantity": 1}]);
    let id = admin.create("/v1/holds", json!({"lines": lines, "discount": 100})).await;
    admin.visit("holds", "1 × Six-pack for €16.99 Each: 6 × Can, 1 × Carton €16.99 after €1.00 discount").await;
    admin.looks_right("held-kit").await;
    admin.post(&format!("/v1/holds/{id}/order"), Value::Null).await;
    admin.visit(&format!("orders/{id}"), "line <i>a</i> \"ü\"").await;
    admin.choose("Refund").await;
    admin.fill("amount", "10").await;
    admin.post(&format!("/v1/orders/{id}/refunds"), json!({"amount": 1000})).await;
    admin.is_refused("a refund was recorded since").await;
    admin.choose("Cancel").await;

    admin.choose("Sign out").await;
    admin.sign_in(&till).await;
    admin.choose("Return items").await;
    admin.lacks_button("Refund").await;
    admin.fill("line-1", "1").await;
    admin.save().await;
    admin.sees(ITEMS, "Returned −€6.99 Refunded −€10.00 Net €0.00").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_kit_is_made_and_packed_but_never_counted() {
    let Some(admin) = Admin::start("admin-kits", Options::single()).await else { return };
    admin.brewery().await;
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.visit("items", "Carton").await;
    admin.choose("Add kit").await;
    admin.fill_in(&[("title", "Six-pack"), ("cost", "17.99"), ("sku", "SIX")]).await;
    admin.click("[name=barcode]").await;
    admin.scan_all(&["96385074", "TIN", "CAN", "CAN"]).await;
    admin.sees(DIALOG, "Parts alone €6.98").await;
    admin.is_refused("a code is not in the list yet").await;
    admin.sees(DIALOG, "No item matches “TIN”").await;
    admin.choose("Leave it out").await;
    admin.fill("row-1-units", "6").await;
    admin.looks_right("add-kit").await;
    admin.save().await;
    admin.sees(VIEW, "Barcode 96385074").await;
    admin.choose("Edit parts").await;
    admin.scan_all(&["SIX", "#2"]).await;
    admin.sees(DIALOG, "“Six-pack” is a kit, so it cannot be a part").await;
    admin.choose("Leave it out").await;
    admin.patch("/v1/items/8", json!({"parts": [{"sku": "CAN", "quantity": 4}]})).await;
    admin.is_refused("now has 4 × Can").await;
    admin.save().await;
    admin.sees("[data-key=Kit]", "Can CAN 6 100 Carton BOX 1 101").await;
    admin.sees("[data-key=Kit]", "Available 16").await;
    admin.lacks_button("Count").await;
    admin.looks_right("kit").await;

    for item in [CAN, SIX] {
        admin.patch(&format!("/v1/items/{item}"), json!({"product": "ale"})).await;
    }
    admin.visit("items?product=ale", "100 Without kits").await;
    admin.sees(VIEW, "16 Kit").await;
    admin.picture("admin-kit-variants.png", false).await;
    admin.visit("count", "SIX – Kit").await;
    admin.scan("SIX").await;
    admin.sees(super::scan::QUESTION, "is a kit").await;
    admin.picture("admin-kit-scanned.png", false).await;
    admin.answers("Scan its parts instead: 6 × Can, 1 × Carton.", "Remove").await;

    let lines = json!([{"sku": "SIX", "quantity": 2}, {"sku": "CAN", "quantity": 3, "total": 1000}]);
    let id = admin.create("/v1/orders", json!({"reference": "SO-1", "lines": lines})).await;
    admin.post("/v1/orders", json!({"reference": "SO-2", "lines": [{"sku": "SIX", "quantity": 1}]})).await;
    admin.visit("pack/pick-list", "24 units for 2 orders").await;
    admin.sees(".sheet", "3 × Six-pack SIX Can CAN 18 Carton BOX 3").await;
    admin.looks_right("kit-picks").await;
    admin.visit("pack/next", "2 × Six-pack Can CAN of 12 Carton BOX of 2 Can CAN of 3").await;
    admin.scan("SIX").await;
    admin.sees(".verdict", "“Six-pack” belongs in this parcel.").await;
    admin.fill_in(&[("part-1", "6"), ("part-2", "1")]).await;
    admin.looks_right("kit-parcel").await;
    admin.choose("Ship and next").await;
    admin.sees(".verdict", "Not scanned: 3 × Can.").await;
    admin.choose("Ship as entered").await;
    admin.sees(".verdict", "Shipped 10 units of order SO-1.").await;
    let pack = "Item SKU Units 1 × Six-pack SIX Can CAN 6 Carton BOX 1";
    admin.visit(&format!("pack/slips?order={id}&shipment=1"), &format!("{pack} Can CAN 3 Follows later {pack}")).await;
    admin.looks_right("kit-slip").await;
    admin.visit(&format!("orders/{id}"), "6 to ship in the whole order").await;
    admin.choose("Cancel order").await;
    admin.sees(DIALOG, "17 units worth €45.98").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_customer_holds_buys_and_returns_whole_kits() {
    let Some(page) = Admin::start("page-kits", Options::single()).await else { return };
    page.brewery().await;
    page.add_six_pack().await;
    page.patch("/v1/items/1", json!({"add_quantity": -88})).await;
    shop::open(&page, &page.cluster).await;
    shop::add(&page, &[SIX, SIX, CAN]).await;
    page.click(shop::BUY).await;
    page.sees("#refused", "“Six-pack” contains “Can”. You need 13 in all, and the shop has only 12").await;
    assert_eq!(page.value("document.querySelectorAll('#refused .wait').length").await, 0);
    page.picture("shop-kit-refused.png", false).await;
    page.click("#refused button").await;
    page.sees(shop::BUY, "Buy 1 item").await;

    holds::hold(&page, &[SIX]).await;
    page.sees("#held", "1 × Six-pack (SIX) at €17.99 Each: 6 × Can, 1 × Carton").await;
    page.picture("shop-kit-held.png", false).await;
    page.click("[aria-label='Hold one less of Can (CAN)']").await;
    page.sees(holds::PAY, "Pay €17.99").await;
    page.click(holds::LET_GO).await;
    page.sees(".row[data-number='8']", "Only 2 left").await;
    page.sees(shop::BUY, "Buy 1 item").await;
    shop::buy(&page, &[SIX]).await;
    page.sees("#bought", "Bought 2 items for €35.98").await;

    page.click(".order-foot button").await;
    page.click("[aria-label='Return one of Six-pack (SIX)']").await;
    page.sees("#orders-body", "2 × Six-pack (SIX) at €17.99 1 returned 12 × Can 6 returned").await;
    assert_eq!(page.free_cans().await, 6);
    page.script("location.hash = 'orders'").await;
    page.looks_right("shop-kit-order").await;

    page.patch("/v1/items/8", json!({"opens_at": "2999-01-01T00:00:00Z"})).await;
    page.script("location.hash = 'shop/items/8'").await;
    page.sees("#book", "Contains 6 × Can, 1 × Carton").await;
    page.until("document.querySelector(\".row[data-number='8'] [data-level=soon]\")").await;
    assert_eq!(page.text(".row[data-number='8'] .add").await, "Add", "a kit has no draw");
    page.picture("shop-kit.png", false).await;
    page.has_no_errors().await;
}
