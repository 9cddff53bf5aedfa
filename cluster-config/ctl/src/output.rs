//! Prints the output of commands: tables for people, JSON for programs, and progress bars.

use std::{
    fmt::Display,
    io::{self, BufWriter, IsTerminal, Stdout, Write},
};

use clap::ValueEnum;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use item_files::CsvRow;
use jiff::{Timestamp, tz::TimeZone};
use plain_text::{shown_json, shown_lines};
use serde::Serialize;
pub use server_kit::output::note;
use server_kit::table::{Align, Columns};

use crate::failure::Failure;

/// The output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Tables for people
    Table,
    /// One JSON document, or one document per line for long lists and streams
    Json,
    /// CSV for spreadsheets. Only for journal, sales, stock, and lists of orders and holds
    Csv,
}

/// Buffered standard output, with the format that the user chose.
#[derive(Debug)]
pub struct Output {
    pub format: Format,
    out: BufWriter<Stdout>,
    is_terminal: bool,
}

impl Output {
    pub fn new(format: Format) -> Self {
        Self { format, out: BufWriter::with_capacity(64 << 10, io::stdout()), is_terminal: io::stdout().is_terminal() }
    }

    pub fn is_json(&self) -> bool {
        self.format == Format::Json
    }

    /// Prints one or more lines. Control characters are escaped, so that stored text cannot send commands to the
    /// terminal.
    pub fn line(&mut self, text: impl Display) -> Result<(), Failure> {
        writeln!(self.out, "{}", shown_lines(&text.to_string())).map_err(|error| Failure::output(&error))
    }

    /// Prints `value` as one line of JSON.
    pub fn json(&mut self, value: &impl Serialize) -> Result<(), Failure> {
        self.bytes(json_line(value).as_bytes())
    }

    /// Prints a command's result: `value` if the format is JSON, and `text` otherwise.
    pub fn json_or_line(&mut self, value: &impl Serialize, text: impl Display) -> Result<(), Failure> {
        if self.is_json() { self.json(value) } else { self.line(text) }
    }

    pub fn csv(&mut self, row: CsvRow) -> Result<(), Failure> {
        if self.is_terminal {
            return self.line(String::from_utf8_lossy(&row.finish("")).trim_start_matches('\u{feff}'));
        }
        self.bytes(&row.finish("\r\n"))
    }

    /// Prints `text` unchanged to a file or pipe. On a terminal, control characters are escaped.
    pub fn data(&mut self, text: &[u8]) -> Result<(), Failure> {
        if self.is_terminal {
            return self.bytes(shown_lines(&String::from_utf8_lossy(text)).as_bytes());
        }
        self.bytes(text)
    }

    /// Prints bytes without escaping them.
    pub fn bytes(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.out.write_all(bytes).map_err(|error| Failure::output(&error))
    }

    pub fn flush(&mut self) -> Result<(), Failure> {
        self.out.flush().map_err(|error| Failure::output(&error))
    }
}

/// Formats `value` as one line of JSON that cannot send commands to the terminal.
pub fn json_line(value: &impl Serialize) -> String {
    let text = serde_json::to_string(value).expect("structs of text and numbers are always JSON");
    format!("{}\n", shown_lines(&shown_json(&text)))
}

/// Prints a warning on standard error, for something that can cost the user money. On a terminal, the label is
/// coloured.
pub fn warn(text: impl Display) {
    let is_coloured = io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none();
    let label = if is_coloured { "\x1b[1;33mwarning:\x1b[0m" } else { "warning:" };
    let _ = writeln!(io::stderr(), "{label} {}", shown_lines(&text.to_string()));
}

/// Formats a count as the start of a sentence: `1 row is`, `2 rows are`.
pub fn rows_are(count: u64) -> String {
    if count == 1 { "1 row is".to_owned() } else { format!("{count} rows are") }
}

/// Returns a progress bar of `total` steps on standard error. The bar is hidden unless standard error is a terminal.
pub fn bar(total: u64, what: &str) -> ProgressBar {
    let figures = "{bar:30} {human_pos} of {human_len}, {per_sec:0}, {eta} left {msg}";
    progress(Some(total), &format!("{what} {figures}"))
}

/// Returns a progress bar on standard error, whose position is a percentage.
pub fn percent_bar(what: &str) -> ProgressBar {
    progress(Some(100), &format!("{what} {{bar:30}} {{pos}} % {{msg}}"))
}

/// Returns a progress counter on standard error, for work whose total is unknown.
pub fn spinner(what: &str) -> ProgressBar {
    progress(None, &format!("{what}: {{human_pos}}, {{per_sec:0}} {{msg}}"))
}

/// Returns a progress display that shows only the elapsed time, for work that has nothing to count.
pub fn busy(what: &str) -> ProgressBar {
    progress(None, &format!("{what}: {{elapsed}}"))
}

fn progress(total: Option<u64>, template: &str) -> ProgressBar {
    let is_shown = io::stderr().is_terminal();
    let target = if is_shown { ProgressDrawTarget::stderr_with_hz(5) } else { ProgressDrawTarget::hidden() };
    let style = ProgressStyle::with_template(template).expect("the templates in this file are valid");
    ProgressBar::with_draw_target(total, target).with_style(style)
}

/// Formats an RFC 3339 time in this machine's time zone, which `--opens-at` uses too. Unparsable text is returned as
/// is.
pub fn local_time(time: &str) -> String {
    let local = |time: Timestamp| time.to_zoned_datetime(TimeZone::system()).strftime("%F %T %Z").to_string();
    time.parse().map_or_else(|_| time.to_owned(), local)
}

/// Formats a count with its noun in the singular or plural: `1 order`, `2 orders`.
pub fn many(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Formats a table whose first column holds names, aligned left, and whose other columns hold figures, aligned right.
pub fn figures<const N: usize>(headings: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let columns = std::array::from_fn(|at| (headings[at], if at == 0 { Align::Left } else { Align::Right }));
    Columns::new(columns).part(&Vec::from_iter(rows))
}
