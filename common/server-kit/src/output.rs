//! Terminal output of the tools, with control characters escaped. A closed pipe, as in `cluster-config status | head
//! -1`, does not stop the program: it finishes its work, and the remaining output is dropped.

use std::{
    fmt::Display,
    io::{self, ErrorKind, Write},
    sync::OnceLock,
};

use anyhow::anyhow;

use plain_text::shown_lines;

/// The first error in writing to standard output. A closed pipe does not count.
static FAILED: OnceLock<String> = OnceLock::new();

/// Prints to standard output like `println!`, but escapes control characters and does not panic on a closed pipe.
#[macro_export]
macro_rules! say {
    ($($what:tt)*) => { $crate::output::line(format_args!($($what)*)) };
}

/// Prints `text` and a newline to standard output, with control characters escaped. [`written`] reports failures.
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

/// Checks that all output reached standard output.
///
/// # Errors
/// If a write failed for any reason other than a closed pipe.
pub fn written() -> anyhow::Result<()> {
    match FAILED.get() {
        None => Ok(()),
        Some(why) => Err(anyhow!("the output cannot be written: {why}; make room there, or write elsewhere")),
    }
}
