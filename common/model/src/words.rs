//! How titles and searches are split into words, and how long a search may be.

use std::borrow::Cow;

use icu_normalizer::{
    ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed, properties::CanonicalCombiningClassMapBorrowed,
};

/// The maximum length of a search, in bytes.
pub const MAX_QUERY: usize = 256;
/// The maximum number of words in a search. A long title with its subtitle has fewer.
pub const MAX_QUERY_WORDS: usize = 32;

/// Splits a text into words: runs of letters, digits and their combining marks, without accents and in lower case.
/// `cafe`, `café` and `CAFÉ` all find `Café`, however its é is encoded, and `strasse` finds `Straße`. Letters that
/// Unicode does not decompose, such as ø, are unchanged.
pub fn words(text: &str) -> impl Iterator<Item = Cow<'_, str>> {
    // Most titles are ASCII. Their words need no copy unless they have capitals.
    let (ascii, other) = if text.is_ascii() { (text, String::new()) } else { ("", folded(text)) };
    let others: Vec<_> = runs(&other, is_of_word).map(|word| Cow::Owned(word.to_owned())).collect();
    runs(ascii, |c| c.is_ascii_alphanumeric()).map(lower).chain(others)
}

fn runs(text: &str, is_of_word: impl Fn(char) -> bool) -> impl Iterator<Item = &str> {
    text.split(move |c| !is_of_word(c)).filter(|word| !word.is_empty())
}

fn lower(word: &str) -> Cow<'_, str> {
    if word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit()) {
        return Cow::Borrowed(word);
    }
    Cow::Owned(word.to_ascii_lowercase())
}

/// Removes accents and folds case. Each character is folded independently, so that a prefix of a word is still a prefix
/// after folding.
fn folded(text: &str) -> String {
    const APART: DecomposingNormalizerBorrowed<'_> = DecomposingNormalizerBorrowed::new_nfkd();
    const TOGETHER: ComposingNormalizerBorrowed<'_> = ComposingNormalizerBorrowed::new_nfc();
    let plain = APART.normalize_iter(text.chars()).filter(|c| !is_accent(*c));
    // Converting to upper case first turns ß into ss, and the final sigma of Greek words into the normal one.
    let folded = plain.flat_map(char::to_uppercase).flat_map(char::to_lowercase);
    // Marks that are not accents form distinct letters, as in Japanese and Hindi, so compose them with their base
    // characters again.
    TOGETHER.normalize_iter(folded).collect()
}

/// Whether a character is in Unicode's blocks of combining diacritical marks or is a variation selector.
fn is_accent(c: char) -> bool {
    matches!(c, '\u{300}'..='\u{36f}' | '\u{1ab0}'..='\u{1aff}' | '\u{1dc0}'..='\u{1dff}' | '\u{20d0}'..='\u{20ff}' | '\u{fe00}'..='\u{fe0f}' | '\u{fe20}'..='\u{fe2f}')
}

/// Whether a character of a folded text is part of a word.
fn is_of_word(c: char) -> bool {
    let is_mark = || CanonicalCombiningClassMapBorrowed::new().get_u8(c) != 0;
    c.is_alphanumeric() || is_mark()
}

/// Checks that the search text `q` is within the limits on bytes and words. The error is a message for the client.
pub fn check_query(q: &str) -> Result<(), String> {
    if q.len() > MAX_QUERY {
        return Err(format!("q is longer than {MAX_QUERY} bytes: search for fewer words"));
    }
    if words(q).nth(MAX_QUERY_WORDS).is_some() {
        return Err(format!("q has more than {MAX_QUERY_WORDS} words: search for fewer"));
    }
    Ok(())
}
