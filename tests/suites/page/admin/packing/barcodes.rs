//! Every spelling of a product's barcode finds the product, and none ships an order.

use serde_json::json;
use tests::Options;

use crate::admin::Admin;

const TEA: [&str; 4] =
    ["04006381333931", "01040063813339311727123110AB12", "https://id.gs1.org/01/04006381333931", "]E04006381333931"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_product_is_found_by_any_spelling_of_its_barcode() {
    let Some(admin) = Admin::start("admin-packing-barcodes", Options::single()).await else { return };
    admin.patch("/v1/shop", json!({"shipments": true})).await;
    let book = |number: u64, barcode: &str, binding: &str| {
        json!({
            "item_number": number, "title": "Emma", "cost": 9, "quantity": 5, "sku": format!("B-{number}"),
            "barcode": barcode, "attributes": {"Author": "Jane <i>Austen</i>", "Binding": binding},
        })
    };
    let tea = json!({"item_number": 11, "title": "Tea", "cost": 1, "quantity": 9, "barcode": "4006381333931"});
    let items = json!([tea, book(12, "978-3-16-148410-0", "Paperback"), book(13, "316148410X", "Hardback")]);
    admin.post("/v1/items:batch", json!({"items": items})).await;
    let order = admin.order("SO-1", &[(11, 4), (12, 1), (13, 1)]).await;

    admin.visit("pack/pick-list", "Jane <i>Austen</i> · Binding: Paperback · 978-3-16-148410-0").await;
    admin.looks_right("pick-list-editions").await;

    admin.visit("pack/next", "Pack order SO-1").await;
    admin.scan("SO-1").await;
    let unknown = TEA.map(|code| code.replace("4006381333931", "5012345678900"));
    for unknown in unknown.into_iter().chain(["https://publisher.example/emma".to_owned()]) {
        admin.scan(&unknown).await;
        admin.says(&format!("“{unknown}” looks like a product’s barcode")).await;
    }
    // Here the GTIN follows a batch number, whose end only the separator shows.
    admin.scan_with_separator(["10AB12", "0105012345678900"], &[["F8", "F8"]], 0).await;
    admin.says("“10AB120105012345678900” looks like a product’s barcode").await;
    admin.scan_all(&TEA).await;
    admin.says("4 of 6 units scanned").await;
    admin.scan("978316148410051299").await;
    admin.says("2 items have the code").await;
    admin.looks_right("station-shared-code").await;
    admin.choose("Emma (Jane <i>Austen</i>, Binding: Hardback, B-13)").await;
    admin.says("5 of 6 units scanned").await;
    admin.scan("316148410X").await;
    admin.says("One “Emma” too many").await;
    assert_eq!(admin.parcels(&order).await, json!([]));

    admin.visit("count", "Tea").await;
    let alt_029 = [["Alt", "AltLeft"], ["0", "Numpad0"], ["2", "Numpad2"], ["9", "Numpad9"]];
    let without_num_lock = [["Insert", "Numpad0"], ["ArrowDown", "Numpad2"], ["PageUp", "Numpad9"]];
    let separators: [(&[_], u8); 4] =
        [(&[["F8", "F8"]], 0), (&alt_029, 1), (&without_num_lock, 1), (&[["]", "BracketRight"]], 2)];
    for (scans, (keys, modifiers)) in (1..).zip(separators) {
        admin.script("document.querySelector('.scan [name=reason]').focus()").await;
        admin.scan_with_separator(["010400638133393110AB12", "21000077"], keys, modifiers).await;
        admin.has_lines(&format!("11:{scans}")).await;
        assert_eq!(admin.field("reason").await, "");
    }
    admin.scan_with_separator(["10AB12", "0104006381333931"], &alt_029, 1).await;
    admin.has_lines("11:5").await;
    admin.has_no_errors().await;
}
