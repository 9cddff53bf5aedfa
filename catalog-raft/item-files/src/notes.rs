//! Counts the rows for which the reader made a decision that the user should know of.

/// What a note begins with if it can cost money: it is about prices, stock, or what is on sale.
pub const WARNING: &str = "warning: ";

/// Each kind of note, with its prefix, its number of rows and their first line.
#[derive(Debug, Default)]
pub struct Notes(Vec<(&'static str, &'static str, u64, u64)>);

impl Notes {
    pub fn add(&mut self, what: &'static str, line: u64) {
        self.count("", what, line);
    }

    pub fn warn(&mut self, what: &'static str, line: u64) {
        self.count(WARNING, what, line);
    }

    fn count(&mut self, prefix: &'static str, what: &'static str, line: u64) {
        match self.0.iter_mut().find(|(_, known, ..)| *known == what) {
            Some((.., count, _)) => *count += 1,
            None => self.0.push((prefix, what, 1, line)),
        }
    }

    pub fn sentences(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(prefix, what, count, line)| match count {
            1 => format!("{prefix}{what}: 1 (line {line})"),
            _ => format!("{prefix}{what}: {count} (first in line {line})"),
        })
    }
}
