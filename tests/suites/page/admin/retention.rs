//! Erasure by age and holds by token, on a phone and with the keyboard alone.

use cluster_layout::Right;
use serde_json::json;
use server_kit::security::token_file;
use tests::{Options, TestCluster, disk::Disk, eventually};

use super::{Admin, DIALOG, ENTER, VIEW, basket};
use crate::browser::{PHONE, Screen, browser};

const TAB: char = '\u{E004}';
const DAY_MS: i64 = 86_400_000;

/// Tabs to a control, and presses Enter.
async fn activate(admin: &Admin, label: &str) {
    admin.set_screen(Screen { width: 375, ..PHONE }).await;
    admin.sees("body", label).await;
    for _ in 0..60 {
        if admin.value("document.activeElement.textContent").await == label {
            return admin.press(ENTER).await;
        }
        admin.press(TAB).await;
    }
    panic!("the keyboard does not reach {label:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_orders_are_counted_before_they_are_erased() {
    let Some(browser) = browser("admin-retention").await else { return };
    let (cluster, disk) = TestCluster::start_after("admin-retention", Options::single(), |cluster| {
        let disk = Disk::prepare(cluster).unwrap();
        disk.shift_clock("catalog-1", -40 * DAY_MS);
        disk
    })
    .await;
    let admin = Admin::new(browser, cluster);
    let old = admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    let unshipped = admin.create("/v1/orders", basket("bob", 1, 1)).await;
    disk.shift_clock("catalog-1", 0);
    eventually("the order is old", || async {
        let preview = admin.get("/v1/retention/30/preview").await;
        if preview["orders"] == 1 { Ok(()) } else { Err(preview.to_string()) }
    })
    .await;

    admin.visit("settings", "Only on request").await;
    admin.script("window.realNow = Date.now; Date.now = () => realNow() - 2 * 86400000").await;
    activate(&admin, "Set period").await;
    admin.looks_right("retention-form").await;
    admin.type_slowly("30\r").await;
    admin.sees(DIALOG, "more than a day ahead").await;
    activate(&admin, "Cancel").await;
    admin.script("Date.now = realNow").await;

    activate(&admin, "Set period").await;
    admin.type_slowly("30\r").await;
    admin.sees(DIALOG, "and of 1 more once shipped").await;
    assert_eq!(admin.value("document.activeElement.textContent").await, "Cancel");
    admin.looks_right("retention-question").await;
    assert_eq!(admin.get("/v1/retention").await, json!({}));
    activate(&admin, "Erase 1 order").await;
    admin.sees(VIEW, "Last run Erased 1 order").await;
    admin.script("scrollTo(0, document.body.scrollHeight)").await;
    admin.looks_right("retention").await;
    assert_eq!(admin.get(&format!("/v1/orders/{old}")).await["erased"], true);
    assert_eq!(admin.get(&format!("/v1/orders/{unshipped}")).await["customer"], "bob");

    activate(&admin, "Turn off").await;
    admin.sees(DIALOG, "does not come back").await;
    activate(&admin, "Turn off").await;
    admin.sees(VIEW, "Only on request").await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_token_that_holds_most_comes_first_and_loses_its_holds() {
    let Some(browser) = browser("admin-holders").await else { return };
    let (cluster, [partner, office]) =
        TestCluster::start_after("admin-holders", Options::single().secure(), |cluster| {
            let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
            [("partner", Right::Buy), ("office", Right::Edit)]
                .map(|(name, right)| token_file::add(file, name, &[Right::Read, right], None, None).unwrap())
        })
        .await;
    let admin = Admin::new(browser, cluster);
    admin.create("/v1/holds", basket("ada", 1, 1)).await;
    for customer in ["bot-1", "bot-2"] {
        admin.cluster.ctl(&["hold", "1x99", "--wait", "--customer", customer, "--token", &partner]).await;
    }
    admin.visit("holds", "you need a token").await;
    admin.sign_in(&partner).await;
    admin.sees(VIEW, "Token Units partner 1 hold and 1 waiting place 99").await;
    assert!(!admin.text(VIEW).await.contains("Release all"));
    admin.choose("Sign out").await;
    admin.sign_in(&office).await;
    admin.sees(VIEW, "2 results").await;
    activate(&admin, "partner").await;
    admin.sees(VIEW, "1 result").await;
    admin.sees(VIEW, "by partner").await;
    admin.looks_right("holders").await;
    activate(&admin, "Release all").await;
    admin.sees(DIALOG, "may be paying right now").await;
    admin.looks_right("holders-question").await;
    activate(&admin, "Release all").await;
    admin.sees(DIALOG, "Released 1 hold and 1 waiting place").await;
    admin.looks_right("holders-released").await;
    activate(&admin, "Close").await;
    admin.sees(VIEW, "Nothing matches").await;
    assert_eq!(admin.get("/v1/items/1/stock").await["held"], 1);
    admin.has_no_errors().await;
}
