//! Writes CSV for spreadsheets: with a byte-order mark, CR LF line endings, and text escaped so that it is not
//! evaluated as a formula.

use std::fmt::Display;

use http_api::json::Options;

/// A CSV row that is built cell by cell.
#[derive(Debug, Clone, Default)]
pub struct CsvRow(Vec<u8>);

impl CsvRow {
    /// Returns the header row: a byte-order mark, followed by the comma-separated column `names`.
    pub fn header(names: &str) -> Self {
        Self::default().number(format_args!("\u{feff}{names}"))
    }

    /// Appends a text cell, escaped for spreadsheets, or an empty cell for `None`.
    #[must_use]
    pub fn text<'a>(mut self, text: impl Into<Option<&'a str>>) -> Self {
        if let Some(text) = text.into() {
            item_files::write_spreadsheet_text(&mut self.0, text);
        }
        self.0.push(b',');
        self
    }

    /// Appends a cell with a variant's options, such as `Color: Blue, Size: M`.
    #[must_use]
    pub fn options(self, options: &Options) -> Self {
        let pairs: Vec<_> = options.0.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        self.text((!pairs.is_empty()).then(|| pairs.join(", ")).as_deref())
    }

    /// Appends a cell without escaping, so that a spreadsheet reads a negative number as a number.
    #[must_use]
    pub fn number(mut self, number: impl Display) -> Self {
        self.0.extend(format!("{number},").bytes());
        self
    }

    /// Appends a number cell, or an empty cell for `None`.
    #[must_use]
    pub fn optional_number(self, number: Option<impl Display>) -> Self {
        self.number(number.map(|number| number.to_string()).unwrap_or_default())
    }

    /// Returns the bytes of the row, ending in `line_break`.
    pub fn finish(mut self, line_break: &str) -> Vec<u8> {
        self.0.pop();
        self.0.extend(line_break.bytes());
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formulas_become_text_and_numbers_stay_numbers() {
        let row = CsvRow::default().text("=1+1").text(" @a").text("a,\"b\"\n").text(None).text("-2").number(-2);
        let expected = "\"'=1+1\",\"' @a\",\"a,\"\"b\"\"\n\",,\"'-2\",-2\r\n";
        assert_eq!(String::from_utf8(row.finish("\r\n")).unwrap(), expected);
    }
}
