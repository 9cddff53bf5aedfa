//! Parses one row, byte by byte, and detects ambiguous quotes.

use std::ops::Range;

/// One row of a delimited text file, and the state of parsing it.
#[derive(Debug, Default)]
pub struct Record {
    /// The text of all values, concatenated.
    bytes: Vec<u8>,
    values: Vec<Value>,
    state: State,
    /// The offset in `bytes` where the current value starts.
    began: usize,
    is_quoted: bool,
}

#[derive(Debug, Clone, Copy)]
struct Value {
    end: usize,
    is_quoted: bool,
}

/// The position of the parser within a value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum State {
    /// Before the value's first character.
    #[default]
    Before,
    Plain,
    Quoted,
    /// After a quote inside a quoted value. That quote closes the value unless another quote follows.
    Quote,
    /// After the closing quote of a quoted value.
    Behind,
}

/// The result of parsing one byte.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// The row continues.
    On,
    Ended,
    /// The byte follows a closing quote, where no text is allowed.
    Stray,
}

impl Record {
    pub fn clear(&mut self) {
        self.bytes.clear();
        self.values.clear();
        self.state = State::Before;
        self.began = 0;
        self.is_quoted = false;
    }

    pub fn push(&mut self, byte: u8, separator: u8) -> Step {
        match self.state {
            State::Quoted if byte == b'"' => self.state = State::Quote,
            State::Quoted => self.bytes.push(byte),
            State::Quote if byte == b'"' => {
                self.bytes.push(byte);
                self.state = State::Quoted;
            }
            _ if byte == separator => self.end_value(),
            _ if matches!(byte, b'\r' | b'\n') => {
                self.end_value();
                return Step::Ended;
            }
            State::Quote | State::Behind if matches!(byte, b' ' | b'\t') => self.state = State::Behind,
            State::Quote | State::Behind => return Step::Stray,
            State::Before if byte == b'"' => {
                self.bytes.truncate(self.began);
                self.state = State::Quoted;
                self.is_quoted = true;
            }
            State::Before if matches!(byte, b' ' | b'\t') => self.bytes.push(byte),
            State::Before | State::Plain => {
                self.bytes.push(byte);
                self.state = State::Plain;
            }
        }
        Step::On
    }

    /// Whether no byte was parsed yet.
    pub fn is_new(&self) -> bool {
        self.state == State::Before && self.bytes.is_empty() && self.values.is_empty()
    }

    /// Whether a quoted value is still open.
    pub fn is_open(&self) -> bool {
        self.state == State::Quoted
    }

    pub fn end_value(&mut self) {
        let end = self.bytes.len();
        self.values.push(Value { end, is_quoted: self.is_quoted });
        self.state = State::Before;
        self.began = end;
        self.is_quoted = false;
    }

    pub fn len(&self) -> usize {
        self.values.len()
    }

    fn place(&self, index: usize) -> Range<usize> {
        let begin = index.checked_sub(1).map_or(0, |before| self.values[before].end);
        begin..self.values[index].end
    }

    /// The value at `index`, without its quotes.
    pub fn get(&self, index: usize) -> &[u8] {
        &self.bytes[self.place(index)]
    }

    /// Whether a value was quoted.
    pub fn is_quoted(&self, index: usize) -> bool {
        self.values[index].is_quoted
    }

    /// Replaces each occurrence of `row_end` inside a value with `\n`. A line break that equals the row's own ending
    /// shows that the program that saved the file has converted all line breaks.
    pub fn unify_breaks(&mut self, row_end: &[u8]) {
        if row_end == b"\n" || !self.bytes.windows(row_end.len()).any(|window| window == row_end) {
            return;
        }
        let mut bytes = Vec::with_capacity(self.bytes.len());
        let mut begin = 0;
        for value in &mut self.values {
            let mut rest = &self.bytes[begin..value.end];
            while let Some((first, behind)) = rest.split_first() {
                let is_break = rest.starts_with(row_end);
                bytes.push(if is_break { b'\n' } else { *first });
                rest = if is_break { &rest[row_end.len()..] } else { behind };
            }
            begin = value.end;
            value.end = bytes.len();
        }
        self.bytes = bytes;
    }

    /// An error message if the quoting of this row is ambiguous.
    pub fn doubt(&self, separator: u8) -> Option<&'static str> {
        const BACKSLASH: &str = "a quote is written as \\\" here: write it as \"\", inside a quoted text";
        let mut ends_in_backslash = false;
        let mut has_stray = false;
        for index in 0..self.len() {
            let value = self.get(index);
            if self.is_quoted(index) {
                ends_in_backslash |= value.ends_with(b"\\");
                // An export prefixes an apostrophe to a text that only looks like several rows.
                if !value.starts_with(b"'") && swallows_rows(value, separator) {
                    return Some("a quote opens here and is not closed in its row: close it, or write it as \"\"");
                }
                continue;
            }
            has_stray |= value.contains(&b'"');
            if value.windows(2).any(|pair| pair == b"\\\"") {
                return Some(BACKSLASH);
            }
        }
        (ends_in_backslash && has_stray).then_some(BACKSLASH)
    }
}

/// Whether a quoted value seems to contain the end of one row and the start of another, because of an unclosed quote.
/// The test is that its first and last lines have three numeric cells, as a row does.
pub fn swallows_rows(value: &[u8], separator: u8) -> bool {
    let is_break = |byte: &u8| matches!(byte, b'\r' | b'\n');
    let (Some(first), Some(last)) = (value.iter().position(is_break), value.iter().rposition(is_break)) else {
        return false;
    };
    let behind = value[..first].split(|byte| *byte == separator).skip(1);
    let before = value[last + 1..].split(|byte| *byte == separator).rev().skip(1);
    let is_number = |text: &&[u8]| {
        let text = text.trim_ascii();
        !text.is_empty() && text.iter().all(u8::is_ascii_digit)
    };
    behind.chain(before).filter(is_number).count() >= 3
}
