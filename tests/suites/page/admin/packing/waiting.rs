//! Orders that wait for stock. These steps share the store of another test, once it has nothing left to ship.

use serde_json::json;

use super::TITLE;
use crate::admin::{Admin, ENTER, VIEW, button};

const NOTICE: &str = "Waiting for 1 × <i>Lamp</i>.";

pub async fn orders_that_wait_are_marked_and_skipped(admin: &Admin) {
    let enter = ENTER.to_string();
    let lamp = json!({"title": "<i>Lamp</i>", "topic": "Home", "cost": 900, "quantity": 1, "sku": "LAMP"});
    let lamp = admin.post("/v1/items", lamp).await["item_number"].as_u64().unwrap();
    admin.patch(&format!("/v1/items/{lamp}"), json!({"add_quantity": 1, "promised": true})).await;
    let ada = admin.order("ADA", &[(lamp, 1)]).await;
    let bob = admin.order("BOB", &[(lamp, 1)]).await;
    admin.order("CY", &[(2, 1)]).await;

    admin.visit("orders?ready=true", "2 orders").await;
    admin.visit("pack", "3 orders").await;
    admin.sees(&format!("tr[data-key='{bob}']"), "Waiting").await;
    assert!(!admin.text(&format!("tr[data-key='{ada}']")).await.contains("Waiting"));
    admin.looks_right("waiting-list").await;
    admin.type_into("select[name=ready]", "W").await;
    admin.sees_rows(1).await;
    // The lamp on the shelf is Ada's, although her order is not in this list.
    admin.type_into(&button("Pick list"), &enter).await;
    admin.sees(".sheet", "1 more missing: other orders come first For BOB × 1 (1 missing) LAMP 0").await;
    admin.picture("admin-waiting-picks.png", false).await;
    admin.visit(&format!("orders/{bob}"), NOTICE).await;
    admin.picture("admin-waiting-order.png", false).await;

    admin.visit("pack/next", "Pack order ADA").await;
    admin.type_into(&button("Skip"), &enter).await;
    admin.sees(TITLE, "Pack order CY").await;
    admin.choose("Ship and next").await;
    admin.sees(VIEW, "Orders that wait for stock were left out.").await;
    admin.picture("admin-waiting-left.png", false).await;
    admin.type_into(".station .blank a", &enter).await;
    admin.choose("Start packing").await;
    admin.sees(VIEW, NOTICE).await;
    let units = format!("item-{lamp}");
    assert_eq!(admin.field(&units).await, "0");
    admin.fill(&units, "1").await;
    admin.choose("Ship and next").await;
    admin.sees(".warnings", "order BOB took units of “<i>Lamp</i>” from an older order").await;
    admin.sees(TITLE, "Pack order ADA").await;
    admin.looks_right("shipped-ahead").await;
    admin.visit("pack/next", "No more orders are ready").await;
}
