//! The rows and cells of a file, independent of whether it is delimited text, a workbook or a feed.

pub mod delimited;
mod expansion;
pub mod product_feed;
pub mod workbook;

use crate::{Unreadable, entries::values::is_blank};

/// The maximum size of a file, and of its cells in memory.
pub const MAX_BYTES: usize = 2 << 30;
/// The maximum number of columns, as in spreadsheets.
pub const MAX_COLUMNS: usize = 16_384;

/// The name that a spreadsheet shows for a cell, such as `AB12`. `column` counts from 0.
pub fn cell_name(column: u64, row: u64) -> String {
    fn letters(column: u64) -> String {
        let last = char::from(b'A' + (column % 26) as u8);
        if column < 26 { last.to_string() } else { format!("{}{last}", letters(column / 26 - 1)) }
    }
    format!("{}{row}", letters(column))
}

/// How a cell's value is represented in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Bare,
    Quoted,
    /// A numeric cell. Its text always uses a decimal point, whatever the file's locale.
    Number,
    Date,
    /// A formula whose value was not stored.
    Uncomputed,
    /// The name of the row's sheet or the heading of its group, in a column that the import has added.
    Added,
}

/// A cell that is not empty.
#[derive(Debug, Clone)]
pub struct Cell {
    pub column: usize,
    pub raw: Box<str>,
    pub kind: Kind,
}

impl Cell {
    pub fn text(&self) -> &str {
        self.raw.trim_matches(is_blank)
    }
}

/// A row that is not empty.
#[derive(Debug, Clone, Default)]
pub struct Line {
    pub number: u64,
    /// The non-empty cells, sorted by column.
    pub cells: Vec<Cell>,
    /// In delimited text, the number of cells including empty ones.
    pub fields: Option<usize>,
    /// An error message if the row's quoting looks wrong.
    pub doubt: Option<&'static str>,
}

impl Line {
    pub fn cell(&self, column: usize) -> Option<&Cell> {
        self.cells.binary_search_by_key(&column, |cell| cell.column).ok().map(|at| &self.cells[at])
    }

    pub fn text(&self, column: usize) -> &str {
        self.cell(column).map_or("", Cell::text)
    }

    /// The cells with a visible value.
    pub fn filled(&self) -> impl Iterator<Item = &Cell> {
        self.cells.iter().filter(|cell| !cell.text().is_empty())
    }

    /// Whether the file has just one value in this row, as in a heading.
    pub fn has_one_cell(&self) -> bool {
        self.filled().filter(|cell| cell.kind != Kind::Added).take(2).count() == 1
    }

    /// The values that the file has in this row, each with its column, to compare rows by.
    pub fn texts(&self) -> Vec<(usize, &str)> {
        self.filled().filter(|cell| cell.kind != Kind::Added).map(|cell| (cell.column, cell.text())).collect()
    }

    /// Adds a column after the first `width`. Stray cells move to the right, so that their row is still refused.
    pub fn add_column(&mut self, width: usize, text: &str) {
        let at = self.cells.partition_point(|cell| cell.column < width);
        self.cells[at..].iter_mut().for_each(|cell| cell.column += 1);
        if !text.is_empty() {
            self.cells.insert(at, Cell { column: width, raw: text.into(), kind: Kind::Added });
        }
        self.fields = self.fields.map(|fields| fields + usize::from(fields >= width));
    }

    /// The number of columns up to and including the last non-blank cell.
    pub fn width(&self) -> usize {
        self.cells.iter().rfind(|cell| !cell.text().is_empty()).map_or(0, |cell| cell.column + 1)
    }
}

/// The rows of a file. Adding a row enforces the limits on size.
#[derive(Debug, Default)]
pub struct Table {
    pub lines: Vec<Line>,
    /// The names of all sheets, if the file is a workbook.
    pub sheets: Vec<String>,
    /// The name of this sheet, if the file is a workbook.
    pub name: String,
    /// The workbook's other visible sheets. Unless all sheets are read, they have only their first rows.
    pub others: Vec<Table>,
    /// Whether this sheet comes before the one that is read.
    pub is_passed_over: bool,
    /// The number of rows that were counted but not kept.
    further_rows: u64,
    /// Whether the file is delimited text with commas as separators.
    pub has_commas: bool,
    /// Whether the file's encoding is unknown. Each character of the cells then stands for one undecoded byte.
    pub lacks_encoding: bool,
    bytes: usize,
}

impl Table {
    pub fn of_text(has_commas: bool) -> Self {
        Self { has_commas, ..Self::default() }
    }

    /// The size of the rows in memory.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn rows(&self) -> u64 {
        self.lines.len() as u64 + self.further_rows
    }

    /// Drops the rows after the first `most`, and only counts them.
    fn limit(&mut self, most: usize) {
        self.further_rows += self.lines.len().saturating_sub(most) as u64;
        self.lines.truncate(most);
    }

    pub fn push(&mut self, mut line: Line) -> Result<(), Unreadable> {
        let refuse = |why| Err(Unreadable { line: line.number, why });
        line.cells.sort_by_key(|cell| cell.column);
        line.cells.shrink_to_fit();
        let cells: usize = line.cells.iter().map(|cell| size_of::<Cell>() + cell.raw.len()).sum();
        self.bytes += size_of::<Line>() + cells;
        if self.bytes > MAX_BYTES {
            return refuse(format!("the cells take more than {} GiB: split the file", MAX_BYTES >> 30));
        }
        match line.width() {
            0 => {}
            1..=MAX_COLUMNS => self.lines.push(line),
            _ => return refuse(format!("a row has more than {MAX_COLUMNS} columns: check the file's separators")),
        }
        Ok(())
    }
}
