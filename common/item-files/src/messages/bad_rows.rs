//! Collects the rows that have errors. Any such row makes the import refuse the file, unless the user chooses to skip
//! bad rows.

use std::collections::{BTreeMap, HashSet};

use crate::{Code, CsvRow, Faults, Notes, Places, Remedy};

/// The most answers that single rows add to one question.
const MAX_OWN_REMEDIES: usize = 4;

impl Code {
    /// The import option that would accept rows with this error. It is offered but never suggested, because the rows
    /// may be right and the import may be reading the wrong column.
    fn repair(self) -> Option<Remedy> {
        let (option, value, condition) = match self {
            Self::ExtraCells => ("extra_cells", "columns", "if the last columns only lack their headings"),
            Self::Fraction => ("fractions", "down", "to round these quantities down"),
            Self::StockWords => ("stock_words", "ignore", "to take the number alone, such as 10 for > 10"),
            Self::NoQuantity => ("bad_values", "clear", "to import these rows without stock"),
            Self::TooPrecise => ("round_prices", "nearest", "to round these prices"),
            Self::PriceWords => ("price_words", "ignore", "if buyers pay these amounts, with nothing added"),
            Self::NoPrice => ("bad_values", "clear", "to import these rows without a price, not on sale"),
            Self::UnknownStatus => ("unknown_status", "hide", "to import these rows as not on sale"),
            Self::Identical => ("identical_rows", "once", "if it is the same item, whose units count once"),
            Self::NoOwnKey => ("separate_rows", "yes", "if they are separate items"),
            Self::LongTitle => {
                ("bad_values", "shorten", "to take the first line of each title, and keep all of it as the description")
            }
            Self::PricesDiffer => ("bad_values", "highest", "to give each item its highest price"),
            _ => return None,
        };
        Some(Remedy::new(option, value, condition))
    }

    pub(crate) fn with(self, why: String) -> RowError {
        RowError { code: self, why, remedies: Vec::new() }
    }
}

#[derive(Debug)]
pub(crate) struct RowError {
    pub code: Code,
    pub why: String,
    /// Answers that depend on the row, besides the usual one for `code`.
    pub remedies: Vec<Remedy>,
}

impl RowError {
    pub fn or(mut self, remedy: Remedy) -> Self {
        self.remedies.push(remedy);
        self
    }

    /// The letters of the error message, if the remedy for the error would ignore words in a cell. Errors with the same
    /// letters are about the same words.
    fn wording(&self) -> Option<String> {
        let drops_words = matches!(self.code, Code::StockWords | Code::PriceWords);
        drops_words.then(|| self.why.chars().filter(|c| c.is_alphabetic()).collect())
    }
}

impl From<String> for RowError {
    fn from(why: String) -> Self {
        Code::BadRow.with(why)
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
    /// Answers that take rows for something other than items, each with the lines of those rows.
    pub(crate) other_roles: Vec<(HashSet<u64>, Remedy)>,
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
        let skip = has_good_rows.then(skipping);
        let mut questions = BTreeMap::new();
        // One answer would accept both `12 pcs` and `2 weeks`, so list each distinct wording before any repetition.
        let mut wordings = HashSet::new();
        let (firsts, repeats): (Vec<_>, Vec<_>) =
            self.rows.iter().partition(|(_, (_, error))| wordings.insert((error.code, error.wording())));
        for (line, (_, RowError { code, why, remedies })) in firsts.into_iter().chain(repeats) {
            let question = questions.entry(*code).or_insert_with(|| {
                let has_one_wording = wordings.iter().filter(|(other, _)| other == code).count() == 1;
                let has_one_cause = !matches!(code, Code::BadRow | Code::Shortage) && has_one_wording;
                Faults { has_one_cause, ..Faults::about_rows(*code, Vec::from_iter(code.repair())) }
            });
            question.add(*line, why.clone());
            let roles = self.other_roles.iter().filter(|(lines, _)| lines.contains(line)).map(|(_, remedy)| remedy);
            for remedy in roles.chain(remedies) {
                if question.remedies.len() <= MAX_OWN_REMEDIES && !question.remedies.contains(remedy) {
                    question.remedies.push(remedy.clone());
                }
            }
        }
        for (code, question) in &mut questions {
            question.remedies.extend(skip.clone().into_iter().chain(self.other_meaning(*code)));
        }
        Faults::ask_all(questions.into_values())
    }

    fn other_meaning(&self, code: Code) -> Option<Remedy> {
        match code {
            Code::Fraction | Code::StockWords | Code::NoQuantity => self.wrong_stock.clone(),
            Code::PriceWords | Code::NoPrice => self.wrong_price.clone(),
            Code::UnknownStatus => self.wrong_status.clone(),
            Code::Identical => Code::NoOwnKey.repair(),
            _ => None,
        }
    }

    /// Adds a warning that counts the skipped rows and lists the first `most`.
    pub fn warn(&self, most: usize, notes: &mut Notes) {
        for (line, (_, error)) in &self.rows {
            notes.list(true, "rows with errors, skipped", *line, most, || error.why.clone());
        }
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

pub(crate) fn skipping() -> Remedy {
    Remedy::new("bad_rows", "skip", "to skip the rows with errors")
}

fn header(has_sheets: bool) -> Vec<u8> {
    CsvRow::header(if has_sheets { "line,label,error,sheet" } else { "line,label,error" }).finish("\r\n")
}
