//! The writer of all CSV files: exports, count sheets, reports and lists of skipped rows.

use std::{
    borrow::Cow,
    fmt::{Display, Write},
};

use crate::{
    columns::COLUMNS,
    entries::values::{is_destroyed, is_formula, is_marked, looks_damaged},
    writing::guard::{guarded, leads_to_formula},
};

/// The room that a new row gets, in bytes. Most rows fit, and so are allocated once.
const USUAL_ROW: usize = 256;

/// Who will read a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum For {
    /// UTF-8 with LF as the line ending, and an apostrophe wherever a spreadsheet would see the start of a formula.
    Anyone,
    /// The raw file, in which formulas are not guarded.
    Programs,
    /// Guarded, with a byte-order mark, CR LF as the line ending, and an apostrophe before codes that a spreadsheet
    /// would take for numbers or dates.
    Spreadsheets,
}

/// A row that is built cell by cell. Texts are quoted and guarded as their reader needs, and numbers never are.
#[derive(Debug, Clone)]
pub struct CsvRow {
    /// The cells so far, each followed by the separator.
    cells: String,
    reader: For,
    separator: u8,
    needs_unguarding: bool,
}

/// An empty row of a report, which is meant for spreadsheets.
impl Default for CsvRow {
    fn default() -> Self {
        Self::new(For::Spreadsheets, b',')
    }
}

impl CsvRow {
    pub(crate) fn new(reader: For, separator: u8) -> Self {
        Self { cells: String::with_capacity(USUAL_ROW), reader, separator, needs_unguarding: false }
    }

    /// Returns the header of a report, from its comma-separated column `names`.
    pub fn header(names: &str) -> Self {
        Self::default().names(names.split(','))
    }

    /// Makes this empty row a header.
    pub(crate) fn names<'a>(mut self, names: impl IntoIterator<Item = &'a str>) -> Self {
        if self.reader == For::Spreadsheets {
            self.cells.push('\u{feff}');
        }
        names.into_iter().fold(self, Self::number)
    }

    /// Appends a text that no import reads, or an empty cell for `None`.
    #[must_use]
    pub fn text<'a>(self, text: impl Into<Option<&'a str>>) -> Self {
        let Some(text) = text.into() else { return self.cell("", false) };
        let is_escaped = self.reader != For::Programs && leads_to_formula(text);
        self.escaped(text, is_escaped)
    }

    /// Appends a variant's options, such as `Color: Blue, Size: M`.
    #[must_use]
    pub fn options(self, options: &[(String, String)]) -> Self {
        let pairs: Vec<_> = options.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        self.text((!pairs.is_empty()).then(|| pairs.join(", ")).as_deref())
    }

    /// Appends a cell without a guard, so that a spreadsheet reads a negative number as a number. Also for words that
    /// no user has chosen.
    #[must_use]
    pub fn number(mut self, number: impl Display) -> Self {
        let start = self.cells.len();
        write!(self.cells, "{number}").expect("a string takes any text");
        if self.cells[start..].bytes().any(|byte| byte == b',') {
            let number = self.cells.split_off(start);
            return self.cell(&number, true);
        }
        self.cell("", false)
    }

    /// Appends a number, or an empty cell for `None`.
    #[must_use]
    pub fn optional_number(self, number: Option<impl Display>) -> Self {
        match number {
            Some(number) => self.number(number),
            None => self.cell("", false),
        }
    }

    /// Appends a title or a topic, such that an import reads the same text.
    pub(crate) fn title(self, text: &str) -> Self {
        let is_escaped = is_marked(text) || looks_damaged(text) || self.reader != For::Programs && is_formula(text);
        self.escaped(text, is_escaped)
    }

    /// Appends a text that begins with no formula, such as an [`identifier`] or JSON. An empty text is an empty cell.
    pub(crate) fn encoded(self, text: &str) -> Self {
        self.guarded_cell(text, false)
    }

    /// Whether the guard has changed a text in a way that an import undoes only in a file that is marked as guarded.
    pub(crate) fn needs_unguarding(&self) -> bool {
        self.needs_unguarding
    }

    /// Returns the bytes of the row, ending in `line_break`.
    pub fn finish(mut self, line_break: &str) -> Vec<u8> {
        self.cells.pop();
        (self.cells + line_break).into_bytes()
    }

    /// Appends the row to a file, with the line ending that its reader expects.
    pub(crate) fn write(self, to: &mut Vec<u8>) {
        // An import converts line breaks inside a value that equal the end of their row, so such a row ends with `\n`.
        let is_plain = self.reader != For::Spreadsheets || self.cells.contains("\r\n");
        to.extend(self.finish(if is_plain { "\n" } else { "\r\n" }));
    }

    fn escaped(self, text: &str, has_apostrophe: bool) -> Self {
        if has_apostrophe {
            return self.guarded_cell(&format!("'{text}"), true);
        }
        self.guarded_cell(text, text.is_empty())
    }

    fn guarded_cell(mut self, text: &str, is_quoted: bool) -> Self {
        // Most texts need neither a guard nor quotes, which their bytes show much sooner than the checks below.
        let is_harmless = |byte: u8| matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b',' | b';');
        if text.bytes().all(is_harmless) && text.trim_ascii().len() == text.len() {
            return self.cell(text, is_quoted);
        }
        let text = if self.reader == For::Programs { text.into() } else { guarded(text, self.separator) };
        self.needs_unguarding |= matches!(text, Cow::Owned(_));
        // Semicolons and tabs are quoted in every file, because LibreOffice splits unquoted text at those too.
        let is_plain = text.trim() == text
            && !text.contains(['"', ',', ';', '\t', '\r', '\n', '\0', '\u{200b}', '\u{2060}', '\u{feff}']);
        self.cell(&text, is_quoted || !is_plain)
    }

    fn cell(mut self, text: &str, is_quoted: bool) -> Self {
        if is_quoted {
            self.cells.extend(["\"", &text.replace('"', "\"\""), "\""]);
        } else {
            self.cells += text;
        }
        self.cells.push(self.separator.into());
        self
    }
}

/// Encodes an identifier for an export. An apostrophe is prefixed if the import would otherwise alter the text, or if
/// the `reader` could take it for a formula, a number or a date.
pub(crate) fn identifier(text: &str, reader: For) -> String {
    let is_altered = text.starts_with('\'') || text.starts_with("=\"") || is_destroyed(text) || looks_damaged(text);
    let is_converted = match reader {
        For::Programs => false,
        For::Anyone => leads_to_formula(text),
        For::Spreadsheets => !text.starts_with(char::is_alphabetic) || text.ends_with(|c: char| c.is_ascii_digit()),
    };
    if is_altered || is_converted { format!("'{text}") } else { text.to_owned() }
}

/// Writes the header of a raw file with only the five fixed columns.
pub fn write_header(to: &mut Vec<u8>) {
    CsvRow::new(For::Programs, b',').names(COLUMNS).write(to);
}

/// Writes a row below [`write_header`].
pub fn write_row(to: &mut Vec<u8>, item_number: u64, [title, topic]: [&str; 2], [cost, quantity]: [u64; 2]) {
    let row = CsvRow::new(For::Programs, b',').number(item_number).title(title).title(topic);
    row.number(cost).number(quantity).write(to);
}
