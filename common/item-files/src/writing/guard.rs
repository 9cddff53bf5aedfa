//! Keeps spreadsheets from running a part of a text as a formula, in a way that an import can undo exactly.
//!
//! A spreadsheet that splits a file at another separator than the file's own ignores the quotes around a text. So a
//! cell can start inside the text, as `=1+1` does in `back door;=1+1`. The guard puts an apostrophe at each such start.
//! It does so even if apostrophes are there already, so that removing one always gives the original text.

use std::borrow::Cow;

use crate::{
    entries::values::{FORMULA_SIGNS, is_blank},
    reading::record::swallows_rows,
};

/// The characters, apart from the comma, after which a spreadsheet may start a cell.
const BREAKS: [char; 4] = [';', '\t', '\r', '\n'];

/// Whether a cell that starts with `text` could be a formula, or could look like a guarded one.
pub(crate) fn leads_to_formula(text: &str) -> bool {
    text.trim_start_matches(is_skipped).starts_with(FORMULA_SIGNS)
}

/// Guards the inside of a cell, for a file whose cells end with `separator`.
pub(crate) fn guarded(text: &str, separator: u8) -> Cow<'_, str> {
    // In a file with commas, a split at commas respects the quotes, so only existing apostrophes need another there.
    let needs_one = |at: &usize| separator != b',' || !text[..*at].ends_with(',') || text[*at..].starts_with('\'');
    let starts = formula_starts(text).into_iter().filter(needs_one);
    let mut guarded = Cow::from(text);
    for at in starts.chain(looks_like_rows(text).then_some(0)) {
        guarded.to_mut().insert(at, '\'');
    }
    guarded
}

/// Undoes [`guarded`].
pub(crate) fn unguarded(text: &str) -> Cow<'_, str> {
    let mut starts = formula_starts(text);
    starts.extend(looks_like_rows(text).then_some(0));
    starts.retain(|at| text[*at..].starts_with('\''));
    if starts.is_empty() {
        return text.into();
    }
    text.char_indices().filter(|(at, _)| starts.pop_if(|start| start == at).is_none()).map(|(_, c)| c).collect()
}

/// The offsets inside `text` at which a cell with a formula could start, the last one first.
fn formula_starts(text: &str) -> Vec<usize> {
    let mut starts = Vec::new();
    let mut formula_follows = false;
    for (at, c) in text.char_indices().rev() {
        if formula_follows && (c == ',' || BREAKS.contains(&c)) {
            starts.push(at + 1);
        }
        formula_follows = FORMULA_SIGNS.contains(&c) || formula_follows && is_skipped(c);
    }
    starts
}

fn is_skipped(c: char) -> bool {
    is_blank(c) || matches!(c, '"' | '\'')
}

/// Whether an import would take `text`, without a leading apostrophe, for rows with semicolons and an unclosed quote.
fn looks_like_rows(text: &str) -> bool {
    swallows_rows(text.as_bytes(), b';')
}
