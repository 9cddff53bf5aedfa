//! Finds all questions about a file, by reading it again with the first answer to each. Nothing is imported with those
//! answers: they are a suggestion that is known to work.

use item_files::{Faults, Remedy};

use crate::Choices;

/// Bounds how often a file is read.
const MAX_QUESTIONS: usize = 16;

/// The questions about a file so far.
#[derive(Debug)]
pub struct Inquiry {
    /// The user's choices, with the presumed answers.
    pub choices: Choices,
    /// Those without remedies need a correction.
    pub questions: Vec<Faults>,
    /// The presumed answers, as options of catalogctl.
    pub arguments: Vec<String>,
}

impl Inquiry {
    pub fn new(choices: Choices) -> Self {
        Self { choices, questions: Vec::new(), arguments: Vec::new() }
    }

    /// Adds what a reading has asked. Returns whether another reading gets further.
    pub fn presume(&mut self, mut faults: Faults, is_translated: bool) -> bool {
        // An answer could make the file readable without its other headers.
        if is_translated && !std::mem::replace(&mut self.choices.reading.translates, true) {
            self.arguments.extend(["--headers", "translated"].map(Into::into));
        }
        let (further, mut goes_on) = (std::mem::take(&mut faults.further), true);
        for mut question in [faults].into_iter().chain(further) {
            question.remedies.retain(|remedy| self.choices.existing.is_none() || parameter(remedy).0 != "existing");
            goes_on &= question.remedies.first().is_some_and(|remedy| {
                let ((name, value), before) = (parameter(remedy), self.choices.clone());
                self.arguments.extend_from_slice(&remedy.arguments);
                self.choices.set(&name, value).is_ok() && self.choices != before
            });
            self.questions.push(question);
        }
        goes_on && self.questions.len() < MAX_QUESTIONS
    }
}

/// The name and value of a remedy in a query.
pub(crate) fn parameter(Remedy { arguments, .. }: &Remedy) -> (String, &str) {
    (arguments[0].trim_start_matches('-').replace('-', "_"), &arguments[1])
}
