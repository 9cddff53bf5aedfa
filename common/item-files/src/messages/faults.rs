//! Collects the errors of a file, to report the first ones with their lines.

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

/// Import options that would resolve an error. They are offered to the user as one possible answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remedy {
    pub arguments: Vec<String>,
    /// When these options are the right answer, such as `if the file has no prices`.
    pub condition: String,
    /// If `arguments` choose a column of the file: the first values in that column.
    pub examples: Vec<String>,
    /// Whether the file's content supports this answer well enough to put it into a suggested command without asking
    /// the user.
    pub is_suggested: bool,
}

impl Remedy {
    pub fn new(option: &str, value: impl Into<String>, condition: impl Into<String>) -> Self {
        let arguments = vec![option.to_owned(), value.into()];
        Self { arguments, condition: condition.into(), examples: Vec::new(), is_suggested: false }
    }

    #[must_use]
    pub(crate) fn suggested(self, is_suggested: bool) -> Self {
        Self { is_suggested, ..self }
    }
}

/// The errors of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Faults {
    /// The first errors: line and message.
    pub first: Vec<(u64, String)>,
    /// Number of rows with errors.
    pub count: u64,
    /// Whether all errors have the same cause, so that the first can represent the rest although their messages differ.
    pub has_one_cause: bool,
    /// Whether reading stopped before the end of the file.
    pub cut_short: bool,
    /// The answers to choose from, if the file may be valid and only the user can decide how to read it. A suggested
    /// answer comes first.
    pub remedies: Vec<Remedy>,
    /// Other questions about the file, which are independent of the answer to this question.
    pub further: Vec<Faults>,
    /// Set if the error is resolved by setting the store's currency: the file's currency code, or an empty text if the
    /// file does not name one.
    pub needed_currency: Option<&'static str>,
    /// Whether too few columns have a meaning to identify or change any item, so that the user must give some.
    pub lacks_meanings: bool,
}

impl From<Unreadable> for Faults {
    fn from(Unreadable { line, why }: Unreadable) -> Self {
        Self { first: vec![(line, why)], count: 1, ..Self::default() }
    }
}

impl Faults {
    /// A question to the user, with its possible answers.
    pub fn question(line: u64, why: String, remedies: Vec<Remedy>) -> Self {
        Self { remedies, ..Unreadable { line, why }.into() }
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

    /// Adds the error that stopped the reader.
    #[must_use]
    pub fn unreadable(mut self, at: Unreadable) -> Self {
        self.add(at.line, at.why);
        self.cut_short = true;
        self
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
        if self.cut_short {
            lines.push("the rest of the file was not checked".to_owned());
        }
        lines.extend(self.further.iter().map(|other| other.lines_in(file, places)));
        lines.join("\n")
    }
}
