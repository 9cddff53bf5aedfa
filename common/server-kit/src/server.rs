//! Process-level code that all servers share: arguments, log file, listeners and signals.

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

use std::{path::PathBuf, process::ExitCode, time::Duration};

use clap::CommandFactory;
use cluster_layout::Layout;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::runtime::{Builder, Runtime};

pub(crate) use self::log::lost_log_messages;
pub use self::{
    check::check,
    check_config::check_config,
    log::{LOG_FILE_BYTES, LOG_MESSAGE_BYTES, LogGuard, last_words, start_log, start_stderr_log},
    outside::{SnapshotSignal, bind, terminated, up_for},
    systemd::{notify_listening, permanent, settings_digest, status_text},
};

use crate::{arguments, memory, resources};

/// A server of the catalog store.
#[derive(Debug, Clone, clap::Parser)]
#[command(version)]
pub struct Args {
    /// The cluster's layout, which lists its servers and addresses: a TOML file, or 1 to 4 for an included layout.
    #[arg(short = 'c', long = "config", default_value = "4", env = "CATALOG_STORE_CONFIG")]
    pub config: String,
    /// Which of the layout's servers to run, by id: with 2, a replica runs as `catalog-2`.
    #[arg(short = 'i', long = "instance", default_value_t = 1, env = "CATALOG_STORE_INSTANCE")]
    pub instance: u64,
    /// The folder for data and logs: `<run-dir>/<node>/` and `<run-dir>/<node>.log`.
    #[arg(long = "run-dir", default_value = "run", env = "CATALOG_STORE_RUN_DIR")]
    pub run_dir: PathBuf,
    /// For a container on private networks: the address at which its port is published, or `none`. That address then
    /// decides whether TLS and tokens are required, instead of the layout's addresses.
    #[arg(long, env = "CATALOG_STORE_PUBLISHED", value_name = "HOST:PORT")]
    pub published: Option<String>,
    /// Also logs to standard error when that is not a terminal, for systemd and containers.
    #[arg(long)]
    pub log_stderr: bool,
    /// Writes the audit log to standard output instead of files, for containers.
    #[arg(long)]
    pub audit_stdout: bool,
    /// Checks whether the running server is ready, instead of starting one. Prints its response, and exits with 0 if
    /// so.
    #[arg(long)]
    pub check: bool,
    /// Only validates the layout, certificates and tokens, and exits with 0 if they are usable.
    #[arg(long, conflicts_with = "check")]
    pub check_config: bool,
    /// Used by cluster-config dev: serves the routes for tests, and removes the run folder when standard input closes.
    #[arg(long, hide = true)]
    pub dev_store: bool,
}

impl Args {
    /// Loads the layout that these arguments name.
    pub fn layout(&self) -> anyhow::Result<Layout> {
        let mut layout = Layout::load(&self.config)?;
        layout.published.clone_from(&self.published);
        if self.dev_store {
            dev_store::check(&layout, &self.run_dir)?;
            layout.is_dev_store = true;
        }
        Ok(layout)
    }

    /// Parses the arguments of the server `program`. Exits if they are invalid, or if they request the help or the
    /// version.
    pub fn of_process(program: &'static str) -> Self {
        arguments::parse(Self::command().name(program))
    }
}

/// Converts the result of the server `program` to its exit code, and prints the error, if any.
pub fn ended(program: &str, result: anyhow::Result<()>) -> ExitCode {
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let lacks = String::from_iter(resources::lacking().map(|resource| format!("; this server {resource}")));
            last_words(format!("{program}: {error:#}{lacks}"));
            systemd::exit_code(&error)
        }
    }
}

/// Builds the Tokio runtime for a server whose tasks never block, with the layout's number of threads.
pub fn runtime(layout: &Layout) -> std::io::Result<Runtime> {
    match threads(layout) {
        // Avoid the multi-threaded runtime for one thread: its local queue holds 256 tasks, and with more busy clients
        // than that, some would wait while others are served several times.
        1 => single_threaded_runtime(),
        _ => blocking_runtime(layout),
    }
}

/// Builds a Tokio runtime that runs all tasks on the calling thread.
pub fn single_threaded_runtime() -> std::io::Result<Runtime> {
    build(&mut Builder::new_current_thread())
}

/// Builds a multi-threaded Tokio runtime for a server whose tasks may block: another thread then takes over the blocked
/// thread's tasks.
pub fn blocking_runtime(layout: &Layout) -> std::io::Result<Runtime> {
    build(Builder::new_multi_thread().worker_threads(threads(layout)))
}

/// Builds a runtime that always has a thread for blocking work. Without one, `spawn_blocking` and `block_in_place`
/// panic when the process cannot start threads. With one, the work waits for its turn.
fn build(builder: &mut Builder) -> std::io::Result<Runtime> {
    let runtime = builder.enable_all().thread_keep_alive(Duration::MAX).build()?;
    runtime.spawn_blocking(|| ());
    Ok(runtime)
}

fn threads(layout: &Layout) -> usize {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    if layout.threads == 0 { (processors / 2).max(1) } else { layout.threads }
}

/// Raises the limit on open files, and starts to watch how near the server is to its limits.
pub fn watch_limits() {
    raise_file_limit();
    memory::watch_limit();
    resources::watch();
}

/// Raises the limit on open files to the hard limit. Each connection needs a file descriptor, and a server without free
/// descriptors cannot open its own files.
pub fn raise_file_limit() {
    let limit = getrlimit(Resource::Nofile);
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, maximum: limit.maximum }) {
        tracing::warn!("cannot raise the limit of open files from {:?}: {error}; use ulimit -n", limit.current);
    }
}
