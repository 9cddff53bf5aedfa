//! The scan screen, the product form and packing, across a restore and during an upgrade.

use serde_json::{Value, json};
use tests::TestCluster;

use super::{Admin, VIEW, basket, products::empty_store, scan::RESULT};
use crate::browser::browser;

const VERDICT: &str = ".station:not([aria-busy]) .verdict";

fn item(title: &str, sku: &str) -> Value {
    json!({"title": title, "topic": "Home", "cost": 900, "quantity": 3, "sku": sku})
}

/// Starts a store with shipments and three mugs. `level` keeps its upgrade unfinished.
pub(super) async fn start(name: &str, level: Option<&str>) -> Option<Admin> {
    let browser = browser(name).await?;
    let (cluster, ()) = TestCluster::start_after(name, empty_store(), |cluster| {
        cluster.override_start("catalog-1", |start| {
            start.environment.extend(level.map(|level| ("CATALOG_TEST_NEWEST_LEVEL".into(), level.into())));
        });
    })
    .await;
    let admin = Admin::new(browser, cluster);
    admin.patch("/v1/shop", json!({"currency": "EUR", "shipments": true})).await;
    admin.post("/v1/items", item("Mug", "MUG")).await;
    Some(admin)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn screens_that_were_open_during_a_restore_change_nothing_else() {
    let Some(admin) = start("screens-restore", None).await else { return };
    let backup = admin.cluster.data("shop.backup");
    admin.cluster.ctl(&["backup", backup.to_str().unwrap()]).await;
    admin.post("/v1/items", item("Teapot", "POT")).await;
    let lost = admin.create("/v1/orders", basket("ada", 1, 1)).await;
    admin.visit(&format!("pack/{lost}"), "Ship and next").await;
    admin.sees(VIEW, "Mug").await;
    let packing = admin.tab().await;
    admin.open_tab().await;
    admin.visit("items/2", "Teapot").await;
    admin.choose("Edit").await;
    admin.fill("cost", "40").await;

    admin.cluster.replace_with(&backup).await.unwrap();
    assert_eq!(admin.post("/v1/items", item("Spoon", "SPOON")).await["item_number"], 2);
    let other = admin.create("/v1/orders", basket("bob", 1, 1)).await;
    admin.is_refused("Title is now “Spoon”.").await;
    assert_eq!(admin.get("/v1/items/2?read=linearizable").await["cost"], 900);
    admin.turn_to(&packing).await;
    admin.choose("Ship and next").await;
    admin.sees(VERDICT, "There is no order with this id.").await;
    assert_eq!(admin.get(&format!("/v1/orders/{other}")).await["to_ship"][0]["quantity"], 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_screens_work_before_an_upgrade_is_finished() {
    let Some(admin) = start("screens-upgrade", Some("8")).await else { return };
    admin.visit("items/1", "Mug").await;
    admin.choose("Edit").await;
    admin.fill("cost", "12").await;
    admin.save().await;
    let order = admin.post("/v1/orders", basket("ada", 1, 1)).await;
    assert_eq!(order["total"], 1200);
    admin.visit("pack/next", "Ship and next").await;
    admin.sees(VIEW, "Mug").await;
    admin.choose("Ship and next").await;
    admin.sees(VIEW, "You shipped 1 parcel.").await;

    // Owed units need the next level. The count must wait in the draft, and not be lost.
    admin.create("/v1/orders", basket("bob", 1, 2)).await;
    admin.visit("count", "Mug").await;
    admin.scan_all(&["MUG", "CMD.SAVE"]).await;
    admin.answers("More units are held or still to ship", "Record them as owed").await;
    admin.sees(RESULT, "upgrade").await;
    admin.has_lines("1:1").await;
    assert_eq!(admin.get("/v1/items/1/stock").await["on_shelf"], 2);
    admin.cluster.finish_upgrade().await.unwrap();
    admin.scan("CMD.SAVE").await;
    admin.answers("More units are held or still to ship", "Record them as owed").await;
    admin.sees(RESULT, "Saved.").await;
    let stock = admin.get("/v1/items/1/stock").await;
    assert_eq!([&stock["on_shelf"], &stock["owed"]], [1, 1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scanned_delivery_goes_to_those_who_wait() {
    let Some(admin) = start("screens-waiting", None).await else { return };
    admin.create("/v1/holds", basket("ada", 1, 3)).await;
    for customer in ["bob", "cy"] {
        let mut place = basket(customer, 1, 2);
        place["wait"] = json!(true);
        admin.post("/v1/holds", place).await;
    }
    admin.visit("count?mode=receive", "Mug").await;
    admin.scan_all(&["MUG", "MUG", "CMD.SAVE"]).await;
    admin.sees(RESULT, "Saved. Received 2 units").await;
    let stock = admin.get("/v1/items/1/stock").await;
    assert_eq!([&stock["on_shelf"], &stock["held"], &stock["available"]], [5, 5, 0]);
    assert_eq!(admin.get("/v1/items/1/waiting-list").await["waiting"], 1);
    admin.has_no_errors().await;
}
