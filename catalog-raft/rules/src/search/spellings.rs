//! Alternative spellings of a word: its singular and plural, a number's leading zeros, and typo corrections.

use std::collections::BTreeSet;

use rust_stemmers::{Algorithm, Stemmer};

/// The most digits to which a number is padded with zeros, as in the SKU `AB-0004711`.
const MAX_DIGITS: usize = 14;
/// Pairs of singular and plural endings, each with whether the stemmer recognises the pair.
const ENDINGS: [(&str, &str, bool); 6] = [
    ("", "s", true),
    ("", "es", true),
    ("y", "ies", true),
    ("f", "ves", false),
    ("fe", "ves", false),
    ("man", "men", false),
];

/// Returns `word` and its English singular or plural. The stemmer confirms each pair, accepting `rings` and `ring` but
/// not `news` and `new`. Matching on stems alone would find too much: `plates` would find `plated`. For a number,
/// returns its spellings with any count of leading zeros instead.
pub(super) fn forms(word: &str) -> Vec<String> {
    let mut forms = vec![word.to_owned()];
    if word.bytes().all(|byte| byte.is_ascii_digit()) {
        let digits = word.trim_start_matches('0');
        let padded = (digits.len().max(1)..=MAX_DIGITS).map(|width| format!("{digits:0>width$}"));
        forms.extend(padded.filter(|form| form != word));
    } else if word.is_ascii() {
        let stemmer = Stemmer::create(Algorithm::English);
        let belong_together = |singular: &str, plural: &str| {
            let stem = stemmer.stem(plural);
            stem == singular || stem == stemmer.stem(singular)
        };
        for (one, many, is_regular) in ENDINGS {
            let swapped = |from, to| Some(format!("{}{to}", word.strip_suffix(from).filter(|rest| rest.len() > 1)?));
            forms.extend(swapped(one, many).filter(|plural| !is_regular || belong_together(word, plural)));
            forms.extend(swapped(many, one).filter(|singular| !is_regular || belong_together(singular, word)));
        }
    }
    forms
}

/// All spellings of `word` with one character added, removed or replaced, or with two adjacent characters swapped.
/// `continuations` returns the characters that can follow a prefix, so that no alphabet is needed.
pub(super) fn corrections(word: &str, continuations: impl Fn(&str) -> Vec<char>) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for at in word.char_indices().map(|(at, _)| at).chain([word.len()]) {
        let (head, tail) = word.split_at(at);
        let mut rest = tail.chars();
        let first = rest.next();
        let after_first = rest.as_str();
        all.insert(format!("{head}{after_first}"));
        if let (Some(first), Some(second)) = (first, rest.next()) {
            all.insert(format!("{head}{second}{first}{}", rest.as_str()));
        }
        for c in continuations(head) {
            all.extend([format!("{head}{c}{tail}"), format!("{head}{c}{after_first}")]);
        }
    }
    all
}
