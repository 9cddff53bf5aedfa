//! Interprets the words that people write next to a price or a quantity, such as `incl. VAT` or `pcs`.

use deunicode::deunicode;
use money::split_price;

use crate::{entries::values::is_digits, reading::header::plain};

// The lists below contain whole words, without accents, in the languages of `mapping/languages.rs`.
const TAX: &str = "tax taxes vat gst mwst ust btw tva iva ttc ht brutto bruto netto";
/// Words that mark an amount as the final price that a buyer pays for one unit.
const FINAL: &str = "incl including included inc inkl inklusive inclusief inclus incluse incluido incluida incluso inclusa with mit met \
                     avec con com ttc gross brutto bruto lordo each ea piece pc stuck stk stuk unit unite unidad unidade pezzo";
/// Words that may accompany a word of `FINAL` without changing its meaning.
const NEUTRAL: &str = "tax taxes vat gst mwst ust btw tva iva per pro par por la le al";
const AT_LEAST: &str = "over morethan atleast uber mehrals plusde masde piudi maisde meerdan";
/// A text that is longer than this cannot be a price, and is not searched for words.
const MAX_PRICE_BYTES: usize = 80;

fn is_in(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|known| known == word)
}

fn folded(text: &str) -> impl Iterator<Item = String> {
    text.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).map(|word| plain(&deunicode(word)))
}

/// Whether `words` contains a number that is not a percentage.
fn has_figure(words: &str) -> bool {
    let is_of_rate = |c: char| c.is_ascii_digit() || matches!(c, '.' | ',');
    words.split_inclusive('%').any(|part| {
        let rest = part.strip_suffix('%').map_or(part, |rate| rate.trim_end().trim_end_matches(is_of_rate));
        rest.contains(|c: char| c.is_ascii_digit())
    })
}

/// All ways to split a text into an amount and the words after it, the longest amount first.
pub fn divisions(text: &str) -> impl DoubleEndedIterator<Item = (&str, &str)> {
    let is_gap = |c: char| c.is_whitespace() || matches!(c, '/' | '+' | '(');
    let searched = if text.len() > MAX_PRICE_BYTES { "" } else { text };
    let parts = searched.rmatch_indices(is_gap).map(|(at, _)| (text[..at].trim_end(), text[at..].trim_start()));
    parts.filter(|(amount, words)| {
        // In `3 for 10.00`, the leading number is a count and not the price.
        let may_be_count = is_digits(amount) && has_figure(words);
        amount.contains(|c: char| c.is_ascii_digit())
            && !may_be_count
            && words.contains(char::is_alphabetic)
            && !words.starts_with(|c: char| c.is_ascii_digit())
    })
}

/// Whether these words mark the amount before them as the final price that a buyer pays, as `incl. 21% VAT` does.
pub fn are_final(words: &str) -> bool {
    !words.contains('+')
        && !has_figure(words)
        && folded(words).any(|word| is_in(FINAL, &word))
        && folded(words).all(|word| is_in(FINAL, &word) || is_in(NEUTRAL, &word))
}

/// Strips the words about tax from a price: `€4.99 plus VAT` becomes `€4.99`. A text that does not mention tax is
/// returned unchanged, and so is a rate such as `19% VAT`.
pub fn without_tax_words(text: &str) -> &str {
    let shortest = divisions(text).next_back().filter(|(_, words)| folded(words).any(|word| is_in(TAX, &word)));
    shortest
        .filter(|(amount, words)| !amount.ends_with('%') && !words.starts_with('%'))
        .map_or(text, |(amount, _)| amount)
}

/// Extracts the number from a quantity such as `> 10`, `10+` or `10 pcs`. Returns `None` for `< 10`, because that many
/// units may not exist.
pub fn quantity_among_words(text: &str) -> Option<&str> {
    let ([before, after], number) = split_price(text);
    let is_lower_bound = matches!(before, ">" | ">=" | "≥") || is_in(AT_LEAST, &folded(before).collect::<String>());
    let has_suffix = after == "+" || after.starts_with(char::is_alphabetic);
    let fits = if after.is_empty() { is_lower_bound } else { has_suffix && (before.is_empty() || is_lower_bound) };
    (fits && !number.contains(|c: char| c.is_alphabetic() || matches!(c, '-' | '/'))).then_some(number)
}

/// The longest suffix that all texts share, ignoring ASCII case, in lower case.
pub fn common_end<'a>(texts: impl Iterator<Item = &'a str>) -> String {
    let shared = |end: &'a str, text: &'a str| {
        let pairs = end.chars().rev().zip(text.chars().rev());
        let length: usize = pairs.take_while(|(a, b)| a.eq_ignore_ascii_case(b)).map(|(c, _)| c.len_utf8()).sum();
        &end[end.len() - length..]
    };
    texts.reduce(shared).unwrap_or_default().to_ascii_lowercase()
}
