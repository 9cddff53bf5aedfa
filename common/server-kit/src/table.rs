//! Plain-text tables. Each row takes exactly one line, because control characters in cells are escaped.

use std::borrow::Cow;

use unicode_width::UnicodeWidthStr;

use plain_text::shown;

/// How the cells of a column are aligned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Align {
    /// Left-aligned, for text.
    Left,
    /// Right-aligned, for numbers.
    Right,
}

/// Formats `rows` as a table under `headings`. Each column is as wide as its widest cell.
pub fn table<const N: usize>(headings: [&str; N], rows: &[[String; N]]) -> String {
    Columns::new(headings.map(|heading| (heading, Align::Left))).part(rows)
}

/// A table that is printed in parts, for lists too long to hold in memory. A column is as wide as its widest cell so
/// far.
#[derive(Debug)]
pub struct Columns<'a, const N: usize> {
    headings: Option<[&'a str; N]>,
    aligned: [Align; N],
    widths: [usize; N],
}

impl<'a, const N: usize> Columns<'a, N> {
    pub fn new(columns: [(&'a str, Align); N]) -> Self {
        let headings = columns.map(|(heading, _)| heading);
        Self { headings: Some(headings), aligned: columns.map(|(_, align)| align), widths: headings.map(|h| h.width()) }
    }

    /// Formats the next rows of the table. The first call also outputs the headings. The result has no final newline.
    pub fn part(&mut self, rows: &[[String; N]]) -> String {
        let rows: Vec<_> = rows.iter().map(|row| row.each_ref().map(|cell| shown(cell))).collect();
        for row in &rows {
            for (width, cell) in self.widths.iter_mut().zip(row) {
                *width = (*width).max(cell.width());
            }
        }
        let headings = self.headings.take().map(|headings| self.line(headings));
        let body = rows.iter().map(|row| self.line(row.each_ref().map(Cow::as_ref)));
        headings.into_iter().chain(body).collect::<Vec<_>>().join("\n")
    }

    fn line(&self, cells: [&str; N]) -> String {
        let mut line = String::new();
        for ((cell, width), align) in cells.iter().zip(self.widths).zip(self.aligned) {
            // Pad by display width: `format!` counts characters, and some characters are two columns wide.
            let padding = " ".repeat(width.saturating_sub(cell.width()));
            match align {
                Align::Left => line.extend([cell, padding.as_str(), "  "]),
                Align::Right => line.extend([padding.as_str(), cell, "  "]),
            }
        }
        line.truncate(line.trim_end().len());
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_stand_under_their_headings_whatever_the_characters() {
        let rows = [["1", "日本", "a"], ["22", "é", "b"]].map(|row| row.map(str::to_owned));
        let active = [["\u{1b}[1m\n".to_owned(), "x".to_owned()]];
        assert_eq!(table(["TITLE", "Y"], &active), "TITLE        Y\n\\u{1b}[1m\\n  x");
        assert_eq!(table(["N", "TITLE", "X"], &rows), "N   TITLE  X\n1   日本   a\n22  é      b");
        let mut columns = Columns::new([("N", Align::Right), ("TITLE", Align::Left), ("X", Align::Left)]);
        assert_eq!(columns.part(&rows), " N  TITLE  X\n 1  日本   a\n22  é      b");
        assert_eq!(columns.part(&rows[..1]), " 1  日本   a", "later parts have no headings, and the widths of before");
    }
}
