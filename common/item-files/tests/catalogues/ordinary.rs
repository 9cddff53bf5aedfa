//! Ordinary tables with a trap: a column that only looks like the price or the stock, an odd row, variants without a
//! handle.

use item_files::{BlankStock, ChangedItems, Currency, ExportColumns, Faults, For, Options};

use crate::{Shop, formats::SHOPIFY, gives, says};

fn refusal(file: &str) -> Faults {
    Shop::default().try_import(file.as_bytes(), &Options::default()).expect_err(file)
}

/// The answers of each question, with `*` behind a suggested one.
fn answers(file: &str) -> Vec<Vec<String>> {
    let mut first = refusal(file);
    let further = std::mem::take(&mut first.further);
    let answer = |one: &item_files::Remedy| crate::typed(one) + if one.is_suggested { " *" } else { "" };
    [first].iter().chain(&further).map(|question| question.remedies.iter().map(answer).collect()).collect()
}

fn with_columns(columns: &[&str]) -> Options {
    Options { columns: columns.iter().map(|choice| choice.parse().unwrap()).collect(), ..Options::default() }
}

#[track_caller]
fn gives_with(file: &str, options: &Options, rows: &[&str]) -> String {
    let mut shop = Shop::default();
    let notes = shop.import_with(file, options).unwrap();
    assert_eq!(shop.rows(), rows);
    notes
}

#[test]
fn a_lone_sale_price_is_the_price_and_a_tax_code_is_not() {
    let file = "Item name*,Chapter,Sale price,Purchase price,Stock\nPad,4820,120,64,16\nPen,,60,50,6\n";
    gives(file, "skipped, but could be the price: \"Chapter\" (4820)", &["Pad|Other||12000|16", "Pen|Other||6000|6"]);
    let partly = file.replace(",60,", ",,");
    assert_eq!(
        answers(&partly),
        [["--column price=Sale price", "--column price=Chapter", "--column price=Purchase price", "--column price="]]
    );
}

#[test]
fn a_column_is_suggested_only_if_its_name_and_its_values_fit() {
    let asked =
        |name: &str, [one, two]: [&str; 2]| answers(&format!("SKU;Name;Price;{name}\nA;Mug;9;{one}\nB;Pot;8;{two}\n"));
    for name in ["No. in stock", "QTD TOTAL", "Current stock quantity", "Units available"] {
        assert_eq!(asked(name, ["4", "0"]), [[format!("--column quantity={name} *"), "--column quantity=".into()]]);
    }
    for (name, values) in [
        ("Einheit", ["10", "5"]),
        ("Column1", ["", "1250"]),
        ("Inner qty", ["6", "12"]),
        ("Units", ["6", "12"]),
        ("Stock no.", ["70", "12"]),
        ("Number", ["7", "2"]),
        ("Stock total", ["", "3"]),
        ("Stock total", ["0,33", "3"]),
    ] {
        assert_eq!(asked(name, values), [[format!("--column quantity={name}"), "--column quantity=".into()]]);
    }
    let file = "SKU,Name,Price,Einheit\nA,a,9,10\nB,b,9,10\nC,c,9,5\nD,d,9,1\nE,e,9,2\n";
    assert_eq!(refusal(file).remedies[0].examples, ["10", "5", "1"]);
    gives("No.,Name,Price\n1,Mug,9\n2,Pot,8\n", "stock: no column", &["Mug|Other||900|0", "Pot|Other||800|0"]);
}

#[test]
fn units_sold_do_not_say_what_is_on_sale() {
    let file = "SKU,Name,Price,Stock,Vendidos\nA,Cup,9,4,0\nB,Pot,8,2,18\nC,Jug,3,7,1\n";
    gives(file, "", &["Cup|Other|A|900|4", "Pot|Other|B|800|2", "Jug|Other|C|300|7"]);
}

#[test]
fn litres_need_not_be_the_stock() {
    let file = "Name;Menge;Preis\nLimo;0,33;2,00\nSaft;1;3,00\n";
    assert_eq!(answers(file), [["--fractions down", "--bad-rows skip", "--column quantity="]]);
    let options = Options { translates: true, ..with_columns(&["quantity="]) };
    gives_with(file, &options, &["Limo|Other||200|0", "Saft|Other||300|0"]);
}

#[test]
fn an_ambiguous_separator_has_no_default() {
    assert_eq!(answers("SKU;Bestand\nA;1.190\nB;15\n"), [["--decimal point", "--decimal comma"]]);
}

#[test]
fn each_row_gets_the_barcode_that_it_has() {
    let file = "SKU,Name,Price,Stock,UPC,EAN,Strichcode 2\nA,a,1,1,036000291452,,7\nB,b,1,1,,4012345678901,\nC,c,1,1,0,0,\n\
                D,d,1,1,012345678905,0,\nE,e,1,1,042100005264,4006381333931,\n";
    let mut shop = Shop::default();
    let notes = shop.import(file).unwrap();
    let barcodes: Vec<_> = shop.items().into_iter().map(|item| item.profile.barcode.unwrap_or_default()).collect();
    assert_eq!(barcodes.join("|"), "036000291452|4012345678901||012345678905|4006381333931");
    says(&notes, "barcode: \"EAN\" and \"UPC\", for 4 items");
    says(&notes, "rows with a second barcode, which is left out because an item has one: 1 (line 6)");
    says(&notes, "could be the barcode: \"Strichcode 2\" (7)");
}

#[test]
fn every_import_has_its_columns_and_sums() {
    let notes = Shop::default().import("SKU,Name,Price,Stock,Pack\nA,Mug,9.50,40,6\nB,Bowl,1212,1200,1\n").unwrap();
    says(&notes, "price: \"Price\", from €9.50 to €1212.00\nstock: \"Stock\", 1240 units in all\nbarcode: no column");
    says(&Shop::default().import(SHOPIFY).unwrap(), "stock: \"Variant Inventory Qty\", ");
}

#[test]
fn an_empty_stock_is_zero_and_a_trade_price_is_a_question() {
    let file = "SKU,Name,Unit Price,RRP,Stock\nA,Mug,4.10,9.99,3\nB,Pot,5,12,\n";
    assert_eq!(answers(file), [["--column price=RRP", "--column price=Unit Price", "--column price="]]);
    let chosen = with_columns(&["price=Unit Price"]);
    let notes = gives_with(file, &chosen, &["Mug|Other|A|410|3", "Pot|Other|B|500|0"]);
    says(&notes, "warning: new items without a quantity, tracked at 0");
    let unlimited = Options { blank_stock: Some(BlankStock::Untracked), ..chosen };
    gives_with(file, &unlimited, &["Mug|Other|A|410|3", "Pot|Other|B|500|untracked"]);
    let options = Options { blank_stock: Some(BlankStock::Zero), ..with_columns(&["price=RRP"]) };
    assert!(!gives_with(file, &options, &["Mug|Other|A|999|3", "Pot|Other|B|1200|0"]).contains("warning"));
    assert!(!Shop::default().import(file.replace("Unit Price", "Selling price")).unwrap().contains("shop pays"));
}

#[test]
fn unlisted_items_are_off_sale_and_virtual_ones_need_no_shipping() {
    let shopify = "Handle,Title,Variant Price,Variant Requires Shipping,Status\nmug,Mug,1.00,true,unlisted\nbook,Book,9.00,false,active\n";
    let woo = "ID,Type,Name,Regular price,Stock\n1,\"simple, downloadable\",Mug,1,1\n2,\"simple, downloadable, virtual\",Book,9,\n";
    for file in [shopify, woo] {
        let items = Shop::with(file).items();
        assert_eq!(items.iter().map(|item| item.profile.no_shipping).collect::<Vec<_>>(), [false, true]);
    }
    gives(shopify, "does not list in public, not on sale: 1 (line 2)", &["Mug|Other||100|0|off", "Book|Other||900|0"]);
}

#[test]
fn an_export_does_not_revert_a_later_change_unnoticed() {
    let mut shop = Shop::with("SKU,Name,Price,Stock\nA,Mug,9,4\nB,Pot,8,2\n");
    let (columns, mut export) = (ExportColumns::all(Currency::from_code("EUR")), Vec::new());
    columns.write_header(&mut export, For::Spreadsheets);
    shop.items().iter().for_each(|item| columns.write_row(&mut export, For::Spreadsheets, item));
    let edited = String::from_utf8(export).unwrap().replace(",800,", ",850,");
    shop.import("SKU,Price\nA,10\n").unwrap();

    let keep = Options { changed_items: Some(ChangedItems::Keep), ..Options::default() };
    // A row that is left out keeps its SKU, even if another row asks for that.
    shop.import_with(edited.replace(",A,", ",C,").replace(",B,", ",A,"), &keep).unwrap();
    assert_eq!(shop.rows()[0], "Mug|Other|A|1000|4");
    shop.import("item_number,sku,name,price\n2,B,Pot,8\n").unwrap();
    says(&shop.import_with(&edited, &keep).unwrap(), "changed since the export: 1\n  line 2: \"Mug\"");
    assert_eq!(shop.rows(), ["Mug|Other|A|1000|4", "Pot|Other|B|850|2"]);
    says(&shop.import(&edited).unwrap_err(), "file:2: \"Mug\" has changed since the export");
    shop.import_with(&edited, &Options { changed_items: Some(ChangedItems::Overwrite), ..keep }).unwrap();
    assert_eq!(shop.rows(), ["Mug|Other|A|900|4", "Pot|Other|B|850|2"]);
}

#[test]
fn a_separator_at_the_end_of_each_row_is_ignored() {
    let rows = ["Mug|Other|A|890|12", "Pot|Other|B|1450|3"];
    gives("SKU\tName\tPrice\tStock\nA\tMug\t8,90\t12\t\nB\tPot\t14,50\t3\t\n", "", &rows);
    gives("SKU,Name,Price,Stock\nA,Mug,8.90,12,\nB,Pot,14.50,3,\nTotal,,,15\n", "total rows", &rows);
    // These are prices with a decimal comma, and empty stock.
    for file in
        ["SKU,Name,Price,Stock\nA,Mug,8,90,\nB,Pot,€14,50,\n", "SKU,Name,Price,Stock\nA,Mug,8,90,\nB,Pot,14,3\n"]
    {
        says(&refusal(file).lines("file"), "file:2: 5 fields, not 4");
    }
}

#[test]
fn each_field_is_asked_about_once() {
    let file = "REF,Nombre,Seguir el inventario,Disponibles para la venta [Sol],Precio [Sol],En inventario [Sol]\n\
                91,Taza,Y,Y,9.50,2\n92,Bolsa,N,Y,0.50,\n93,Plato,Y,Y,7.50,0\n";
    let suggested = ["price=Precio [Sol]", "quantity=En inventario [Sol]", "tracked=Seguir el inventario"];
    let firsts: Vec<_> = answers(file).into_iter().map(|answers| answers[0].clone()).collect();
    assert_eq!(firsts, suggested.map(|choice| format!("--column {choice} *")));
    let options = Options { translates: true, ..with_columns(&suggested) };
    gives_with(file, &options, &["Taza|Other|91|950|2", "Bolsa|Other|92|50|untracked", "Plato|Other|93|750|0"]);
    let flags = "SKU,Name,Price,Lieferbar availability\nA,Mug,9,no\n";
    gives_with(flags, &with_columns(&["in_stock=Lieferbar availability"]), &["Mug|Other|A|900|0"]);
}

#[test]
fn unknown_statuses_can_be_hidden_and_prices_rounded() {
    let file = "SKU,Name,Price,Status,Stock\nA,Fan,11.8881,Active,4\nB,Iron,14.875,Confirmation Pending,2\nC,Pot,0.994,Active,1\n\
                D,Pan,2,On hold,1\n";
    assert_eq!(answers(file), [&["--round-prices nearest"][..], &["--unknown-status hide", "--column status="]]);
    let options = Options { rounds_prices: true, hides_unknown_status: true, ..Options::default() };
    let rows = ["Fan|Other|A|1189|4", "Iron|Other|B|1488|2|off", "Pot|Other|C|99|1", "Pan|Other|D|200|1|off"];
    let notes = gives_with(file, &options, &rows);
    says(&notes, "warning: prices with more decimals than the currency, rounded: 3");
    says(&notes, "warning: rows with an unknown status, not on sale: 2");
}

#[test]
fn rows_that_repeat_or_leave_out_a_title_are_one_product() {
    let products = |shop: &Shop| {
        shop.items().into_iter().map(|item| item.profile.product.unwrap_or_default()).collect::<Vec<_>>().join("|")
    };
    let repeated = "SKU,Name,Size,Colour,Price,Stock\nA,Tee,S,Red,9,4\nB,Tee,M,Blue,9,1\nC,Mug,L,,5,2\n";
    let rows = ["Tee - Red / S|Other|A|900|4", "Tee - Blue / M|Other|B|900|1", "Mug|Other|C|500|2"];
    gives(repeated, "", &rows);
    let mut shop = Shop::with(repeated);
    shop.import("SKU,Name,Size,Colour,Price,Stock\nA,Tee,S,Red,9,4\n").unwrap();
    assert_eq!((shop.rows(), products(&shop)), (rows.map(Into::into).to_vec(), "Tee|Tee|".to_owned()));

    let linked = "Ruta;Nombre;Nombre de propiedad 1;Valor de propiedad 1;Precio;Stock;SKU\nremera;Remera;Talle;S;12;3;A\n\
                  gorra;Gorra;;;5;1;C\nremera;;Talle;M;14;2;B\n";
    gives(linked, "", &["Remera - S|Other|A|1200|3", "Gorra|Other|C|500|1", "Remera - M|Other|B|1400|2"]);
    assert_eq!(products(&Shop::with(linked)), "remera|gorra|remera");
    gives("Name,Size,Price,Stock\nTee,S,9,4\n,M,9,2\n", "", &["Tee - S|Other||900|4", "Tee - M|Other||900|2"]);
    says(&refusal("SKU,Name,Size,Price,Stock\nA,Mug,,9,4\nB,,M,9,2\n").lines("file"), "file:3: the row has no title");
}

#[test]
fn an_old_excel_workbook_is_read() {
    let workbook = include_bytes!("items.xls");
    gives(workbook, "", &["Café mug|Other|007|950|40", "Bowl|Other|B|1999|0"]);
    says(&Shop::default().import(&workbook[..700]).unwrap_err(), "the workbook cannot be read");
}
