//! Counts of many items at once, typed down the list.

use cluster_layout::Right;
use reqwest::Method;
use serde_json::json;
use server_kit::security::token_file;
use tests::{Options, TestCluster};

use super::{
    Admin, VIEW, basket,
    scan::{QUESTION, RESULT},
};
use crate::browser::browser;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_counts_are_saved_together_and_undo_no_sale() {
    let Some(admin) = Admin::start("admin-counting", Options::single()).await else { return };
    let stock = async |item: u64| admin.get(&format!("/v1/items/{item}/stock")).await;
    admin.patch("/v1/items/5", json!({"tracked": false})).await;
    admin.create("/v1/holds", basket("bob", 4, 3)).await;
    admin.visit("count", "Not tracked").await;
    admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.click("[name=count-1]").await;
    admin.type_slowly("90\r0\r").await;
    admin.fill("count-4", "2").await;
    admin.choose("Save").await;
    admin.sees(QUESTION, "from 101 to 0").await;
    admin.choose("Yes, save").await;
    admin.sees(QUESTION, "went from 100 to 99").await;
    admin.choose("Keep my count").await;
    admin.sees(QUESTION, "are held or still to ship").await;
    assert_eq!(stock(1).await["on_hand"], 99);
    admin.fill("count-4", "").await;
    admin.choose("Save").await;
    admin.sees(QUESTION, "from 101 to 0").await;
    admin.choose("Yes, save").await;
    admin.sees(RESULT, "Saved.").await;
    for (item, units) in [(1, 90), (2, 0), (4, 10)] {
        assert_eq!(stock(item).await["on_hand"], units, "item {item}");
    }

    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/north", json!({})).await;
    admin.create("/v1/orders", basket("ada", 1, 2)).await;
    admin.visit("count?location=north", "Expected").await;
    for (location, units) in [("main", "12"), ("north", "7")] {
        admin.select("location", location).await;
        admin.until(&format!("document.querySelector('.scan-items tr[data-key=\"count {location} 1\"]')")).await;
        admin.fill("count-1", units).await;
    }
    admin.choose("Save").await;
    admin.sees(RESULT, "Saved. Counted 19 units").await;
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
    admin.choose("Save").await;
    admin.choose("Apply my difference").await;
    admin.sees(RESULT, "Saved.").await;
    assert_eq!(admin.get("/v1/items/1/stock").await["on_hand"], 89);
    admin.has_no_errors().await;
}
