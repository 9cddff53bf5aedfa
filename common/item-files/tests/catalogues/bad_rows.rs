//! Skipping a row never leaves its item with a part of its stock, or with one of two prices.

use item_files::{AllLocations, Options};

use crate::{Shop, says};

const ITEMS: &str = "SKU,Name,Price,Stock\nA,Rice,2.00,50\nB,Salt,1.00,1\n";
const ONLY_SALT_HAS_CHANGED: [&str; 2] = ["Rice|Other|A|200|50", "Salt|Other|B|100|7"];

#[test]
fn no_sum_lacks_a_location() {
    let options = Options { locations: Some(AllLocations::Sum), skips_bad_rows: true, ..Options::default() };
    let file = |rows| format!("SKU,Location,Stock\n{rows}\nB,North,3\nB,South,4\n");
    for rows in ["A,North,3\nA,South,40.5", "A,North,40.5\nA,South,3", "A,North,3\nA,North,4"] {
        let mut shop = Shop::with(ITEMS);
        shop.import_with(file(rows), &options).unwrap();
        assert_eq!(shop.rows(), ONLY_SALT_HAS_CHANGED, "{rows}");
    }
    says(&Shop::with(ITEMS).import_with(file("A,North,3\nA,South,40,5"), &options).unwrap_err(), "4 fields");
    says(&Shop::with(ITEMS).import_with(file("A,North,3\n,South,40"), &options).unwrap_err(), "file:3");
}

#[test]
fn no_other_row_takes_over_the_item_of_a_skipped_one() {
    let header = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty\n";
    let mut shop = Shop::with(format!("{header}tee,Tee,Size,S,T,2.00,50\n"));
    let small = shop.items().remove(0);
    let file = format!("{header}tee,Tee,Size,S,T,2.00,49.5\ntee,,,M,T,3.00,7\n");
    shop.import_with(file, &Options { skips_bad_rows: true, ..Options::default() }).unwrap();
    assert_eq!((shop.items().len(), &shop.items()[0]), (2, &small));
}

#[test]
fn neither_of_two_rows_wins() {
    for file in [
        "SKU,Price,Stock\nA,3.00,1\nB,1.00,7\nA,4.00,2\n",
        "Item number,SKU,Price,Stock\n1,,3.00,1\n2,,1.00,7\n,A,4.00,2\n",
    ] {
        let mut shop = Shop::with(ITEMS);
        shop.import_with(file, &Options { skips_bad_rows: true, ..Options::default() }).unwrap();
        assert_eq!(shop.rows(), ONLY_SALT_HAS_CHANGED, "{file}");
    }
}
