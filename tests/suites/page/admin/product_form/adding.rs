//! New products, and options for a product that had none.

use cluster_layout::Right;
use serde_json::json;

use super::{add_option, cell, listed, record_writes, replace, with_token};
use crate::admin::{DIALOG, ENTER, TYPED_ENTER, VIEW};

const ESCAPE: char = '\u{E00C}';

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shirt_in_four_sizes_and_three_colours_is_one_form_and_is_saved_once() {
    let Some(admin) = with_token("admin-product-add", &[Right::Read, Right::Edit], 0).await else { return };
    let old = json!({"title": "Old shirt", "topic": "Old", "cost": 1, "quantity": 1, "sku": "TAKEN", "product": "linen-shirt", "on_sale": false});
    admin.post("/v1/items", old).await;
    record_writes(&admin).await;
    admin.choose("Add product").await;
    admin.looks_right("product-simple").await;
    admin.fill("title", "Linen shirt").await;
    admin.fill("cost", "25").await;
    admin.fill("vendor", "<b>Ada</b>").await;
    add_option(&admin, "Size", "S,M, L, XL, x l").await;
    admin.is_refused("“Size” has the value “x l” already").await;
    admin.fill("values", "").await;
    add_option(&admin, "Colour", "Red, Blue, Sand").await;
    admin.sees(DIALOG, "12 variants").await;

    add_option(&admin, "Length", &(1..=21).map(|n| n.to_string()).collect::<Vec<_>>().join(",")).await;
    admin.is_refused("252 combinations, and the limit is 250").await;
    admin.type_into(".option:last-of-type > button", &ENTER.to_string()).await;
    admin.type_into(&cell("XL / Sand", "included"), " ").await;
    admin.sees(DIALOG, "11 variants · 1 left out").await;
    admin.press(ESCAPE).await;
    admin.sees(DIALOG, "Press Escape again").await;

    replace(&admin, &cell("XL / Red", "variant_cost"), "27,50").await;
    replace(&admin, &cell("S / Red", "quantity"), "4").await;
    // A scanner's Enter goes down the column.
    replace(&admin, &cell("S / Red", "barcode"), "").await;
    admin.scan_all(&["0011", "0022"]).await;
    replace(&admin, &cell("S / Red", "sku"), &format!("LS-1{TYPED_ENTER}ls-1{TYPED_ENTER}")).await;
    assert_eq!(admin.value("writes.length").await, 0);
    admin.is_refused("“S / Red” and “S / Blue” have the same SKU").await;
    replace(&admin, &cell("S / Blue", "sku"), "TAKEN").await;
    admin.is_refused("item #1 already has the SKU “TAKEN” that you gave “S / Blue”").await;
    admin.looks_right("product-refused").await;
    replace(&admin, &cell("S / Blue", "sku"), "LS-2").await;

    admin.script("window.isLossy = true").await;
    admin.is_refused("may have been saved").await;
    admin.script("window.isLossy = false").await;
    admin.save().await;
    admin.sees(VIEW, "1 product · 11 items").await;
    let fields = ["title", "cost", "quantity", "sku", "barcode", "options/Colour", "attributes/vendor"];
    let shirts = listed(&admin, "topic=Other", &fields).await;
    assert_eq!(shirts.as_array().unwrap().len(), 11);
    assert_eq!(
        json!([shirts[0], shirts[1], shirts[9]]),
        json!([
            ["Linen shirt - S / Red", 2500, 4, "LS-1", "0011", "Red", "<b>Ada</b>"],
            ["Linen shirt - S / Blue", 2500, 0, "LS-2", "0022", "Blue", "<b>Ada</b>"],
            ["Linen shirt - XL / Red", 2750, 0, null, null, "Red", "<b>Ada</b>"],
        ])
    );
    assert_eq!(listed(&admin, "product=linen-shirt", &["title"]).await, json!([["Old shirt"]]));
    admin.has_no_errors().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_item_gets_options_and_keeps_its_stock_also_without_the_right_to_read() {
    let Some(admin) = with_token("admin-product-options", &[Right::Edit], 0).await else { return };
    let hidden = json!({"title": "Old mug", "topic": "Old", "cost": 1, "quantity": 1, "sku": "OLD", "product": "mug", "on_sale": false});
    admin.post("/v1/items", hidden).await;
    let mug = json!({"title": "Mug", "topic": "Mugs", "cost": 900, "quantity": 7, "sku": "MUG", "per_customer": 2, "opens_at": "2099-01-01T00:00:00Z"});
    admin.post("/v1/items", mug).await;
    admin.visit("items/2", "Available 7").await;
    admin.choose("Edit").await;
    add_option(&admin, "Volume", "0,3 l, 0,5 l").await;
    admin.sees("[data-variant='0,3 l']", "7 available").await;
    // This must not take over the item that has the SKU.
    replace(&admin, &cell("0,5 l", "sku"), "OLD").await;
    admin.is_refused("item #1 already has the SKU “OLD”").await;
    replace(&admin, &cell("0,5 l", "sku"), "MUG-5").await;
    admin.save().await;
    admin.sees("[data-key=Variants]", "0,5 l").await;
    assert_eq!(
        listed(&admin, "stock=true", &["title", "cost", "quantity", "sku", "per_customer"]).await,
        json!([["Old mug", 1, 1, "OLD", null], ["Mug - 0,3 l", 900, 7, "MUG", 2], ["Mug - 0,5 l", 900, 0, "MUG-5", 2]])
    );
    assert_eq!(listed(&admin, "product=mug", &["title"]).await, json!([["Old mug"]]));
    let shared = listed(&admin, "topic=Mugs", &["product", "opens_at"]).await;
    assert!(shared[0] == shared[1] && shared[1][1].is_string(), "{shared}");
    admin.choose("Edit").await;
    admin.sees(DIALOG, "hidden variants are neither shown nor changed").await;
    admin.has_no_errors().await;
}
