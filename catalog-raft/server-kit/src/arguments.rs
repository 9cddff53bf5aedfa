//! Reads the command line of a program with clap, and keeps what was typed from controlling the terminal when an error quotes it.

use clap::{Command, Error, Parser};

use crate::{output::note, text::shown, version};

/// The prefix of environment variables that stand for arguments.
const VARIABLES: &str = "CATALOG_STORE_";

/// The arguments of this process. Exits if they are wrong, or ask for help or the version.
pub fn of_process<T: Parser>() -> T {
    parse(T::command())
}

/// The same for a `command` that is that of `T` with another name or more help.
pub fn parse<T: Parser>(command: Command) -> T {
    let mut command = command.version(version::text());
    let matches = command.try_get_matches_from_mut(std::env::args_os()).unwrap_or_else(|error| end(&error));
    T::from_arg_matches(&matches).unwrap_or_else(|error| end(&error.format(&mut command)))
}

/// Prints the error, help or version, and exits.
pub fn end(error: &Error) -> ! {
    let variables = std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with(VARIABLES));
    let mut quoted = std::env::args_os().chain(variables.map(|(_, value)| value));
    if !error.use_stderr() || quoted.all(|word| shown(&word.to_string_lossy()) == word.to_string_lossy()) {
        error.exit();
    }
    // Escape sequences of colours cannot be told from those that were typed, so there are none.
    note(error.to_string().trim_end());
    std::process::exit(error.exit_code())
}
