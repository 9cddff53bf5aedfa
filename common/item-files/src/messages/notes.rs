//! Collects notes for the user about decisions that the import made, and counts the rows that each note applies to.

use crate::{Places, TOLD};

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
    /// The first affected rows, each with its line number.
    names: Vec<(u64, String)>,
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
        self.list(WARNING, what, line, format!("{name:?}"));
    }

    /// Adds a row to the warning `what`, which lists its first rows by `name`, each with its `figures`.
    pub fn warn_with(&mut self, what: &'static str, line: u64, name: &str, figures: &str) {
        self.list(WARNING, what, line, format!("{name:?}: {figures}"));
    }

    /// Adds a row to the note `what`, which lists the `text` of its first rows.
    pub fn list(&mut self, prefix: &'static str, what: &'static str, line: u64, text: String) {
        let note = self.count(prefix, what, line);
        if note.count <= TOLD {
            note.names.push((line, text));
        }
    }

    fn count(&mut self, prefix: &'static str, what: &'static str, first_line: u64) -> &mut Note {
        let at = self.0.iter().position(|note| note.what == what).unwrap_or_else(|| {
            self.0.push(Note { prefix, what, count: 0, first_line, names: Vec::new() });
            self.0.len() - 1
        });
        self.0[at].count += 1;
        &mut self.0[at]
    }

    pub fn sentences(&self, places: &Places) -> impl Iterator<Item = String> {
        self.0.iter().map(|Note { prefix, what, count, first_line, names }| {
            let first_line = places.line(*first_line);
            let names = names.iter().map(|(line, name)| format!("\n  line {}: {name}", places.line(*line)));
            let names = names.collect::<Vec<_>>().concat();
            match (*count, names.is_empty()) {
                (1, true) => format!("{prefix}{what}: 1 (line {first_line})"),
                (_, true) => format!("{prefix}{what}: {count} (first in line {first_line})"),
                (..=TOLD, false) => format!("{prefix}{what}: {count}{names}"),
                (_, false) => format!("{prefix}{what}: {count}{names}\n  ... and {} more", count - TOLD),
            }
        })
    }
}
