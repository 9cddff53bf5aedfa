//! What programs print, with control characters escaped. A program goes on when its reader has gone, as in
//! `cluster-config status | head -1`: it finishes what it began, and the rest of the output is dropped.

use std::{
    fmt::Display,
    io::{self, ErrorKind, Write},
    sync::OnceLock,
};

use anyhow::anyhow;

use crate::text::shown_lines;

/// Why output could not be written, unless its reader had gone.
static FAILED: OnceLock<String> = OnceLock::new();

/// Prints a line, or lines, as `println!` would.
#[macro_export]
macro_rules! say {
    ($($what:tt)*) => { $crate::output::line(format_args!($($what)*)) };
}

/// Prints a line, or lines.
pub fn line(text: impl Display) {
    let text = text.to_string();
    match writeln!(io::stdout(), "{}", shown_lines(&text)) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            FAILED.get_or_init(|| error.to_string());
        }
        _ => {}
    }
}

/// Prints to standard error, and ignores failures.
pub fn note(text: impl Display) {
    let text = text.to_string();
    let _ = writeln!(io::stderr(), "{}", shown_lines(&text));
}

/// Whether all output could be written.
///
/// # Errors
/// When some of it was lost, unless its reader had gone.
pub fn written() -> anyhow::Result<()> {
    match FAILED.get() {
        None => Ok(()),
        Some(why) => Err(anyhow!("the output cannot be written: {why}; make room there, or write elsewhere")),
    }
}
