//! Asks the user yes/no questions at a terminal. Scripts are never prompted.

use std::{
    fmt::Display,
    io::{self, IsTerminal},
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

/// Asks for confirmation, and aborts the command unless the answer is yes. Without a terminal, it continues without
/// asking.
pub fn confirm(question: impl Display) -> Result<(), Failure> {
    if !can_ask() {
        return Ok(());
    }
    note(format_args!("{question} [y/N]"));
    if read_answer() == Some(true) { Ok(()) } else { Err(Failure::refused("nothing was changed")) }
}

fn read_answer() -> Option<bool> {
    match &*io::stdin().lines().next()?.ok()?.trim().to_lowercase() {
        "y" | "yes" => Some(true),
        "n" | "no" => Some(false),
        _ => None,
    }
}
