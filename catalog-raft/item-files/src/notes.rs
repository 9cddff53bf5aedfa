//! Collects notes for the user about decisions that the import made, and counts the rows that each note applies to.

use crate::TOLD;

/// The prefix of a note about something that can cost money: prices, stock, or what is on sale.
pub const WARNING: &str = "warning: ";

#[derive(Debug, Default)]
pub struct Notes(Vec<Note>);

#[derive(Debug)]
struct Note {
    prefix: &'static str,
    what: &'static str,
    count: usize,
    first_line: u64,
    /// The list of the first affected rows, one per line.
    names: String,
}

impl Notes {
    pub fn add(&mut self, what: &'static str, line: u64) {
        self.count("", what, line);
    }

    pub fn warn(&mut self, what: &'static str, line: u64) {
        self.count(WARNING, what, line);
    }

    /// Adds a row to the warning `what`, which lists its first rows by `name`.
    pub fn warn_of(&mut self, what: &'static str, line: u64, name: &str) {
        let note = self.count(WARNING, what, line);
        if note.count <= TOLD {
            note.names += &format!("\n  line {line}: {name:?}");
        }
    }

    /// Adds a row to the warning `what`, which lists its first rows by `name`, each with its `figures`.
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
