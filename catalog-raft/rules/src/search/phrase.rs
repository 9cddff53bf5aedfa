//! Splits a query into words, each with what its neighbours say about it.

use catalog_model::words;

use super::{
    spellings::forms,
    terms::{Script, pieces, transliterated},
};

/// How many words can be written as one, as in `motherofpearl`.
pub(super) const MAX_PARTS: usize = 3;
/// Longer words are neither divided nor corrected, in characters.
pub(super) const MAX_WORD: usize = 32;
/// In a shorter word, one typo could make it nearly any other.
const MIN_CORRECTED: usize = 4;

/// They are compared as typed, between spaces: `thé` and `A-100` have none.
const FILLERS: [&str; 12] = ["a", "an", "and", "by", "for", "from", "in", "of", "on", "the", "to", "with"];

/// The names of each unit.
const UNITS: [&[&str]; 11] = [
    &["in", "inch", "inches"],
    &["ft", "foot", "feet"],
    &["oz", "ounce", "ounces"],
    &["lb", "lbs", "pound", "pounds"],
    &["gal", "gallon", "gallons"],
    &["g", "gram", "grams"],
    &["kg", "kilo", "kilos", "kilogram", "kilograms"],
    &["l", "litre", "litres", "liter", "liters"],
    &["ml", "millilitre", "millilitres", "milliliter", "milliliters"],
    &["cm", "centimetre", "centimetres", "centimeter", "centimeters"],
    &["mm", "millimetre", "millimetres", "millimeter", "millimeters"],
];

pub(super) struct Word {
    pub typed: String,
    /// Transliterated.
    pub plain: String,
    /// The [`forms`] of the word, and then of each way to join it with its neighbours.
    pub forms: Vec<Vec<String>>,
    /// If it is a unit after a number: that number with each other name of the unit.
    pub measures: Vec<[String; 2]>,
    /// Whether an item can match without it. The last word is never one: think of `vitamin a`, or of `to` on the way to `top`.
    pub is_filler: bool,
    /// What may have been meant. The search fills this in.
    pub corrections: Vec<String>,
}

impl Word {
    /// Numbers are never corrected: another size or model is not what was meant.
    pub fn is_correctable(&self) -> bool {
        !self.is_filler
            && pieces(&self.plain).all(|(script, _)| script == Script::Letters)
            && (MIN_CORRECTED..=MAX_WORD).contains(&self.plain.chars().count())
    }
}

pub(super) fn parse(query: &str) -> Vec<Word> {
    let typed: Vec<_> = query.split_whitespace().flat_map(|run| words(run).map(move |word| (word, run))).collect();
    let plain: Vec<_> = typed.iter().map(|(word, _)| transliterated(word)).collect();
    let word = |at: usize| {
        let runs =
            (1..=MAX_PARTS).flat_map(|count| (at.saturating_sub(count - 1)..=at).map(move |from| from..from + count));
        let measures = measures(&plain[at]).or_else(|| measures(&plain[at.checked_sub(1)?..=at].concat()));
        let is_listed = FILLERS.iter().any(|filler| filler.eq_ignore_ascii_case(typed[at].1));
        Word {
            typed: typed[at].0.to_string(),
            plain: plain[at].to_string(),
            forms: runs.filter_map(|run| Some(forms(&plain.get(run)?.concat()))).collect(),
            is_filler: is_listed && at + 1 < typed.len(),
            measures: measures.unwrap_or_default(),
            corrections: Vec::new(),
        }
    };
    (0..typed.len()).map(word).collect()
}

/// The other ways to write a text such as `6inch`.
fn measures(text: &str) -> Option<Vec<[String; 2]>> {
    let (_, number) = pieces(text).next().filter(|(script, _)| *script == Script::Digits)?;
    let unit = &text[number.len()..];
    let names = UNITS.iter().find(|names| names.contains(&unit))?;
    Some(names.iter().filter(|name| **name != unit).map(|name| [number, name].map(String::from)).collect())
}
