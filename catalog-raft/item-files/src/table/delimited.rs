//! Reads delimited text into a table, and finds its separator.

use super::{Cell, Kind, Line, Table};
use crate::{Unreadable, header::MAX_ABOVE, record::Record, split::Split, values};

/// In a tie the later one wins, because commas also occur in texts and prices.
const SEPARATORS: [u8; 5] = *b"~|,;\t";
/// The maximum length of a row, in bytes. Descriptions may embed images.
const MAX_ROW: usize = 8 << 20;

/// `score` tells how many known column names a row has.
pub fn read(bytes: &[u8], score: impl Fn(&Line) -> usize) -> Result<Table, Unreadable> {
    let rank = |separator: &u8| {
        let mut start = Table::default();
        // A wrong separator often causes an error. That of the right one is reported below.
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

fn fill(table: &mut Table, bytes: &[u8], separator: u8, is_probe: bool) -> Result<(), Unreadable> {
    let (mut split, mut record) = (Split::new(bytes)?, Record::default());
    split.max_row = MAX_ROW;
    while !(is_probe && table.lines.len() > MAX_ABOVE)
        && let Some(number) = split.row(&mut record, separator)?
    {
        let mut cells = Vec::new();
        for column in (0..record.len()).filter(|column| !record.get(*column).is_empty()) {
            let raw = match values::utf8("a cell", record.get(column)) {
                Ok(text) => text.into(),
                Err(_) if is_probe => "?".into(),
                Err(why) => return Err(Unreadable { line: number, why }),
            };
            cells.push(Cell { column, raw, kind: if record.is_quoted(column) { Kind::Quoted } else { Kind::Bare } });
        }
        table.push(Line { number, cells, fields: Some(record.len()), doubt: record.doubt(separator) })?;
    }
    Ok(())
}
