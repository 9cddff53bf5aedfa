//! Changes of many items and their undo, together with the store's other features.

use std::fs;

use cluster_layout::Right;
use reqwest::Method;
use serde_json::json;
use server_kit::security::token_file;
use tests::TestCluster;

use super::{
    Admin, DIALOG, basket,
    bulk::{NOTICE, five_mugs, mugs, preview_a_rise, prices, run_until},
};
use crate::browser::browser;

async fn confirm(admin: &Admin) {
    admin.choose("Change 5 items").await;
    admin.sees(DIALOG, "Done: 5 items.").await;
    admin.choose("Close").await;
}

async fn undo(admin: &Admin, result: &str) {
    admin.choose("Undo").await;
    admin.choose("Change back 5 items").await;
    admin.sees(DIALOG, result).await;
    admin.choose("Close").await;
}

async fn is_out_of_date(admin: &Admin) {
    admin.sees(NOTICE, "restored or replaced").await;
    assert_eq!(admin.text(&format!("{NOTICE} .actions")).await, "Dismiss");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_undo_keeps_holds_places_counts_and_imported_prices() {
    let Some(admin) = five_mugs("admin-undo-pairs").await else { return };
    preview_a_rise(&admin).await;
    confirm(&admin).await;
    let hold = admin.create("/v1/holds", basket("ada", 1, 9)).await;
    let mut place = basket("bob", 1, 1);
    place["wait"] = json!(true);
    admin.post("/v1/holds", place).await;
    admin.write(Method::PUT, "/v1/locations/north", json!({})).await;
    admin.write(Method::PUT, "/v1/items/2/stock", json!({"on_hand": 4, "if_on_hand": 0, "location": "north"})).await;
    admin.visit("import", "Choose a file").await;
    admin
        .upload(
            "item_number,title,topic,cost,quantity\n3,Mug 3,Mugs,1200,9\n4,Cup,Mugs,1100,9\n",
            "Say what this file is for",
        )
        .await;
    admin.select("purpose", "catalogue").await;
    admin.is_read("€12.00").await;
    admin.imports("Import 2 items", "2 changed").await;
    admin.choose("Close").await;
    undo(&admin, "Undone: 4 items. 1 item left unchanged: Mug 3").await;
    assert_eq!(prices(&admin).await, json!([1000, 1000, 1200, 1000, 1000]));

    admin.visit("items", "Cup").await;
    admin.choose("Select this page").await;
    admin.choose("Change status").await;
    admin.submit().await;
    confirm(&admin).await;
    undo(&admin, "Undone: 5 items.").await;
    assert_eq!(admin.get("/v1/items/1/waiting-list").await["waiting"], 1);
    assert_eq!(admin.get("/v1/items/2/stock").await["available"], 13);
    assert_eq!(admin.post(&format!("/v1/holds/{hold}/order"), json!(null)).await["total"], 9 * 1100);

    admin.visit("items?location=north&q=cup", "1 item").await;
    admin.choose("Select this page").await;
    admin.choose("Withdraw").await;
    admin.sees(DIALOG, "This applies to all locations.").await;
    admin.has_no_errors().await;
}

/// Without the right `read`, the page has only the revision to go by.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_ends_a_change_that_is_under_way() {
    for rights in [&[Right::Edit, Right::Read][..], &[Right::Edit]] {
        let Some(browser) = browser("admin-undo-restore").await else { return };
        let (cluster, token) = TestCluster::start_after("admin-undo-restore", mugs().secure(), |cluster| {
            let file = &cluster.cluster.layout.roles.as_ref().unwrap().tokens;
            token_file::add(file, "manager", rights, None, None).unwrap()
        })
        .await;
        let admin = Admin::new(browser, cluster);
        let backup = admin.cluster.data("shop.backup");
        admin.cluster.ctl(&["backup", backup.to_str().unwrap()]).await;
        admin.visit("", "Sign in").await;
        admin.sign_in(&token).await;
        preview_a_rise(&admin).await;
        run_until(&admin, "Change 5 items", 3, true).await;
        admin.reload().await;
        admin.sees(NOTICE, "0 of 5 items done.").await;

        admin.cluster.replace_with(&backup).await.unwrap();
        admin.script("const now = Date.now; Date.now = () => now() + 60_000").await;
        admin.choose("Continue").await;
        admin.sees(DIALOG, "restored or replaced").await;
        admin.choose("Close").await;
        is_out_of_date(&admin).await;
        assert_eq!(prices(&admin).await, json!([1000, 1000, 1000, 1000, 1000]));
        admin.choose("Select this page").await;
        admin.choose("Change status").await;
        admin.submit().await;
        confirm(&admin).await;
        admin.has_no_errors().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_store_at_the_same_address_is_offered_no_undo() {
    let Some(admin) = five_mugs("admin-undo-wipe").await else { return };
    preview_a_rise(&admin).await;
    confirm(&admin).await;
    let revision = async || admin.get("/v1/items?read=linearizable").await["revision"].as_u64().unwrap();
    let before = revision().await;
    for node in ["frontend-1", "order-1", "catalog-1"] {
        admin.cluster.kill(node).await;
    }
    fs::remove_dir_all(admin.cluster.data("catalog-1")).unwrap();
    admin.cluster.permit_new_store();
    admin.cluster.start_all().await.unwrap();
    while revision().await <= before {
        admin.patch("/v1/items/1", json!({"add_quantity": 1})).await;
    }
    admin.reload().await;
    is_out_of_date(&admin).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_from_before_the_end_of_an_upgrade_is_undone_after_it() {
    let Some(browser) = browser("admin-undo-upgrade").await else { return };
    let earlier = |cluster: &TestCluster| cluster.set_earlier("catalog-1", true);
    let (cluster, ()) = TestCluster::start_after("admin-undo-upgrade", mugs(), earlier).await;
    let admin = Admin::new(browser, cluster);
    preview_a_rise(&admin).await;
    confirm(&admin).await;
    admin.cluster.finish_upgrade().await.unwrap();
    admin.reload().await;
    undo(&admin, "Undone: 5 items.").await;
    assert_eq!(prices(&admin).await, json!([1000, 1000, 1000, 1000, 1000]));
}
