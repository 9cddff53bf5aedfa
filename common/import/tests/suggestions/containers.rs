//! Writes a table as text and as each kind of workbook, as a library does that calculates no formulas.

use std::io::{Cursor, Write};

use zip::{ZipWriter, write::SimpleFileOptions};

#[derive(Debug, Clone, PartialEq)]
pub enum Cell {
    Empty,
    Text(String),
    Number(f64),
    /// With its stored result, if it has one.
    Formula(Option<f64>),
}

pub fn text(text: impl Into<String>) -> Cell {
    Cell::Text(text.into())
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Container {
    /// As a spreadsheet saves it: all rows have as many cells.
    Csv,
    /// As a person types it: the lines above the items end with their last value.
    TypedCsv,
    Xlsx,
    Xls,
    Ods,
}

impl Container {
    pub const ALL: [Self; 5] = [Self::Csv, Self::TypedCsv, Self::Xlsx, Self::Xls, Self::Ods];

    /// The items begin at `first_item`.
    pub fn write(self, rows: &[Vec<Cell>], first_item: usize) -> Vec<u8> {
        match self {
            Self::Csv => csv(rows, ",", 0),
            Self::TypedCsv => csv(rows, ";", first_item),
            Self::Xlsx => xlsx_of(&[("s", rows.to_vec())]),
            Self::Xls => xls(rows, None),
            Self::Ods => ods(rows),
        }
    }
}

fn csv(rows: &[Vec<Cell>], separator: &str, short_lines: usize) -> Vec<u8> {
    let value = |cell: &Cell| match cell {
        Cell::Empty | Cell::Formula(None) => String::new(),
        Cell::Text(text) => text.clone(),
        Cell::Number(number) | Cell::Formula(Some(number)) => number.to_string(),
    };
    let line = |(at, row): (usize, &Vec<Cell>)| {
        let line = row.iter().map(value).collect::<Vec<_>>().join(separator);
        if at < short_lines { line.trim_end_matches(separator).to_owned() } else { line }
    };
    rows.iter().enumerate().map(line).collect::<Vec<_>>().join("\n").into()
}

fn archive(parts: &[(&str, &str)]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in parts {
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(text.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

fn xml(rows: &[Vec<Cell>], tag: &str, cell: impl Fn(&Cell) -> String) -> String {
    rows.iter().map(|row| format!("<{tag}>{}</{tag}>", row.iter().map(&cell).collect::<String>())).collect()
}

pub fn xlsx_of(sheets: &[(&str, Vec<Vec<Cell>>)]) -> Vec<u8> {
    const TYPES: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let link = |id: usize, kind, to: &str| format!("<Relationship Id='r{id}' Type='{TYPES}/{kind}' Target='{to}'/>");
    let cell = |cell: &Cell| match cell {
        Cell::Empty => "<c></c>".to_owned(),
        Cell::Text(text) => format!("<c t='str'><v>{text}</v></c>"),
        Cell::Number(number) => format!("<c><v>{number}</v></c>"),
        Cell::Formula(Some(result)) => format!("<c><f>1+1</f><v>{result}</v></c>"),
        Cell::Formula(None) => "<c><f>1+1</f><v></v></c>".to_owned(),
    };
    let [mut links, mut names] = [String::new(), String::new()];
    let mut parts = Vec::new();
    for (id, (name, rows)) in sheets.iter().enumerate() {
        links += &link(id, "worksheet", &format!("worksheets/{id}.xml"));
        names += &format!("<sheet name='{name}' r:id='r{id}'/>");
        let rows = xml(rows, "row", cell);
        parts
            .push((format!("xl/worksheets/{id}.xml"), format!("<worksheet><sheetData>{rows}</sheetData></worksheet>")));
    }
    let book = link(0, "officeDocument", "xl/workbook.xml");
    parts.extend([
        ("[Content_Types].xml".into(), "<Types/>".into()),
        ("_rels/.rels".into(), format!("<Relationships>{book}</Relationships>")),
        ("xl/_rels/workbook.xml.rels".into(), format!("<Relationships>{links}</Relationships>")),
        ("xl/workbook.xml".into(), format!("<workbook><sheets>{names}</sheets></workbook>")),
    ]);
    archive(&parts.iter().map(|(name, text)| (&**name, &**text)).collect::<Vec<_>>())
}

fn ods(rows: &[Vec<Cell>]) -> Vec<u8> {
    let float = |number: &f64| format!("office:value-type='float' office:value='{number}'");
    let rows = xml(rows, "table:table-row", |cell| match cell {
        Cell::Empty => "<table:table-cell/>".to_owned(),
        Cell::Text(text) => {
            format!("<table:table-cell office:value-type='string'><text:p>{text}</text:p></table:table-cell>")
        }
        Cell::Number(number) => format!("<table:table-cell {}/>", float(number)),
        Cell::Formula(result) => {
            format!("<table:table-cell table:formula='of:=1+1' {}/>", result.as_ref().map(float).unwrap_or_default())
        }
    });
    let content =
        format!("<office:document-content><table:table table:name='s'>{rows}</table:table></office:document-content>");
    archive(&[
        ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
        ("META-INF/manifest.xml", "<m/>"),
        ("content.xml", &content),
    ])
}

fn record(kind: u16, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&kind.to_le_bytes()[..], &(body.len() as u16).to_le_bytes(), &body].concat()
}

/// With an `encoding`, it is in the format of Excel 95, and names no code page.
pub fn xls(rows: &[Vec<Cell>], encoding: Option<&'static item_files::Encoding>) -> Vec<u8> {
    xls_with(rows, encoding, &[])
}

/// In the format of Excel 95, as Excel itself writes it.
pub fn xls_with_code_page(rows: &[Vec<Cell>], encoding: &'static item_files::Encoding, code_page: u16) -> Vec<u8> {
    xls_with(rows, Some(encoding), &record(0x42, &[&code_page.to_le_bytes()]))
}

/// As a library writes it that adds the record `RECALCID` without calculating anything.
pub fn xls_with_recalc_id(rows: &[Vec<Cell>]) -> Vec<u8> {
    xls_with(rows, None, &record(0x1C1, &[&[0xC1, 1, 0, 0], &0x1_E667_u32.to_le_bytes()]))
}

fn xls_with(rows: &[Vec<Cell>], encoding: Option<&'static item_files::Encoding>, setting: &[u8]) -> Vec<u8> {
    let begin = |kind: u8| record(0x809, &[&[0, if encoding.is_some() { 5 } else { 6 }, kind, 0], &[0; 12]]);
    let end = record(0xA, &[]);
    let sheet_name: &[u8] = if encoding.is_some() { &[1, b's'] } else { &[1, 0, b's'] };
    let globals = |offset: u32| {
        [
            begin(5),
            setting.to_vec(),
            record(0xE0, &[&[0; 20]]),
            record(0x85, &[&offset.to_le_bytes(), &[0, 0], sheet_name]),
            end.clone(),
        ]
        .concat()
    };
    let mut stream = [globals(globals(0).len() as u32), begin(0x10)].concat();
    for (row, cells) in (0_u16..).zip(rows) {
        for (column, cell) in (0_u16..).zip(cells) {
            let place = [row, column, 0].map(u16::to_le_bytes).concat();
            let label = |length: usize, bytes: &[u8]| record(0x204, &[&place, &(length as u16).to_le_bytes(), bytes]);
            stream.extend(match (cell, encoding) {
                (Cell::Empty, _) => Vec::new(),
                (Cell::Text(text), Some(encoding)) => {
                    let bytes = encoding.encode(text).0;
                    label(bytes.len(), &bytes)
                }
                (Cell::Text(text), None) => {
                    let wide = [1].into_iter().chain(text.encode_utf16().flat_map(u16::to_le_bytes));
                    label(text.encode_utf16().count(), &wide.collect::<Vec<_>>())
                }
                (Cell::Number(number), _) => record(0x203, &[&place, &number.to_le_bytes()]),
                // The formula is the number 2.
                (Cell::Formula(result), _) => {
                    record(6, &[&place, &result.unwrap_or(0.0).to_le_bytes(), &[0; 6], &[3, 0, 0x1E, 2, 0]])
                }
            });
        }
    }
    stream.extend(end);
    let mut file = cfb::CompoundFile::create(Cursor::new(Vec::new())).unwrap();
    file.create_stream("Workbook").unwrap().write_all(&stream).unwrap();
    file.flush().unwrap();
    file.into_inner().into_inner()
}
