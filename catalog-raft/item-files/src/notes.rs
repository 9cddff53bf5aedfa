//! Counts the rows for which the reader made a decision that the user should know of.

use crate::TOLD;

/// What a note begins with if it can cost money: it is about prices, stock, or what is on sale.
pub const WARNING: &str = "warning: ";

#[derive(Debug, Default)]
pub struct Notes(Vec<Note>);

#[derive(Debug)]
struct Note {
    prefix: &'static str,
    what: &'static str,
    count: usize,
    first_line: u64,
    /// A line for each of the first rows.
    names: String,
}

impl Notes {
    pub fn add(&mut self, what: &'static str, line: u64) {
        self.count("", what, line);
    }

    pub fn warn(&mut self, what: &'static str, line: u64) {
        self.count(WARNING, what, line);
    }

    /// A warning that lists its first rows.
    pub fn warn_of(&mut self, what: &'static str, line: u64, name: &str) {
        let note = self.count(WARNING, what, line);
        if note.count <= TOLD {
            note.names += &format!("\n  line {line}: {name:?}");
        }
    }

    /// The same, with the figures of each row.
    pub fn warn_with(&mut self, what: &'static str, line: u64, name: &str, figures: &str) {
        let note = self.count(WARNING, what, line);
        if note.count <= TOLD {
            note.names += &format!("\n  line {line}: {name:?}: {figures}");
        }
    }

    fn count(&mut self, prefix: &'static str, what: &'static str, first_line: u64) -> &mut Note {
        let at = self.0.iter().position(|note| note.what == what).unwrap_or_else(|| {
            self.0.push(Note { prefix, what, count: 0, first_line, names: String::new() });
            self.0.len() - 1
        });
        self.0[at].count += 1;
        &mut self.0[at]
    }

    pub fn sentences(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|Note { prefix, what, count, first_line, names }| match (*count, names.is_empty()) {
            (1, true) => format!("{prefix}{what}: 1 (line {first_line})"),
            (_, true) => format!("{prefix}{what}: {count} (first in line {first_line})"),
            (..=TOLD, false) => format!("{prefix}{what}: {count}{names}"),
            (_, false) => format!("{prefix}{what}: {count}{names}\n  ... and {} more", count - TOLD),
        })
    }
}
