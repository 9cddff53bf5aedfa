//! The tables that people make themselves.

use catalog_model::v2::{Action, NewItem};
use item_files::Options;

use crate::{Shop, gives, says};

#[test]
fn numbers_are_counts_and_only_words_are_flags() {
    gives("SKU,Name,Price,In Stock\nA,Clock,9,1\nB,Vase,5,0\n", "", &["Clock|Other|A|900|1", "Vase|Other|B|500|0"]);
    let rows = ["Clock|Other|A|900|0", "Vase|Other|B|500|0"];
    gives("SKU,Name,Price,In Stock\nA,Clock,9,yes\nB,Vase,5,no\n", "", &rows);
    gives("SKU,Name,Price,Current Stock\nA,Clock,9,2\n", "", &["Clock|Other|A|900|2"]);
}

#[test]
fn a_sale_price_applies_if_it_is_switched_on_and_lower() {
    let file = "Title,SKU,Price,Sale Price,On Sale,Stock,Visible\nPan,P,9,1,No,3,Yes\nPot,Q,8,7,Yes,2,No\n";
    gives(file, "", &["Pan|Other|P|900|3", "Pot|Other|Q|700|2|off"]);
    gives("SKU,Name,Price,Sale Price\nP,Pan,9,11\n", "", &["Pan|Other|P|900|0"]);
}

#[test]
fn codes_and_foreign_ids_are_kept() {
    gives("Item Number,Name,Price\n0042,Pan,9\n", "", &["Pan|Other|0042|900|0"]);
    assert_eq!(Shop::with("Item Number,Name,Price\n310000000007,Pan,9\n").items()[0].item_number, 1);
}

#[test]
fn without_another_key_the_title_is_one() {
    gives("Name,Price,Qty\nPan,9,1\nPot,8,2\n", "title", &["Pan|Other||900|1", "Pot|Other||800|2"]);
    says(&Shop::default().import("Name,Price\nPan,9\nPan,8\n").unwrap_err(), "duplicate title Pan");
}

#[test]
fn a_total_is_no_item() {
    gives(
        "SKU,Name,Price,Qty\nP,Pan,9,1\nQ,Pot,8,2\nTotal,,17,3\n",
        "line 4",
        &["Pan|Other|P|900|1", "Pot|Other|Q|800|2"],
    );
    gives("Name,Price,Qty\nPan,9,1\nPot,8,2\nTotal,17,3\n", "line 4", &["Pan|Other||900|1", "Pot|Other||800|2"]);
    gives("Name,Price,Qty\nTotal,4,1\nPot,8,2\n", "", &["Total|Other||400|1", "Pot|Other||800|2"]);
}

#[test]
fn what_other_locations_have_is_counted() {
    let file = "SKU,Name,Price,Qty,Location\nP,Pan,9,1,Front\nP,Pan,9,20,Back\nQ,Pot,8,3,Back\n";
    let mut shop = Shop::default();
    let notes = shop.import_with(file, &Options { location: Some("Front".into()), ..Options::default() }).unwrap();
    says(&notes, "rows: 2, units: 23");
    assert_eq!(shop.rows(), ["Pan|Other|P|900|1"]);
}

#[test]
fn an_item_is_found_by_its_sku_when_its_option_was_renamed() {
    let file = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price\n\
                cap,Cap,Size,S,CAP-S,shopify,4,9\n";
    let mut shop = Shop::with(file);
    shop.import(file.replace(",S,", ",Small,")).unwrap();
    assert_eq!(shop.rows(), ["Cap - Small|Other|CAP-S|900|4"]);
}

#[test]
fn a_space_at_the_end_of_a_stored_sku_makes_no_second_item() {
    let (mut shop, mut pan) = (Shop::default(), NewItem::new(None, "Pan".into(), "Other".into(), 900, 1));
    pan.profile.get_or_insert_default().sku = Some(Some("P ".into()));
    shop.apply(Action::AddItem(pan));
    shop.import("SKU,Name,Price\nP ,Pan,7\n").unwrap();
    assert_eq!(shop.items().iter().map(|item| item.cost).collect::<Vec<_>>(), [700]);
}

#[test]
fn a_missing_separator_is_one_question() {
    let rows: String = (0..50).map(|n| format!("S{n},Pan,1.250\n")).collect();
    let faults =
        Shop::default().try_import(format!("SKU,Name,Price\n{rows}").as_bytes(), &Options::default()).unwrap_err();
    assert_eq!((faults.count, faults.remedies.len()), (1, 2), "{faults:?}");
}

#[test]
fn costs_in_another_currency_are_refused() {
    let file = "item_number,title,topic,cost,quantity,currency\n1,a,t,50,1,JPY\n";
    says(&Shop::default().import(file).unwrap_err(), "JPY");
    gives(file.replace("JPY", "EUR"), "", &["a|t||50|1"]);
}

#[test]
fn the_export_of_a_system_may_have_a_total_and_exponents() {
    for file in [
        "Handle,Title,Variant Price,Variant Inventory Qty\npan,Pan,4.999E+01,2\nTotal,,49.99,2\n",
        "handleId,fieldType,name,price,inventory\npan,Product,Pan,4.999E+01,2\n,,Total,49.99,2\n",
    ] {
        gives(file, "total rows", &["Pan|Other||4999|2"]);
        says(&Shop::default().import(file.replace("4.999E+01", "1.2E+05")).unwrap_err(), "1.2E+05");
    }
}

#[test]
fn a_product_without_its_variations_is_named() {
    let file = "ID,Type,SKU,Name,Stock,Regular price,Parent\n1,variable,A,Cap,,,\n2,variation,B,Cap,1,9,id:1\n3,variable,C,Feed,41,,\n";
    let warning =
        "warning: products that are left out, because the file has no rows for their variations: 1\n  line 4: \"Feed\"";
    gives(file, warning, &["Cap|Other|B|900|1"]);
}

#[test]
fn separate_rows_keep_their_items_when_the_file_comes_again() {
    let options = Options { separates_rows: true, ..Options::default() };
    for (file, rows) in [
        ("Name,Price,Qty\nPin,1,5\nAwl,9,2\nPin,2,8\n", ["Pin|Other||100|5", "Awl|Other||900|2", "Pin|Other||200|8"]),
        (
            "SKU,Name,Price,Qty\nP,Pin,1,5\n,Awl,9,2\nP,Peg,2,8\n",
            ["Pin|Other|P|100|5", "Awl|Other||900|2", "Peg|Other||200|8"],
        ),
    ] {
        let mut shop = Shop::default();
        says(&shop.import(file).unwrap_err(), "--separate-rows yes");
        says(&shop.import_with(file, &options).unwrap(), "only their order tells");
        let revision = shop.revision();
        shop.import_with(file, &options).unwrap();
        assert_eq!((shop.rows(), shop.revision()), (rows.map(Into::into).to_vec(), revision));
    }
    let slipped = "Name,Price,Qty\nPin,1,50,5\nPin,2,8\n";
    says(&Shop::default().import_with(slipped, &Options { skips_bad_rows: true, ..options }).unwrap_err(), "4 fields");
}

#[test]
fn one_cause_in_many_rows_is_said_once() {
    let rows: String = (0..50).map(|n| format!("S{n},Pan,9,{n}.5\n")).collect();
    let refusal = Shop::default().import(format!("SKU,Name,Price,Qty\n{rows}")).unwrap_err();
    assert_eq!(refusal.matches("fraction\n").count(), 1, "{refusal}");
    says(&refusal, "likewise in 49 more rows: lines 3, 4, 5");
}

#[test]
fn a_numbered_row_is_blank_only_without_values_that_are_read() {
    let file = "No.,Name,Price,Unit\n1.0,Pan,9,piece\n2.0,,,piece\n3.0,,,piece\n";
    gives(file, "only a running number, which are not items: 2", &["Pan|Other||900|0"]);
    says(&Shop::default().import(file.replace("2.0,,,", "2.0,,8,")).unwrap_err(), "file:3");
}

#[test]
fn the_question_about_words_shows_a_rare_wording_behind_many_usual_ones() {
    let usual: String = (1..50).map(|number| format!("S{number},Mug,2,{number} pcs\n")).collect();
    let file = format!("SKU,Name,Price,Stock\n{usual}");
    says(&Shop::default().import(&file).unwrap_err(), "likewise in 48 more rows");
    says(&Shop::default().import(file + "P,Pan,2,6 weeks\n").unwrap_err(), "file:51: Stock is \"6 weeks\"");
}
