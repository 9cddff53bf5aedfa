//! A file of any format whose columns have their meanings.

use crate::{
    Faults, Options, WARNING,
    mapping::{Mapping, field::Field, formats::Rule},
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
    /// Questions about the file that do not stop a script: see [`Plan::doubts`](crate::Plan::doubts).
    pub(crate) doubts: Vec<Faults>,
    /// The question whether some rows are headings, which does not stop a script either.
    pub(crate) headings: Option<Faults>,
    pub(crate) notes: Vec<String>,
}

impl Sheet {
    /// Sentences that tell the user what was recognised and what was skipped.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Whether the file has prices in major units, which can only be read if the store has a currency.
    pub fn has_prices(&self) -> bool {
        self.mapping.has_any(&[Field::Price, Field::SalePrice, Field::LocalPrice])
    }

    /// Whether the file has a column that names the currency of its amounts.
    pub fn has_currency(&self) -> bool {
        self.mapping.has(Field::Currency)
    }

    pub fn has_stock(&self) -> bool {
        self.mapping.has_stock()
    }

    /// Whether the quantities were counted on the shelf, and so include units that are sold and not shipped.
    pub fn is_shelf(&self) -> bool {
        self.mapping.is_shelf
    }

    /// Whether the quantities are known to exclude units that are sold and not shipped.
    pub fn is_without_committed(&self) -> bool {
        self.mapping.is_without_committed
    }

    /// Whether the file has no titles, and so can only change existing items.
    pub fn is_partial(&self) -> bool {
        !self.mapping.has(Field::Title)
    }

    /// Whether the file is in the store's own format, with its five standard columns.
    pub fn is_own_format(&self) -> bool {
        self.mapping.follows(Rule::Exact)
    }

    /// The warnings about sheets and rows that are left out, for a command that reads only the keys.
    pub fn warnings(&self) -> Vec<String> {
        let doubts = self.doubts.iter().map(|doubt| format!("{WARNING}{}", doubt.first[0].1));
        doubts.chain(self.notes.iter().filter(|note| note.starts_with(WARNING)).cloned()).collect()
    }

    /// The file's column names, as a list for a message.
    pub fn columns(&self) -> String {
        self.mapping.found()
    }
}
