//! What a replica does about a log entry on which the rules panic.
//!
//! It writes a note and starts again, which clears a passing fault of memory. If the same build fails on the same
//! entry twice, the replica halts: it does not start Raft, and only reports the entry and the next step. To its
//! group it is simply down. Another build, or a restart by the operator, tries again.
//!
//! # Invariants
//!
//! - No replica ever skips a command. Not even a majority that fails proves that nobody has acknowledged it: a leader with
//!   another build responds before its followers apply the entry.
//! - Nobody reads the half-changed state: the state's lock is held from the panic until the process ends.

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

/// From now on a failed entry ends the process. A new process would not know of the signal that has asked for the stop.
pub fn stop_restarting() {
    IS_STOPPING.store(true, Ordering::Relaxed);
}

/// Notes `failed` in the replica's folder `data`, and replaces this process with a new one. That needs no supervisor,
/// and avoids the growing pauses that supervisors make after crashes.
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
        // This returns only if the program's file has been replaced. The supervisor then starts the new one.
        let _ = Command::new(program).arg0(arguments.next().unwrap_or_default()).args(arguments).exec();
    }
    std::process::abort()
}
