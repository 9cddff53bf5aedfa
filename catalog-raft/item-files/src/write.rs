//! Writes rows so that [`crate::Rows`] reads back the same values.

use crate::{
    columns::COLUMNS,
    values::{is_formula, is_marked, looks_damaged},
};

/// Whether an export is meant to be read by programs or by spreadsheets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum For {
    /// For programs: UTF-8, with LF as the line ending.
    Programs,
    /// For spreadsheets: with a byte-order mark, CR LF as the line ending, and an apostrophe before texts that look
    /// like formulas.
    Spreadsheets,
}

pub fn write_header(to: &mut Vec<u8>, reader: For) {
    write_names(to, reader, &COLUMNS);
}

pub(crate) fn write_names(to: &mut Vec<u8>, reader: For, names: &[&str]) {
    if reader == For::Spreadsheets {
        to.extend("\u{feff}".bytes());
    }
    to.extend(names.join(",").bytes());
    end(to, reader, false);
}

pub fn write_row(to: &mut Vec<u8>, reader: For, item_number: u64, texts: [&str; 2], [cost, quantity]: [u64; 2]) {
    write_cells(to, reader, item_number, texts, &format!("{cost},{quantity}"));
}

pub(crate) fn write_cells(to: &mut Vec<u8>, reader: For, item_number: u64, [title, topic]: [&str; 2], rest: &str) {
    to.extend(format!("{item_number},").bytes());
    for text in [title, topic] {
        let is_escaped = is_marked(text) || looks_damaged(text) || reader == For::Spreadsheets && is_formula(text);
        write_text(to, text, if is_escaped { "'" } else { "" });
        to.push(b',');
    }
    to.extend(rest.bytes());
    // If a value contains `\r\n`, end the row with `\n`. Otherwise an import would convert the line breaks inside the
    // value to `\n`.
    end(to, reader, [title, topic, rest].iter().any(|text| text.contains("\r\n")));
}

/// Writes one cell that a spreadsheet shows as text, even if it looks like a formula.
pub fn write_spreadsheet_text(to: &mut Vec<u8>, text: &str) {
    // Quote texts with semicolons or tabs, because LibreOffice splits unquoted text at those too.
    if is_formula(text) || text.contains([';', '\t']) {
        write_quoted(to, text, if is_formula(text) { "'" } else { "" });
    } else {
        write_text(to, text, "");
    }
}

pub(crate) fn end(to: &mut Vec<u8>, reader: For, has_breaks: bool) {
    let is_plain = reader == For::Programs || has_breaks;
    to.extend(if is_plain { "\n" } else { "\r\n" }.bytes());
}

pub(crate) fn write_text(to: &mut Vec<u8>, text: &str, before: &str) {
    let is_plain = before.is_empty()
        && !text.is_empty()
        && text.trim() == text
        && !text.contains(['"', ',', '\r', '\n', '\0', '\u{200b}', '\u{2060}', '\u{feff}']);
    if is_plain {
        to.extend(text.bytes());
    } else {
        write_quoted(to, text, before);
    }
}

fn write_quoted(to: &mut Vec<u8>, text: &str, before: &str) {
    to.extend(format!("\"{before}{}\"", text.replace('"', "\"\"")).bytes());
}

/// Replaces the commas between cells with semicolons, in the row that begins at offset `start`.
pub(crate) fn use_semicolons(to: &mut Vec<u8>, start: usize) {
    let row = to.split_off(start);
    let mut is_quoted = false;
    let ends_cell = |byte: &u8| {
        is_quoted ^= *byte == b'"';
        !is_quoted && matches!(byte, b',' | b'\r' | b'\n')
    };
    for (last, cell) in row.split_inclusive(ends_cell).filter_map(<[u8]>::split_last) {
        let quote = (cell.contains(&b';') && !cell.starts_with(b"\"")).then_some(b'"');
        to.extend(quote.iter().chain(cell).chain(&quote));
        to.push(if *last == b',' { b';' } else { *last });
    }
}
