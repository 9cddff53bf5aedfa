//! The errors of a file and the questions about it, as values: a code, the places in the file, and possible answers.
//!
//! No text here names an option or a control. A terminal words each answer as an option, and the page as a button.

use serde::Serialize;

use crate::Places;

/// The maximum number of errors that are listed.
pub const TOLD: usize = 20;
/// Up to this many rows with the same error are listed on a line each. More are summarised in one line.
const FEW: usize = 3;

/// An error that stops the reading of a file, with its line number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unreadable {
    pub line: u64,
    /// The error message: the cause, and what to do.
    pub why: String,
}

/// What is wrong with a file, or unclear about it. The kinds of errors in rows are asked about in the order of this
/// declaration.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Code {
    /// The file is damaged, too large or of another kind, or it does not fit the chosen options.
    #[default]
    Unreadable,
    Encoding,
    Sheets,
    Headings,
    /// Too few columns have a meaning to identify or change any item.
    NoMeanings,
    /// It is unclear which column has a certain meaning.
    Column,
    Decimal,
    Currency,
    Location,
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
    LongTitle,
    /// The rows of one item have different prices at different locations.
    PricesDiffer,
    /// The row repeats an earlier row exactly.
    Identical,
    /// The row has no key, or repeats the key of an earlier row.
    NoOwnKey,
    /// The row counts fewer units than are sold or held.
    Shortage,
    /// Any other error in a row. The user must correct the file, or skip the row.
    BadRow,
    /// The file matches existing items, and the user has not said what it is for.
    Purpose,
    /// A row would overwrite a change that was made since the export.
    ChangedItem,
    /// A row has the id of an item, but neither its SKU nor its title.
    OtherItem,
    /// It is unclear whether the quantities include units that are sold and not shipped.
    CountUnclear,
    /// The shelf has moved since the count sheet was made.
    OutdatedCount,
    /// It is unclear whether a delivery brings promised units.
    Promised,
    RepeatedDelivery,
    /// A file that adds no items matches none either.
    NoMatch,
}

/// One import option with its value. It is named as in the query of `/v1/items:preview`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Setting {
    pub name: &'static str,
    pub value: String,
}

/// One possible answer to a question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remedy {
    /// The options that give this answer. There is at least one.
    pub settings: Vec<Setting>,
    /// When this is the right answer, such as `if the file has no prices`.
    pub condition: String,
    /// If the answer chooses a column of the file: the first values in that column.
    pub examples: Vec<String>,
    /// Whether the file's content supports this answer well enough to put it into a suggested command without asking
    /// the user.
    pub is_suggested: bool,
}

impl Remedy {
    pub fn new(name: &'static str, value: impl Into<String>, condition: impl Into<String>) -> Self {
        let settings = vec![Setting { name, value: value.into() }];
        Self { settings, condition: condition.into(), examples: Vec::new(), is_suggested: false }
    }

    /// Adds a further option that belongs to this answer.
    #[must_use]
    pub fn and(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.settings.push(Setting { name, value: value.into() });
        self
    }

    /// The answer's first option.
    pub fn setting(&self) -> &Setting {
        &self.settings[0]
    }

    #[must_use]
    pub(crate) fn suggested(self, is_suggested: bool) -> Self {
        Self { is_suggested, ..self }
    }
}

/// The errors of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Faults {
    pub code: Code,
    /// The first errors: line and message.
    pub first: Vec<(u64, String)>,
    /// Number of rows with errors.
    pub count: u64,
    /// Whether all errors have the same cause, so that the first can represent the rest although their messages differ.
    pub has_one_cause: bool,
    /// The answers to choose from, if the file may be valid and only the user can decide how to read it. A suggested
    /// answer comes first.
    pub remedies: Vec<Remedy>,
    /// Other questions about the file, which are independent of the answer to this question.
    pub further: Vec<Faults>,
    /// With [`Code::Currency`]: the code of the file's currency, if it names one.
    pub needed_currency: Option<&'static str>,
}

impl From<Unreadable> for Faults {
    fn from(Unreadable { line, why }: Unreadable) -> Self {
        Self { first: vec![(line, why)], count: 1, ..Self::default() }
    }
}

impl Faults {
    /// A question to the user, with its possible answers.
    pub fn question(code: Code, line: u64, why: String, remedies: Vec<Remedy>) -> Self {
        Self { code, remedies, ..Unreadable { line, why }.into() }
    }

    /// A question that concerns no row yet. It is asked only once [`Faults::add`] has given it one.
    pub fn about_rows(code: Code, remedies: Vec<Remedy>) -> Self {
        Self { code, remedies, ..Self::default() }
    }

    /// Adds the questions about a later chunk of the file. The same question is asked once for all chunks.
    pub fn absorb(&mut self, mut later: Self) {
        let further = std::mem::take(&mut later.further);
        for question in [later].into_iter().chain(further) {
            let known = match self.further.iter().position(|known| known.code == question.code) {
                _ if self.code == question.code => &mut *self,
                Some(at) => &mut self.further[at],
                None => {
                    self.further.push(question);
                    continue;
                }
            };
            // Each chunk has the header, and so repeats a question about it.
            if known.first != question.first {
                known.count += question.count;
                known.has_one_cause &= question.has_one_cause;
                known.first.extend(question.first);
                known.first.truncate(TOLD);
            }
        }
    }

    /// Succeeds if none of `questions` has an error. Otherwise fails with the first that has, with the rest as its
    /// `further` questions.
    pub fn ask_all(questions: impl IntoIterator<Item = Self>) -> Result<(), Self> {
        let mut open = questions.into_iter().filter(|question| question.count > 0);
        open.next().map_or(Ok(()), |first| Err(Self { further: open.collect(), ..first }))
    }

    pub fn add(&mut self, line: u64, why: String) {
        self.count += 1;
        if self.first.len() < TOLD {
            self.first.push((line, why));
        }
    }

    /// Formats the listed errors as `file:line: message`, one per line, followed by a count of the unlisted ones. An
    /// error that repeats in many rows is summarised.
    pub fn lines(&self, file: &str) -> String {
        self.lines_in(file, &Places::default())
    }

    /// As [`Faults::lines`], for a file of which several sheets may have been read.
    pub fn lines_in(&self, file: &str, places: &Places) -> String {
        let mut lines = Vec::new();
        let mut unlisted = self.count - self.first.len() as u64;
        for (line, why) in &self.first {
            let alike = self.first.iter().filter(|(_, other)| self.has_one_cause || other == why);
            let alike: Vec<_> = alike.map(|(line, _)| places.line(*line)).collect();
            if alike.len() <= FEW {
                lines.push(format!("{}: {why}", places.in_file(file, *line)));
            } else if alike[0] == places.line(*line) {
                let unnamed = if self.has_one_cause { std::mem::take(&mut unlisted) } else { 0 };
                let count = alike.len() as u64 - 1 + unnamed;
                let end = if unnamed > 0 { ", ..." } else { "" };
                lines.push(format!("{}: {why}", places.in_file(file, *line)));
                lines.push(format!("... likewise in {count} more rows: lines {}{end}", alike[1..].join(", ")));
            }
        }
        if unlisted > 0 {
            lines.push(format!("... and {unlisted} more"));
        }
        lines.extend(self.further.iter().map(|other| other.lines_in(file, places)));
        lines.join("\n")
    }
}
