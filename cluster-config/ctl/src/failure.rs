//! The failure of a command: a documented exit status, and a message that says what to do next.

use std::{fmt, io};

/// The exit statuses other than 0. Scripts rely on them, so their meanings never change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exit {
    /// The store refused the request, or a file has errors. Nothing was done, except for earlier parts of an import.
    Refused = 1,
    /// The command line is wrong.
    Usage = 2,
    /// The store cannot be reached, or cannot serve. Nothing was done, except for earlier parts of an import.
    Unavailable = 3,
    /// The write may have taken effect, in this run or in an earlier run with the same idempotency key.
    Unknown = 4,
    /// Interrupted by the user: 128 + SIGINT, as in shells.
    Interrupted = 130,
}

/// The exit statuses and their meanings, for `--help` and the manual pages.
pub const STATUSES: [(u8, &str); 6] = [
    (0, "done"),
    (
        1,
        "refused by the store (out of stock, no such item, ...), or a file has errors; nothing was done, but an import, or a command for several items, keeps the parts that it has finished",
    ),
    (2, "the command line is wrong"),
    (
        3,
        "the store cannot be reached, stays unavailable, or is closed after a restore; nothing was done, but an import, or a command for several items, keeps the parts that it has finished",
    ),
    (
        4,
        "the outcome is unknown, of this run or of an earlier one with the same --key: the message names the key, and how to run \
         the command again",
    ),
    (130, "interrupted by Ctrl-C"),
];

/// Why a command ends without success.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Failure {
    /// The program prints the message, and exits with the status.
    Exit(Exit, String),
    /// The program that reads the output has closed the pipe. This is not an error, so no message is printed.
    BrokenPipe,
}

impl Failure {
    pub fn refused(message: impl fmt::Display) -> Self {
        Self::Exit(Exit::Refused, message.to_string())
    }

    pub fn usage(message: impl fmt::Display) -> Self {
        Self::Exit(Exit::Usage, message.to_string())
    }

    pub fn unavailable(message: impl fmt::Display) -> Self {
        Self::Exit(Exit::Unavailable, message.to_string())
    }

    pub fn unknown(message: impl fmt::Display) -> Self {
        Self::Exit(Exit::Unknown, message.to_string())
    }

    /// Returns the failure for an error while writing to standard output.
    pub fn output(error: &io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::BrokenPipe => Self::BrokenPipe,
            _ => Self::refused(format_args!(
                "the output cannot be written: {error}; free some space there, or write elsewhere"
            )),
        }
    }

    /// Appends `more` to the failure's message.
    #[must_use]
    pub fn and(self, more: impl fmt::Display) -> Self {
        match self {
            Self::Exit(exit, message) => Self::Exit(exit, format!("{message}{more}")),
            Self::BrokenPipe => self,
        }
    }

    pub fn status(&self) -> u8 {
        match self {
            Self::Exit(exit, _) => *exit as u8,
            Self::BrokenPipe => 0,
        }
    }
}

/// Treats an error from handling local files, such as certificates and tokens, as a refusal (exit status 1).
impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::refused(format_args!("{error:#}"))
    }
}
