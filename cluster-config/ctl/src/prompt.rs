//! Asks the user questions at a terminal. Scripts are never prompted.

use std::{
    fmt::Display,
    io::{self, IsTerminal, Write},
};

use crate::{failure::Failure, output::note};

pub fn can_ask() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Asks a question that has no default. Any answer other than yes or no aborts the command.
pub fn yes_or_no(question: impl Display) -> Result<bool, Failure> {
    note(format_args!("{question} [y/n]"));
    read_answer().ok_or_else(|| Failure::refused("nothing was changed: run it again, and answer y or n"))
}

/// Asks a question that has no default, until `parse` accepts the answer. An empty answer aborts the command.
pub fn value<T>(question: impl Display, parse: impl Fn(&str) -> Result<T, String>) -> Result<T, Failure> {
    note(question);
    while let Some(text) = line("your answer:").filter(|text| !text.is_empty()) {
        match parse(&text) {
            Ok(value) => return Ok(value),
            Err(why) => note(why),
        }
    }
    Err(Failure::refused("nothing was changed: run it again, and answer the question"))
}

/// Asks for confirmation, and aborts the command unless the answer is yes. Without a terminal, it continues without
/// asking.
pub fn confirm(question: impl Display) -> Result<(), Failure> {
    if !can_ask() {
        return Ok(());
    }
    note(format_args!("{question} [y/N]"));
    if read_answer() == Some(true) { Ok(()) } else { Err(Failure::refused("nothing was changed")) }
}

/// Like [`confirm`], for a step that cannot be undone: a script fails with `refusal` unless it `has_consent` (`--yes`).
pub fn require_consent(has_consent: bool, question: &str, refusal: &str) -> Result<(), Failure> {
    if has_consent {
        Ok(())
    } else if can_ask() {
        confirm(question)
    } else {
        Err(Failure::refused(refusal))
    }
}

/// Asks for a line of text. Returns `None` at the end of the input.
pub fn line(question: &str) -> Option<String> {
    let _ = write!(io::stderr(), "{question} ");
    let mut bytes = Vec::new();
    io::BufRead::read_until(&mut io::stdin().lock(), b'\n', &mut bytes).ok()?;
    // A line without its end was cut off, and confirms nothing.
    if bytes.ends_with(b"\n") {
        return Some(String::from_utf8_lossy(&bytes).trim().to_owned());
    }
    note("");
    None
}

fn read_answer() -> Option<bool> {
    match &*io::stdin().lines().next()?.ok()?.trim().to_lowercase() {
        "y" | "yes" => Some(true),
        "n" | "no" => Some(false),
        _ => None,
    }
}
