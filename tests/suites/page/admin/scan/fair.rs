//! Stock goes to a fair by scanner, and a count there finds what was stolen.

use cluster_layout::Right;
use reqwest::Method;
use serde_json::{Value, json};

use super::{Admin, QUESTION, RESULT, drafts::LOSE_ANSWERS};
use crate::admin::{VIEW, basket};

const ITEMS: &str = ".scan-items";
const AS_ZERO: &str = "Count the rest of this page as 0";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_is_saved_once_and_a_count_offers_what_it_has_missed() {
    let Some((admin, _)) = Admin::stockroom("scan-fair", &[Right::Stock, Right::Read]).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    admin.write(Method::PUT, "/v1/locations/fair", json!({"name": "Book fair", "sells": "when-named"})).await;
    admin.reload().await;
    a_transfer_is_saved_once(&admin).await;
    a_count_offers_the_rest(&admin).await;
    a_long_transfer_is_saved_in_parts(&admin).await;
    admin.has_no_errors().await;
}

/// The units of these items on the fair's shelf.
async fn at_fair(admin: &Admin, items: &[u64]) -> Value {
    let mut units = Vec::new();
    for item in items {
        let stock = admin.get(&format!("/v1/items/{item}/stock?read=linearizable")).await;
        let fair = stock["locations"].as_array().unwrap().iter().find(|one| one["location"] == "fair");
        units.push(fair.map_or(json!(0), |fair| fair["on_shelf"].clone()));
    }
    units.into()
}

async fn a_transfer_is_saved_once(admin: &Admin) {
    admin.create("/v1/orders", basket("ada", 1, 8)).await;
    admin.patch("/v1/items/1", json!({"add_quantity": 5, "promised": true})).await;
    admin.scan_all(&["CMD.TRANSFER", "CMD.AT.MAIN", "MUG-1", "MUG-1", "MUG-1", "MUG-10", "756022", "42"]).await;
    admin.scan("CMD.SAVE").await;
    admin.sees(QUESTION, "Choose where the units go").await;
    admin.scan_all(&["CMD.TO.MAIN", "CMD.SAVE"]).await;
    admin.sees(QUESTION, "scanned at the location that they are to go to").await;
    admin.scan_all(&["CMD.TO.FAIR", "CMD.SAVE"]).await;
    admin.sees(QUESTION, "3 to move, 2 free").await;
    admin.looks_right("scan-transfer").await;
    admin.fill("line-1", "2").await;
    admin.type_slowly("\r").await;
    admin.sees(".scan-bar", "Transfer: 5 units of 4 items to Book fair").await;

    admin.script(LOSE_ANSWERS).await;
    admin.scan("CMD.SAVE").await;
    admin.sees(VIEW, "The save is not confirmed yet").await;
    admin.reload().await;
    admin.has_lines("").await;
    assert_eq!(at_fair(admin, &[1, 2, 3, 4]).await, json!([2, 1, 1, 1]));
}

async fn a_count_offers_the_rest(admin: &Admin) {
    admin.post("/v1/items", json!({"title": "Atlas", "topic": "Maps", "cost": 1, "quantity": 1})).await;
    let lines = [5, 6, 7, 8].map(|item| json!({"item_number": item, "quantity": 1}));
    admin.post("/v1/transfers", json!({"from": "main", "to": "fair", "lines": lines})).await;
    admin.create("/v1/orders", json!({"lines": [{"item_number": 3, "quantity": 1}], "locations": ["fair"]})).await;
    admin.visit("count?location=fair&uncounted=7", "Saucer").await;
    admin.choose(AS_ZERO).await;
    admin.sees(RESULT, "this browser has counted nothing here").await;

    admin.visit("count?location=fair", "Saucer").await;
    admin.scan_all(&["MUG-1", "MUG-1", "CMD.SAVE"]).await;
    admin.sees(RESULT, "Saved. Counted 2 units").await;
    let finds_one = async |item: u64| {
        let row = json!({"item_number": item, "location": "fair", "on_shelf": 1, "if_on_shelf": 1});
        admin.post("/v1/stock:batch", json!({"counts": [row]})).await;
    };
    // A colleague finds item 5 as expected, and a delivery of item 6 comes after its shelf was counted.
    finds_one(5).await;
    admin.patch("/v1/items/6", json!({"add_quantity": 2, "location": "fair"})).await;
    admin.reload().await;
    admin.choose("Show what was not counted").await;
    admin.sees(ITEMS, "1 sold and still to ship").await;
    admin.sees(ITEMS, "Changed since the count began").await;
    let listed = "[...document.querySelectorAll('.scan-items [data-line]')].map((one) => one.name.slice(6)).join()";
    assert_eq!(admin.value(listed).await, "2,3,4,6,7,8");
    admin.looks_right("scan-uncounted").await;

    admin.scan("MUG-10").await;
    admin.has_lines("2:1").await;
    finds_one(8).await;
    admin.choose(AS_ZERO).await;
    admin.has_lines("7:0 4:0 2:1").await;
    assert_eq!(at_fair(admin, &[4, 7]).await, json!([1, 1]), "only saving changes the stock");
    admin.patch("/v1/items/7", json!({"add_quantity": 4, "location": "fair"})).await;
    admin.scan("CMD.SAVE").await;
    admin.answers("went from 1 to 5", "Apply my difference").await;
    admin.sees(RESULT, "2 units missing").await;
    assert_eq!(at_fair(admin, &[1, 2, 3, 4, 5, 6, 7]).await, json!([2, 1, 1, 0, 1, 3, 4]));
    admin.until(&format!("{listed} === '3,6'")).await;
}

async fn a_long_transfer_is_saved_in_parts(admin: &Admin) {
    let items: Vec<_> =
        (101..=201).map(|n| json!({"item_number": n, "title": "Spoon", "cost": 1, "quantity": 2})).collect();
    admin.post("/v1/items:batch", json!({"items": items})).await;
    admin.fill_draft("transfer", 101).await;
    admin.scan_all(&["CMD.TO.FAIR", "CMD.SAVE"]).await;
    admin.sees(RESULT, "Saved. Moved 101 units of 101 items to fair.").await;
    assert_eq!(at_fair(admin, &[101, 200, 201]).await, json!([1, 1, 1]));
}
