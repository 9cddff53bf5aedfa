//! Collects notes for the user about decisions that the import made, and counts the rows that each note applies to.

use std::borrow::Cow;

use crate::{Places, Remedy, TOLD};

/// A decision that the import made without asking.
#[derive(Debug, Clone)]
pub struct Note {
    /// Whether it concerns something that can cost money: prices, stock, or what is on sale.
    pub is_warning: bool,
    /// How the user can decide otherwise.
    pub remedy: Option<Remedy>,
    what: Cow<'static, str>,
    /// The number of rows that the note applies to, or 0 if it is about the file as a whole.
    count: usize,
    first_line: u64,
    /// The first of those rows, each with its line number.
    names: Vec<(u64, String)>,
}

impl Note {
    /// Offers the option `name` as the way to decide otherwise.
    pub fn offer(&mut self, name: &'static str, value: &str, condition: &str) {
        self.remedy.get_or_insert_with(|| Remedy::new(name, value, condition));
    }

    /// The note as a sentence, followed by a line for each row that it lists.
    pub fn text(&self, places: &Places) -> String {
        let Self { what, count, .. } = self;
        let first_line = places.line(self.first_line);
        let names = self.names.iter().map(|(line, name)| format!("\n  line {}: {name}", places.line(*line)));
        let names = names.collect::<Vec<_>>().concat();
        match (*count, self.names.len()) {
            (0, _) => what.to_string(),
            (1, 0) => format!("{what}: 1 (line {first_line})"),
            (_, 0) => format!("{what}: {count} (first in line {first_line})"),
            (_, listed) if listed == *count => format!("{what}: {count}{names}"),
            (_, listed) => format!("{what}: {count}{names}\n  ... and {} more", count - listed),
        }
    }
}

/// The notes about a file. Each is given once, however many rows or chunks it applies to.
#[derive(Debug, Clone, Default)]
pub struct Notes(Vec<Note>);

impl Notes {
    /// Adds a note about the file as a whole.
    pub fn say(&mut self, text: impl Into<Cow<'static, str>>) -> &mut Note {
        self.find(false, text.into())
    }

    /// Adds a warning about the file as a whole.
    pub fn caution(&mut self, text: impl Into<Cow<'static, str>>) -> &mut Note {
        self.find(true, text.into())
    }

    /// Adds a row to the note `what`.
    pub fn add(&mut self, what: &'static str, line: u64) -> &mut Note {
        self.count(false, what, line)
    }

    /// Adds a row to the warning `what`.
    pub fn warn(&mut self, what: &'static str, line: u64) -> &mut Note {
        self.count(true, what, line)
    }

    /// Adds a row to the warning `what`, which lists its first rows by `name`.
    pub fn warn_of(&mut self, what: &'static str, line: u64, name: &str) -> &mut Note {
        self.list(true, what, line, TOLD, || format!("{name:?}"))
    }

    /// Adds a row to the warning `what`, which lists its first rows by `name`, each with its `figures`.
    pub fn warn_with(&mut self, what: &'static str, line: u64, name: &str, figures: &str) -> &mut Note {
        self.list(true, what, line, TOLD, || format!("{name:?}: {figures}"))
    }

    /// Adds a row to the note `what`, which lists the `text` of its first `most` rows.
    pub fn list(
        &mut self,
        is_warning: bool,
        what: &'static str,
        line: u64,
        most: usize,
        text: impl FnOnce() -> String,
    ) -> &mut Note {
        let note = self.count(is_warning, what, line);
        if note.count <= most {
            note.names.push((line, text()));
        }
        note
    }

    /// Adds the notes of a later step, or of a later chunk of the file.
    pub fn absorb(&mut self, later: Self) {
        for note in later.0 {
            let Some(known) = self.0.iter_mut().find(|known| known.what == note.what) else {
                self.0.push(note);
                continue;
            };
            known.count += note.count;
            known.names.extend(note.names.into_iter().take(TOLD.saturating_sub(known.names.len())));
        }
    }

    /// All notes, the warnings first.
    pub fn iter(&self) -> impl Iterator<Item = &Note> {
        [true, false].into_iter().flat_map(|is_warning| self.0.iter().filter(move |note| note.is_warning == is_warning))
    }

    fn count(&mut self, is_warning: bool, what: &'static str, line: u64) -> &mut Note {
        let note = self.find(is_warning, what.into());
        if note.count == 0 {
            note.first_line = line;
        }
        note.count += 1;
        note
    }

    fn find(&mut self, is_warning: bool, what: Cow<'static, str>) -> &mut Note {
        let at = self.0.iter().position(|note| note.what == what).unwrap_or_else(|| {
            self.0.push(Note { is_warning, remedy: None, what, count: 0, first_line: 0, names: Vec::new() });
            self.0.len() - 1
        });
        &mut self.0[at]
    }
}
