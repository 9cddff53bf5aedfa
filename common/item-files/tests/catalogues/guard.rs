//! No spreadsheet finds a formula in a guarded file, and an import restores every text.

use catalog_model::v2::{Cursor, Profile};
use item_files::{CountSheet, CsvRow, Currency, ExportColumns, For, StoredItem};
use money::Decimal;
use proptest::{prelude::*, sample::select, test_runner::RngSeed};

use crate::{Shop, says};

pub const READERS: [For; 3] = [For::Anyone, For::Programs, For::Spreadsheets];
const TEXT: &str = "[-=+@＝'\",; \t\r\n\u{200b}a1]{1,12}|[;,\n1]{8,14}|\\PC{1,6}";

pub fn export(items: &[StoredItem], reader: For, prices: Option<Decimal>) -> String {
    let mut columns = ExportColumns::new(Currency::from_code("EUR")).with_prices(prices);
    let mut file = Vec::new();
    items.iter().for_each(|item| columns.include(item));
    columns.write_header(&mut file, reader);
    items.iter().for_each(|item| columns.write_row(&mut file, reader, item));
    String::from_utf8(file).unwrap()
}

fn titled(title: &str) -> StoredItem {
    StoredItem { item_number: 1, title: title.into(), topic: "t".into(), cost: 5, ..StoredItem::default() }
}

/// An item that has `text` in every field that takes one.
fn made_of(text: &str) -> StoredItem {
    let mut profile = Profile::default();
    profile.sku = Some(text.into());
    profile.barcode = Some(text.into());
    profile.product = Some(text.into());
    profile.source_id = Some(text.into());
    profile.options = vec![(text.into(), text.into())];
    profile.attributes = vec![(text.into(), text.into())];
    StoredItem { topic: text.into(), profile, ..titled(text) }
}

/// Whether a spreadsheet finds a formula if it splits `file` at any usual separator. Only a split at the file's `own`
/// separator respects the quotes.
fn has_formula(file: &str, own: char) -> bool {
    let has_sign = |text: &str| text.trim_start().starts_with(['=', '+', '-', '@', '＝']);
    let is_formula = |piece: &str| has_sign(piece.trim_start_matches(['"', ' ']));
    let mut is_quoted = false;
    let mut cells = file.split(|c| {
        is_quoted ^= c == '"';
        !is_quoted && [own, '\r', '\n'].contains(&c)
    });
    let mut others = [',', ';', '\t'].into_iter().filter(|other| *other != own);
    cells.any(|cell| has_sign(cell.strip_prefix('"').unwrap_or(cell)))
        || others.any(|other| file.split([other, '\r', '\n']).any(is_formula))
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default()
    })]

    #[test]
    fn any_text_survives_a_guarded_export_and_is_no_formula_in_it(
        text in TEXT,
        reader in select(&[For::Anyone, For::Spreadsheets]),
        prices in select(&[None, Some(Decimal::Point), Some(Decimal::Comma)]),
    ) {
        let items = [made_of(&text)];
        let file = export(&items, reader, prices);
        prop_assert!(!has_formula(&file, if prices == Some(Decimal::Comma) { ';' } else { ',' }), "{file}");
        prop_assert_eq!(Shop::with(&file).items(), items, "{}", file);
    }

    #[test]
    fn no_text_is_a_formula_in_a_report_or_a_count_sheet(text in TEXT) {
        let mut file = CsvRow::default().text(&*text).text(&*text).finish("\r\n");
        CountSheet { location: "main".into(), revision: Cursor::START }.write_row(&mut file, For::Anyone, &made_of(&text));
        let file = String::from_utf8(file).unwrap();
        prop_assert!(!has_formula(&file, ','), "{file}");
    }
}

#[test]
fn only_a_file_that_needs_the_mark_has_it() {
    let rows = |title, reader| export(&[titled(title)], reader, None).replace("item_number,title,topic,cost,", "");
    assert_eq!(
        rows("Cup, -10%", For::Anyone),
        "quantity,currency,exported_state\n1,\"Cup, -10%\",t,5,0,EUR,s4168fed30f21\n"
    );
    let guarded = rows("Cup;=2+2;'=blue", For::Anyone);
    let start = "quantity,currency,exported_state,formula_guard\n1,\"Cup;'=2+2;''=blue\",t,5,0,EUR,s";
    assert!(guarded.starts_with(start) && guarded.ends_with(",true\n"), "{guarded}");
    assert_eq!(rows("=Cup;=2+2", For::Programs), "quantity,currency\n1,\"=Cup;=2+2\",t,5,0,EUR\n");
}

#[test]
fn a_file_without_the_mark_keeps_the_apostrophes_inside_its_texts() {
    let file = "item_number,title,topic,cost,quantity,sku\n1,\"'=Cup;'=2\",t,5,0,A;'-1\n";
    let item = Shop::with(file).items().remove(0);
    assert_eq!((&*item.title, item.profile.sku.as_deref()), ("=Cup;'=2", Some("A;'-1")));

    let mut shop = Shop::default();
    let notes = shop.import(file.replacen("sku\n", "sku,Formula guard\n", 1).replace("-1\n", "-1,TRUE\n")).unwrap();
    assert!(!notes.contains("skipped"), "{notes}");
    assert_eq!(shop.items()[0].title, "=Cup;=2");
}

#[test]
fn a_count_sheet_with_a_guarded_sku_counts_its_item() {
    let item = made_of("A;=1");
    let mut shop = Shop::with(export(std::slice::from_ref(&item), For::Anyone, None));
    let sheet = CountSheet { location: "main".into(), revision: Cursor::START };
    let mut file = Vec::new();
    sheet.write_header(&mut file, For::Anyone);
    sheet.write_row(&mut file, For::Anyone, &item);
    let file = String::from_utf8(file).unwrap();
    says(&file, "1,\"A;'=1\",");
    says(&shop.import(&file).unwrap(), "unknown []");
    assert_eq!(shop.items(), [item]);
}

#[test]
fn numbers_are_never_guarded() {
    let row = CsvRow::default().text("back door;=1+1;thanks").text(" @a").text(None).text("-2").number(-2);
    assert_eq!(row.finish("\r\n"), b"\"back door;'=1+1;thanks\",\"' @a\",,\"'-2\",-2\r\n");
}
