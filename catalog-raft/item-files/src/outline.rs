//! What a form needs to let somebody choose the columns of a file.

use crate::table::Line;

/// The characters of an example value.
const EXAMPLE_LENGTH: usize = 40;
/// How many rows are searched for an example.
const EXAMPLE_ROWS: usize = 100;

/// The columns of a file, as far as it could be read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outline {
    /// The name of each, and the start of its first value.
    pub columns: Vec<(String, String)>,
    /// What kind of file it is.
    pub format: Option<&'static str>,
    /// What a [`ColumnChoice`](crate::ColumnChoice) can name and has a column, with the index of that.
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
