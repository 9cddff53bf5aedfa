//! CSV for spreadsheets: a byte-order mark, CR LF, and no cell that is taken for a formula.

use std::fmt::Display;

use http_api::json::Options;

/// A row, built cell by cell.
#[derive(Debug, Clone, Default)]
pub struct CsvRow(Vec<u8>);

impl CsvRow {
    /// The first row of a file, with comma-separated `names`.
    pub fn header(names: &str) -> Self {
        Self::default().number(format_args!("\u{feff}{names}"))
    }

    /// Adds a text, or an empty cell.
    #[must_use]
    pub fn text<'a>(mut self, text: impl Into<Option<&'a str>>) -> Self {
        if let Some(text) = text.into() {
            item_files::write_spreadsheet_text(&mut self.0, text);
        }
        self.0.push(b',');
        self
    }

    /// Adds the options of a variant: `Color: Blue, Size: M`.
    #[must_use]
    pub fn options(self, options: &Options) -> Self {
        let pairs: Vec<_> = options.0.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        self.text((!pairs.is_empty()).then(|| pairs.join(", ")).as_deref())
    }

    /// Adds a number as it is, so that a negative one stays a number.
    #[must_use]
    pub fn number(mut self, number: impl Display) -> Self {
        self.0.extend(format!("{number},").bytes());
        self
    }

    /// Adds a number, or an empty cell.
    #[must_use]
    pub fn optional_number(self, number: Option<impl Display>) -> Self {
        self.number(number.map(|number| number.to_string()).unwrap_or_default())
    }

    /// The row with its line break.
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
