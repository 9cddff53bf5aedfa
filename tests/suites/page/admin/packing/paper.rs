//! The pick list and the packing slips, on the screen and printed.

use base64::{Engine, prelude::BASE64_STANDARD};
use reqwest::Method;
use serde_json::{Value, json};
use tests::Options;

use super::units;
use crate::admin::{Admin, VIEW};

const SHEET: &str = ".sheet";
const NOTE: &str = "<img src=x> מתנה לסבתא!";

impl Admin {
    /// Prints in dark mode, checks that only the sheets show, in black on white, and returns the number of pages.
    async fn print(&self, name: &str) -> usize {
        let dark = json!([{"name": "prefers-color-scheme", "value": "dark"}]);
        self.own("Emulation.setEmulatedMedia", json!({"media": "print", "features": dark})).await;
        let pdf = self.own("Page.printToPDF", json!({"printBackground": true})).await;
        let wrong = "[...document.querySelectorAll('html, body, body *')].filter((one) => {
            if (!one.checkVisibility()) return false;
            const {color, backgroundColor} = getComputedStyle(one);
            const isPaper = one.closest('.sheet') ? color === 'rgb(0, 0, 0)' : one.querySelector('.sheet');
            return !isPaper || !['rgba(0, 0, 0, 0)', 'rgb(255, 255, 255)'].includes(backgroundColor);
        }).map((one) => one.cloneNode().outerHTML)";
        assert_eq!(self.value(wrong).await, json!([]));
        self.own("Emulation.setEmulatedMedia", json!({"media": ""})).await;
        let bytes = BASE64_STANDARD.decode(pdf["data"].as_str().unwrap()).unwrap();
        if std::env::var("TESTS_PICTURES").is_ok_and(|value| value == "yes") {
            std::fs::write(format!("{}/../run/page/{name}.pdf", env!("CARGO_MANIFEST_DIR")), &bytes).unwrap();
        }
        String::from_utf8_lossy(&bytes).matches("/Type /Page\n").count()
    }

    /// For each sheet, its tables as "title: SKU units, SKU units".
    async fn slips(&self) -> Value {
        self.value(
            "[...document.querySelectorAll('.sheet')].map((sheet) => [...sheet.querySelectorAll('table')].map((table) =>
                `${table.rows[0].textContent}: ${[...table.tBodies[0].rows].map(({cells}) => `${cells[1].textContent} ${cells[2].textContent}`).join(', ')}`))",
        )
        .await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_pick_list_and_the_slips_say_what_is_in_each_parcel() {
    let Some(admin) = Admin::start("admin-paper", Options::single()).await else { return };
    let early = admin.order("0999", &[(2, 3)]).await;
    admin.post(&format!("/v1/orders/{early}/returns"), json!({"lines": units(&[(2, 1)])})).await;
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/north", json!({"name": "<b>North</b>", "sells": "always"})).await;
    let shirt = json!({"sku": "SHIRT", "title": "<i>Shirt</i>", "options": {"Size": "L", "צבע": "כחול"}});
    admin.patch("/v1/items/1", shirt).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 9, "location": "north"})).await;
    admin.patch("/v1/items/2", json!({"sku": "LONG", "title": "Unbroken".repeat(30), "add_quantity": 2000})).await;
    admin.patch("/v1/items/4", json!({"sku": "COOK", "title": "ספר בישול (2 כרכים)"})).await;

    let order =
        json!({"reference": "1001", "customer": "ada", "note": NOTE, "lines": units(&[(1, 5), (2, 4), (4, 2)])});
    let split = admin.create("/v1/orders", order).await;
    let path = format!("/v1/orders/{split}");
    let moved = json!({"to": "north", "lines": units(&[(1, 2)]), "restock": true});
    admin.post(&format!("{path}/reallocations"), moved).await;
    admin.post(&format!("{path}/shipments"), json!({"lines": units(&[(2, 1)]), "reference": "1Z1"})).await;
    admin.post(&format!("{path}/returns"), json!({"lines": units(&[(2, 1)]), "unshipped": true})).await;
    let order = json!({"customer": "lovelace", "note": "secret", "lines": units(&[(4, 3)])});
    let erased = admin.create("/v1/orders", order).await;
    admin.post(&format!("/v1/orders/{erased}/erase"), Value::Null).await;
    let short = format!("…{}", &erased[erased.len() - 8..]);
    admin.order("1003", &[(4, 1)]).await;
    let count = json!({"on_shelf": 3, "location": "main", "accept_shortage": true});
    admin.count_shelf(4, count).await;
    let cancelled = admin.order("1004", &[(2, 7)]).await;
    admin.post(&format!("/v1/orders/{cancelled}/cancel"), json!({})).await;
    let vase = json!({"sku": "VASE", "title": "Vase", "quantity": 1});
    let lines = json!([{"sku": "LONG", "quantity": 1}, vase]);
    admin.write(Method::PUT, "/v1/channels/etsy/orders/7", json!({"version": 1, "lines": lines})).await;
    admin.write(Method::PUT, "/v1/channels/ebay/orders/8", json!({"version": 1, "lines": [vase]})).await;

    admin.visit("pack", "Not in this list: 1 order of other channels").await;
    admin.choose("Pick list").await;
    admin.sees(SHEET, "11 units for 4 orders. Not on the shelf: 3 more units.").await;
    let needs =
        format!("3 more not on the shelf: owed For 1001 × 2, {short} × 3 (2 missing), 1003 × 1 (1 missing) COOK 3");
    admin.sees(SHEET, &needs).await;
    admin.sees(SHEET, "Location: <b>North</b> Item SKU Pick Done <i>Shirt</i> Size: L · צבע: כחול For 1001 × 2").await;
    admin.sees(SHEET, "Vase For ebay 8 × 1").await;
    admin.looks_right("pick-list").await;
    assert_eq!(admin.print("pick-list").await, 1);
    admin.visit("pack/pick-list?location=north", "2 units for 1 order.").await;

    admin.visit("pack/slips", "No slip for 1 parcel with nothing on the shelf: 1003 at main.").await;
    let expected = json!([
        [
            "In this parcel of order 1001: SHIRT 3, LONG 2, COOK 2",
            "Comes in another parcel: SHIRT 2",
            "Sent separately: LONG 1"
        ],
        [
            "In this parcel of order 1001: SHIRT 2",
            "Comes in another parcel: SHIRT 3, LONG 2, COOK 2",
            "Sent separately: LONG 1"
        ],
        [format!("In this parcel of order {short}: COOK 1"), "Follows later: COOK 2"],
        ["In this parcel of order etsy 7: LONG 1", "Also ordered: in this parcel if ticked: VASE 1"],
    ]);
    assert_eq!(admin.slips().await, expected);
    admin.sees(SHEET, "Pioneer Books Packing slip for order 1001").await;
    admin.sees(SHEET, NOTE).await;
    let text = admin.text(VIEW).await;
    assert!(!text.contains("lovelace") && !text.contains("secret"), "{text}");
    // Code 128: start B, "1001", the check symbol 63, and stop.
    let widths = r"[...document.querySelector('.barcode path').getAttribute('d').matchAll(/M(\d+) 0h(\d)/g)]
        .flatMap(([, x, width], at, all) => [width, all[at + 1] ? all[at + 1][1] - x - width : '']).join('')";
    assert_eq!(admin.value(widths).await, "211214 123221 123122 123122 123221 111224 2331112".replace(' ', ""));
    admin.looks_right("slips").await;
    assert_eq!(admin.print("slips").await, 4);

    admin.visit(&format!("pack/slips?order={split}&shipment=1"), "Tracking number 1Z1").await;
    let expected = json!([["In this parcel of order 1001: LONG 1", "Follows later: SHIRT 5, LONG 2, COOK 2"]]);
    assert_eq!(admin.slips().await, expected);
    admin.visit(&format!("pack/slips?order={cancelled}"), "Order 1004 is cancelled, so it has no packing slip.").await;
    admin.visit(&format!("orders/{early}"), "Partly returned").await;
    admin.click(".title-bar a[href*=slips]").await;
    admin.sees(SHEET, "In this parcel of order 0999 Item SKU Units RPCs for Dummies 2").await;

    // The packing screen prints the units as they are entered.
    admin.visit(&format!("pack/{split}?location=north"), "Parcel from <b>North</b>").await;
    admin.fill("item-1", "1").await;
    assert_eq!(admin.print("station-slip").await, 1);
    assert_eq!(admin.slips().await[0][1], "Follows later: SHIRT 1");

    let orders: Vec<_> = (0..1000).map(|n| json!({"reference": format!("B{n}"), "lines": units(&[(2, 1)])})).collect();
    admin.post("/v1/orders:batch", json!({"orders": orders})).await;
    admin.visit("pack/slips", "These are the slips of the oldest 500 orders.").await;
    admin.script("performance.clearResourceTimings()").await;
    admin.visit("pack/pick-list", "1,011 units for 1,004 orders.").await;
    let requests =
        r"performance.getEntriesByType('resource').filter(({name}) => /\/v1\/(orders|items)/.test(name)).length";
    assert!(admin.value(requests).await.as_u64().unwrap() <= 6);
    assert!(admin.print("pick-list-long").await > 1);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn postage_is_on_no_slip_and_a_cancellation_does_not_ask_about_it() {
    let Some(admin) = Admin::start("admin-postage", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.patch("/v1/items/1", json!({"sku": "BOOK"})).await;
    admin.patch("/v1/items/2", json!({"sku": "POSTAGE", "tracked": false, "requires_shipping": false})).await;
    let id = admin.order("1001", &[(1, 1), (2, 1)]).await;

    admin.visit("pack/slips", "Packing slip for order 1001").await;
    assert_eq!(admin.slips().await, json!([["In this parcel of order 1001: BOOK 1"]]));
    admin.visit(&format!("orders/{id}"), "To ship").await;
    admin.choose("Cancel order").await;
    admin.save().await;
    assert_eq!(admin.get(&format!("/v1/orders/{id}?read=linearizable")).await["state"], "cancelled");
    admin.has_no_errors().await;
}
