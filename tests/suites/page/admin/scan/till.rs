//! Counts, deliveries and write-offs with a scanner alone, while a till sells.

use cluster_layout::Right;
use reqwest::Method;
use serde_json::json;

use super::{Admin, MUG_EAN, QUESTION, RESULT};
use crate::admin::{VIEW, basket};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn units_that_are_sold_during_a_count_stay_sold() {
    let rights = [Right::Stock, Right::Browse, Right::Buy];
    let Some((admin, _)) = Admin::stockroom("scan-till", &rights).await else { return };
    admin.set_latency(300).await;
    admin.create("/v1/holds", basket("bob", 1, 3)).await;
    admin.scan_all(&[MUG_EAN; 10]).await;
    admin.scan_all(&["MUG-10"; 9]).await;
    admin.has_lines("2:9 1:10").await;
    admin.sell_at_till(1, 2).await;
    admin.scan("CMD.SAVE").await;
    admin.sees(QUESTION, "went from 10 to 8. You counted 10, so your difference gives 8.").await;
    admin.looks_right("scan-difference").await;
    // Saving again is no answer.
    admin.scan("CMD.SAVE").await;
    admin.has_lines("2:9 1:10").await;
    assert_eq!(admin.on_hand(&[1, 2]).await, json!([8, 10]));

    admin.sell_before_each_count(2).await;
    admin.answers("The stock changed", "Apply my difference").await;
    admin.sees(RESULT, "Saved.").await;
    assert_eq!(admin.value("sold").await, 1);
    assert_eq!(admin.on_hand(&[1, 2]).await, json!([8, 8]));
    assert_eq!(admin.get("/v1/items/1/stock").await["held"], 3);
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scanner_alone_counts_receives_and_writes_off_at_a_location() {
    let Some((admin, _)) = Admin::stockroom("scan-alone", &[Right::Stock, Right::Browse]).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/north", json!({"name": "North"})).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 5, "promised": true, "location": "north"})).await;
    admin.visit("count?sheet=commands", "North CMD.AT.NORTH").await;
    admin.looks_right("scan-commands").await;
    admin.own("Emulation.setEmulatedMedia", json!({"media": "print"})).await;
    admin.until("!document.querySelector('.sidebar').checkVisibility()").await;
    admin.picture("admin-scan-commands-paper.png", true).await;
    admin.own("Emulation.setEmulatedMedia", json!({"media": ""})).await;
    admin.visit("count", "Choose the location").await;
    admin.set_latency(300).await;
    admin.scan_all(&["CMD.RECEIVE", "MUG-1", "CMD.AT.NORTH", "MUG-1", "MUG-1", "MUG-10", "756022", "CMD.UNDO"]).await;
    admin.scan("CMD.SAVE").await;
    admin.answers("has 5 promised units", "These are the promised units").await;
    admin.sees(RESULT, "Saved. Received 4 units of 2 items.").await;
    let stock = admin.get("/v1/items/1/stock").await;
    assert_eq!([&stock["locations"][1]["on_shelf"], &stock["promised"]], [3, 2]);

    admin.scan_all(&["CMD.WRITEOFF", "MUG-10", "MUG-10", "CMD.SAVE"]).await;
    admin.sees(QUESTION, "2 to write off, 1 available").await;
    admin.scan_all(&["CMD.UNDO", "CMD.SAVE"]).await;
    admin.answers("Why are these written off?", "Damaged").await;
    admin.sees(RESULT, "Saved. Wrote off 1 unit of 1 item.").await;
    let entry = admin.get("/v1/journal?order=newest&limit=1").await["entries"][0].take();
    assert_eq!([&entry["reason"], &entry["by"]], ["Damaged", "stockroom"]);
    assert_eq!(entry["lines"][0]["locations"], json!([{"location": "north", "on_hand_change": -1}]));

    // An order to ship leaves its units on the shelf, and a till's does not.
    admin.scan_all(&["CMD.COUNT", "CMD.AT.MAIN"]).await;
    admin.scan_all(&["756022"; 9]).await;
    admin.has_lines("3:9").await;
    admin.create("/v1/orders", basket("ada", 3, 3)).await;
    admin.sell_at_till(3, 2).await;
    admin.scan("CMD.SAVE").await;
    admin.answers("went from 10 to 8", "Apply my difference").await;
    admin.sees(VIEW, "Saved. Counted 9 units").await;
    let stock = admin.get("/v1/items/3/stock").await;
    assert_eq!([&stock["on_shelf"], &stock["available"]], [7, 4]);
    assert_eq!(admin.on_hand(&[2]).await, json!([10]));
    admin.has_no_errors().await;
}
