//! A file of any format whose columns have their meanings.

use crate::{
    Faults, Notes, Options, Remedy,
    mapping::{Mapping, formats::Rule},
    reading::table::Line,
};

/// The rows of a file, with the meanings of its columns.
#[derive(Debug)]
pub struct Sheet {
    pub(crate) lines: Vec<Line>,
    pub(crate) mapping: Mapping,
    /// The header's line number, and its number of fields if the file is delimited text.
    pub(crate) header: (u64, Option<usize>),
    pub(crate) options: Options,
    /// The question whether some rows are headings.
    pub(crate) headings: Option<Faults>,
    /// If the file is read without a header: the answer that its first row is one.
    pub(crate) as_header: Option<Remedy>,
    pub(crate) notes: Notes,
}

impl Sheet {
    /// The number of rows below the header, valid or not.
    pub fn rows(&self) -> usize {
        self.lines.len()
    }

    /// Whether the file is in the store's own format, with its five standard columns.
    pub fn is_own_format(&self) -> bool {
        self.mapping.follows(Rule::Exact)
    }
}
