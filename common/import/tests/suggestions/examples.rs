//! The questions about single files.

use http_api::json::ImportPreview;
use import_plan::{Choices, StoreFacts, preview};
use item_files::Encoding;

use crate::containers::{Cell, Container, text, xls, xls_with_code_page};

pub fn read(file: impl AsRef<[u8]>, query: &str) -> ImportPreview {
    let query: Vec<_> =
        query.split('&').filter_map(|pair| pair.split_once('=')).map(|(a, b)| (a.into(), b.into())).collect();
    let store = StoreFacts { currency: Some("EUR".into()), ..StoreFacts::default() };
    preview(file.as_ref(), &Choices::parse(&query).unwrap(), &store, |_| Vec::new())
}

/// The first answer of each question, with `*` behind a suggested one.
pub fn asked(read: &ImportPreview) -> Vec<String> {
    let firsts = read.questions.iter().map(|question| &question.choices[0]);
    firsts
        .map(|first| format!("{}={}{}", first.parameter, first.value, if first.suggested { "*" } else { "" }))
        .collect()
}

pub fn rows(read: &ImportPreview) -> Vec<String> {
    assert_eq!(read.questions, []);
    read.rows.iter().map(|row| format!("{}: {}", row.title, row.detail)).collect()
}

pub fn encoding(label: &str) -> &'static Encoding {
    Encoding::for_label(label.as_bytes()).unwrap()
}

fn priced(titles: &[&str], price: &Cell) -> Vec<Vec<Cell>> {
    [vec![text("Name"), text("Price")]]
        .into_iter()
        .chain(titles.iter().map(|title| vec![text(*title), price.clone()]))
        .collect()
}

#[test]
fn the_right_encoding_is_offered_with_its_text_and_then_counts() {
    for (label, titles) in [
        ("windows-1251", ["Тарелка", "Вилка"]),
        ("windows-1250", ["Łyżka stołowa", "Nóż"]),
        ("shift_jis", ["お茶わん", "はし"]),
    ] {
        let csv = encoding(label).encode(&format!("Name,Price\n{},2\n{},2\n", titles[0], titles[1])).0.into_owned();
        for file in [csv, xls(&priced(&titles, &Cell::Number(2.0)), Some(encoding(label)))] {
            let question = &read(&file, "").questions[0];
            let offer = question.choices.iter().find(|choice| choice.value == label).unwrap();
            assert!(titles[0].starts_with(&offer.examples[0]), "{question:?}");
            assert!(question.choices.iter().all(|choice| !choice.suggested), "{question:?}");
            assert_eq!(read(&file, &format!("encoding={label}")).rows[0].title, titles[0]);
        }
    }
}

#[test]
fn an_old_workbook_is_read_in_its_code_page_and_otherwise_raises_the_question() {
    for (label, code_page, title) in [("windows-1252", 1252, "Café"), ("windows-1251", 1251, "Вилка")] {
        let table = priced(&[title], &Cell::Number(2.0));
        assert_eq!(read(xls_with_code_page(&table, encoding(label), code_page), "").rows[0].title, title);
        let script = read(xls(&table, Some(encoding(label))), "");
        assert!(script.rows.is_empty() && script.errors[0].detail.contains("which encoding"), "{script:?}");
    }
    let ascii = xls(&priced(&["Mug"], &Cell::Number(2.0)), Some(encoding("windows-1252")));
    assert_eq!(read(ascii, "").rows[0].title, "Mug");
}

#[test]
fn the_question_about_an_encoding_names_and_shows_the_first_line_that_is_not_utf8() {
    let feed = "<?xml version='1.0' encoding='ISO-8859-1'?>\n<rss><item><title>Mug</title><price>2.00 EUR</price></item>\n\
                <item><title>Crème</title><price>2.00 EUR</price></item></rss>";
    let csv = "Name,Price\nMug,2\nCrème,2\nBrûlée,2\n";
    for text in [csv, &csv.replace('\n', "\r\n"), &csv.replace('\n', "\r"), feed] {
        let file = encoding("windows-1252").encode(text).0;
        let script = read(&*file, "");
        assert_eq!((script.rows.len(), script.errors[0].line), (0, 3), "{text}");
        let offer = &read(&*file, "").questions[0].choices[0];
        assert!(offer.value == "windows-1252" && offer.examples == ["Crème"] && !offer.suggested, "{offer:?}");
        assert_eq!(read(&*file, "encoding=windows-1252").rows[1].title, "Crème");
    }
}

#[test]
fn utf16_without_a_byte_order_mark_needs_its_name() {
    let file = Vec::from_iter("Name,Price\nCrème,2\n".encode_utf16().flat_map(u16::to_le_bytes));
    assert!(asked(&read(&*file, ""))[0].starts_with("encoding=utf-16le"));
    assert_eq!(read(&*file, "encoding=utf-16le").rows[0].title, "Crème");
}

#[test]
fn a_formula_needs_its_result_and_may_give_zero() {
    for container in [Container::Xlsx, Container::Xls, Container::Ods] {
        let mut table = priced(&["Mug", "Pot"], &Cell::Formula(None));
        let refusal = read(container.write(&table, 1), "");
        assert!(refusal.errors[0].detail.contains("B2 (Price) has a formula"), "{container:?}: {refusal:?}");
        (table[1][1], table[2][1]) = (Cell::Formula(Some(0.0)), Cell::Formula(Some(2.0)));
        assert_eq!(
            rows(&read(container.write(&table, 1), "")),
            ["Mug: €0.00, 0 in stock, not on sale", "Pot: €2.00, 0 in stock"]
        );
    }
}

#[test]
fn a_binary_file_is_offered_no_encoding() {
    for (file, why) in [
        (&b"\x09\x04\x06\0\0\0\x10\0\0\0Name\xF0"[..], "an old Excel format: save it as .xlsx"),
        (b"\x89PNG\0\x01\xFF", "neither text"),
    ] {
        for query in ["", "encoding=windows-1252"].iter().take(if why.contains("Excel") { 2 } else { 1 }) {
            let refusal = read(file, query);
            assert!(refusal.errors[0].detail.contains(why) && refusal.choices.is_empty(), "{refusal:?}");
        }
    }
}

#[test]
fn a_price_of_zero_is_free_only_on_request() {
    let file = "Name,Price,Stock\nValve,0,7\n";
    for query in ["", "zero_price=missing"] {
        assert_eq!(rows(&read(file, query)), ["Valve: €0.00, 7 in stock, not on sale"]);
    }
    assert_eq!(read(file, "").alternatives[0].value, "free");
    for free in [read(file, "zero_price=free"), read("item_number,title,topic,cost,quantity\n1,Valve,t,0,7\n", "")] {
        assert_eq!(rows(&free), ["Valve: €0.00, 7 in stock"]);
    }
    let in_minor_units = read(file.replace("Price", "Cents"), "column=cost=Cents");
    assert_eq!(rows(&in_minor_units), ["Valve: €0.00, 7 in stock, not on sale"]);
    assert_eq!(asked(&read("Name,Price,Stock,Published\nValve,0,7,no\n", "")), [""; 0]);
}

#[test]
fn only_words_that_all_prices_share_and_that_add_nothing_need_no_answer() {
    let file = |[first, second]: [&str; 2]| format!("Name;Price\nJug;€3,25 {first}\nPan;1.250,00 € {second}\n");
    for words in ["incl. btw", "inkl. 19% MwSt.", "TTC", "(IVA incluido)", "each", "/ Stück"] {
        assert_eq!(
            rows(&read(file([words; 2]), "")),
            ["Jug: €3.25, 0 in stock", "Pan: €1250.00, 0 in stock"],
            "{words}"
        );
    }
    for words in [
        ["excl. btw"; 2],
        ["+ VAT"; 2],
        ["HT"; 2],
        ["IVA no incluido"; 2],
        ["per kg"; 2],
        ["per 6 pc"; 2],
        ["/ 100 Stk inkl. 19% MwSt"; 2],
        ["incl. btw", ""],
    ] {
        assert_eq!(asked(&read(file(words), "")), ["price_words=ignore"], "{words:?}");
        assert_eq!(rows(&read(file(words), "price_words=ignore"))[0], "Jug: €3.25, 0 in stock");
    }
    let refusal = read("Name;Price\nJug;3,25 USD each\n", "price_words=ignore");
    assert!(refusal.errors[0].detail.contains("another currency"), "{refusal:?}");
}

#[test]
fn the_count_of_an_offer_is_no_price() {
    for offer in ["3 for 10.00", "6 x 1.50", "12 euro 50"] {
        let file = format!("Name,Price\nJug,20 plus 19 % VAT\nPan,{offer}\n");
        assert_eq!(
            rows(&read(file, "price_words=ignore&bad_values=clear")),
            ["Jug: €20.00, 0 in stock", "Pan: €0.00, 0 in stock, not on sale"],
            "{offer}"
        );
    }
}

#[test]
fn an_upper_bound_is_no_stock_and_its_row_can_come_in_without_one() {
    let file = "Name,Price,Stock\nJug,2,> 10\nPan,2,20+\nPot,2,6 pcs\nLid,2,< 5\nCup,on request,1\n";
    assert_eq!(asked(&read(file, "")), ["stock_words=ignore", "bad_values=clear", "bad_values=clear"]);
    assert_eq!(
        rows(&read(file, "stock_words=ignore&bad_values=clear")),
        [
            "Jug: €2.00, 10 in stock",
            "Pan: €2.00, 20 in stock",
            "Pot: €2.00, 6 in stock",
            "Lid: €2.00, 0 in stock",
            "Cup: €0.00, 1 in stock, not on sale"
        ]
    );
    let at_two_places = "SKU,Name,Price,Stock,Location\nA,Jug,2,3,North\nA,Jug,2,few,South\n";
    assert_eq!(read(at_two_places, "locations=sum&bad_values=clear").choices[0].parameter, "bad_rows");
}

#[test]
fn a_former_price_a_tax_rate_and_a_column_without_any_yes_raise_no_question() {
    assert_eq!(rows(&read("Name,Price,Satz\nJug,2,19% MwSt\n", "")), ["Jug: €2.00, 0 in stock"]);
    let file = "Nombre,Precio de venta,Comparar al precio,Cantidad real,Se alquila\nTambor,30.00,35.00,4,False\nArpa,90.00,,1,False\n";
    assert_eq!(rows(&read(file, "")), ["Tambor: €30.00, 4 in stock", "Arpa: €90.00, 1 in stock"]);
}
