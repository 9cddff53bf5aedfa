//! Splits a text into rows and counts lines.

use std::io::Read;

use crate::{
    messages::faults::Unreadable,
    reading::{
        record::{Record, Step},
        text::Text,
    },
};

/// The maximum length of a row, in bytes. It is large because descriptions may embed images. Without a limit, an
/// unclosed quote would make the rest of the file one value.
const MAX_ROW: usize = 8 << 20;

/// Splits a text into rows.
#[derive(Debug)]
pub struct Split<R> {
    text: Text<R>,
    /// The current line, from 1.
    line: u64,
    was_cr: bool,
    /// The line ending of the previous row.
    row_end: &'static [u8],
}

impl<R: Read> Split<R> {
    pub fn new(source: R) -> Result<Self, Unreadable> {
        let text = Text::new(source).map_err(|why| Unreadable { line: 1, why })?;
        Ok(Self { text, line: 1, was_cr: false, row_end: b"\n" })
    }

    /// Reads a row and returns the line where it starts. `None` after the last row.
    pub fn row(&mut self, record: &mut Record, separator: u8) -> Result<Option<u64>, Unreadable> {
        record.clear();
        let (line, has_ended) = self.walk(|byte| record.push(byte, separator))?;
        if !has_ended {
            if record.is_new() {
                return Ok(None);
            }
            if record.is_open() {
                let why = "a quote opens here and is never closed: close it, or write it as \"\" in a text in quotes";
                return Err(Unreadable { line, why: why.to_owned() });
            }
            record.end_value();
        }
        record.unify_breaks(self.row_end);
        Ok(Some(line))
    }

    /// Passes bytes to `take` until the row or the text ends. Returns the line number of the first byte, and whether
    /// the row had a line ending.
    fn walk(&mut self, mut take: impl FnMut(u8) -> Step) -> Result<(u64, bool), Unreadable> {
        let began = self.line;
        let at = |why: String| Unreadable { line: began, why };
        let mut length = 0;
        loop {
            let bytes = self.text.fill().map_err(at)?;
            if bytes.is_empty() {
                return Ok((began, false));
            }
            let mut step = Step::On;
            let mut read = 0;
            for byte in bytes {
                read += 1;
                if matches!(byte, b'\r' | b'\n') && !(*byte == b'\n' && self.was_cr) {
                    self.line += 1;
                }
                self.was_cr = *byte == b'\r';
                step = take(*byte);
                if step != Step::On {
                    break;
                }
            }
            self.text.consume(read);
            length += read;
            if length > MAX_ROW {
                let why = format!("a row of more than {MAX_ROW} bytes begins here: is a quote not closed?");
                return Err(at(why));
            }
            match step {
                Step::On => {}
                Step::Ended => {
                    self.end_row().map_err(at)?;
                    return Ok((began, true));
                }
                Step::Stray => {
                    let there = if self.line == began { String::new() } else { format!(" on line {}", self.line) };
                    return Err(at(format!(
                        "there is text after a closing quote{there}: is a quote not closed? Within quotes, write \" as \"\""
                    )));
                }
            }
        }
    }

    /// Records the line ending of the row that has just ended, and skips the `\n` of a `\r\n`.
    fn end_row(&mut self) -> Result<(), String> {
        self.row_end = b"\n";
        if self.was_cr {
            let is_pair = self.text.fill()?.first() == Some(&b'\n');
            if is_pair {
                self.text.consume(1);
            }
            self.row_end = if is_pair { b"\r\n" } else { b"\r" };
            self.was_cr = false;
        }
        Ok(())
    }
}
