//! Collects the questions about a file, by reading it again with presumed answers. Nothing is imported with those.
//!
//! A suggestion is a claim, so a command gets only the answers that the file supports. Each other question leaves a placeholder,
//! with which the command does not run.

use item_files::{Faults, Remedy};

use crate::{Choices, PLACEHOLDER};

/// Bounds how often a file is read.
const MAX_QUESTIONS: usize = 16;

/// The questions about a file so far.
#[derive(Debug)]
pub struct Inquiry {
    /// The user's choices, with the presumed answers.
    pub choices: Choices,
    /// Those without remedies need a correction.
    pub questions: Vec<Faults>,
    /// The suggested answers and the placeholders, as options of catalogctl.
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
            self.arguments.extend(in_command(&question.remedies));
            goes_on &= question.remedies.first().filter(|remedy| can_be_presumed(remedy)).is_some_and(|remedy| {
                let ((name, value), before) = (parameter(remedy), self.choices.clone());
                self.choices.set(&name, value).is_ok() && self.choices != before
            });
            self.questions.push(question);
        }
        goes_on && self.questions.len() < MAX_QUESTIONS
    }
}

/// After a guess about prices or stock, further questions would be about a reading that nobody has asked for.
fn can_be_presumed(remedy: &Remedy) -> bool {
    let (name, value) = parameter(remedy);
    // A column of numbers may still be needed as the price or the stock.
    let has_texts = remedy.examples.iter().any(|text| text.contains(char::is_alphabetic));
    let names_items = name == "column" && ["sku=", "title="].iter().any(|field| value.starts_with(field));
    remedy.is_suggested || name == "bad_rows" || names_items && has_texts
}

/// The suggested answer, or else a placeholder behind what all answers begin with. A lone way around an error gets neither.
fn in_command(remedies: &[Remedy]) -> Vec<String> {
    let start = |remedy: &Remedy| {
        let (option, value) = (remedy.arguments[0].clone(), &remedy.arguments[1]);
        let field = value.split_once('=').filter(|_| option == "--column").map(|(field, _)| format!("{field}="));
        (option, field.unwrap_or_default(), remedy.arguments.len())
    };
    match remedies {
        [first, ..] if first.is_suggested => first.arguments.clone(),
        [] | [_] => Vec::new(),
        [first, rest @ ..] if rest.iter().all(|other| start(other) == start(first)) => {
            let (option, field, _) = start(first);
            vec![option, field + PLACEHOLDER]
        }
        _ => vec![PLACEHOLDER.to_owned()],
    }
}

/// The name and value of a remedy in a query.
pub(crate) fn parameter(Remedy { arguments, .. }: &Remedy) -> (String, &str) {
    (arguments[0].trim_start_matches('-').replace('-', "_"), &arguments[1])
}
