//! The rows that have errors. They refuse their file, unless the user chooses to skip them.

use std::collections::BTreeMap;

use crate::{
    Faults, For, Remedy, WARNING,
    write::{end, write_names, write_spreadsheet_text},
};

/// Ends the error of a quantity that can be rounded.
pub(crate) const FRACTION: &str = "not a whole number of units, but a fraction";

/// Rows with errors.
#[derive(Debug, Default)]
pub struct BadRows {
    are_skipped: bool,
    /// The name of each one's item, and its error, by line.
    rows: BTreeMap<u64, (String, String)>,
}

impl BadRows {
    pub(crate) fn new(are_skipped: bool) -> Self {
        Self { are_skipped, ..Self::default() }
    }

    pub(crate) fn add(&mut self, line: u64, item: &str, why: String) {
        self.rows.insert(line, (item.to_owned(), why));
    }

    /// An item is skipped whole if it has a `bad_line`. Its other rows may have only a part of its stock, or the wrong one of two prices.
    pub(crate) fn skips_too(&mut self, line: u64, item: &str, bad_line: Option<&u64>) -> bool {
        let Some(bad) = bad_line.filter(|_| self.are_skipped) else { return false };
        self.add(line, item, format!("all rows of this item are left out, because line {bad} has an error"));
        true
    }

    pub(crate) fn are_skipped(&self) -> bool {
        self.are_skipped
    }

    pub(crate) fn has(&self, line: u64) -> bool {
        self.rows.contains_key(&line)
    }

    /// Skipping is no way in if it leaves nothing.
    pub(crate) fn check(&self, has_good_rows: bool) -> Result<(), Faults> {
        if self.are_skipped && has_good_rows {
            return Ok(());
        }
        let skip = has_good_rows.then(|| Remedy::new("--bad-rows", "skip", "to skip the rows with errors"));
        let mut others = Faults { remedies: Vec::from_iter(skip), ..Faults::default() };
        let mut fractions = others.clone();
        fractions.remedies.insert(0, Remedy::new("--fractions", "down", "to round these quantities down"));
        for (line, (_, why)) in &self.rows {
            let faults = if why.ends_with(FRACTION) { &mut fractions } else { &mut others };
            faults.add(*line, why.clone());
        }
        Faults::ask_all([fractions, others])
    }

    /// The warning that counts them, and names the first `most`.
    pub fn warning(&self, most: usize) -> Option<String> {
        let mut text = format!("{WARNING}rows with errors, skipped: {}", self.rows.len());
        text.extend(self.rows.iter().take(most).map(|(line, (_, why))| format!("\n  line {line}: {why}")));
        (!self.rows.is_empty()).then_some(text)
    }

    /// A list for spreadsheets. It is no item file, because a variant means nothing without the rows around it.
    pub fn csv(&self) -> Option<String> {
        let mut csv = Vec::new();
        write_names(&mut csv, For::Spreadsheets, &["line", "label", "error"]);
        for (line, (item, why)) in &self.rows {
            csv.extend(line.to_string().bytes());
            for text in [item, why] {
                csv.push(b',');
                write_spreadsheet_text(&mut csv, text);
            }
            end(&mut csv, For::Spreadsheets, false);
        }
        (!self.rows.is_empty()).then(|| String::from_utf8_lossy(&csv).into_owned())
    }
}
