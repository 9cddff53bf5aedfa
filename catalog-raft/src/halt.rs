//! Handles a log entry on which the rules panic.
//!
//! The replica records the failure in a file and restarts, which clears a transient memory fault. If the same build
//! fails on the same entry twice, the replica halts: it does not start Raft, and only reports the entry and the
//! operator's next step. To its group it is simply down. A different build, or a restart by the operator, tries the
//! entry again.
//!
//! # Invariants
//!
//! - No replica ever skips a command. Even if a majority fails on it, the command may have been acknowledged: a leader
//!   with a different build responds before its followers apply the entry.
//! - Nothing reads the half-changed state: the state's lock is held from the panic until the process ends.

mod advice;
pub mod note;
mod server;

use std::{
    os::unix::process::CommandExt,
    path::Path,
    process::Command,
    sync::atomic::{AtomicBool, Ordering},
};

use server_kit::{failed_entry::FailedEntry, server::last_words};

pub use self::server::{Halted, serve};

static IS_STOPPING: AtomicBool = AtomicBool::new(false);

/// Makes a failed entry end the process instead of restarting it. Called at shutdown, because a restarted process would
/// not know about the stop signal.
pub fn stop_restarting() {
    IS_STOPPING.store(true, Ordering::Relaxed);
}

/// Records the failed entry in the data folder `data`, and re-executes this program. That needs no supervisor, and
/// avoids a supervisor's backoff after crashes.
pub fn note_and_restart(data: &Path, failed: &FailedEntry) -> ! {
    let noted = note::add_failure(data, failed);
    let is_stopping = IS_STOPPING.load(Ordering::Relaxed);
    let next = match &noted {
        Ok(_) if is_stopping => "This replica exits, because it was being stopped".to_owned(),
        Ok(note) if note.is_final() => "This replica halts".to_owned(),
        Ok(_) => "This replica starts again, to try once more".to_owned(),
        Err(error) => format!("This replica exits, because it cannot note that in its folder: {error}"),
    };
    let message = format!("cannot apply {failed}. {next}");
    tracing::error!("{message}");
    last_words(format!("catalog-raft: {message}"));
    if noted.is_ok()
        && !is_stopping
        && let Ok(program) = std::env::current_exe()
    {
        let mut arguments = std::env::args_os();
        // `exec` returns only if the executable has been replaced. The supervisor then starts the new executable.
        let _ = Command::new(program).arg0(arguments.next().unwrap_or_default()).args(arguments).exec();
    }
    std::process::abort()
}
