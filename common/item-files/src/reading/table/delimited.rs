//! Reads delimited text into a table, and finds its separator.

use super::{Cell, Kind, Line, Table};
use crate::{
    Unreadable,
    reading::{header::MAX_ABOVE, record::Record, split::Split},
};

/// The cell separators to try. In a tie the later one wins, which ranks commas low because they also occur in texts and
/// prices.
const SEPARATORS: [u8; 5] = *b"~|,;\t";
/// The maximum length of a row, in bytes. It is large because descriptions may embed images.
const MAX_ROW: usize = 8 << 20;

/// Reads delimited text with the separator that fits best. `score` counts the known column names in a row.
pub fn read(text: &str, score: impl Fn(&Line) -> usize) -> Result<Table, Unreadable> {
    let rank = |separator: &u8| {
        let mut start = Table::default();
        // Ignore errors while probing, because a wrong separator often causes one. An error with the chosen separator
        // is reported by the full read.
        let _ = fill(&mut start, text, *separator, true);
        let widest = start.lines.iter().map(|line| line.fields).max().flatten().filter(|fields| *fields > 1);
        let regular = start.lines.iter().filter(|line| line.fields == widest).count();
        (start.lines.iter().map(&score).max(), regular, *separator == b',' && regular == 0)
    };
    let separator = SEPARATORS.into_iter().max_by_key(rank).unwrap_or(b',');
    let mut table = Table { has_commas: separator == b',', ..Table::default() };
    fill(&mut table, text, separator, false)?;
    Ok(table)
}

fn fill(table: &mut Table, text: &str, separator: u8, is_probe: bool) -> Result<(), Unreadable> {
    let mut split = Split::new(text.as_bytes())?;
    let mut record = Record::default();
    split.max_row = MAX_ROW;
    while !(is_probe && table.lines.len() > MAX_ABOVE)
        && let Some(number) = split.row(&mut record, separator)?
    {
        let mut cells = Vec::new();
        for column in (0..record.len()).filter(|column| !record.get(*column).is_empty()) {
            let raw = String::from_utf8_lossy(record.get(column)).into();
            cells.push(Cell { column, raw, kind: if record.is_quoted(column) { Kind::Quoted } else { Kind::Bare } });
        }
        table.push(Line { number, cells, fields: Some(record.len()), doubt: record.doubt(separator) })?;
    }
    Ok(())
}
