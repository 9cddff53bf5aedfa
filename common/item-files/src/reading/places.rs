//! Says where a row is. If several sheets are read as one table, a line number has its sheet in its upper bits, so that
//! it still identifies and orders the rows.

use serde::{Deserialize, Serialize};

use crate::messages::escaping::shown;

const ROW_BITS: u32 = 32;

/// The names of the sheets that line numbers refer to. Empty unless all sheets of a workbook are read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Places(Vec<String>);

impl Places {
    /// Adds a sheet, and returns the amount to add to the numbers of its rows.
    pub(crate) fn add(&mut self, sheet: &str) -> u64 {
        self.0.push(sheet.to_owned());
        (self.0.len() as u64) << ROW_BITS
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The sheet of a line number, and the row within that sheet.
    pub fn split(&self, line: u64) -> (Option<&str>, u64) {
        match ((line >> ROW_BITS) as usize).checked_sub(1).and_then(|at| self.0.get(at)) {
            Some(sheet) => (Some(sheet), line % (1 << ROW_BITS)),
            None => (None, line),
        }
    }

    /// The words after "line" in a message: `5`, or `5 of the sheet "Mugs"`.
    pub fn line(&self, line: u64) -> String {
        match self.split(line) {
            (Some(sheet), row) => format!("{row} of the sheet \"{}\"", shown(sheet)),
            (None, row) => row.to_string(),
        }
    }

    /// The start of an error: `items.csv:5`, or `items.xlsx[Mugs]:5`.
    pub fn in_file(&self, file: &str, line: u64) -> String {
        match self.split(line) {
            (Some(sheet), row) => format!("{file}[{}]:{row}", shown(sheet)),
            (None, row) => format!("{file}:{row}"),
        }
    }
}
