//! Plays each file in `scripts` in a new shop, which `scripts/_brewery.txt` has stocked. That file explains the form.

use std::{fs, panic::AssertUnwindSafe, path::Path};

use catalog_rules::Level;
use futures::FutureExt;
use serde_json::json;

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

/// `missing` at level 10 stands for a field that the next level adds.
#[tokio::test]
async fn a_new_field_waits_for_the_upgrade_and_its_key_stays_free() {
    let shop = Described::open("").await;
    shop.frontend.catalog.with(|state| state.reset(Level::Ten, vec![book(3, "x", 5)]));
    shop.play(
        r#"
        PATCH /v1/shop {"shipments": true} => 200
        POST /v1/orders o {"lines": [{"item_number": 3, "quantity": 2}]} => 201
        POST /v1/orders/o/returns r {"restock": false, "missing": true} => 409 {"type": "/problems/upgrade-required"}
        POST /v1/orders/o/returns r {"restock": false} => 200 {"state": "returned"}
        "#,
    )
    .await;
    let request = "POST /v1/orders/o/returns s";
    let refused = shop.expect(request, json!({"restock": false, "missing": true}), 409, json!({})).await;
    assert!(refused.body.contains("catalogctl upgrade finish"), "{refused:?}");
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
