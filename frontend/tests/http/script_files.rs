//! Plays each file in `scripts` in a new shop, which `scripts/_brewery.txt` has stocked. That file explains the form.

use std::{fs, panic::AssertUnwindSafe, path::Path};

use catalog_rules::Level;
use futures::FutureExt;

use crate::{described::Described, script::play, test_frontend::book};

const BREWERY: &str = "_brewery.txt";

/// The script with each indented line joined to the one before.
fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap().replace("\n    ", " ")
}

#[tokio::test]
async fn every_script_gets_its_responses() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/http/scripts");
    let paths = fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
    let paths = Vec::from_iter(paths.filter(|path| !path.ends_with(BREWERY)));
    assert!(!paths.is_empty());
    let mut failed = Vec::new();
    for path in paths {
        println!("\n{}", path.display());
        let script = read(&folder.join(BREWERY)) + &read(&path);
        // A script that fails must not hide the others.
        if AssertUnwindSafe(play(&script)).catch_unwind().await.is_err() {
            failed.push(path);
        }
    }
    assert!(failed.is_empty(), "{failed:#?}");
}

#[tokio::test]
async fn baskets_refunds_and_kits_wait_for_the_upgrade_and_the_rest_does_not() {
    let shop = Described::open("").await;
    shop.frontend.catalog.with(|state| state.reset(Level::Nine, vec![book(3, "x", 5)]));
    shop.play(
        r#"
        POST /v1/orders o {"lines": [{"item_number": 3, "quantity": 2, "unit_cost": 9}]} => 201 {"basket": null}
        POST /v1/orders/o/returns {"lines": [{"item_number": 3, "quantity": 1}]} => 200 {"returned_total": 9}
        POST /v1/webhooks {"url": "https://erp.example/hook", "types": ["*", "order.*"]} => 201
        GET /v1/journal?kind=return,refund => 200 {"entries": [{"kind": "return"}]}
        PATCH /v1/shop {"shipments": true} => 200
        PUT /v1/items/3/stock {"on_shelf": 9} => 200
        GET /v1/journal?kind=count => 200 {"entries": [{"lines": [{"quantity": 9, "on_shelf": null}]}]}
        "#,
    )
    .await;
    for request in [
        r#"POST /v1/orders {"lines": [{"item_number": 3, "quantity": 1, "id": "a"}]}"#,
        r#"POST /v1/holds {"lines": [{"item_number": 3, "quantity": 1}], "discount": 1}"#,
        r#"POST /v1/orders/o/returns {"lines": [{"line": "1", "quantity": 1}]}"#,
        r#"POST /v1/orders/o/refunds {"amount": 1}"#,
        r#"POST /v1/orders/o/shipments {"if_shipped": 0}"#,
        r#"POST /v1/items:batch {"existing": "update", "items": [{"item_number": 3, "if_unchanged": {"cost": 1}}]}"#,
        r#"POST /v1/items {"title": "Pack", "topic": "x", "cost": 1, "parts": [{"item_number": 3, "quantity": 2}]}"#,
        r#"POST /v1/webhooks {"url": "https://erp.example/hook", "types": ["order.refunded"]}"#,
    ] {
        shop.play(&format!(r#"{request} => 409 {{"type": "/problems/upgrade-required"}}"#)).await;
    }
}

#[tokio::test]
async fn missing_waits_for_the_upgrade_and_its_key_stays_free() {
    let shop = Described::open("").await;
    shop.frontend.catalog.with(|state| state.reset(Level::Ten, vec![book(3, "x", 5)]));
    shop.play(
        r#"
        PATCH /v1/shop {"shipments": true} => 200
        POST /v1/orders o {"lines": [{"item_number": 3, "quantity": 2}]} => 201
        POST /v1/orders/o/returns r {"restock": false, "missing": true} => 409 {"type": "/problems/upgrade-required"}
        POST /v1/orders/o/returns r {"restock": false} => 200 {"state": "returned"}
        GET /v1/journal?kind=return => 200 {"entries": [{"lines": [{"shelves": null}]}]}
        "#,
    )
    .await;
}

#[tokio::test]
async fn the_compatible_surface_sells_a_kit_and_says_why_it_has_no_stock() {
    let shop = play(r#"PATCH /v1/items/1 {"parts": [{"sku": "B", "quantity": 3}]} => 200"#).await.frontend;
    assert_eq!(shop.get("/buy/1").await.body, r#""Record successfully bought""#);
    assert_eq!(shop.get("/buy/1").await.body, r#""Item is unavailable.""#);
    assert_eq!(shop.get("/get_quantity/3").await.body, r#"{"quantity": 2}"#);
    let delivery = shop.get("/update_q/1/1").await;
    assert!(delivery.status == 422 && delivery.body.contains("item 1 is a kit"), "{delivery:?}");
}
