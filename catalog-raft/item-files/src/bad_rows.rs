//! The rows that have errors. They refuse their file, unless the user chooses to skip them.

use std::collections::BTreeMap;

use crate::{
    Faults, For, Remedy, WARNING,
    write::{end, write_names, write_spreadsheet_text},
};

/// Ends the error of a quantity that can be rounded.
pub(crate) const FRACTION: &str = "not a whole number of units, but a fraction";
/// Ends the error of any other quantity.
pub(crate) const NO_NUMBER: &str = "not a whole number of units";
/// Ends the error of a price that can be rounded.
pub(crate) const TOO_PRECISE: &str = "which has more decimals than the currency";
/// Ends the error of a status that is neither a yes nor a no.
pub(crate) const UNKNOWN_STATUS: &str = "which does not say whether the item is on sale";

/// Rows with errors.
#[derive(Debug, Default)]
pub struct BadRows {
    are_skipped: bool,
    /// The answers that say that a column is not the stock, and that one does not say what is on sale.
    pub(crate) wrong_stock: Option<Remedy>,
    pub(crate) wrong_status: Option<Remedy>,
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
        // None of these is suggested: the rows may be right, and the column the wrong one.
        let kinds = [
            (FRACTION, Some(Remedy::new("--fractions", "down", "to round these quantities down")), &self.wrong_stock),
            (NO_NUMBER, None, &self.wrong_stock),
            (TOO_PRECISE, Some(Remedy::new("--round-prices", "nearest", "to round these prices")), &None),
            (
                UNKNOWN_STATUS,
                Some(Remedy::new("--unknown-status", "hide", "to import these rows as not on sale")),
                &self.wrong_status,
            ),
            ("", None, &None),
        ];
        let mut kinds = kinds.map(|(end, repair, none)| {
            let remedies = [repair, skip.clone(), none.clone()].into_iter().flatten().collect();
            (end, Faults { remedies, ..Faults::default() })
        });
        for (line, (_, why)) in &self.rows {
            let (_, faults) = kinds.iter_mut().find(|(end, _)| why.ends_with(end)).expect("the last one fits always");
            faults.add(*line, why.clone());
        }
        Faults::ask_all(kinds.map(|(_, faults)| faults))
    }

    /// The warning that counts them, and names the first `most`.
    pub fn warning(&self, most: usize) -> Option<String> {
        let mut text = format!("{WARNING}rows with errors, skipped: {}", self.rows.len());
        text.extend(self.rows.iter().take(most).map(|(line, (_, why))| format!("\n  line {line}: {why}")));
        (!self.rows.is_empty()).then_some(text)
    }

    /// Whether a file is such a list.
    pub fn is_list(start: &[u8]) -> bool {
        start.starts_with(&header())
    }

    /// A list for spreadsheets. It is no item file, because a variant means nothing without the rows around it.
    pub fn csv(&self) -> Option<String> {
        let mut csv = header();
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

fn header() -> Vec<u8> {
    let mut header = Vec::new();
    write_names(&mut header, For::Spreadsheets, &["line", "label", "error"]);
    header
}
