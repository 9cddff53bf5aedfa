//! Sets up and changes a production store: the commands `init`, `bundle`, `install`, `apply`, `rescue` and `pull` of
//! the program `cluster-config`.
//!
//! The module `machine` has the work on a single machine. An operator runs it locally with `install`, or on all
//! machines with `apply`, which calls `step` over ssh.
//!
//! The operator's folder, bundles and `installed.json` are stored formats: every later release must read them.

pub mod apply;
pub mod bucket;
pub mod bundle;
pub mod closed;
mod environment_file;
pub mod host;
pub mod init;
pub mod install;
mod machine;
pub mod old_store;
pub mod pull;
pub mod rescue;
#[cfg(test)]
#[path = "../../../tests/src/skip.rs"]
mod skip;
mod ssh;
pub mod step;

/// Waits for a scoped thread and returns its result. A panic of the thread becomes an error.
pub fn join<T>(thread: std::thread::ScopedJoinHandle<'_, anyhow::Result<T>>) -> anyhow::Result<T> {
    thread.join().unwrap_or_else(|_| anyhow::bail!("a thread panicked: report this bug"))
}
