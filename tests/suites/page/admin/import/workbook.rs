//! Builds small Excel workbooks.

use std::io::{Cursor, Write};

use zip::{ZipWriter, write::SimpleFileOptions};

const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

/// A workbook with these sheets, each with its name and its rows as comma-separated lines.
pub fn workbook(sheets: &[(&str, &str)]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    let mut add = |name: &str, text: &str| {
        zip.start_file(name, SimpleFileOptions::default()).unwrap();
        zip.write_all(text.as_bytes()).unwrap();
    };
    let link = |id, kind: &str, to: &str| format!("<Relationship Id='r{id}' Type='{TYPES}/{kind}' Target='{to}'/>");
    let mut names = Vec::new();
    let mut links = Vec::new();
    for (id, (name, lines)) in sheets.iter().enumerate() {
        let rows: Vec<_> = (1..).zip(lines.lines()).map(|(number, line)| row(number, line)).collect();
        let sheet = format!("<worksheet><sheetData>{}</sheetData></worksheet>", rows.concat());
        add(&format!("xl/worksheets/{id}.xml"), &sheet);
        names.push(format!("<sheet name='{}' r:id='r{id}'/>", escaped(name)));
        links.push(link(id, "worksheet", &format!("worksheets/{id}.xml")));
    }
    add("[Content_Types].xml", "<Types/>");
    add("_rels/.rels", &format!("<Relationships>{}</Relationships>", link(0, "officeDocument", "xl/workbook.xml")));
    add("xl/_rels/workbook.xml.rels", &format!("<Relationships>{}</Relationships>", links.concat()));
    add("xl/workbook.xml", &format!("<workbook><sheets>{}</sheets></workbook>", names.concat()));
    zip.finish().unwrap().into_inner()
}

fn row(number: u32, line: &str) -> String {
    let cell = |(column, text): (char, &str)| {
        let kind = if text.parse::<f64>().is_ok() { "n" } else { "str" };
        format!("<c r='{column}{number}' t='{kind}'><v>{}</v></c>", escaped(text))
    };
    let cells: String = ('A'..).zip(line.split(',')).filter(|(_, text)| !text.is_empty()).map(cell).collect();
    format!("<row r='{number}'>{cells}</row>")
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('\'', "&apos;")
}
