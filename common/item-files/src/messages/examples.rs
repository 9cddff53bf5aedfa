//! Picks the values by which a message shows what a column has.

use crate::{messages::escaping::shown, reading::table::Line};

const EXAMPLES: usize = 3;

/// The first few distinct values of a column, shortened for a message.
pub fn examples(lines: &[Line], column: usize) -> Vec<String> {
    first_values(lines, column).into_iter().map(shown).collect()
}

pub fn first_values(lines: &[Line], column: usize) -> Vec<&str> {
    let mut found = Vec::new();
    for text in lines.iter().map(|line| line.text(column)).filter(|text| !text.is_empty()) {
        if found.len() == EXAMPLES {
            break;
        }
        if !found.contains(&text) {
            found.push(text);
        }
    }
    found
}
