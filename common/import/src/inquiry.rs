//! Collects all questions about a file, by reading it repeatedly with assumed answers. Nothing is imported with the
//! assumed answers.
//!
//! Users trust a suggested command, so it contains only answers that the file's content supports. For every other
//! question the command has a placeholder, and does not run until the user replaces it.

use item_files::{Faults, Remedy};

use crate::{Choices, PLACEHOLDER};

/// The maximum number of times that a file is read to collect questions.
const MAX_READINGS: usize = 12;
/// The parameters for which the first offered answer can be assumed, because that answer is by far the likeliest or
/// affects only single rows.
const PRESUMED: [&str; 15] = [
    "bad_rows",
    "bad_values",
    "blank_stock",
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
    "zero_price",
];

/// The questions about a file that have been found so far.
#[derive(Debug)]
pub struct Inquiry {
    /// The user's choices, plus the answers that were assumed to find further questions.
    pub choices: Choices,
    /// The questions found. A question without remedies can only be resolved by correcting the file.
    pub questions: Vec<Faults>,
    /// The suggested answers and the placeholders for the other answers, as options of catalogctl.
    pub arguments: Vec<String>,
    readings: usize,
}

impl Inquiry {
    pub fn new(choices: Choices) -> Self {
        Self { choices, questions: Vec::new(), arguments: Vec::new(), readings: 0 }
    }

    /// Records the questions from one reading of the file, and assumes answers to them. Returns whether another reading
    /// could find more questions.
    pub fn presume(&mut self, mut faults: Faults, is_translated: bool) -> bool {
        // Keep translating the headings explicitly. Otherwise an answer could make the file readable without
        // translation, and its other foreign columns would be skipped.
        if is_translated && !std::mem::replace(&mut self.choices.reading.translates, true) {
            self.arguments.extend(["--headers", "translated"].map(Into::into));
        }
        let further = std::mem::take(&mut faults.further);
        let before = self.choices.clone();
        let mut goes_on = true;
        for mut question in [faults].into_iter().chain(further) {
            question.remedies.retain(|remedy| self.choices.existing.is_none() || parameter(remedy).0 != "existing");
            goes_on &= self.answer(&question.remedies);
            // While a column is undecided, record only questions about columns. Row errors may come from an assumed
            // answer that the user would not choose.
            let decides_columns = |first: &Remedy| is_about_column(first) || parameter(first).0 == "extra_cells";
            if !before.reading.is_probe || question.remedies.first().is_some_and(decides_columns) {
                let words = in_command(&question.remedies);
                if !self.arguments.windows(2).any(|pair| pair == words) {
                    self.arguments.extend(words);
                }
                self.questions.push(question);
            }
        }
        self.readings += 1;
        goes_on && self.choices != before && self.readings < MAX_READINGS
    }

    /// Assumes an answer to a question. Returns false if no answer can be assumed without affecting the later
    /// questions.
    fn answer(&mut self, remedies: &[Remedy]) -> bool {
        let (Some(first), Some(last)) = (remedies.first(), remedies.last()) else { return false };
        let reading = &mut self.choices.reading;
        let presumed = match parameter(first) {
            _ if first.is_suggested => first,
            (name, _) if PRESUMED.contains(&&*name) => first,
            (name, _) if name == "decimal" => {
                // Allow rounding too, because a wrongly assumed separator would cause errors about fractions that the
                // file does not have.
                reading.rounds_down = true;
                reading.rounds_prices = true;
                first
            }
            (name, value) if name == "column" && !reading.is_delivery => {
                reading.is_probe = true;
                // Assume a column only for titles. A numeric column may still be needed as the price or the stock, so
                // assume the last answer, "no column".
                if value.starts_with("title=") { first } else { last }
            }
            _ => return false,
        };
        let (name, value) = parameter(presumed);
        self.choices.set(&name, value).is_ok()
    }
}

fn is_about_column(remedy: &Remedy) -> bool {
    parameter(remedy).0 == "column"
}

/// Whether a question has an answer other than skipping its rows.
pub fn keeps_rows(remedies: &[Remedy]) -> bool {
    remedies.iter().any(|remedy| parameter(remedy).0 != "bad_rows")
}

/// The arguments for a suggested command: the suggested answer, or else the first answer's option with a placeholder as
/// its value.
fn in_command(remedies: &[Remedy]) -> Vec<String> {
    if !keeps_rows(remedies) {
        return Vec::new();
    }
    let first = &remedies[0];
    if first.is_suggested {
        return first.arguments.clone();
    }
    let field = if is_about_column(first) { first.arguments[1].split_inclusive('=').next() } else { None };
    vec![first.arguments[0].clone(), format!("{}{PLACEHOLDER}", field.unwrap_or_default())]
}

/// A remedy as the name and value of a query parameter.
pub(crate) fn parameter(Remedy { arguments, .. }: &Remedy) -> (String, &str) {
    (arguments[0].trim_start_matches('-').replace('-', "_"), &arguments[1])
}
