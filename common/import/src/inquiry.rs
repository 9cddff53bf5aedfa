//! Collects all questions about a file, by reading it repeatedly with assumed answers. Nothing is imported with the
//! assumed answers.
//!
//! Users trust a suggested command, so it contains only answers that the file's content supports. For every other
//! question the command has a placeholder, and does not run until the user replaces it.

use item_files::{Code, Faults, Remedy, Setting};

use crate::{Choices, PLACEHOLDER};

/// The maximum number of times that a file is read to collect questions.
const MAX_READINGS: usize = 12;

/// The options for which the first offered answer can be assumed, because that answer is by far the likeliest or
/// affects only single rows.
const PRESUMED: [&str; 13] = [
    "bad_rows",
    "bad_values",
    "encoding",
    "extra_cells",
    "fractions",
    "heading_rows",
    "identical_rows",
    "price_words",
    "round_prices",
    "separate_rows",
    "sheets",
    "stock_words",
    "unknown_status",
];

/// The questions about a file that have been found so far.
#[derive(Debug)]
pub struct Inquiry {
    /// The user's choices, plus the answers that were assumed to find further questions.
    pub choices: Choices,
    /// The questions found. A question without remedies can only be resolved by correcting the file.
    pub questions: Vec<Faults>,
    /// The options for a suggested command: the suggested answers, and placeholders for the others.
    pub suggestion: Vec<Setting>,
    readings: usize,
}

impl Inquiry {
    pub fn new(choices: Choices) -> Self {
        Self { choices, questions: Vec::new(), suggestion: Vec::new(), readings: 0 }
    }

    /// Records the questions from one reading of the file, and assumes answers to them. Returns whether another reading
    /// could find more questions.
    pub fn presume(&mut self, mut faults: Faults, is_translated: bool) -> bool {
        // Keep translating the headings explicitly. Otherwise an answer could make the file readable without
        // translation, and its other foreign columns would be skipped.
        if is_translated && !std::mem::replace(&mut self.choices.reading.translates, true) {
            self.suggestion.push(Setting { name: "headers", value: "translated".to_owned() });
        }
        let further = std::mem::take(&mut faults.further);
        let before = self.choices.clone();
        let mut goes_on = true;
        for question in [faults].into_iter().chain(further) {
            goes_on &= self.answer(&question);
            // While a column is undecided, record only questions about columns. Row errors may come from an assumed
            // answer that the user would not choose.
            let decides_columns =
                matches!(question.code, Code::Column | Code::ExtraCells) && !question.remedies.is_empty();
            if (!before.reading.is_probe || decides_columns) && !self.questions.contains(&question) {
                let settings = in_command(&question).into_iter();
                let new: Vec<_> = settings.filter(|setting| !self.suggestion.contains(setting)).collect();
                self.suggestion.extend(new);
                self.questions.push(question);
            }
        }
        self.readings += 1;
        goes_on && self.choices != before && self.readings < MAX_READINGS
    }

    /// Assumes an answer to a question. Returns false if no answer can be assumed without affecting the later
    /// questions.
    fn answer(&mut self, Faults { code, remedies, .. }: &Faults) -> bool {
        let (Some(first), Some(last)) = (remedies.first(), remedies.last()) else { return false };
        let reading = &mut self.choices.reading;
        let Setting { name, value } = first.setting();
        let presumed = match code {
            _ if first.is_suggested || PRESUMED.contains(name) => first,
            Code::BadRow | Code::Shortage => last,
            Code::Decimal => {
                // Allow rounding too, because a wrongly assumed separator would cause errors about fractions that the
                // file does not have.
                reading.rounds_down = true;
                reading.rounds_prices = true;
                first
            }
            Code::Column | Code::Location if *name == "column" && !reading.is_delivery() => {
                reading.is_probe = true;
                // Assume a column only for titles. A numeric column may still be needed as the price or the stock, so
                // assume the last answer, "no column".
                if value.starts_with("title=") { first } else { last }
            }
            _ => return false,
        };
        // Of a row's error, only skipping the row leaves the other rows as they are.
        let is_neutral = !matches!(code, Code::BadRow | Code::Shortage) || PRESUMED.contains(&presumed.setting().name);
        is_neutral && presumed.settings.iter().all(|Setting { name, value }| self.choices.set(name, value).is_ok())
    }
}

/// The options for a suggested command: the suggested answer, or else the first answer's option with a placeholder as
/// its value. There are none if the rows are simply wrong, because correcting them is the usual answer.
fn in_command(question: &Faults) -> Vec<Setting> {
    let keeps_rows = |remedy: &&Remedy| remedy.setting().name != "bad_rows";
    let first = question.remedies.first().filter(keeps_rows);
    let Some(first) = first.filter(|_| !matches!(question.code, Code::BadRow | Code::Shortage)) else {
        return Vec::new();
    };
    if first.is_suggested {
        return first.settings.clone();
    }
    let Setting { name, value } = first.setting();
    let field = if *name == "column" { value.split_inclusive('=').next() } else { None };
    vec![Setting { name, value: format!("{}{PLACEHOLDER}", field.unwrap_or_default()) }]
}
