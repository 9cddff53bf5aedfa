//! Divides a file whose rows do not depend on each other into chunks, so that its size does not matter. Each chunk is
//! a small file with the same header. Any other file is one chunk.

use std::io::{Read, Seek};

use crate::{
    COLUMNS, Faults, Options, Unreadable,
    columns::STATE_COLUMN,
    reading::{
        header::plain,
        raw_sheet::RawSheet,
        table::{Line, Table, delimited::Lines},
        text::is_unicode,
    },
};

/// The rows of a chunk. They take about 15 MB while they are planned.
const CHUNK_ROWS: usize = 10_000;
/// A chunk of long rows ends once its cells take this many bytes.
const CHUNK_BYTES: usize = 8 << 20;
/// The most rows of a divided file.
const MAX_ROWS: usize = 10_000_000;
/// The columns that a divided file may have besides the five basic ones. None refers to another row, as a SKU can.
const FURTHER_COLUMNS: [&str; 5] = ["held", "on_hand", "per_customer", "currency", STATE_COLUMN];

pub enum Chunks<R> {
    /// The file, until it has been read.
    Whole(Option<R>),
    Divided {
        lines: Box<Lines<R>>,
        header: Line,
        has_commas: bool,
        rows: usize,
        has_ended: bool,
    },
    Failed(Option<Unreadable>),
}

impl<R: Read + Seek> Chunks<R> {
    pub fn new(source: R, options: &Options) -> Self {
        Self::open(source, options).unwrap_or_else(|at| Self::Failed(Some(at)))
    }

    fn open(mut source: R, options: &Options) -> Result<Self, Unreadable> {
        let mut separator = None;
        if reads_rows_alone(options) {
            for candidate in *b",;\t" {
                let header = Lines::new(rewound(&mut source)?, candidate).and_then(|mut lines| lines.read());
                separator = separator.or(header.ok().flatten().filter(is_basic).map(|_| candidate));
            }
        }
        // Only the reader of whole files asks for an encoding.
        let is_divided = separator.is_some() && is_unicode(rewound(&mut source)?);
        let source = rewound(source)?;
        let Some(separator) = separator.filter(|_| is_divided) else { return Ok(Self::Whole(Some(source))) };
        let mut lines = Box::new(Lines::new(source, separator)?);
        let header = lines.read()?.unwrap_or_default();
        Ok(Self::Divided { lines, header, has_commas: separator == b',', rows: 0, has_ended: false })
    }

    pub fn is_divided(&self) -> bool {
        matches!(self, Self::Divided { .. })
    }

    /// Reads the next chunk. There is always a first one, and none after an error.
    pub fn next(&mut self, options: &Options) -> Option<Result<RawSheet, Faults>> {
        match self {
            Self::Whole(source) => Some(RawSheet::read(source.take()?, options)),
            Self::Failed(at) => Some(Err(at.take()?.into())),
            Self::Divided { has_ended: true, .. } => None,
            Self::Divided { lines, header, has_commas, rows, has_ended } => {
                let mut table = Table::of_text(*has_commas);
                let has_more = table.push(header.clone()).and_then(|()| fill(&mut table, lines, *rows));
                *has_ended = has_more != Ok(true);
                let is_first = *rows == 0;
                *rows += table.lines.len().saturating_sub(1);
                match has_more {
                    Err(at) => Some(Err(at.into())),
                    Ok(_) => (is_first || table.lines.len() > 1).then(|| RawSheet::of(table, options)),
                }
            }
        }
    }
}

/// Appends the rows of one chunk, after `earlier` rows in other chunks. Returns whether the file may have more.
fn fill(table: &mut Table, lines: &mut Lines<impl Read>, earlier: usize) -> Result<bool, Unreadable> {
    while table.lines.len() <= CHUNK_ROWS && table.bytes() < CHUNK_BYTES {
        let Some(line) = lines.read()? else { return Ok(false) };
        if earlier + table.lines.len() > MAX_ROWS {
            return Err(Unreadable { line: line.number, why: format!("more than {MAX_ROWS} rows: split the file") });
        }
        table.push(line)?;
    }
    Ok(true)
}

fn rewound<R: Seek>(mut source: R) -> Result<R, Unreadable> {
    match source.rewind() {
        Ok(()) => Ok(source),
        Err(error) => Err(Unreadable {
            line: 1,
            why: format!("the file cannot be read twice ({error}): give a file, not a pipe"),
        }),
    }
}

/// Whether the options only say what the file is for. Others, such as skipping all rows of an item that has an error,
/// need the whole file. So does a delivery, whose rows add up.
fn reads_rows_alone(options: &Options) -> bool {
    let Options {
        existing, stock, accepts_shortage, ends_holds, changed_items, zero_price, blank_stock, count, ..
    } = *options;
    let purpose = Options { existing, stock, accepts_shortage, ends_holds, ..Options::default() };
    !options.is_delivery() && *options == Options { changed_items, zero_price, blank_stock, count, ..purpose }
}

/// Whether a line is the header of the store's own format, without columns that relate rows to each other.
fn is_basic(header: &Line) -> bool {
    let names: Vec<_> = header.filled().map(|cell| plain(cell.text())).collect();
    let has = |name: &str| names.contains(&plain(name));
    let known: Vec<_> = COLUMNS.into_iter().chain(FURTHER_COLUMNS).map(plain).collect();
    // Zero bytes are a sign of UTF-16 without its mark, about which the reader of whole files asks.
    header.cells.iter().all(|cell| !cell.raw.contains('\0'))
        && COLUMNS.into_iter().all(|name| has(name) || name == "quantity" && has("on_hand"))
        && names.iter().all(|name| known.contains(name))
}
