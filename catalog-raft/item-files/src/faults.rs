//! Collects the errors of a file, to report the first ones with their lines.

/// The maximum number of errors that are listed.
pub const TOLD: usize = 20;
/// Up to so many rows with the same cause get a line each.
const FEW: usize = 3;

/// Why the rest of a file cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unreadable {
    pub line: u64,
    /// The reason, and what to do.
    pub why: String,
}

/// Options of the import that would settle an error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remedy {
    pub arguments: Vec<String>,
    /// When they are the right ones: `if the file has no prices`.
    pub condition: String,
    /// The first values of the column that they name.
    pub examples: Vec<String>,
    /// Whether the file itself supports them, so that a command may have them without anybody's choice.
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
    /// Whether the first error stands for all, although their messages differ.
    pub has_one_cause: bool,
    /// Whether reading stopped before the end of the file.
    pub cut_short: bool,
    /// If the file may be right, and only the user can say how to read it: the choices. A suggested one is the first.
    pub remedies: Vec<Remedy>,
    /// Other questions that are open whatever the answer is.
    pub further: Vec<Faults>,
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

    /// Fails with all of these that have an error.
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

    /// One line for each listed error, in the format of compilers, and one for the rest. A cause in many rows gets one
    /// line.
    pub fn lines(&self, file: &str) -> String {
        let mut lines = Vec::new();
        let mut unlisted = self.count - self.first.len() as u64;
        for (line, why) in &self.first {
            let alike = self.first.iter().filter(|(_, other)| self.has_one_cause || other == why);
            let alike: Vec<_> = alike.map(|(line, _)| line.to_string()).collect();
            if alike.len() <= FEW {
                lines.push(format!("{file}:{line}: {why}"));
            } else if alike[0] == line.to_string() {
                let unnamed = if self.has_one_cause { std::mem::take(&mut unlisted) } else { 0 };
                let count = alike.len() as u64 - 1 + unnamed;
                let end = if unnamed > 0 { ", ..." } else { "" };
                lines.push(format!("{file}:{line}: {why}"));
                lines.push(format!("... likewise in {count} more rows: lines {}{end}", alike[1..].join(", ")));
            }
        }
        if unlisted > 0 {
            lines.push(format!("... and {unlisted} more"));
        }
        if self.cut_short {
            lines.push("the rest of the file was not checked".to_owned());
        }
        lines.extend(self.further.iter().map(|other| other.lines(file)));
        lines.join("\n")
    }
}
