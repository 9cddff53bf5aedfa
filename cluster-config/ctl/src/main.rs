//! The `catalogctl` program.

use std::process::ExitCode;

use catalogctl::{cli::Cli, commands, failure::Failure, output};
use server_kit::{arguments, server::single_threaded_runtime};

fn main() -> ExitCode {
    server_kit::version::set_commit(option_env!("CATALOG_STORE_COMMIT"));
    let cli = arguments::parse(Cli::with_help());
    // The archiver runs for months, so it needs a server's runtime, which outlasts a shortage of threads.
    let runtime =
        single_threaded_runtime().map_err(|error| Failure::unavailable(format_args!("cannot start: {error}")));
    match runtime.and_then(|runtime| runtime.block_on(commands::run(cli))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            if let Failure::Exit(_, message) = &failure {
                output::note(format_args!("catalogctl: {message}"));
            }
            ExitCode::from(failure.status())
        }
    }
}
