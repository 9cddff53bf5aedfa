//! Finds the header, the separator and the position of each column.

use std::io::Read;

use crate::{
    columns::{COLUMNS, Column},
    messages::faults::Unreadable,
    reading::{
        record::{Record, Step},
        split::Split,
    },
};

/// The cell separators that common programs write.
const SEPARATORS: [u8; 3] = *b",;\t";
/// The maximum number of non-empty lines above the header.
pub const MAX_ABOVE: usize = 20;

#[derive(Debug, PartialEq, Eq)]
pub struct Header {
    pub separator: u8,
    /// The position of each of [`Column::ALL`] that the file has.
    pub places: [Option<usize>; Column::ALL.len()],
    /// The number of columns, including unnamed columns at the end.
    pub fields: usize,
    /// The number of columns, excluding unnamed columns at the end.
    pub width: usize,
    /// The names of the columns that are not in [`Column::ALL`].
    pub others: Vec<String>,
    /// Number of non-empty lines above the header.
    pub above: usize,
}

impl Header {
    pub fn place(&self, column: Column) -> Option<usize> {
        self.places[column as usize]
    }

    pub fn has(&self, column: Column) -> bool {
        self.place(column).is_some()
    }
}

/// Why a line is not a valid header when it is split at a given separator.
struct Miss {
    known: usize,
    why: String,
}

/// Reads lines up to and including the header, and returns the parsed header.
pub fn find<R: Read>(split: &mut Split<R>) -> Result<Header, Unreadable> {
    let expected = format!("the header is {}", COLUMNS.join(","));
    // The invalid candidate with the most known columns. Its error is reported if no header is found.
    let mut nearest: Option<(u64, Miss)> = None;
    let mut above = 0;
    while above <= MAX_ABOVE
        && let Some((line, text)) = split.line()?
    {
        if text.iter().all(|byte| byte.is_ascii_whitespace() || SEPARATORS.contains(byte)) {
            continue;
        }
        for separator in SEPARATORS {
            match read(&text, separator) {
                Ok(header) => return Ok(Header { above, ..header }),
                Err(miss) if nearest.as_ref().is_none_or(|(_, nearest)| miss.known > nearest.known) => {
                    nearest = Some((line, miss));
                }
                Err(_) => {}
            }
        }
        above += 1;
    }
    Err(match nearest {
        None => Unreadable { line: 1, why: format!("the file is empty: {expected}") },
        Some((line, miss)) => Unreadable { line, why: format!("{}: {expected}", miss.why) },
    })
}

/// Normalizes a name to its lower-case letters and digits, so that `Item Number` equals `item_number`.
pub fn plain(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

fn read(line: &[u8], separator: u8) -> Result<Header, Miss> {
    let mut record = Record::default();
    if line.iter().any(|byte| record.push(*byte, separator) != Step::On) || record.is_open() {
        return Err(Miss { known: 0, why: "the quotes of the header do not match".to_owned() });
    }
    record.end_value();
    let width = record.filled();
    let mut places = [None; Column::ALL.len()];
    let mut others = Vec::new();
    let mut twice = None;
    for place in 0..width {
        let name = String::from_utf8_lossy(record.get(place)).trim().to_owned();
        match Column::ALL.into_iter().find(|column| plain(column.name()) == plain(&name)) {
            Some(column) if places[column as usize].is_none() => places[column as usize] = Some(place),
            Some(column) => twice = Some(column.name()),
            None => others.push(name),
        }
    }
    let known = places.iter().flatten().count();
    let has = |column: Column| places[column as usize].is_some();
    let stock = if has(Column::OnHand) { Column::OnHand } else { Column::Quantity };
    let required = [Column::ItemNumber, Column::Title, Column::Topic, Column::Cost, stock];
    let missing: Vec<&str> = required.into_iter().filter(|column| !has(*column)).map(Column::name).collect();
    let why = match (twice, &missing[..]) {
        (Some(column), _) => format!("the column {column} is there twice"),
        (None, []) => return Ok(Header { separator, places, fields: record.len(), width, others, above: 0 }),
        (None, _) if known == 0 => "there is no header".to_owned(),
        (None, [missing]) => format!("the column {missing} is missing"),
        (None, missing) => format!("the columns {} are missing", missing.join(", ")),
    };
    Err(Miss { known, why })
}
