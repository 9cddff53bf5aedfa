//! Shows in a terminal how a file is read: its columns with their values and meanings, its sheets, and its headings.

use item_files::{Outline, OutlineColumn, OutlineRow, Role, escaped};
use server_kit::table::{Align, Columns};

/// How many columns are listed, unless the user asks for all.
pub const FIRST_COLUMNS: usize = 40;
/// The maximum number of sheets, and of rows of one kind, that are listed.
const MAX_LISTED: usize = 12;
// The characters of a heading and of a column's values, such that most tables fit into 80 columns.
const HEADING_LENGTH: usize = 22;
const VALUES_LENGTH: usize = 34;

/// Describes the reading of the file `name`. Of the skipped columns, only those among the first `most` are listed.
pub fn describe(name: &str, outline: &Outline, most: usize) -> String {
    let is_listed = |(at, column): &(usize, &OutlineColumn)| *at < most || !column.meanings.is_empty();
    let row = |(at, column): (usize, &OutlineColumn)| {
        let heading =
            if outline.header_row.is_some() || column.name != (at + 1).to_string() { &column.name } else { "" };
        let meaning = if column.meanings.is_empty() { "(skipped)".to_owned() } else { column.meanings.join(", ") };
        [
            (at + 1).to_string(),
            cut(heading, HEADING_LENGTH),
            cut(&meaning, 40),
            cut(&column.examples.join("; "), VALUES_LENGTH),
        ]
    };
    let rows: Vec<_> = outline.columns.iter().enumerate().filter(is_listed).map(row).collect();
    let mut table = Columns::new([
        ("COLUMN", Align::Right),
        ("HEADING", Align::Left),
        ("MEANING", Align::Left),
        ("VALUES", Align::Left),
    ]);
    let mut lines = vec![format!("{name} is read like this:"), table.part(&rows)];
    if rows.len() < outline.columns.len() {
        lines.push(format!("... and {} more columns, which are skipped", outline.columns.len() - rows.len()));
    }
    if outline.visible_sheets.len() > 1 {
        let sheets = outline.visible_sheets.iter().map(|sheet| {
            let state = match (sheet.is_read, sheet.is_alike) {
                (true, _) => "read",
                (false, true) => "not read, similar header",
                (false, false) => "not read",
            };
            format!("\"{}\" (rows: {}, {state})", escaped(&sheet.name), sheet.rows)
        });
        lines.push(format!("sheets: {}", list(sheets)));
    }
    lines.push(
        outline
            .header_row
            .map_or("header: none, so the first row is an item".into(), |line| format!("header: line {line}")),
    );
    let mut add_rows = |label: &str, is_meant: fn(&OutlineRow) -> bool| {
        let rows = outline.rows.iter().filter(|row| is_meant(row)).map(|row| {
            let cells: Vec<_> = row.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty()).collect();
            format!("line {} ({})", outline.places.line(row.line), cut(&cells.join("; "), VALUES_LENGTH))
        });
        lines.extend(Some(list(rows)).filter(|rows| !rows.is_empty()).map(|rows| format!("{label}: {rows}")));
    };
    add_rows("above the header", |row| row.role == Role::AboveHeader);
    add_rows("headings", |row| row.role == Role::Heading);
    add_rows("items that may be headings", |row| row.role == Role::Item && row.may_be_heading);
    lines.join("\n")
}

fn list(texts: impl Iterator<Item = String>) -> String {
    let texts: Vec<_> = texts.take(MAX_LISTED + 1).collect();
    if texts.len() > MAX_LISTED { texts[..MAX_LISTED].join(", ") + ", ..." } else { texts.join(", ") }
}

fn cut(text: &str, most: usize) -> String {
    match text.char_indices().nth(most) {
        Some((end, _)) => escaped(&text[..end]) + "…",
        None => escaped(text),
    }
}
