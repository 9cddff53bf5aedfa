//! Splits a search query into words, each with the alternative spellings that its neighbouring words allow.

use catalog_model::words;

use super::{
    spellings::forms,
    terms::{Script, pieces, transliterated},
};

/// The maximum number of words that may be written as one, as in `motherofpearl`.
pub(super) const MAX_PARTS: usize = 3;
/// The maximum length, in characters, of a search word that is split or corrected.
pub(super) const MAX_WORD: usize = 32;
/// The minimum length of a search word that is corrected. In a shorter word, one typo could turn it into nearly any
/// other word.
const MIN_CORRECTED: usize = 4;

/// The filler words that an item need not contain to match. They are compared with whole space-separated tokens as
/// typed, so `thé` and `A-100` contain none.
const FILLERS: [&str; 12] = ["a", "an", "and", "by", "for", "from", "in", "of", "on", "the", "to", "with"];

/// The synonyms for each unit of measure.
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
    /// The word with accented Latin letters converted to ASCII.
    pub plain: String,
    /// The [`forms`] (singular and plural) of the word, followed by those of each way to join it with neighbouring
    /// words.
    pub forms: Vec<Vec<String>>,
    /// If the word is a unit of measure after a number: that number paired with each synonym of the unit.
    pub measures: Vec<[String; 2]>,
    /// Whether an item can match without this word. The query's last word is never a filler, as in `vitamin a`, or `to`
    /// while typing `top`.
    pub is_filler: bool,
    /// The typo corrections of the word. Empty after parsing; the search fills them in.
    pub corrections: Vec<String>,
}

impl Word {
    /// Whether typo correction applies to the word. Words with digits are never corrected, because that would find a
    /// different size or model.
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

/// For a measure such as `6inch`, its number paired with each synonym of its unit.
fn measures(text: &str) -> Option<Vec<[String; 2]>> {
    let (_, number) = pieces(text).next().filter(|(script, _)| *script == Script::Digits)?;
    let unit = &text[number.len()..];
    let names = UNITS.iter().find(|names| names.contains(&unit))?;
    Some(names.iter().filter(|name| **name != unit).map(|name| [number, name].map(String::from)).collect())
}
