//! What all servers share as processes: arguments, log file, listeners, signals.

mod check;
mod check_config;
pub mod dev_store;
mod entry;
mod json;
mod log;
#[cfg_attr(feature = "simulation", path = "server/simulated.rs")]
mod outside;
mod spans;
mod systemd;

use std::{path::PathBuf, process::ExitCode};

use clap::CommandFactory;
use cluster_config::Layout;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::runtime::{Builder, Runtime};

pub(crate) use self::log::lost_log_messages;
pub use self::{
    check::check,
    check_config::check_config,
    log::{LOG_FILE_BYTES, LOG_MESSAGE_BYTES, LogGuard, last_words, queued_stderr, start_log},
    outside::{SnapshotSignal, bind, terminated, up_for},
    systemd::{notify_listening, permanent, settings_digest, status_text},
};

use crate::arguments;

/// A server of the catalog store.
#[derive(Debug, Clone, clap::Parser)]
#[command(version)]
pub struct Args {
    /// The layout: the number of an included one (1 to 4), or a path.
    #[arg(short = 'c', long = "config", default_value = "4", env = "CATALOG_STORE_CONFIG")]
    pub config: String,
    /// The id of this server in the layout.
    #[arg(short = 'i', long = "instance", default_value_t = 1, env = "CATALOG_STORE_INSTANCE")]
    pub instance: u64,
    /// Where data and logs live: `<run-dir>/<node>/` and `<run-dir>/<node>.log`.
    #[arg(long = "run-dir", default_value = "run", env = "CATALOG_STORE_RUN_DIR")]
    pub run_dir: PathBuf,
    /// Also logs to standard error when that is not a terminal, for systemd and containers.
    #[arg(long)]
    pub log_stderr: bool,
    /// Writes the audit log to standard output instead of files, for containers.
    #[arg(long)]
    pub audit_stdout: bool,
    /// Only asks the running server whether it is ready: prints the response, and exits with 0 if it is.
    #[arg(long)]
    pub check: bool,
    /// Only validates the layout, certificates and tokens, and exits with 0 if they are usable.
    #[arg(long, conflicts_with = "check")]
    pub check_config: bool,
    /// For cluster-config dev: serves the routes for tests, and removes the run folder when standard input ends.
    #[arg(long, hide = true)]
    pub dev_store: bool,
}

impl Args {
    /// Loads the layout that these arguments name.
    pub fn layout(&self) -> anyhow::Result<Layout> {
        let mut layout = Layout::load(&self.config)?;
        if self.dev_store {
            dev_store::check(&layout, &self.run_dir)?;
            layout.is_dev_store = true;
        }
        Ok(layout)
    }

    /// The arguments of this process, the server `program`. Exits if they are wrong, or ask for help or the version.
    pub fn of_process(program: &'static str) -> Self {
        arguments::parse(Self::command().name(program))
    }
}

/// The exit code of the server `program`. Prints the error if there is one.
pub fn ended(program: &str, result: anyhow::Result<()>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            last_words(format!("{program}: {error:#}"));
            systemd::exit_code(&error)
        }
    }
}

/// The runtime of a server whose tasks never block, with as many threads as the layout says.
pub fn runtime(layout: &Layout) -> std::io::Result<Runtime> {
    match threads(layout) {
        // A thread of the multi-threaded runtime has a queue of 256 tasks. With more busy clients than that, some wait until others
        // have been served several times.
        1 => Builder::new_current_thread().enable_all().build(),
        _ => blocking_runtime(layout),
    }
}

/// The same for tasks that block for a while: another thread takes over their thread's tasks.
pub fn blocking_runtime(layout: &Layout) -> std::io::Result<Runtime> {
    Builder::new_multi_thread().worker_threads(threads(layout)).enable_all().build()
}

fn threads(layout: &Layout) -> usize {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    if layout.threads == 0 { (processors / 2).max(1) } else { layout.threads }
}

/// Raises the limit of open files to what the system allows: each connection is one, and a server that has none left cannot open
/// its own files.
pub fn raise_file_limit() {
    let limit = getrlimit(Resource::Nofile);
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, maximum: limit.maximum }) {
        tracing::warn!("the limit of open files stays at {:?}: {error}", limit.current);
    }
}
