//! A refused sale names the product, the real cause, and a step that the form offers.

use reqwest::Method;
use serde_json::json;
use tests::Request;

use super::{F2, SUMS};
use crate::admin::{Admin, DIALOG, basket, products::empty_store};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_sale_says_what_to_do_at_the_counter() {
    let Some(admin) = Admin::start("admin-counter-refusals", empty_store()).await else { return };
    admin.patch("/v1/shop", json!({"currency": "JPY", "keep_prices": true})).await;
    for (code, sells) in [("stall", "when-named"), ("repairs", "never")] {
        admin.write(Method::PUT, &format!("/v1/locations/{code}"), json!({"name": code, "sells": sells})).await;
    }
    let items = json!([
        {"item_number": 1, "title": "Vase", "cost": 1200, "quantity": 0, "sku": "VASE"},
        {"item_number": 2, "title": "Lamp", "cost": 900, "quantity": 1, "sku": "LAMP"},
        {"item_number": 3, "title": "<b>Ticket</b>", "cost": 500, "quantity": 9, "sku": "TICKET", "per_customer": 1},
        {"item_number": 4, "title": "Print", "cost": 700, "quantity": 9, "sku": "PRINT"},
        {"item_number": 5, "title": "Can", "cost": 100, "quantity": 5, "sku": "CAN"},
    ]);
    admin.post("/v1/items:batch", json!({"items": items})).await;
    let parts = json!([{"item_number": 5, "quantity": 6}]);
    admin
        .post("/v1/items", json!({"title": "Pack", "topic": "Cans", "cost": 550, "sku": "PACK", "parts": parts}))
        .await;
    admin.patch("/v1/items/1", json!({"add_quantity": 5, "location": "stall"})).await;
    admin.create("/v1/holds", basket("bob", 2, 1)).await;
    admin.create("/v1/orders", basket("ada", 3, 1)).await;
    admin.patch("/v1/items/4", json!({"opens_at": "2999-01-15T12:00:00Z"})).await;

    admin.visit("settings", "Currency").await;
    admin.press(F2).await;
    admin.sees(DIALOG, "Sold from").await;
    let places = "[...document.querySelector('dialog [name=location]').options].map((one) => one.value).sort()";
    assert_eq!(admin.value(places).await, json!(["", "main", "stall"]));
    admin.fill("customer", "ada").await;
    for (code, refusal) in [
        ("LAMP", "needs 1 of “Lamp”, with 0 available and 1 held for other customers."),
        ("TICKET", "each customer can have 1 of “<b>Ticket</b>”, and this one has 1 already."),
        ("PRINT", "the sale of “Print” opens on Jan 1"),
        ("PACK", "needs 6 of “Can” (a part of “Pack”), with 5 available."),
    ] {
        admin.scan(code).await;
        admin.is_refused(refusal).await;
        admin.click(".line-row .remove").await;
    }
    admin.client.send(Request::new(Method::DELETE, admin.cluster.front() + "/v1/items/5")).await.expect(204);
    admin.scan("PACK").await;
    admin.is_refused("a part of “Pack” was withdrawn. Remove the kit’s line.").await;
    admin.click(".line-row .remove").await;

    // To count these units at the wrong location would put them on sale twice.
    admin.scan("VASE").await;
    admin.is_refused("with 0 available. Check “Sold from”.").await;
    admin.select("location", "stall").await;
    admin.fill("discount", "12.5%").await;
    admin.sees(SUMS, "Discount −¥150 Total ¥1,050").await;
    admin.save().await;
    assert_eq!(admin.newest_order().await["total"], 1050);

    admin.sees(".counter-outcome", "The customer pays ¥1,050.").await;
    admin.write(Method::PUT, "/v1/locations/stall", json!({"name": "stall", "sells": "never"})).await;
    admin.scan("VASE").await;
    admin.is_refused("of the last sale was removed, or has stopped selling").await;
    admin.has_no_errors().await;
}
