//! Describes how a file is read, for a person to check and correct. The terminal and the Admin view both show this.

use crate::{
    Places,
    messages::{escaping::escaped, examples::first_values},
    reading::table::Line,
};

/// The maximum number of characters of an example value.
const EXAMPLE_LENGTH: usize = 40;
/// The maximum number of cells that are shown of a row.
const MAX_CELLS: usize = 12;

/// The columns, sheets, first rows and locations of a file, as far as the file could be read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outline {
    pub columns: Vec<OutlineColumn>,
    /// The name of the recognised file format.
    pub format: Option<&'static str>,
    /// Each recognised meaning, named as in a [`ColumnChoice`](crate::ColumnChoice), with the index of its column.
    pub meanings: Vec<(String, usize)>,
    pub is_translated: bool,
    /// The names of all sheets, including the hidden ones.
    pub sheets: Vec<String>,
    pub visible_sheets: Vec<OutlineSheet>,
    /// The header's line in its sheet, or `None` if the file has no header.
    pub header_row: Option<u64>,
    /// The rows up to the first items, and further rows that are or may be headings.
    pub rows: Vec<OutlineRow>,
    /// The locations that the file names.
    pub locations: Vec<String>,
    pub places: Places,
    /// Whether a person should confirm the reading: the file has no known format, and not every column and sheet is
    /// used under its usual name.
    pub needs_review: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutlineColumn {
    pub name: String,
    /// How a [`ColumnChoice`](crate::ColumnChoice) refers to this column.
    pub key: String,
    /// The starts of the first distinct values.
    pub examples: Vec<String>,
    /// Empty if the column is skipped.
    pub meanings: Vec<String>,
    /// If several sheets are read: those in which the column has values.
    pub sheets: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutlineSheet {
    pub name: String,
    /// The number of rows that are not empty.
    pub rows: u64,
    pub is_read: bool,
    /// Whether the sheet's header is similar enough for `--sheets all` to read the sheet.
    pub is_alike: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutlineRow {
    /// The row's line number, which [`Outline::places`] explains.
    pub line: u64,
    pub role: Role,
    /// The starts of the first cells.
    pub cells: Vec<String>,
    pub may_be_heading: bool,
}

/// What a row is taken for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    AboveHeader,
    Header,
    Heading,
    Item,
}

impl Role {
    pub fn name(self) -> &'static str {
        match self {
            Self::AboveHeader => "above",
            Self::Header => "header",
            Self::Heading => "heading",
            Self::Item => "item",
        }
    }
}

impl Outline {
    pub fn has_titles(&self) -> bool {
        self.meanings.iter().any(|(meaning, _)| meaning == "title")
    }
}

impl OutlineColumn {
    /// Whether both columns can have the same meaning, because no sheet has values in both.
    pub fn is_apart_from(&self, other: &Self) -> bool {
        !self.sheets.is_empty() && self.sheets.iter().all(|sheet| !other.sheets.contains(sheet))
    }

    pub(crate) fn all(names: &[String], lines: &[Line], places: &Places) -> Vec<Self> {
        let column = |at: usize| Self {
            name: names[at].clone(),
            key: key_of(names, at),
            examples: first_values(lines, at).into_iter().map(start_of).collect(),
            meanings: Vec::new(),
            sheets: sheets_with(at, lines, places).into_iter().map(Into::into).collect(),
        };
        (0..names.len()).map(column).collect()
    }
}

impl OutlineRow {
    pub(crate) fn of(line: &Line, role: Role) -> Self {
        let cells = (0..line.width().min(MAX_CELLS)).map(|column| start_of(line.text(column))).collect();
        Self { line: line.number, role, cells, may_be_heading: false }
    }
}

/// A column's heading, or its position if the heading would be ambiguous or unusable in an option.
pub(crate) fn key_of(names: &[String], column: usize) -> String {
    let name = &names[column];
    let is_usable = !name.is_empty() && name.parse::<usize>().is_err() && escaped(name) == *name;
    if is_usable && names.iter().filter(|other| *other == name).count() == 1 {
        name.clone()
    } else {
        (column + 1).to_string()
    }
}

/// The sheets in which a column has values. Empty unless several sheets are read.
pub(crate) fn sheets_with<'a>(column: usize, lines: &[Line], places: &'a Places) -> Vec<&'a str> {
    let filled = lines.iter().take_while(|_| !places.is_empty()).filter(|line| !line.text(column).is_empty());
    let mut sheets: Vec<_> = filled.filter_map(|line| places.split(line.number).0).collect();
    sheets.dedup();
    sheets
}

fn start_of(text: &str) -> String {
    text.chars().take(EXAMPLE_LENGTH).collect()
}
