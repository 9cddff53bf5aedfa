//! Files that change existing items.

use item_files::Options;

use crate::{Shop, formats::SHOPIFY, says};

#[test]
fn a_partial_file_changes_only_what_it_has() {
    let long = "Handle,Title,Option1 Value,SKU,Location,Committed,Available,On hand\ncap,x,M/L,Z,Pier,2,5,7\ncap,x,M/L,Z,Mall,0,1,1\n";
    for file in [long, "Handle,Title,Option1 Value,SKU,Pier,Mall\ncap,x,M/L,Z,5,1\ncap,x,S,,not stocked,2\n"] {
        let mut shop = Shop::with(SHOPIFY);
        let mut expected = shop.items();
        says(&shop.import(file).unwrap_err(), "\"Mall\", \"Pier\"");
        shop.import_with(file, &Options { location: Some("pier".into()), ..Options::default() }).unwrap();
        says(&shop.import("sku,price\n007,9.99\n7,1\n").unwrap(), "unknown [(3, \"7\")]");
        (expected[0].cost, expected[1].quantity) = (999, 5);
        assert_eq!(shop.items(), expected);
    }
}

#[test]
fn absent_columns_change_nothing_and_make_nothing_free() {
    let mut shop = Shop::with("id,sku,name,category,price,qty,brand\n1,A,a,t,5,2,b\n2,B,b,t,,1,b\n");
    let before = shop.items();
    says(&shop.import("id,name,published\n1,a,yes\n2,b,yes\n").unwrap_err(), "file:3: the row puts an item on sale");
    shop.import("id,name,published\n1,a,yes\n2,b,no\n").unwrap();
    assert_eq!(shop.items(), before);
}

#[test]
fn skus_can_be_swapped_but_renumbered_rows_are_refused() {
    let mut shop = Shop::with("id,sku,name,price,qty\n1,A,Shirt,1,1\n2,B,Coat,2,2\n");
    says(
        &shop.import("id,sku,name\n1,C,Hat\n2,A,Shirt\n3,B,Coat\n").unwrap_err(),
        "the key is that of item 2 (Coat), but the SKU is that of item 1",
    );
    shop.import("id,sku,name\n1,B,Shirt\n2,A,Coat\n").unwrap();
    assert_eq!(shop.rows(), ["Shirt|Other|B|100|1", "Coat|Other|A|200|2"]);
}
