//! A preview shows how a file is read, and a person can correct its columns, sheets, header and headings.

use http_api::json::ImportPreview;
use serde_json::Value;

use crate::{
    containers::{Cell, Container, text, xls_with_recalc_id, xlsx_of},
    examples::{asked, encoding, read, rows},
};

/// A table with `|` between its cells.
fn cells(table: &str) -> Vec<Vec<Cell>> {
    let cell = |value: &str| match value.parse() {
        _ if value.is_empty() => Cell::Empty,
        Ok(number) if value.len() < 8 => Cell::Number(number),
        _ => text(value),
    };
    table.lines().map(|line| line.split('|').map(cell).collect()).collect()
}

/// The table in each container, and as text with other separators, line ends, decimals and encodings, each with the
/// parameters that it needs.
fn spellings(table: &str) -> Vec<(Vec<u8>, &'static str)> {
    let semicolons = table.replace('|', ";").replace('.', ",").replace('\n', "\r\n");
    let wide = format!("\u{feff}{}", table.replace('|', "\t")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    let quoted = format!("\u{feff}\"{}\"\n\n", table.replace('|', "\",\"").replace('\n', "\"\n\""));
    let mut files = Vec::from(Container::ALL.map(|container| (container.write(&cells(table), 0), "")));
    files.extend([(wide, ""), (quoted.into(), "")]);
    files.push((encoding("windows-1252").encode(&semicolons).0.into_owned(), "&encoding=windows-1252"));
    files
}

fn in_all_spellings(table: &str, query: &str, check: impl Fn(ImportPreview)) {
    for (file, more) in spellings(table) {
        println!("{}", String::from_utf8_lossy(&file[..file.len().min(60)]).escape_debug());
        check(read(file, &format!("{query}{more}")));
    }
}

fn items(read: &ImportPreview, field: &str) -> Vec<String> {
    let body: Value = serde_json::from_str(read.requests[0].body.get()).unwrap();
    body["items"].as_array().unwrap().iter().map(|item| item[field].as_str().unwrap_or("-").to_owned()).collect()
}

#[track_caller]
fn warns(read: &ImportPreview, words: &str) {
    assert!(read.warnings.iter().any(|warning| warning.contains(words)), "{words:?}: {:?}", read.warnings);
}

fn needs_review(file: impl AsRef<[u8]>, query: &str) -> bool {
    read(file, query).reading.unwrap().needs_review
}

#[test]
fn only_a_table_with_other_columns_or_sheets_needs_a_review() {
    let usual = "SKU,Name,Price,Stock,Colour,Notes\nA,Mug,2,3,red,\n";
    assert!(!needs_review(usual, "") && !needs_review(usual, "column=price=Price"));
    assert!(needs_review(usual, "column=title=Colour") && needs_review(usual.replace("red,", "red,new"), ""));
    assert!(needs_review("Nombre,Precio\nTaza,2\n", ""));
    assert!(!needs_review("Handle,Title,Option1 Value,Variant SKU,Variant Price,Notes\nmug,Mug,,A,2,new\n", ""));
    assert!(!needs_review("SKU,Stock,Location\nA,1,North\nA,2,South\n", ""));
    assert!(!needs_review("item_number,sku,label,expected,on_shelf:main\n1,A,Mug,2,3\n", ""));
    let book = xlsx_of(&[("Items", cells("Name|Price\nMug|2")), ("Notes", cells("Call the potter"))]);
    assert!(needs_review(&book, "") && !needs_review(&book, "sheet=Items"));
}

#[test]
fn any_column_can_have_any_meaning_or_none() {
    let table = "Name|Size|Description|Stock|Price\n1|2|3|4|5\n11|12|13|14|15";
    for position in 1..=5 {
        let key = if position == 1 { 2 } else { 1 };
        for meaning in ["title", "sku", "price", "quantity", "topic", "barcode", "option:Length", "attribute:note"] {
            let title = if meaning == "title" { String::new() } else { format!("&column=title={key}") };
            let query = format!("header_row=1{title}&column=none={position}&column={meaning}={position}");
            let query = format!("{query}&column=source_id={key}");
            assert_eq!(read(table.replace('|', ","), &query).columns[position - 1].meanings, [meaning], "{query}");
        }
    }
    let table = "Name|Price|Left\nCafé|2.5|7";
    in_all_spellings(table, "", |read| {
        let column = &read.columns[2];
        assert_eq!((&*column.key, &column.examples[..], column.meanings.len()), ("Left", &["7".to_owned()][..], 0));
        assert_eq!(asked(&read), ["column=quantity=Left"]);
    });
    in_all_spellings(table, "column=none=3", |read| assert_eq!(rows(&read), ["Café: €2.50, 0 in stock"]));
}

#[test]
fn a_category_is_not_taken_for_the_title() {
    let table =
        "ID|Artículo|Price|ITEM\n1|Sierra fina|9|TALLER\n2|Lima|3|TALLER\n3|Maceta azul|4|JARDÍN\n4|Pala|6|JARDÍN";
    in_all_spellings(table, "", |read| assert_eq!(asked(&read), ["column=title=Artículo"]));
    in_all_spellings(table, "column=title=Artículo&column=topic=ITEM", |read| {
        assert_eq!((&*items(&read, "title")[0], &*items(&read, "topic")[3]), ("Sierra fina", "JARDÍN"));
    });
    warns(&read(table.replace("Artículo", "Text").replace('|', ","), ""), "most of its values repeat");
    // Codes are no rivals, so this table imports as it always has.
    assert_eq!(read("ID,Name,Item,Price\n1,Mug,M-1,2\n2,Mug,M-2,2\n", "").added, 2);
}

#[test]
fn repeated_titles_under_the_more_usual_name_and_row_numbers_are_asked_about() {
    let editions = "SKU,Title,Name,Price\nA,Dune,Frank Herbert,9\nB,Dune,F. Herbert,9\n";
    assert_eq!(items(&read(editions, "column=title=Title"), "title"), ["Dune", "Dune"]);
    assert_eq!(asked(&read(editions, "")), ["column=title=Name"]);
    in_all_spellings("Item|Artículo|Price\n1|Sierra fina|9\n2|Lima|3", "", |read| {
        assert_eq!(asked(&read)[0], "column=title=Artículo");
    });
    let untitled = read("SKU,Title,Artículo,Stock\nA,,Lima,3\n", "");
    assert!(untitled.errors.iter().all(|error| !error.detail.contains("may be the title")), "{untitled:?}");
}

#[test]
fn a_sheet_with_fewer_or_other_headings_is_not_left_out_silently() {
    let book = xlsx_of(&[
        ("Jam", cells("Name|Price|Stock|Notes|Shelf|Supplier\nPlum|3|4|new|top|Farm")),
        ("Jars", cells("Name|Price|Stock\nTall jar|8|2")),
        ("Lids", cells("Title|Price\nTin lid|1")),
        ("Notes", cells("Call|the farm\nOrder|lids")),
    ]);
    assert!(read(&book, "").errors[0].detail.contains("(1 in \"Jars\")"));
    warns(&read(&book, "sheets=all"), "\"Lids\"");
    assert_eq!(items(&read(&book, "sheets=all"), "title"), ["Plum", "Tall jar"]);
    assert!(read(&book, "sheet=Jam").warnings.iter().all(|warning| !warning.contains("sheet")));
}

#[test]
fn a_sheet_takes_neither_its_currency_nor_a_product_from_another() {
    let book = |first: &str, second: &str| xlsx_of(&[("A", cells(first)), ("B", cells(second))]);
    for heading in ["Price (EUR)", "Price"] {
        let mixed = read(book(&format!("Name|{heading}\nMug|2"), "Name|Price (USD)\nPot|3"), "sheets=all");
        assert!(mixed.errors[0].detail.contains("currency may differ"), "{mixed:?}");
    }
    assert_eq!(read(book("Name|Price (EUR)\nMug|2", "Name|PRICE EUR\nPot|3"), "sheets=all").added, 2);
    let untitled = read(book("Name|Size|Price\nMug|S|2\n|M|3", "Name|Size|Price\n|L|9"), "sheets=all");
    assert_eq!((untitled.errors[0].sheet.as_deref(), untitled.error_count), (Some("B"), 1));
}

#[test]
fn a_barcode_of_letters_stays_a_barcode() {
    let barcodes =
        |rows: &str, query| items(&read(format!("SKU,Name,Barcode,Stock,Location\n{rows}"), query), "barcode");
    let mixed = "A,Mug,MUG-RED,1,North\nA,Mug,MUG-RED,2,South\nB,Pot,4000000000013,1,North\nC,Pan,n/a,1,North\n";
    assert_eq!(barcodes(mixed, "locations=sum"), ["MUG-RED", "4000000000013", "-"]);
    assert_eq!(barcodes("A,Mug,MUG RED,1,\nB,Pot,POT BLUE,1,\n", ""), ["MUG RED", "POT BLUE"]);
    assert_eq!(barcodes("A,Mug,none,1,\nB,Pot,none,1,\n", ""), ["-", "-"]);
}

fn sheets() -> Vec<u8> {
    xlsx_of(&[
        ("Jam", cells("Name|Price|Stock\nPlum|3.5|4\nFig|3|6\nTotal||10")),
        ("Notes", cells("Order lids")),
        ("Jars", cells("Autumn list\nSTOCK|name|Price|Brand\n2|Tall jar|8|Glassworks\n1|Wide jar|ask")),
        ("Lids", cells("Name|Price\nTin lid|1.5")),
    ])
}

#[test]
fn similar_sheets_are_asked_about_and_errors_name_their_sheet() {
    assert_eq!(asked(&read(sheets(), ""))[0], "sheets=all");
    let script = read(sheets(), "");
    assert!(script.errors[0].detail.contains("(3 in \"Jars\", \"Lids\")"));
    let listed = script.reading.unwrap().sheets.into_iter().map(|sheet| (sheet.rows, sheet.read, sheet.alike));
    assert_eq!(listed.collect::<Vec<_>>(), [(4, true, true), (1, false, false), (4, false, true), (2, false, true)]);
    assert_eq!(rows(&read(sheets(), "sheet=Jam")).len(), 2);

    let error = &read(sheets(), "sheets=all").errors[0];
    assert_eq!((error.sheet.as_deref(), error.line), (Some("Jars"), 4));
    let all = read(sheets(), "sheets=all&bad_rows=skip&column=topic=Sheet name");
    assert_eq!(
        rows(&all)[1..],
        ["Fig: €3.00, 6 in stock", "Tall jar: €8.00, 2 in stock", "Tin lid: €1.50, 0 in stock"]
    );
    assert_eq!(items(&all, "topic"), ["Jam", "Jam", "Jars", "Lids"]);
    assert_eq!((&all.requests[0].lines, &all.requests[0].sheets), (&vec![2, 3, 3, 2], &items(&all, "topic")));
    assert!(all.skipped_rows.as_ref().unwrap().trim_end().ends_with(",Jars"), "{:?}", all.skipped_rows);
    for words in
        ["line 4 of the sheet \"Jars\"", "columns differ: \"Notes\"", "\"Lids\" have no values under \"Stock\""]
    {
        warns(&all, words);
    }
    let twice = xlsx_of(&["A", "B"].map(|name| (name, cells("Name|Price\nMug|2"))));
    assert!(read(twice, "sheets=all").errors[0].detail.contains("first on line 2 of the sheet \"A\""));
}

#[test]
fn a_line_number_marks_no_item_of_another_sheet() {
    let book =
        xlsx_of(&[("A", cells("Name|Stock\n|units\nMug|2")), ("B", cells("Name|Stock\nPot|3\n|units\nPans\nWok|1"))]);
    assert_eq!(items(&read(&book, "sheets=all&heading_rows=2"), "title"), ["Mug", "Pot", "Pans", "Wok"]);
    assert_eq!(items(&read(&book, "sheets=all&heading_rows=2&heading_rows=B!4"), "title"), ["Mug", "Pot", "Wok"]);
    assert!(read(&book, "heading_rows=B!4").errors[0].detail.contains("not read"));
    warns(&read(&book, "sheet=A&heading_rows=2-3"), "although they have numbers");
}

#[test]
fn stock_under_a_period_can_be_the_stock() {
    let table = "Summary|\nParticulars|1-May-2026 to 31-May-2026\n|Closing\n|Quantity\nRed wool|20\nGrey wool|7.5\nGrand Total|27.5";
    let answers = "header_row=2&column=title=1&column=quantity=2";
    in_all_spellings(table, answers, |read| assert_eq!(asked(&read), ["heading_rows=3,4", "fractions=down"]));
    in_all_spellings(table, &format!("{answers}&heading_rows=3-4&fractions=down"), |read| {
        assert_eq!(
            rows(&read),
            ["Red wool: €0.00, 20 in stock, not on sale", "Grey wool: €0.00, 7 in stock, not on sale"]
        );
    });
}

#[test]
fn a_kit_in_another_notation_is_refused_and_a_skipped_field_is_warned_of() {
    let table = |parts: &str| format!("sku|name|price|stock|parts\nSIX|Pack|9||{parts}\nALE2|Can|1|10|");
    for parts in ["ALE2 x 6", "ALE2*6", "ALE2 (6)", "6 ALE2", "ALE2×6"] {
        in_all_spellings(&table(parts), "", |read| {
            assert!(read.errors[0].detail.starts_with(&format!("parts is \"{parts}\"")), "{read:?}");
        });
    }
    assert_eq!(rows(&read(table("6 x ALE2").replace('|', ","), ""))[1], "Pack: €9.00, a kit of 6 x ALE2, SKU \"SIX\"");
    assert_eq!(read(table("SIX 20").replace('|', ","), "").added, 2);
    let puzzle = table("500 pieces").replace('|', ",");
    warns(&read(&puzzle, ""), "\"parts\" is skipped");
    assert!(read(&puzzle, "column=parts=").warnings.iter().all(|warning| !warning.contains("parts")));
    warns(&read("Title,Name,Price\nMug,Becher,2\n", ""), "\"Name\" is skipped");
    warns(&read("Name,Price,Cost\nMug,2,1\n", ""), "as what the shop pays");
    warns(
        &read("item_number,title,topic,cost,quantity,sale_price\n1,Mug,t,200,1,1\n", ""),
        "\"sale_price\" is skipped",
    );
}

#[test]
fn a_column_whose_values_repeat_is_not_guessed_to_be_the_sku() {
    let table = "artnr1|Bezeichnung|ArtNr|Preis\n7-1|Knopf grün|7|2.5\n7-2|Knopf blau|7|2.5\n8-1|Öse|NULL|1.2";
    in_all_spellings(table, "", |read| {
        assert!(!read.meanings.contains_key("sku") && read.errors[0].detail.contains("values repeat"), "{read:?}");
        assert_eq!(asked(&read)[0], "column=sku=artnr1");
    });
    in_all_spellings(table, "headers=translated&column=sku=artnr1&column=none=ArtNr", |read| {
        assert_eq!(items(&read, "sku"), ["7-1", "7-2", "8-1"]);
    });
    let beside_ids = read("ID,Name,Code,Price\n1,Red,7,2\n2,Blue,7,2\n3,Grey,7,2\n", "");
    warns(&beside_ids, "\"Code\" is not the SKU");
    assert_eq!(items(&beside_ids, "sku"), ["1", "2", "3"]);
    assert_eq!(read("Code,Name,Price,Stock,Location\nA,Mug,2,1,North\nA,Mug,2,2,South\n", "locations=sum").added, 1);
}

#[test]
fn one_answer_says_that_rows_are_headings() {
    let table = "SKU|Name|Stock|Price\n||units|retail\nTöpfe|||\nA|Wok|3|5\nB|Pan|4|6\nGarden|||\nC|Hoe|1|2";
    in_all_spellings(table, "", |read| assert_eq!(asked(&read), ["heading_rows=2,groups"]));
    in_all_spellings(table, "heading_rows=2,groups&column=topic=Group heading", |read| {
        assert_eq!(rows(&read)[2], "Hoe: €2.00, 1 in stock, SKU \"C\"");
        assert_eq!(items(&read, "topic"), ["Töpfe", "Töpfe", "Garden"]);
        let roles: Vec<_> = read.reading.unwrap().rows.into_iter().map(|row| row.role).collect();
        assert_eq!(roles, ["header", "heading", "heading", "item", "item", "heading", "item"]);
    });
    let groups = "Name,Price\nKitchen,\nWok,3\nGarden,\nHoe,1\n";
    assert_eq!(asked(&read(groups, "")), ["heading_rows=groups"]);
    assert_eq!(read(groups, "heading_rows=none").added, 4);
    let shifted = read(groups.replace("Wok,3", "Wok,3,50"), "heading_rows=groups&column=topic=Group heading");
    assert_eq!(shifted.errors[0].line, 3);
}

#[test]
fn identical_rows_can_be_one_item_and_a_remark_is_no_barcode() {
    let table = "EAN|Name|Price\n4000000000013|Soap|2\n4000000000013|Soap|2\nsin código|Sponge|4\nsin código|Towel|6";
    in_all_spellings(table, "", |read| assert_eq!(asked(&read), ["identical_rows=once"]));
    in_all_spellings(table, "identical_rows=once", |read| {
        assert_eq!(items(&read, "barcode"), ["4000000000013", "-", "-"]);
    });
    assert_eq!(items(&read("SKU,Name,Barcode\nA,Mug,MUG\nB,Pot,POT2\n", ""), "barcode"), ["MUG", "POT2"]);
}

#[test]
fn all_rows_get_in_without_a_header_or_without_their_titles() {
    let table = "4000000000013|Scie légère|S-1|12.5\n4000000000020|Mallet|M-2|9.9";
    in_all_spellings(table, "", |read| {
        assert_eq!((read.reading.unwrap().header_row, &*read.columns[1].examples[0]), (None, "Scie légère"));
    });
    let answers = "header_row=none&column=barcode=1&column=title=2&column=sku=3&column=price=4";
    in_all_spellings(table, answers, |read| assert_eq!(items(&read, "sku"), ["S-1", "M-2"]));

    let table = "Maison|Huile|Format|Prix\nMoulin A|Olive|Bidon|10\n||Carton|55\nMoulin B|Noix|Bidon|8\n||Carton|55";
    let answers = "column=title=Huile&column=price=Prix&identical_rows=once";
    in_all_spellings(table, answers, |read| assert!(read.errors[0].detail.contains("the meaning option"), "{read:?}"));
    in_all_spellings(table, &format!("{answers}&column=option:Format=Format"), |read| {
        assert_eq!(items(&read, "title"), ["Olive - Bidon", "Olive - Carton", "Noix - Bidon", "Noix - Carton"]);
    });
}

#[test]
fn a_recalculation_record_is_no_proof_of_results() {
    let table = |result| [vec![text("Name"), text("Price")], vec![text("Mug"), Cell::Formula(result)]];
    let refusal = read(xls_with_recalc_id(&table(None)), "");
    assert!(refusal.errors[0].detail.contains("B2 (Price) has a formula"), "{refusal:?}");
    assert_eq!(rows(&read(xls_with_recalc_id(&table(Some(2.0))), "")), ["Mug: €2.00, 0 in stock"]);
}

#[test]
fn a_question_says_whether_columns_lack_their_meanings() {
    for (file, lacks_meanings) in
        [("Kod,Vara\nA1,Mug\n", true), ("SKU,Vara\nA1,Mug\n", true), ("Name,Price\nMug,ask\n", false)]
    {
        let flags: Vec<_> = read(file, "").questions.iter().map(|question| question.lacks_meanings).collect();
        assert_eq!(flags, [lacks_meanings], "{file}");
    }
}
