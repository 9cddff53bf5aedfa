//! Files that are misread at first, and that the dialogue corrects without losing an item.

use std::fs;

use super::purposes::{command, items};
use crate::{Run, desk::Desk, run};

/// Imports the desk's file with these answers, and checks the items.
#[track_caller]
fn gives(desk: &Desk, answers: &[&str], expected: &[&str]) -> Run {
    let dialogue = desk.terminal(&command("import items"), answers).expect(0);
    assert_eq!(items(&desk.store), expected, "{}", dialogue.out);
    dialogue
}

fn workbook(sheets: &[(&str, &str)]) -> Desk {
    let desk = Desk::with("");
    desk.put_sheets(sheets);
    desk
}

#[test]
fn a_sheet_before_the_one_with_english_headings_is_asked_about() {
    let desk = workbook(&[("Jams", "Sylt,Kronor\nPlum,4\nFig,6"), ("Gifts", "Name,Price\nBox,20")]);
    desk.script(&command("import items")).expect(1).says("--sheet Jams");
    gives(&desk, &["a", "1=title 2=price", "y"], &["Plum 400 0", "Fig 600 0"]);
}

#[test]
fn any_column_of_amounts_is_offered_as_the_price() {
    for heading in ["Wholesale (VAT 19%)", "Ceny netto (VAT 8%)"] {
        let desk = Desk::with(&format!("SKU,Name,{heading},Stock\nA,Bolt,1.75,10\nB,Latch,8.20,5\n"));
        desk.script(&command("import items")).expect(1).says(&format!("--column 'price={heading}'"));
        gives(&desk, &["a", "y"], &["Bolt 175 10", "Latch 820 5"]);
    }
}

#[test]
fn columns_of_different_sheets_can_have_one_meaning() {
    let desk = workbook(&[
        ("Jams", "SKU,Name,Price €,Stock,EAN\nJ,Plum,4,1,4000000000013"),
        ("Jars", "SKU,Name,Prices €,Stock,EAN codes\nG,Jar,2,3,4000000000020"),
    ]);
    desk.script(&command("import items --sheets all --column price=SKU --column price=Stock")).expect(1);
    gives(&desk, &["sheets all", "a", "y"], &["Plum 400 1", "Jar 200 3"]);
    assert!(desk.items().contains("4000000000013") && desk.items().contains("4000000000020"));
}

#[test]
fn titles_that_differ_only_in_their_kind_of_space_are_one_product() {
    let desk = Desk::with("SKU,Name,Size,Price,Stock\nA,Wool\u{a0}sock,M,4,1\nB,Wool sock,L,5,2\n");
    desk.script(&command("import items")).expect(0);
    let product = |number| run(&desk.store, &format!("show {number} -o json")).json().remove(0)["product"].clone();
    assert!(product(1).is_string() && product(1) == product(2));
}

#[test]
fn a_terminal_asks_for_the_encoding() {
    let desk = Desk::with("");
    fs::write(desk.folder.path().join("items"), b"code;description;price\nA;Cr\xe8me;3\n").unwrap();
    gives(&desk, &["a", "2=title", "y"], &["Crème 300 0"]).prints("a) if this text is right (Crème)");
}

#[test]
fn a_column_can_be_the_stock_of_a_location() {
    let desk = Desk::with("SKU,Name,Price,Shop qty,Stockroom qty\nA,Mug,9,2,30\n");
    run(&desk.store, "location add back").expect(0);
    gives(&desk, &["4=quantity:main 5=quantity:back", "y"], &["Mug 900 32"]).prints("2 in stock, 30 at back");
}

#[test]
fn long_titles_and_prices_by_location_cost_no_items() {
    let desk = Desk::with(&format!("Part no,Description,Price\nR,\"Router\n{}\",59\n", "Four ports. ".repeat(100)));
    gives(&desk, &["1=sku 2=title", "a", "y"], &["Router 5900 0"]).prints("--bad-values shorten");
    assert!(desk.items().contains("Four ports."));
    let desk = Desk::with("sku,name,location,stock,price\nT,Tea,North,40,3.50\nT,Tea,Outlet,2,3.00\n");
    gives(&desk, &["locations sum", "a", "y"], &["Tea 350 42"]).prints("--bad-values highest");
}

#[test]
fn the_errors_of_headings_and_of_a_missed_header_offer_their_correction() {
    let desk = Desk::with("SKU,Name,Stock,Price\nTyres,,,\n26,,,\nA,Tyre 26,4,21\nRims,,,\n26,,,\nB,Rim 26,6,45\n");
    gives(&desk, &["a", "y"], &["Tyre 26 2100 4", "Rim 26 4500 6"]);
    gives(&Desk::with("name;price;code\nTea;3.50;T\n;;\n;;SUMME :\n"), &["a", "y"], &["Tea 350 0"]);
    let desk = Desk::with("编号,品名,售价,2027\nA,绿茶,35,新\nB,红茶,30,旧\n");
    gives(&desk, &["1=sku 2=title 3=price", "header 1", "y"], &["绿茶 3500 0", "红茶 3000 0"]);
    let order_form = Desk::with("SKU,Name,Price,QTY,Total amount\nA,Tea,3.5,,0\nB,Jam,3,,0\n");
    gives(&order_form, &["5=none", "y"], &["Tea 350 0", "Jam 300 0"]);
}

#[test]
fn wide_digits_and_grouped_stock_are_read() {
    let desk = Desk::with("SKU,Name,Price,Stock\nA,Desk,\"1,249.00\",\"1,200\"\nB,Pen,１２．５０,３\n");
    gives(&desk, &[], &["Desk 124900 1200", "Pen 1250 3"]);
}

#[test]
fn a_feed_with_an_element_for_each_item_is_refused_at_the_stated_limit() {
    let item = |n| format!("<item><id>{n}</id><title>T</title><price>1.00 EUR</price><tag{n}>x</tag{n}></item>");
    let feed = |count: u32| Desk::with(&format!("<rss>{}</rss>", (0..count).map(item).collect::<String>()));
    feed(400).script(&command("import items")).expect(0).prints("400 added");
    feed(600).script(&command("import items")).expect(1).says("500");
}
