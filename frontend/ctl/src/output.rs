//! What commands print: tables for people, JSON for programs.

use std::{
    fmt::Display,
    io::{self, BufWriter, IsTerminal, Stdout, Write},
};

use clap::ValueEnum;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use jiff::{Timestamp, tz::TimeZone};
use serde::Serialize;
pub use server_kit::output::note;
use server_kit::text::{shown_json, shown_lines};

use crate::{csv::CsvRow, failure::Failure};

/// The output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Tables for people
    Table,
    /// One JSON document. Long lists and streams print one document a line
    Json,
    /// For spreadsheets. Only for journal, sales, and lists of orders and holds
    Csv,
}

/// Standard output.
#[derive(Debug)]
pub struct Output {
    /// The format.
    pub format: Format,
    out: BufWriter<Stdout>,
    is_terminal: bool,
}

impl Output {
    /// Prints in this format.
    pub fn new(format: Format) -> Self {
        Self { format, out: BufWriter::with_capacity(64 << 10, io::stdout()), is_terminal: io::stdout().is_terminal() }
    }

    /// Whether JSON is wanted.
    pub fn is_json(&self) -> bool {
        self.format == Format::Json
    }

    /// Prints one or more lines. Control characters are escaped, so that they cannot change the terminal.
    pub fn line(&mut self, text: impl Display) -> Result<(), Failure> {
        writeln!(self.out, "{}", shown_lines(&text.to_string())).map_err(|error| Failure::output(&error))
    }

    /// Prints a JSON document on a line.
    pub fn json(&mut self, value: &impl Serialize) -> Result<(), Failure> {
        let text = serde_json::to_string(value).expect("structs of text and numbers are always JSON");
        self.line(shown_json(&text))
    }

    /// Prints a row of CSV.
    pub fn csv(&mut self, row: CsvRow) -> Result<(), Failure> {
        if self.is_terminal {
            return self.line(String::from_utf8_lossy(&row.finish("")).trim_start_matches('\u{feff}'));
        }
        self.bytes(&row.finish("\r\n"))
    }

    /// Prints data that a file or a pipe gets byte for byte. On a terminal, control characters are escaped.
    pub fn data(&mut self, text: &[u8]) -> Result<(), Failure> {
        if self.is_terminal {
            return self.bytes(shown_lines(&String::from_utf8_lossy(text)).as_bytes());
        }
        self.bytes(text)
    }

    /// Prints bytes as they are.
    pub fn bytes(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.out.write_all(bytes).map_err(|error| Failure::output(&error))
    }

    /// Writes everything that is buffered.
    pub fn flush(&mut self) -> Result<(), Failure> {
        self.out.flush().map_err(|error| Failure::output(&error))
    }
}

/// Prints a note that can cost money. On a terminal it stands out.
pub fn warn(text: impl Display) {
    let is_coloured = io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none();
    let label = if is_coloured { "\x1b[1;33mwarning:\x1b[0m" } else { "warning:" };
    let _ = writeln!(io::stderr(), "{label} {}", shown_lines(&text.to_string()));
}

/// `1 row is`, `2 rows are`.
pub fn rows_are(count: u64) -> String {
    if count == 1 { "1 row is".to_owned() } else { format!("{count} rows are") }
}

/// A progress bar of `total` steps on standard error. Hidden if that is not a terminal.
pub fn bar(total: u64, what: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(total), target());
    let template = format!("{what} {{bar:30}} {{human_pos}} of {{human_len}}, {{per_sec}}, {{eta}} left {{msg}}");
    bar.with_style(ProgressStyle::with_template(&template).expect("the template above"))
}

/// As [`bar`], for an unknown total.
pub fn spinner(what: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(None, target());
    let template = format!("{what}: {{human_pos}}, {{per_sec}} {{msg}}");
    bar.with_style(ProgressStyle::with_template(&template).expect("the template above"))
}

/// Shows how long a step has taken that has nothing to count.
pub fn busy(what: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(None, target());
    let template = format!("{what}: {{elapsed}}");
    bar.with_style(ProgressStyle::with_template(&template).expect("the template above"))
}

fn target() -> ProgressDrawTarget {
    if io::stderr().is_terminal() { ProgressDrawTarget::stderr_with_hz(5) } else { ProgressDrawTarget::hidden() }
}

/// A time of the store in this machine's zone, in which `--opens-at` is read too.
pub fn local_time(time: &str) -> String {
    let local = |time: Timestamp| time.to_zoned_datetime(TimeZone::system()).strftime("%F %T %Z").to_string();
    time.parse().map_or_else(|_| time.to_owned(), local)
}

/// `1 order`, `2 orders`.
pub fn many(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
