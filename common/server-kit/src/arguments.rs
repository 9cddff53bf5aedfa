//! Parses a program's command line with clap. When an error quotes an argument, control characters are escaped so that
//! they cannot affect the terminal.

use clap::{Command, Error, Parser};

use crate::{output::note, version};
use plain_text::shown;

/// The prefix of the environment variables that can be set instead of command-line options.
const VARIABLES: &str = "CATALOG_STORE_";

/// Parses this process's arguments. Exits if they are invalid, or if they request the help or the version.
pub fn of_process<T: Parser>() -> T {
    parse(T::command())
}

/// Parses this process's arguments with `command`, which is `T::command()` with a different name or extra help. Exits
/// if they are invalid, or if they request the help or the version.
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
    // Print without colours, because clap's escape sequences cannot be told apart from those in the arguments.
    note(error.to_string().trim_end());
    std::process::exit(error.exit_code())
}
