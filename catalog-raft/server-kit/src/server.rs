//! What all servers share as processes: arguments, log file, listeners, signals.

mod check;
mod check_config;
mod entry;
mod json;
#[cfg_attr(feature = "simulation", path = "server/simulated.rs")]
mod outside;

use std::{
    io::{BufWriter, IsTerminal},
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::Context;
use clap::CommandFactory;
use cluster_config::{Layout, LogFormat};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::runtime::{Builder, Runtime};
use tracing_appender::non_blocking::{NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::{EnvFilter, fmt, layer::SubscriberExt, util::SubscriberInitExt};

pub use self::{
    check::check,
    check_config::check_config,
    outside::{SnapshotSignal, bind, terminated, up_for},
};

use self::entry::Entry;
use crate::{arguments, log_file::LogFile, output::note};

/// A log file is rotated when it is this large, in bytes.
pub const LOG_FILE_BYTES: usize = 10 << 20;
/// How many messages may wait for the disk. Further ones are dropped: a slow disk must not stop orders.
const LOG_QUEUE: usize = 8_192;
/// A message of many lines should have no more bytes than this, so that what waits for the disk is bounded in bytes too.
pub const LOG_MESSAGE_BYTES: usize = 4 << 10;
/// Lines that wait together are written together, up to this many bytes. None waits for more.
const LOG_WRITE_BYTES: usize = 64 << 10;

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
    /// Only asks the running server whether it is ready: prints the response, and exits with 0 if it is.
    #[arg(long)]
    pub check: bool,
    /// Only validates the layout, certificates and tokens, and exits with 0 if they are usable.
    #[arg(long, conflicts_with = "check")]
    pub check_config: bool,
}

impl Args {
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
            note(format_args!("{program}: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

/// Keeps the log's writer alive; drop it last.
#[derive(Debug)]
pub struct LogGuard {
    _writer: WorkerGuard,
}

/// Logs to `<run-dir>/<node>.log`, rotated by size, and to standard error when that is a terminal or the arguments say so.
/// The level comes from `RUST_LOG`, default `info`. Panics are logged too, and SIGHUP no longer ends the process.
///
/// # Errors
/// When the file cannot be made.
pub fn start_log(args: &Args, node: &str, format: LogFormat) -> anyhow::Result<LogGuard> {
    let (filter, entry) = (log_filter()?, || Entry { format, server: node.to_owned() });
    let (file, writer) = NonBlockingBuilder::default()
        .lossy(true)
        .buffered_lines_limit(LOG_QUEUE)
        .thread_name("log")
        .finish(BufWriter::with_capacity(LOG_WRITE_BYTES, log_file(&args.run_dir, node)?));
    let to_stderr = std::io::stderr().is_terminal() || args.log_stderr;
    let stderr = to_stderr.then(|| fmt::layer().event_format(entry()).with_ansi(false).with_writer(std::io::stderr));
    tracing_subscriber::registry()
        .with(filter)
        .with(fmt::layer().event_format(entry()).with_ansi(false).with_writer(file))
        .with(stderr)
        .try_init()
        .context("logging was started twice in one process")?;
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        // The message has several lines, but a log entry is one.
        tracing::error!("{}", panic.to_string().replace('\n', " "));
        report(panic);
    }));
    outside::handle_hangups().context("cannot handle SIGHUP")?;
    Ok(LogGuard { _writer: writer })
}

fn log_filter() -> anyhow::Result<EnvFilter> {
    match std::env::var("RUST_LOG") {
        Ok(text) if !text.is_empty() => EnvFilter::try_new(&text).with_context(|| {
            format!("RUST_LOG={text} is not a filter; write for example `info` or `debug,openraft=warn`")
        }),
        _ => Ok(EnvFilter::new("info,openraft=error")),
    }
}

/// Opens `<run_dir>/<node>.log`.
fn log_file(run_dir: &Path, node: &str) -> anyhow::Result<LogFile> {
    let path = run_dir.join(format!("{node}.log"));
    let mut file = LogFile::new(path.clone(), LOG_FILE_BYTES as u64, 0o666);
    std::fs::create_dir_all(run_dir).and_then(|()| file.current().map(|_| ())).with_context(|| {
        format!("cannot write the log {}; choose another --run-dir or correct its permissions", path.display())
    })?;
    Ok(file)
}

/// The runtime of a server whose tasks never block, with as many threads as the layout says.
///
/// # Errors
/// When the system has no threads to give.
pub fn runtime(layout: &Layout) -> std::io::Result<Runtime> {
    match threads(layout) {
        // A thread of the multi-threaded runtime has a queue of 256 tasks. With more busy clients than that, some wait until others
        // have been served several times.
        1 => Builder::new_current_thread().enable_all().build(),
        _ => blocking_runtime(layout),
    }
}

/// The same for tasks that block for a while: another thread takes over their thread's tasks.
///
/// # Errors
/// When the system has no threads to give.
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
