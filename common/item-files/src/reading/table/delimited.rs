//! Reads delimited text into a table, and finds its separator.

use std::io::Read;

use super::{Cell, Kind, Line, Table};
use crate::{
    Unreadable,
    reading::{header::MAX_ABOVE, record::Record, split::Split},
};

/// The cell separators to try. In a tie the later one wins, which ranks commas low because they also occur in texts and
/// prices.
const SEPARATORS: [u8; 5] = *b"~|,;\t";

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
    let mut table = Table::of_text(separator == b',');
    fill(&mut table, text, separator, false)?;
    Ok(table)
}

fn fill(table: &mut Table, text: &str, separator: u8, is_probe: bool) -> Result<(), Unreadable> {
    let mut lines = Lines::new(text.as_bytes(), separator)?;
    while !(is_probe && table.lines.len() > MAX_ABOVE)
        && let Some(line) = lines.read()?
    {
        table.push(line)?;
    }
    Ok(())
}

/// Reads the rows of delimited text one by one.
pub struct Lines<R> {
    split: Split<R>,
    record: Record,
    separator: u8,
}

impl<R: Read> Lines<R> {
    pub fn new(source: R, separator: u8) -> Result<Self, Unreadable> {
        Ok(Self { split: Split::new(source)?, record: Record::default(), separator })
    }

    /// The next row, or `None` at the end of the text.
    pub fn read(&mut self) -> Result<Option<Line>, Unreadable> {
        let Self { split, record, separator } = self;
        let Some(number) = split.row(record, *separator)? else { return Ok(None) };
        let columns = || (0..record.len()).filter(|column| !record.get(*column).is_empty());
        let mut cells = Vec::with_capacity(columns().count());
        for column in columns() {
            let raw = String::from_utf8_lossy(record.get(column)).into();
            cells.push(Cell { column, raw, kind: if record.is_quoted(column) { Kind::Quoted } else { Kind::Bare } });
        }
        Ok(Some(Line { number, cells, fields: Some(record.len()), doubt: record.doubt(*separator) }))
    }
}
