//! The `catalogctl` program.

use std::process::ExitCode;

use catalogctl::{cli::Cli, commands, failure::Failure, output};
use server_kit::arguments;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    server_kit::version::set_commit(option_env!("CATALOG_STORE_COMMIT"));
    match commands::run(arguments::parse(Cli::with_help())).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            if let Failure::Exit(_, message) = &failure {
                output::note(format_args!("catalogctl: {message}"));
            }
            ExitCode::from(failure.status())
        }
    }
}
