//! The rows that have errors. They refuse their file, unless the user chooses to skip them.

use std::collections::{BTreeMap, HashSet};

use crate::{
    Faults, For, Remedy, WARNING,
    write::{end, write_names, write_spreadsheet_text},
};

/// What is wrong with a row. Each cause is one question, in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Cause {
    /// All rows have as many cells, and more than the header.
    ExtraCells,
    Fraction,
    /// As `> 10` or `12 pcs`.
    StockWords,
    NoQuantity,
    TooPrecise,
    /// As `20.00 plus VAT`.
    PriceWords,
    NoPrice,
    UnknownStatus,
    /// It has no key, or that of an earlier row.
    NoOwnKey,
    /// Only a correction of the file keeps the row.
    Other,
}

impl Cause {
    /// The answer that keeps the rows. It is never suggested: the rows may be right, and the column the wrong one.
    fn repair(self) -> Option<Remedy> {
        let (option, value, condition) = match self {
            Self::ExtraCells => ("--extra-cells", "columns", "if the last columns only lack their headings"),
            Self::Fraction => ("--fractions", "down", "to round these quantities down"),
            Self::StockWords => ("--stock-words", "ignore", "to take the number alone, such as 10 for > 10"),
            Self::NoQuantity => ("--bad-values", "clear", "to import these rows without stock"),
            Self::TooPrecise => ("--round-prices", "nearest", "to round these prices"),
            Self::PriceWords => ("--price-words", "ignore", "if buyers pay these amounts, with nothing added"),
            Self::NoPrice => ("--bad-values", "clear", "to import these rows without a price, not on sale"),
            Self::UnknownStatus => ("--unknown-status", "hide", "to import these rows as not on sale"),
            Self::NoOwnKey => ("--separate-rows", "yes", "if they are separate items"),
            Self::Other => return None,
        };
        Some(Remedy::new(option, value, condition))
    }

    pub fn with(self, why: String) -> RowError {
        RowError { cause: self, why }
    }
}

#[derive(Debug)]
pub(crate) struct RowError {
    pub cause: Cause,
    pub why: String,
}

impl RowError {
    /// The letters of its message, if its answer drops the words of a cell.
    fn wording(&self) -> Option<String> {
        let drops_words = matches!(self.cause, Cause::StockWords | Cause::PriceWords);
        drops_words.then(|| self.why.chars().filter(|c| c.is_alphabetic()).collect())
    }
}

impl From<String> for RowError {
    fn from(why: String) -> Self {
        Cause::Other.with(why)
    }
}

/// Rows with errors.
#[derive(Debug, Default)]
pub struct BadRows {
    are_skipped: bool,
    /// The answers that say that a column is not the stock, not the price, and does not say what is on sale.
    pub(crate) wrong_stock: Option<Remedy>,
    pub(crate) wrong_price: Option<Remedy>,
    pub(crate) wrong_status: Option<Remedy>,
    /// The name of each one's item, and its error, by line.
    rows: BTreeMap<u64, (String, RowError)>,
}

impl BadRows {
    pub(crate) fn new(are_skipped: bool) -> Self {
        Self { are_skipped, ..Self::default() }
    }

    pub(crate) fn add(&mut self, line: u64, item: &str, error: impl Into<RowError>) {
        self.rows.insert(line, (item.to_owned(), error.into()));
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

    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    pub(crate) fn has(&self, line: u64) -> bool {
        self.rows.contains_key(&line)
    }

    /// Whether one of them has any of these names.
    pub(crate) fn has_any_of<'a>(&self, mut items: impl Iterator<Item = &'a str>) -> bool {
        let names: HashSet<_> = self.rows.values().map(|(item, _)| item.as_str()).collect();
        items.any(|item| names.contains(item))
    }

    /// Skipping is no way in if it leaves nothing.
    pub(crate) fn check(&self, has_good_rows: bool) -> Result<(), Faults> {
        if self.are_skipped && has_good_rows {
            return Ok(());
        }
        let skip = has_good_rows.then(|| Remedy::new("--bad-rows", "skip", "to skip the rows with errors"));
        let mut questions = BTreeMap::new();
        // One answer covers `12 pcs` and `2 weeks`, so each wording is listed before any is repeated.
        let mut wordings = HashSet::new();
        let (firsts, repeats): (Vec<_>, Vec<_>) =
            self.rows.iter().partition(|(_, (_, error))| wordings.insert((error.cause, error.wording())));
        for (line, (_, RowError { cause, why })) in firsts.into_iter().chain(repeats) {
            let question = questions.entry(*cause).or_insert_with(|| {
                let remedies = [cause.repair(), skip.clone(), self.other_meaning(*cause)];
                let remedies = remedies.into_iter().flatten().collect();
                let has_one_wording = wordings.iter().filter(|(other, _)| other == cause).count() == 1;
                Faults { remedies, has_one_cause: *cause != Cause::Other && has_one_wording, ..Faults::default() }
            });
            question.add(*line, why.clone());
        }
        Faults::ask_all(questions.into_values())
    }

    fn other_meaning(&self, cause: Cause) -> Option<Remedy> {
        match cause {
            Cause::Fraction | Cause::StockWords | Cause::NoQuantity => self.wrong_stock.clone(),
            Cause::PriceWords | Cause::NoPrice => self.wrong_price.clone(),
            Cause::UnknownStatus => self.wrong_status.clone(),
            Cause::ExtraCells | Cause::TooPrecise | Cause::NoOwnKey | Cause::Other => None,
        }
    }

    /// The warning that counts them, and names the first `most`.
    pub fn warning(&self, most: usize) -> Option<String> {
        let mut text = format!("{WARNING}rows with errors, skipped: {}", self.rows.len());
        text.extend(self.rows.iter().take(most).map(|(line, (_, error))| format!("\n  line {line}: {}", error.why)));
        (!self.rows.is_empty()).then_some(text)
    }

    /// Whether a file is such a list.
    pub fn is_list(start: &[u8]) -> bool {
        start.starts_with(&header())
    }

    /// A list for spreadsheets. It is no item file, because a variant means nothing without the rows around it.
    pub fn csv(&self) -> Option<String> {
        let mut csv = header();
        for (line, (item, RowError { why, .. })) in &self.rows {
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
