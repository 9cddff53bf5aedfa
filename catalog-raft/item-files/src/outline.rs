//! The information that a form needs to let the user assign a file's columns.

use crate::table::Line;

/// The maximum number of characters of an example value.
const EXAMPLE_LENGTH: usize = 40;
/// How many rows are searched for a column's example value.
const EXAMPLE_ROWS: usize = 100;

/// The columns, sheets and locations of a file, as far as the file could be read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outline {
    /// The heading of each column, and the start of its first value.
    pub columns: Vec<(String, String)>,
    /// The name of the recognised file format.
    pub format: Option<&'static str>,
    /// Each recognised meaning, named as in a [`ColumnChoice`](crate::ColumnChoice), with the index of its column.
    pub meanings: Vec<(String, usize)>,
    pub is_translated: bool,
    pub sheets: Vec<String>,
    /// The locations that the file names.
    pub locations: Vec<String>,
}

impl Outline {
    pub(crate) fn of(names: &[String], lines: &[Line]) -> Self {
        let example = |column| {
            let text = lines.iter().take(EXAMPLE_ROWS).map(|line| line.text(column)).find(|text| !text.is_empty());
            text.unwrap_or_default().chars().take(EXAMPLE_LENGTH).collect()
        };
        Self { columns: names.iter().cloned().zip((0..).map(example)).collect(), ..Self::default() }
    }
}
