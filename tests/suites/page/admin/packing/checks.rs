//! A packer who scans the goods, and the overview of the day's work.

use cluster_layout::Right;
use reqwest::Method;
use serde_json::json;
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::{TITLE, units};
use crate::{
    admin::{Admin, ENTER, HISTORY, VIEW, button},
    browser::browser,
};

const TAB: char = '\u{E004}';
const TO_DO: &str = "[data-key='To do']";
/// An EAN-13, a UPC-A, an EAN-8 and a UPC-E that no item has.
const UNKNOWN: [&str; 4] = ["4006381333931", "036000291452", "96385074", "04252614"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_product_ships_an_order_and_no_scanned_parcel_lacks_a_unit() {
    let Some(browser) = browser("admin-packing-checks").await else { return };
    let (cluster, packer) = TestCluster::start_after("admin-packing-checks", Options::single().secure(), |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        token_file::add(file, "packer", &[Right::Read, Right::Stock], None, None).unwrap()
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.patch("/v1/shop", json!({"currency": "EUR", "shipments": true})).await;
    let items = json!([
        {"item_number": 11, "title": "<i>Can</i>", "cost": 1, "quantity": 50, "sku": "CAN", "barcode": "0012345678905"},
        {"item_number": 12, "title": "Box", "cost": 1, "quantity": 50, "sku": "BOX"},
        {"item_number": 13, "title": "Pack", "cost": 5, "sku": "PACK", "parts": units(&[(11, 3), (12, 1)])},
        {"item_number": 14, "title": "Lamp", "cost": 9, "quantity": 6, "sku": "LAMP"},
    ]);
    admin.post("/v1/items:batch", json!({"items": items})).await;
    let plain = admin.order("PLAIN", &[(12, 1)]).await;
    let kit = admin.order("KIT", &[(13, 1), (11, 2)]).await;
    let waiting = admin.order("WAITS", &[(14, 4), (12, 1)]).await;
    admin.count_shelf(14, json!({"on_shelf": 1, "accept_shortage": true})).await;
    let report = json!({"version": 1, "lines": [{"sku": "NEW", "quantity": 1}]});
    admin.write(Method::PUT, "/v1/channels/etsy/orders/7", report).await;
    admin.visit("", "Sign in").await;
    admin.sign_in(&packer).await;
    the_overview_leads_to_the_work(&admin).await;

    admin.visit("pack/next", "Pack order PLAIN").await;
    admin.scan("PLAIN").await;
    for code in UNKNOWN {
        admin.scan_all(&[code, code]).await;
        admin.confirm().await;
        admin.scan(code).await;
        admin.says(&format!("“{code}” looks like a product’s barcode")).await;
    }
    assert_eq!(admin.parcels(&plain).await, json!([]));
    admin.looks_right("station-barcode").await;
    for _ in 0..5 {
        admin.press(TAB).await;
    }
    admin.until(&format!("document.activeElement.matches({:?})", button("It is the tracking number"))).await;
    admin.press(ENTER).await;
    admin.sees(TITLE, "Pack order KIT").await;
    assert_eq!(admin.parcels(&plain).await, json!([[UNKNOWN[3], 1]]));

    admin.scan_all(&["KIT", "PACK", "PACK"]).await;
    admin.says("no further whole “Pack”").await;
    // The scanner leaves out the zero of the EAN-13.
    admin.scan_all(&["012345678905", "1Z-KIT"]).await;
    admin.says("Not shipped. Not scanned: 1 × <i>Can</i>.").await;
    admin.confirm().await;
    admin.says("Not scanned").await;
    assert_eq!(admin.parcels(&kit).await, json!([]));
    admin.looks_right("station-incomplete").await;
    admin.scan_all(&["CAN", "CAN"]).await;
    admin.says("One “<i>Can</i>” too many").await;
    admin.scan("1Z-KIT").await;
    admin.says("Shipped 6 units of order KIT").await;

    admin.scan_all(&["WAITS", "LAMP", "LAMP"]).await;
    admin.says("only 1 of “Lamp” for now").await;
    admin.scan("1Z-LAMP").await;
    admin.says("Not scanned: 1 × Box.").await;
    admin.choose("Ship what was scanned").await;
    admin.says("Shipped 1 unit of order WAITS").await;
    admin.scan_all(&["WAITS", "LAMP"]).await;
    admin.says("only 0 of “Lamp” for now").await;
    assert_eq!(admin.parcels(&waiting).await, json!([["1Z-LAMP", 1]]));
    admin.has_no_errors().await;
}

async fn the_overview_leads_to_the_work(admin: &Admin) {
    let all = "2 orders ready to ship 1 order waiting for stock 3 units owed 1 order with unmatched lines";
    admin.visit("overview", all).await;
    admin.sees(TO_DO, "Orders today: 3").await;
    assert_eq!(admin.value("document.querySelector('#admin-view h2').textContent").await, "To do");
    admin.looks_right("to-do").await;
    for (task, rows, text) in
        [("ready", 2, "PLAIN"), ("waiting", 1, "WAITS"), ("unmatched", 1, "etsy 7"), ("owed", 1, "3 owed")]
    {
        admin.click(".sidebar a").await;
        admin.sees(VIEW, all).await;
        admin.type_into(&format!(".to-do [data-key*={task}] a"), &ENTER.to_string()).await;
        admin.until("!document.querySelector('.to-do')").await;
        admin.sees_rows(rows).await;
        admin.sees(VIEW, text).await;
    }
    admin.sees(VIEW, "On shelf To ship Available").await;
    admin.sees(VIEW, "Active Sold out Other €0.09 1 4 0").await;
    admin.visit("items", "Lamp").await;
    admin.looks_right("products-shelf").await;
    admin.visit("items/14", "On shelf").await;
    admin.sees(HISTORY, "Counted 1 on the shelf, expected 6").await;
}
