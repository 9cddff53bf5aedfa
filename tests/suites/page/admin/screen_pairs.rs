//! The scan screen, the product form and packing, across a restore and during an upgrade.

use serde_json::{Value, json};

use super::{Admin, VIEW, basket, products::empty_store, scan::RESULT};

const VERDICT: &str = ".station:not([aria-busy]) .verdict";

fn item(title: &str, sku: &str) -> Value {
    json!({"title": title, "topic": "Home", "cost": 900, "quantity": 3, "sku": sku})
}

/// Starts a store with shipments and three mugs.
pub(super) async fn start(name: &str) -> Option<Admin> {
    let admin = Admin::start(name, empty_store()).await?;
    admin.patch("/v1/shop", json!({"currency": "EUR", "shipments": true})).await;
    admin.post("/v1/items", item("Mug", "MUG")).await;
    Some(admin)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn screens_that_were_open_during_a_restore_change_nothing_else() {
    let Some(admin) = start("screens-restore").await else { return };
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
    admin.patch("/v1/shop", json!({"closed": false})).await;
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
async fn a_count_that_needs_a_finished_upgrade_stays_in_the_draft() {
    let Some(admin) = start("screens-upgrade").await else { return };
    admin.create("/v1/orders", basket("bob", 1, 2)).await;
    admin.visit("count", "Mug").await;
    let refuse = "window.realFetch = fetch;
        window.fetch = async (url, options) => url.startsWith('/v1/stock:batch')
          ? Response.json({type: '/problems/upgrade-required'}, {status: 409}) : realFetch(url, options);";
    admin.script(refuse).await;
    admin.scan_all(&["MUG", "CMD.SAVE"]).await;
    admin.sees(RESULT, "upgrade").await;
    admin.has_lines("1:1").await;
    assert_eq!(admin.get("/v1/items/1/stock").await["on_shelf"], 3);
    admin.script("window.fetch = realFetch").await;
    admin.scan("CMD.SAVE").await;
    admin.answers("More units are held or still to ship", "Record them as owed").await;
    admin.sees(RESULT, "Saved.").await;
    let stock = admin.get("/v1/items/1/stock").await;
    assert_eq!([&stock["on_shelf"], &stock["owed"]], [1, 1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scanned_delivery_goes_to_those_who_wait() {
    let Some(admin) = start("screens-waiting").await else { return };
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
