//! Typed cells, and workbooks that claim much memory.

use std::io::{Cursor, Write};

use zip::{ZipWriter, write::SimpleFileOptions};

use crate::{Shop, says};

fn archive(parts: &[(&str, &str)]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in parts {
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(text.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn ods(price: &str, repeats: u32) -> Vec<u8> {
    let [sku, name, title, a] = ["SKU", "Name", "Price", "A"]
        .map(|text| format!("<table:table-cell office:value-type='string'><text:p>{text}</text:p></table:table-cell>"));
    let content = format!(
        "<office:document-content><table:table table:name='s'><table:table-row>{sku}{name}{title}</table:table-row>\
         <table:table-row table:number-rows-repeated='{repeats}'>{a}{a}<table:table-cell {price} \
         table:number-columns-repeated='{repeats}'/></table:table-row></table:table></office:document-content>"
    );
    archive(&[
        ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
        ("META-INF/manifest.xml", "<m/>"),
        ("content.xml", &content),
    ])
}

fn xlsx(price: &str, strings: u64) -> Vec<u8> {
    xlsx_with(&format!("<c><v>{price}</v></c>"), &format!("<sst uniqueCount='{strings}'></sst>"))
}

/// `cells` begin in the column of the price.
fn xlsx_with(cells: &str, strings: &str) -> Vec<u8> {
    const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let link = |kind, to| {
        format!("<Relationships><Relationship Id='r1' Type='{TYPES}/{kind}' Target='{to}'/></Relationships>")
    };
    let [sku, name, title, a] = ["SKU", "Name", "Price", "A"].map(|text| format!("<c t='str'><v>{text}</v></c>"));
    let rows = format!("<row r='2'>{sku}{name}{title}<c t='str'><v>Notes</v></c></row><row r='3'>{a}{a}{cells}</row>");
    archive(&[
        ("[Content_Types].xml", "<Types/>"),
        ("_rels/.rels", &link("officeDocument", "xl/workbook.xml")),
        ("xl/_rels/workbook.xml.rels", &link("worksheet", "worksheets/s.xml")),
        ("xl/workbook.xml", "<workbook><sheets><sheet name='s' r:id='r1'/></sheets></workbook>"),
        ("xl/sharedStrings.xml", strings),
        ("xl/worksheets/s.xml", &format!("<worksheet><sheetData>{rows}</sheetData></worksheet>")),
    ])
}

#[test]
fn workbooks_are_read_exactly_and_within_limits() {
    let number = "office:value-type='float' office:value='19.99'";
    for file in [xlsx("19.990000000000002", 0), ods(number, 1)] {
        assert_eq!(Shop::with(file).rows(), ["A|Other|A|1999|0"]);
    }
    for (file, why) in [
        (xlsx("1.234", 0), "more decimals"),
        (ods("office:value-type='date' office:date-value='2026-05-12'", 1), "a date"),
        (xlsx("1", 10_000_000), "256 MiB"),
        (ods(number, 3000), "256 MiB"),
    ] {
        says(&Shop::default().import(file).unwrap_err(), why);
    }
}

#[test]
fn a_stray_cell_far_away_is_named_as_the_cause() {
    let cell = "<table:table-cell office:value-type='string'><text:p>x</text:p></table:table-cell>";
    let content = format!(
        "<office:document-content><table:table table:name='s'><table:table-row>{cell}</table:table-row>\
         <table:table-row table:number-rows-repeated='899998'/><table:table-row>\
         <table:table-cell table:number-columns-repeated='701'/>{cell}</table:table-row></table:table></office:document-content>"
    );
    let file = archive(&[
        ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
        ("META-INF/manifest.xml", "<m/>"),
        ("content.xml", &content),
    ]);
    let refusal = fuzzing::frugal(64 << 20, || Shop::default().import(&file)).unwrap_err();
    says(&refusal, "the cell ZZ900000 has a value far from the others");
    assert!(!refusal.contains("save it again"), "{refusal}");
}

#[test]
fn only_the_cells_that_are_read_must_have_values() {
    let file = xlsx_with("<c><v>2</v></c><c t='e'><v>#SPILL!</v></c>", "<sst/>");
    assert_eq!(Shop::with(file).rows(), ["A|Other|A|200|0"]);
    let refusal = Shop::default().import(xlsx_with("<c><f>1+1</f><v></v></c>", "<sst/>")).unwrap_err();
    ["C3", "save"].iter().for_each(|words| says(&refusal, words));
}

#[test]
fn damaged_workbooks_are_refused_with_little_memory() {
    let whole = xlsx("1", 0);
    let cut_in_table = archive(&[
        ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
        ("META-INF/manifest.xml", "<m/>"),
        ("content.xml", "<office:document-content><table:table table:name='s'><table:table-row>"),
    ]);
    let long_text = format!("<sst><si><t>{}</t></si></sst>", "x".repeat(1 << 20));
    for (file, why) in [
        (whole[..whole.len() / 2].to_vec(), "damaged"),
        (cut_in_table, "cannot be read"),
        (xlsx_with(&"<c t='s'><v>0</v></c>".repeat(16_000), &long_text), "512 MiB"),
    ] {
        says(&fuzzing::frugal(700 << 20, || Shop::default().import(&file)).unwrap_err(), why);
    }
    let huge_count = xlsx_with("<c><v>2</v></c>", "<sst count='1' uniqueCount='999999999999'></sst>");
    fuzzing::frugal(64 << 20, || drop(Shop::default().import(&huge_count)));
}
