//! Collects the rows that have errors. Any such row makes the import refuse the file, unless the user chooses to skip
//! bad rows.

use std::collections::{BTreeMap, HashSet};

use crate::{CsvRow, Faults, Places, Remedy, WARNING};

/// The kind of error in a row. The user is asked one question for each kind, in the order of this declaration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Cause {
    /// All rows have the same number of cells, which is more than the header has.
    ExtraCells,
    Fraction,
    /// The quantity has words or signs, as in `> 10` or `12 pcs`.
    StockWords,
    NoQuantity,
    TooPrecise,
    /// The price is followed by words, as in `20.00 plus VAT`.
    PriceWords,
    NoPrice,
    UnknownStatus,
    /// The row repeats an earlier row exactly.
    Identical,
    /// The row has no key, or repeats the key of an earlier row.
    NoOwnKey,
    /// An error that no import option can work around. The user must correct the file, or skip the row.
    Other,
}

impl Cause {
    /// The import option that would accept rows with this error. It is offered but never suggested, because the rows
    /// may be right and the import may be reading the wrong column.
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
            Self::Identical => ("--identical-rows", "once", "if it is the same item, whose units count once"),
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
    /// The letters of the error message, if the remedy for the error would ignore words in a cell. Errors with the same
    /// letters are about the same words.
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

/// The rows of a file that have errors, and whether the user has chosen to skip them.
#[derive(Debug, Default)]
pub struct BadRows {
    are_skipped: bool,
    pub(crate) places: Places,
    /// The remedies that tell the import to skip the column it took for the stock, the price or the status,
    /// respectively.
    pub(crate) wrong_stock: Option<Remedy>,
    pub(crate) wrong_price: Option<Remedy>,
    pub(crate) wrong_status: Option<Remedy>,
    /// The item's name and the error of each bad row, by line number.
    rows: BTreeMap<u64, (String, RowError)>,
}

impl BadRows {
    pub(crate) fn new(are_skipped: bool, places: Places) -> Self {
        Self { are_skipped, places, ..Self::default() }
    }

    pub(crate) fn add(&mut self, line: u64, item: &str, error: impl Into<RowError>) {
        self.rows.insert(line, (item.to_owned(), error.into()));
    }

    /// If bad rows are being skipped and the item of `line` has an error in `bad_line`, marks `line` as bad too and
    /// returns true. An item is skipped entirely, because its other rows may have only part of its stock, or the wrong
    /// one of two prices.
    pub(crate) fn skips_too(&mut self, line: u64, item: &str, bad_line: Option<&u64>) -> bool {
        match bad_line {
            Some(bad) if self.are_skipped => {
                let bad = self.places.line(*bad);
                self.add(line, item, format!("all rows of this item are left out, because line {bad} has an error"));
                true
            }
            _ => false,
        }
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

    /// Whether any bad row is about an item with one of these names.
    pub(crate) fn has_any_of<'a>(&self, mut items: impl Iterator<Item = &'a str>) -> bool {
        let names: HashSet<_> = self.rows.values().map(|(item, _)| item.as_str()).collect();
        items.any(|item| names.contains(item))
    }

    /// Fails with a question for each kind of error, unless there are no bad rows or they are being skipped. Skipping
    /// is neither allowed nor offered if no good rows would remain.
    pub(crate) fn check(&self, has_good_rows: bool) -> Result<(), Faults> {
        if self.are_skipped && has_good_rows {
            return Ok(());
        }
        let skip = has_good_rows.then(|| Remedy::new("--bad-rows", "skip", "to skip the rows with errors"));
        let mut questions = BTreeMap::new();
        // One answer would accept both `12 pcs` and `2 weeks`, so list each distinct wording before any repetition.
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
            Cause::Identical => Cause::NoOwnKey.repair(),
            Cause::ExtraCells | Cause::TooPrecise | Cause::NoOwnKey | Cause::Other => None,
        }
    }

    /// A warning that counts the skipped rows and lists the first `most`. `None` if there are no bad rows.
    pub fn warning(&self, most: usize) -> Option<String> {
        let mut text = format!("{WARNING}rows with errors, skipped: {}", self.rows.len());
        text.extend(
            self.rows
                .iter()
                .take(most)
                .map(|(line, (_, error))| format!("\n  line {}: {}", self.places.line(*line), error.why)),
        );
        (!self.rows.is_empty()).then_some(text)
    }

    /// Whether a file that begins with `start` is a list of bad rows, as [`BadRows::csv`] writes it.
    pub fn is_list(start: &[u8]) -> bool {
        [false, true].into_iter().any(|has_sheets| start.starts_with(&header(has_sheets)))
    }

    /// A CSV list of the bad rows and their errors, for a spreadsheet. It is not an importable item file, because a
    /// variant's row is meaningless without the rows around it.
    pub fn csv(&self) -> Option<String> {
        let mut csv = header(!self.places.is_empty());
        for (line, (item, RowError { why, .. })) in &self.rows {
            let (sheet, line) = self.places.split(*line);
            [&**item, why].into_iter().chain(sheet).fold(CsvRow::default().number(line), CsvRow::text).write(&mut csv);
        }
        (!self.rows.is_empty()).then(|| String::from_utf8_lossy(&csv).into_owned())
    }
}

fn header(has_sheets: bool) -> Vec<u8> {
    CsvRow::header(if has_sheets { "line,label,error,sheet" } else { "line,label,error" }).finish("\r\n")
}
