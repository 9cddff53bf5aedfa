//! Counts of many items at once.

use cluster_config::Right;
use reqwest::Method;
use serde_json::json;
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::{Admin, DIALOG, ENTER, VIEW, basket};
use crate::browser::browser;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_counts_are_saved_together_and_undo_no_sale() {
    let Some(admin) = Admin::start("admin-counting", Options::single()).await else { return };
    let stock = async |item: u64| admin.get(&format!("/v1/items/{item}/stock")).await;
    admin.patch("/v1/items/4", json!({"barcode": "9780000000040"})).await;
    admin.patch("/v1/items/5", json!({"tracked": false})).await;
    admin.create("/v1/holds", basket("bob", 4, 3)).await;
    admin.visit("count", "Not tracked").await;
    admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.fill("count-1", &format!("90{ENTER}0")).await;
    admin.looks_right("counting").await;
    admin.search("9780000000040").await;
    admin.until("document.activeElement.name === 'count-4'").await;
    admin.press('5').await;
    admin.choose("Review and save").await;
    admin.is_refused("went from 100 to 99").await;
    admin.sees(DIALOG, "99 → 90 −9").await;
    admin.looks_right("counts").await;
    for (text, refusal) in [("9780000000040", "Enter a whole number"), ("2", "are held or still to ship")] {
        admin.choose("Keep counting").await;
        admin.fill("count-4", text).await;
        admin.choose("Review and save").await;
        admin.is_refused(refusal).await;
    }
    assert_eq!(stock(1).await["on_hand"], 99);
    admin.choose("Keep counting").await;
    admin.fill("count-4", "").await;
    admin.choose("Review and save").await;
    admin.save().await;
    for (item, units) in [(1, 90), (2, 0), (4, 10)] {
        assert_eq!(stock(item).await["on_hand"], units, "item {item}");
    }

    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/north", json!({})).await;
    admin.create("/v1/orders", basket("ada", 1, 2)).await;
    admin.visit("count", "Choose the location").await;
    for (location, units) in [("main", "12"), ("north", "7")] {
        admin.select("location", location).await;
        admin.until(&format!("document.querySelector('tr[data-key=\"1 {location}\"]')")).await;
        admin.fill("count-1", units).await;
    }
    admin.choose("Review and save").await;
    admin.save().await;
    admin.sees(VIEW, "Saved 2 counts").await;
    assert_eq!(stock(1).await["available"], 17);

    admin.visit("settings", "north").await;
    admin.patch("/v1/items/1", json!({"add_quantity": -7, "location": "north"})).await;
    admin.choose("Remove").await;
    admin.save().await;
    admin.sees_rows(1).await;
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_right_stock_is_enough_to_count_what_one_may_browse() {
    let Some(browser) = browser("admin-counting-token").await else { return };
    let options = Options::single().set("roles", "{ anyone = [] }").secure();
    let (cluster, [scanner, packer]) = TestCluster::start_after("admin-counting-token", options, |cluster| {
        let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
        [("scanner", &[Right::Stock][..]), ("packer", &[Right::Stock, Right::Browse])]
            .map(|(name, rights)| token_file::add(file, name, rights, None, None).unwrap())
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.visit("count", "the right “stock”").await;
    admin.sign_in(&scanner).await;
    admin.sees(VIEW, "To see the items to count, you need a token with the right “browse”").await;
    admin.choose("Sign out").await;
    admin.sign_in(&packer).await;
    admin.sees_rows(7).await;
    admin.fill("count-1", "90").await;
    admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.choose("Review and save").await;
    admin.is_refused("went from 100 to 99").await;
    admin.save().await;
    assert_eq!(admin.get("/v1/items/1/stock").await["on_hand"], 90);
    admin.has_no_errors().await;
}
