//! Reads delimited text into a table, and finds its separator.

use super::{Cell, Kind, Line, Table};
use crate::{
    Faults, Unreadable,
    reading::{encodings, header::MAX_ABOVE, record::Record, split::Split},
};

/// The cell separators to try. In a tie the later one wins, which ranks commas low because they also occur in texts and
/// prices.
const SEPARATORS: [u8; 5] = *b"~|,;\t";
/// The maximum length of a row, in bytes. It is large because descriptions may embed images.
const MAX_ROW: usize = 8 << 20;
/// How many bytes are searched for the control characters of a binary file.
const BEGINNING: usize = 512;

/// Reads delimited text with the separator that fits best. `score` counts the known column names in a row.
pub fn read(bytes: &[u8], score: impl Fn(&Line) -> usize) -> Result<Table, Faults> {
    let rank = |separator: &u8| {
        let mut start = Table::default();
        // Ignore errors while probing, because a wrong separator often causes one. An error with the chosen separator
        // is reported by the full read.
        let _ = fill(&mut start, bytes, *separator, true);
        let widest = start.lines.iter().map(|line| line.fields).max().flatten().filter(|fields| *fields > 1);
        let regular = start.lines.iter().filter(|line| line.fields == widest).count();
        (start.lines.iter().map(&score).max(), regular, *separator == b',' && regular == 0)
    };
    let separator = SEPARATORS.into_iter().max_by_key(rank).unwrap_or(b',');
    let mut table = Table { has_commas: separator == b',', ..Table::default() };
    fill(&mut table, bytes, separator, false)?;
    Ok(table)
}

fn fill(table: &mut Table, bytes: &[u8], separator: u8, is_probe: bool) -> Result<(), Faults> {
    let mut split = Split::new(bytes)?;
    let mut record = Record::default();
    split.max_row = MAX_ROW;
    while !(is_probe && table.lines.len() > MAX_ABOVE)
        && let Some(number) = split.row(&mut record, separator)?
    {
        let mut cells = Vec::new();
        for column in (0..record.len()).filter(|column| !record.get(*column).is_empty()) {
            let raw = match std::str::from_utf8(record.get(column)) {
                Ok(text) => text.into(),
                Err(_) if is_probe => "?".into(),
                Err(_) if bytes.iter().take(BEGINNING).any(|byte| (1..=8).contains(byte)) => {
                    let why = "this is neither text nor a workbook that can be read: save it as .xlsx or CSV";
                    return Err(Unreadable { line: 1, why: why.to_owned() }.into());
                }
                Err(_) => {
                    let why = "the text is not UTF-8: say what it is with --encoding, or save the file as UTF-8";
                    return Err(encodings::question(number, why.to_owned(), bytes));
                }
            };
            cells.push(Cell { column, raw, kind: if record.is_quoted(column) { Kind::Quoted } else { Kind::Bare } });
        }
        table.push(Line { number, cells, fields: Some(record.len()), doubt: record.doubt(separator) })?;
    }
    Ok(())
}
