//! The packing screen, with a scanner, a slow connection and a second packer.

use std::time::Duration;

use cluster_layout::Right;
use reqwest::Method;
use serde_json::json;
use server_kit::security::token_file;
use tests::{Options, TestCluster};
use tokio::time::sleep;

use super::{TITLE, units, waiting};
use crate::{
    admin::{Admin, ENTER, VIEW, button},
    browser::browser,
};

const VERDICT: &str = ".verdict";
const TAB: char = '\u{E004}';

impl Admin {
    /// Waits until the screen has carried out all scans, and says `text`.
    pub(super) async fn says(&self, text: &str) {
        self.sees(".station:not([aria-busy]) .verdict", text).await;
    }

    /// A person's key comes later than a scanner's.
    pub(super) async fn confirm(&self) {
        sleep(Duration::from_millis(200)).await;
        self.type_slowly("\r").await;
    }

    async fn enter_units(&self, item: u64, text: &str) {
        self.script(&format!("document.querySelector('[name=item-{item}]').select()")).await;
        self.type_slowly(text).await;
        sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_packer_ships_order_after_order_with_a_scanner_on_a_slow_connection() {
    let Some(browser) = browser("admin-packer").await else { return };
    let (cluster, packer) = TestCluster::start_after("admin-packer", Options::single().secure(), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(file, "packer", &[Right::Read, Right::Stock], None, None).unwrap()
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.patch("/v1/shop", json!({"name": "Pioneer Books", "currency": "EUR", "shipments": true})).await;
    admin.patch("/v1/items/1", json!({"sku": "DOS-1", "barcode": "9780000000019"})).await;
    admin.patch("/v1/items/7", json!({"barcode": "9780000000071"})).await;
    let order =
        json!({"reference": "1001", "customer": "ada", "note": "<b>Gift</b>", "lines": units(&[(1, 2), (2, 1)])});
    let first = admin.create("/v1/orders", order).await;
    let [second, third] = [admin.order("1002", &[(2, 1)]).await, admin.order("1003", &[(3, 4)]).await];
    let fourth = admin.order("1004", &[(3, 1)]).await;

    admin.visit("", "Sign in").await;
    admin.sign_in(&packer).await;
    admin.sees(TITLE, "Orders to ship").await;
    admin.sees_rows(4).await;
    admin.looks_right("to-ship").await;
    admin.click(".sidebar a").await;
    admin.sees(VIEW, "Net sales").await;
    admin.click("[data-to=admin]").await;
    admin.sees(TITLE, "Orders to ship").await;

    admin.scan("1001").await;
    admin.says("Pack order 1001").await;
    admin.sees(VIEW, "Note: <b>Gift</b>").await;
    admin.scan("9780000000071").await;
    admin.says("does not belong in this parcel").await;
    admin.scan_all(&["9780000000019", "DOS-1", "#2"]).await;
    admin.says("belongs in this parcel. The parcel is complete.").await;
    admin.looks_right("station").await;

    // A label that is scanned into a quantity, twice, and then the label's other barcode.
    admin.set_latency(300).await;
    admin.script("document.querySelector('[name=item-1]').select()").await;
    for code in ["00340434161094", "00340434161094", "42010115"] {
        admin.scan(code).await;
    }
    admin.says("Press Enter to ship order 1002 with the tracking number “42010115”").await;
    assert_eq!(admin.parcels(&first).await, json!([["00340434161094", 3]]));
    admin.scan("00340434161094").await;
    admin.says("is already on order 1001").await;
    // This scanner ends a code with two Enters.
    admin.scan("1Z-2\r").await;
    admin.says("with the tracking number “1Z-2”").await;
    assert_eq!((admin.field("reference").await, admin.parcels(&second).await), (json!("1Z-2"), json!([])));
    admin.confirm().await;
    admin.confirm().await;
    admin.sees(TITLE, "Pack order 1003").await;
    admin.until("!document.querySelector('.station[aria-busy]')").await;
    assert_eq!([admin.parcels(&second).await, admin.parcels(&third).await], [json!([["1Z-2", 1]]), json!([])]);
    admin.set_latency(0).await;

    // A label cannot ship an order that was not on the screen yet.
    let hold = "const real = fetch; const gate = new Promise((open) => window.openGate = open);
        window.fetch = (...request) => gate.then(() => real(...request));";
    admin.script(hold).await;
    admin.scan("1004").await;
    admin.scan("1Z-4").await;
    admin.confirm().await;
    admin.script("openGate()").await;
    admin.says("Press Enter to ship order 1004 with the tracking number “1Z-4”").await;
    assert_eq!([admin.parcels(&third).await, admin.parcels(&fourth).await], [json!([]), json!([])]);
    admin.scan("1Z-4").await;
    admin.says("Shipped 1 unit of order 1004").await;

    admin.reload().await;
    admin.sees(TITLE, "Pack order 1003").await;
    admin.press(TAB).await;
    admin.until(&format!("document.activeElement.matches({:?})", button("Ship and next"))).await;
    admin.press(ENTER).await;
    admin.sees(VIEW, "No more orders to ship You shipped 1 parcel.").await;
    assert_eq!(admin.parcels(&third).await, json!([[null, 4]]));
    admin.looks_right("station-done").await;
    admin.scan("1003").await;
    admin.says("Order 1003 has nothing left to ship.").await;
    waiting::orders_that_wait_are_marked_and_skipped(&admin).await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_packer_ships_only_what_the_screen_showed_and_only_once() {
    let Some(admin) = Admin::start("admin-two-packers", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/north", json!({"name": "North", "sells": "always"})).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 9, "location": "north"})).await;
    let shared = admin.order("A", &[(2, 5)]).await;
    let split = admin.order("B", &[(1, 5)]).await;
    let moved = json!({"to": "north", "lines": units(&[(1, 2)]), "restock": true});
    admin.post(&format!("/v1/orders/{split}/reallocations"), moved).await;
    let short = admin.order("C", &[(4, 3)]).await;
    let count = json!({"on_shelf": 1, "location": "main", "accept_shortage": true});
    admin.count_shelf(4, count).await;
    let cancelled = admin.order("D", &[(2, 1)]).await;

    admin.visit("pack?location=main", "4 orders").await;
    admin.choose("Start packing").await;
    admin.sees(TITLE, "Pack order A").await;
    admin.enter_units(2, "6").await;
    admin.choose("Ship and next").await;
    admin.says("Enter from 0 to 5 units").await;
    admin.enter_units(2, "1").await;
    admin.post(&format!("/v1/orders/{shared}/shipments"), json!({"lines": units(&[(2, 1)])})).await;
    admin.choose("Ship and next").await;
    admin.says("Not shipped: order A was shipped or changed by somebody else").await;
    assert_eq!((admin.field("item-2").await, admin.parcels(&shared).await), (json!("4"), json!([[null, 1]])));

    // The shipment arrives, and each of its answers is lost.
    let lose = "window.real = fetch; window.fetch = async (url, options) => {
        const response = await real(url, options);
        if (options.method === 'POST') throw new TypeError('lost');
        return response;
    }";
    admin.script(lose).await;
    admin.enter_units(2, "1").await;
    admin.choose("Ship and next").await;
    admin.says("may have been saved").await;
    admin.script("window.fetch = real").await;
    admin.choose("Ship and next").await;
    admin.says("It was not shipped again").await;
    admin.choose("Try again").await;
    admin.until("!document.querySelector('.unconfirmed .notice')").await;
    assert_eq!(admin.parcels(&shared).await, json!([[null, 1], [null, 1]]));

    // Another packer's part arrives between the check and the shipment.
    let overtake = "window.fetch = async (url, options) => {
        if (options.method === 'POST') await real(url, {...options, headers: {'content-type': 'application/json'}});
        return real(url, options);
    }";
    admin.script(overtake).await;
    admin.enter_units(2, "1").await;
    admin.choose("Ship and next").await;
    admin.says("Not shipped: order A was shipped or changed by somebody else").await;
    assert_eq!(admin.parcels(&shared).await, json!([[null, 1], [null, 1], [null, 1]]));
    admin.script("window.fetch = real").await;
    admin.choose("Skip").await;

    admin.sees(VIEW, "Another location ships 2 ×").await;
    admin.choose("Ship and next").await;
    // C waits, so it opens only when it is asked for.
    admin.says("Shipped 3 units of order B").await;
    admin.sees(TITLE, "Pack order D").await;
    admin.scan("C").await;
    admin.sees(VIEW, "2 not on the shelf: owed").await;
    let left = admin.get(&format!("/v1/orders/{split}")).await["to_ship"].take();
    assert_eq!(left, json!([{"item_number": 1, "location": "north", "quantity": 2}]));
    admin.looks_right("station-short").await;
    admin.choose("Ship and next").await;
    admin.sees(TITLE, "Pack order D").await;
    assert_eq!(admin.parcels(&short).await, json!([[null, 1]]));
    admin.post(&format!("/v1/orders/{cancelled}/cancel"), json!({})).await;
    admin.choose("Show what is left").await;
    admin.sees(VIEW, "This order has nothing to ship at main.").await;
    admin.choose("Skip").await;
    admin.sees(VIEW, "because you skipped them or shipped a part: A. Orders that wait for stock were left out.").await;

    admin.post(&format!("/v1/orders/{split}/shipments/1/cancel"), json!({})).await;
    admin.visit(&format!("pack/{split}"), "Which part do you pack?").await;
    admin.choose("Ship and next").await;
    admin.sees(VERDICT, "Choose which location’s part").await;
    admin.choose("North").await;
    admin.sees(VIEW, "Parcel from North").await;
    admin.choose("Ship and next").await;
    admin.says("Shipped 2 units of order B").await;
    admin.has_no_errors().await;
}
