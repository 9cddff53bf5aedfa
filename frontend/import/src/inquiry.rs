//! Collects the questions about a file, by reading it again with presumed answers. Nothing is imported with those.
//!
//! A suggestion is a claim, so a command gets only the answers that the file supports. Each other question leaves a placeholder,
//! with which the command does not run.

use item_files::{Faults, Remedy};

use crate::{Choices, PLACEHOLDER};

/// Bounds how often a file is read.
const MAX_READINGS: usize = 12;
/// The parameters whose first answer can be presumed: it is by far the likeliest, or changes only single rows.
const PRESUMED: [&str; 12] = [
    "bad_rows",
    "bad_values",
    "blank_stock",
    "encoding",
    "extra_cells",
    "fractions",
    "price_words",
    "round_prices",
    "separate_rows",
    "stock_words",
    "unknown_status",
    "zero_price",
];

/// The questions about a file so far.
#[derive(Debug)]
pub struct Inquiry {
    /// The user's choices, with the presumed answers.
    pub choices: Choices,
    /// Those without remedies need a correction.
    pub questions: Vec<Faults>,
    /// The suggested answers and the placeholders, as options of catalogctl.
    pub arguments: Vec<String>,
    readings: usize,
}

impl Inquiry {
    pub fn new(choices: Choices) -> Self {
        Self { choices, questions: Vec::new(), arguments: Vec::new(), readings: 0 }
    }

    /// Adds what a reading has asked. Returns whether another reading gets further.
    pub fn presume(&mut self, mut faults: Faults, is_translated: bool) -> bool {
        // An answer could make the file readable without its other headers.
        if is_translated && !std::mem::replace(&mut self.choices.reading.translates, true) {
            self.arguments.extend(["--headers", "translated"].map(Into::into));
        }
        let further = std::mem::take(&mut faults.further);
        let before = self.choices.clone();
        let mut goes_on = true;
        for mut question in [faults].into_iter().chain(further) {
            question.remedies.retain(|remedy| self.choices.existing.is_none() || parameter(remedy).0 != "existing");
            goes_on &= self.answer(&question.remedies);
            // While a column is open, the errors of the rows may be those of a reading that nobody has asked for.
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

    /// Presumes an answer, and returns whether there is one that leaves the other questions as they will be.
    fn answer(&mut self, remedies: &[Remedy]) -> bool {
        let (Some(first), Some(last)) = (remedies.first(), remedies.last()) else { return false };
        let reading = &mut self.choices.reading;
        let presumed = match parameter(first) {
            _ if first.is_suggested => first,
            (name, _) if PRESUMED.contains(&&*name) => first,
            (name, _) if name == "decimal" => {
                // The wrong separator makes fractions that the file does not have.
                reading.rounds_down = true;
                reading.rounds_prices = true;
                first
            }
            (name, value) if name == "column" && !reading.is_delivery => {
                reading.is_probe = true;
                // A column of numbers may still be needed as the price or the stock, so it is left out.
                let has_texts = first.examples.iter().any(|text| text.contains(char::is_alphabetic));
                let names_items = ["sku=", "title="].iter().any(|field| value.starts_with(field));
                if names_items && has_texts { first } else { last }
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

/// Whether a question has an answer other than to skip its rows.
pub fn keeps_rows(remedies: &[Remedy]) -> bool {
    remedies.iter().any(|remedy| parameter(remedy).0 != "bad_rows")
}

/// The suggested answer, or else the option of the first one with a placeholder.
fn in_command(remedies: &[Remedy]) -> Vec<String> {
    let Some(first) = remedies.first().filter(|_| keeps_rows(remedies)) else { return Vec::new() };
    if first.is_suggested {
        return first.arguments.clone();
    }
    let field = first.arguments[1].split_inclusive('=').next().filter(|_| is_about_column(first));
    vec![first.arguments[0].clone(), format!("{}{PLACEHOLDER}", field.unwrap_or_default())]
}

/// The name and value of a remedy in a query.
pub(crate) fn parameter(Remedy { arguments, .. }: &Remedy) -> (String, &str) {
    (arguments[0].trim_start_matches('-').replace('-', "_"), &arguments[1])
}
