//! Selling, taking back and exchanging at the counter, with a scanner and the keyboard.

mod books;
mod refusals;
mod slips;
mod unshipped;
mod worth;

use cluster_layout::Right;
use reqwest::Method;
use serde_json::{Value, json};
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::{Admin, DIALOG, ENTER, VIEW};
use crate::browser::{DESKTOP, PHONE, Screen, browser};

const F2: char = '\u{E032}';
const DOWN: char = '\u{E015}';
const SUMS: &str = ".line-sums";
const OUTCOME: &str = ".counter-outcome";
const JAM: &str = "5012345678900";
const TEA: &str = "012345678905";

impl Admin {
    /// Until [`Admin::open_gate`], keeps back this tab's requests for which a condition on `url` and `options` holds.
    pub(super) async fn close_gate(&self, condition: &str) {
        let script = format!(
            "const send = window.fetch;
             const opened = Promise.withResolvers();
             window.atGate = 0;
             window.openGate = () => {{
               window.fetch = send;
               opened.resolve();
             }};
             window.fetch = async (url, options) => {{
               if ({condition}) {{
                 window.atGate += 1;
                 await opened.promise;
               }}
               return send(url, options);
             }};"
        );
        self.script(&script).await;
    }

    pub(super) async fn open_gate(&self) {
        self.script("openGate()").await;
    }

    /// Presses the counter's key, and waits until the order is about to be sent.
    async fn place_up_to_gate(&self) {
        self.close_gate("options.method === 'POST'").await;
        self.press(F2).await;
        self.until("atGate > 0").await;
    }

    async fn newest_order(&self) -> Value {
        self.get("/v1/orders?order=newest&limit=1&read=linearizable").await["orders"][0].clone()
    }

    /// Also checks that no text of the form is cut off on a phone.
    async fn form_looks_right(&self, name: &str) {
        self.looks_right(name).await;
        self.set_screen(Screen { width: 375, ..PHONE }).await;
        let cut = "[...document.querySelectorAll('dialog[open], dialog[open] :is(p, b, dd, button, .line-row input)')]
            .filter((one) => one.scrollWidth > one.clientWidth + 1 || one.getBoundingClientRect().right > innerWidth)
            .map((one) => one.outerHTML)";
        assert_eq!(self.value(cut).await, json!([]), "{name}");
        self.set_screen(DESKTOP).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_grocer_sells_takes_back_and_exchanges_with_a_scanner() {
    let Some(browser) = browser("admin-counter").await else { return };
    let (cluster, [owner, till, auditor]) =
        TestCluster::start_after("admin-counter", Options::single().secure(), |cluster| {
            let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
            let add = |name, rights: &[Right]| token_file::add(file, name, rights, None, None).unwrap();
            [
                add("owner", &[Right::Read, Right::Buy, Right::Edit]),
                add("till", &[Right::Read, Right::Buy]),
                add("auditor", &[Right::Read]),
            ]
        })
        .await;
    let admin = Admin::new(browser, cluster);
    admin.patch("/v1/shop", json!({"name": "Corner Grocer", "currency": "GBP", "shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/stall", json!({"name": "Market stall", "sells": "when-named"})).await;
    let items = json!([
        {"item_number": 11, "title": "Orange marmalade, thick cut, from Seville oranges, 340 g", "cost": 570, "quantity": 50, "sku": "MAR-12444", "barcode": JAM},
        {"item_number": 12, "title": "<b>Green</b> tea", "cost": 325, "quantity": 50, "sku": "TEA", "barcode": format!("0{TEA}")},
        {"item_number": 13, "title": "Crème fraîche", "cost": 199, "quantity": 50, "sku": "42"},
        {"item_number": 14, "title": "Black tea", "cost": 800, "quantity": 2, "sku": "BLACK"},
    ]);
    admin.post("/v1/items:batch", json!({"items": items})).await;
    admin.patch("/v1/items/11", json!({"add_quantity": 5, "location": "stall"})).await;
    admin.visit("orders", "you need a token").await;
    admin.sign_in(&owner).await;

    names_and_a_percentage(&admin).await;
    three_scans_and_one_key(&admin).await;
    a_return_and_an_exchange(&admin).await;
    late_scans_are_kept(&admin).await;
    the_total_is_what_is_charged(&admin).await;
    the_words_are_plain(&admin).await;
    slips::lose_no_sale(&admin).await;

    admin.choose("Sign out").await;
    admin.sign_in(&till).await;
    a_till_sets_no_amounts(&admin).await;
    admin.choose("Sign out").await;
    admin.sign_in(&auditor).await;
    admin.press(F2).await;
    assert_eq!(admin.value("document.querySelector('dialog[open]')").await, Value::Null);
    titles_have_room_beside_the_basket(&admin).await;
    admin.has_no_errors().await;
}

async fn titles_have_room_beside_the_basket(admin: &Admin) {
    admin.set_screen(Screen { width: 900, ..DESKTOP }).await;
    admin.script("location.hash = 'shop'").await;
    admin.sees("#books", "Black tea").await;
    admin.picture("shop-beside-the-basket.png", false).await;
    let cut =
        "[...document.querySelectorAll('.row .title')].filter((one) => one.scrollHeight > one.clientHeight + 2).length";
    assert_eq!(admin.value(cut).await, 0);
}

async fn names_and_a_percentage(admin: &Admin) {
    admin.press(F2).await;
    admin.sees(SUMS, "Total £0.00").await;
    admin.is_refused("at least one item").await;
    admin.click("[name=code]").await;
    admin.type_slowly("marm\r").await;
    admin.sees(SUMS, "Total £5.70").await;
    admin.type_slowly("creme\r").await;
    admin.sees(SUMS, "Total £7.69").await;
    admin.fill("code", "tea").await;
    admin.sees(".line-choices", "Black tea BLACK · £8.00").await;
    admin.form_looks_right("counter-names").await;
    admin.is_refused("“tea” is not in the list yet").await;
    admin.fill("code", "green tea").await;
    admin.until("document.querySelectorAll('.line-choices button').length === 1").await;
    admin.press(DOWN).await;
    admin.press(ENTER).await;
    admin.sees(SUMS, "Total £10.94").await;

    for (text, sums) in [("25%", "−£2.74 Total £8.20"), ("0,5 %", "−£0.05 Total £10.89"), ("100%", "Total £0.00")]
    {
        admin.fill("discount", text).await;
        admin.sees(SUMS, sums).await;
    }
    for (text, refusal) in [("101%", "from 0% to 100%"), ("11", "cost only £10.94")] {
        admin.fill("discount", text).await;
        admin.sees(SUMS, "Total –").await;
        admin.is_refused(refusal).await;
    }
    admin.fill("discount", "10%").await;
    admin.click("[name=shipped]").await;
    admin.fill("reference", "R-1").await;
    admin.type_into("#field-channel", "Till").await;
    admin.fill("customer", "Ada").await;
    admin.type_slowly("\r").await;
    admin.sees(SUMS, "Goods Handed over Before the discount £10.94 Discount −£1.09 Total £9.85").await;
    admin.form_looks_right("counter-discount").await;
    assert_eq!(admin.newest_order().await, Value::Null, "Enter places no order");
    admin.press(F2).await;
    admin.sees(OUTCOME, "Placed order R-1. The customer pays £9.85.").await;
    let order = admin.newest_order().await;
    assert_eq!(json!([order["total"], order["discount"], order["channel"]]), json!([985, 109, "till"]));
}

async fn three_scans_and_one_key(admin: &Admin) {
    admin.close_gate("true").await;
    admin.press(F2).await;
    admin.scan_all(&[TEA, "42", TEA]).await;
    admin.press(F2).await;
    admin.open_gate().await;
    admin.sees(OUTCOME, "The customer pays £8.49.").await;
    let order = admin.newest_order().await;
    let facts = json!([order["lines"][0]["quantity"], order["lines"][1]["quantity"], order["fulfilment"]]);
    assert_eq!(facts, json!([2, 1, "shipped"]));
    admin.sees(VIEW, "Status Shipped").await;
    admin.looks_right("counter-sold").await;
}

async fn a_return_and_an_exchange(admin: &Admin) {
    admin.visit("orders", "2 orders").await;
    admin.scan(TEA).await;
    admin.until("location.hash === '#admin/orders?item=TEA'").await;
    admin.sees_rows(2).await;
    admin.scan(JAM).await;
    admin.until("location.hash === '#admin/orders?item=MAR-12444'").await;
    admin.sees_rows(1).await;
    admin.click(".order-name a").await;
    admin.choose("Return items").await;
    admin.sees(SUMS, "Pay back £0.00").await;
    admin.click("[name=line-2]").await;
    admin.scan_all(&[JAM, JAM, "BLACK"]).await;
    admin.sees(SUMS, "Pay back £5.13").await;
    admin.sees(DIALOG, "too many").await;
    admin.sees(DIALOG, "Nothing that is left of this order matches “BLACK”").await;
    admin.form_looks_right("counter-return").await;
    admin.is_refused("a code is not in the list yet").await;
    admin.choose("Leave it out").await;
    admin.choose("Leave it out").await;
    admin.press(F2).await;
    admin.sees(OUTCOME, "Returned 1 unit. Pay back £5.13.").await;
    admin.sees(VIEW, "MAR-12444 Sold 1 from main £5.70 less £0.57 discount 1 returned for £5.13").await;
    admin.looks_right("counter-returned").await;

    admin.press(ENTER).await;
    admin.sees(DIALOG, "Exchange for order R-1").await;
    admin.scan("42").await;
    admin.sees(SUMS, "Total £1.99 Returned −£5.13 Pay back £3.14").await;
    admin.click(".line-row .remove").await;
    admin.scan("BLACK").await;
    admin.sees(SUMS, "Total £8.00 Returned −£5.13 The customer pays £2.87").await;
    admin.form_looks_right("counter-exchange").await;
    admin.press(F2).await;
    admin.sees(OUTCOME, "The customer pays £2.87, after the return of £5.13.").await;
    let order = admin.newest_order().await;
    assert_eq!(json!([order["total"], order["customer"]]), json!([800, "Ada"]));

    // An order's only line starts at 1, and its first scan must not make that 2.
    admin.choose("Return items").await;
    admin.scan("BLACK").await;
    admin.sees(".line-status", "1 × “Black tea (BLACK)”").await;
    admin.sees(SUMS, "Pay back £8.00").await;
    admin.post(&format!("/v1/orders/{}/refunds", order["id"].as_str().unwrap()), json!({"amount": 50})).await;
    admin.is_refused("a refund was recorded since").await;
    admin.choose("Cancel").await;
    admin.sees(VIEW, "Status Shipped £0.50 refunded").await;
}

async fn late_scans_are_kept(admin: &Admin) {
    admin.press(F2).await;
    admin.scan_all(&["BLACK", "BLACK"]).await;
    admin.place_up_to_gate().await;
    admin.scan("42").await;
    admin.sees(DIALOG, "1 scan came too late").await;
    admin.open_gate().await;
    admin.sees(DIALOG, "needs 2 of “Black tea”, with 1 available").await;
    admin.sees(SUMS, "Total £17.99").await;

    // A typed amount does not grow to cover a further unit.
    admin.click(".line-row .remove").await;
    admin.fill("row-2-total", "1").await;
    admin.click("[name=customer]").await;
    admin.scan("42").await;
    admin.sees(SUMS, "Total £2.99").await;
    admin.place_up_to_gate().await;
    admin.scan(TEA).await;
    admin.open_gate().await;
    admin.sees(DIALOG, "The customer pays £2.99. What you scanned after that is not in it").await;
    admin.sees(SUMS, "Total £3.25").await;
    admin.form_looks_right("counter-late").await;
    let order = admin.newest_order().await;
    assert_eq!(json!([order["total"], order["customer"]]), json!([299, null]));

    admin.go_offline().await;
    admin.scan(JAM).await;
    admin.sees(DIALOG, "was not looked up").await;
    admin.set_latency(0).await;
    admin.choose("Look up again").await;
    admin.sees(SUMS, "Total £8.95").await;
}

/// Continues with the open form, which has a tea and a marmalade.
async fn the_total_is_what_is_charged(admin: &Admin) {
    let price_of_tea = async |cost: u64| admin.patch("/v1/items/12", json!({"cost": cost})).await;
    price_of_tea(300).await;
    admin.is_refused("“<b>Green</b> tea” now costs £3.00").await;
    admin.sees(SUMS, "Total £8.70").await;
    admin.place_up_to_gate().await;
    price_of_tea(400).await;
    admin.open_gate().await;
    admin.sees(DIALOG, "now costs £4.00").await;
    admin.sees(SUMS, "Total £9.70").await;
    admin.place_up_to_gate().await;
    price_of_tea(350).await;
    admin.open_gate().await;
    admin.sees(OUTCOME, "The customer pays £9.70.").await;
    assert_eq!(admin.newest_order().await["total"], 970);
}

async fn the_words_are_plain(admin: &Admin) {
    admin.visit("items/11", "Location On shelf To ship Available").await;
    admin.sees(VIEW, "Market stall Sells only if an order chooses it 5 0 5 set aside").await;
    admin.looks_right("counter-locations").await;
    admin.visit("settings", "Shipments Recorded Pictures from").await;
    admin.looks_right("counter-settings").await;
    admin.visit("orders", "£0.50 refunded").await;
    admin.looks_right("counter-orders").await;
    admin.search("R-1").await;
    admin.sees(VIEW, "Erase personal data").await;
    admin.sees(VIEW, "Order number R-1").await;
}

async fn a_till_sets_no_amounts(admin: &Admin) {
    admin.press(F2).await;
    admin.scan(TEA).await;
    admin.sees(SUMS, "Total £3.50").await;
    assert_eq!(admin.value("document.querySelector('[name=discount], [name=row-1-total]')").await, Value::Null);
    admin.form_looks_right("counter-till").await;
    admin.place_up_to_gate().await;
    admin.patch("/v1/items/12", json!({"cost": 325})).await;
    admin.open_gate().await;
    admin.sees(OUTCOME, "The customer pays £3.25. A price fell at the last moment").await;
}
