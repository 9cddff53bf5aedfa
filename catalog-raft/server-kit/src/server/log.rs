//! The log of a server. Each destination has a lossy queue and a thread, so that a full pipe or a hung disk stops neither orders nor
//! the exit of the process.

use std::{
    backtrace::{Backtrace, BacktraceStatus},
    io::{self, BufWriter, IsTerminal, Write},
    path::Path,
    sync::{Mutex, OnceLock, PoisonError, mpsc},
    thread,
    time::Duration,
};

use anyhow::Context;
use cluster_config::LogFormat;
use tracing_appender::non_blocking::{ErrorCounter, NonBlocking, NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::{EnvFilter, fmt, layer::SubscriberExt, util::SubscriberInitExt};

use super::{Args, entry::Entry, outside, spans::RequestSpans, systemd};
use crate::{log_file::LogFile, output::note, security::audit};

/// A log file is rotated when it is this large, in bytes.
pub const LOG_FILE_BYTES: usize = 10 << 20;
/// How many messages may wait for a destination. Further ones are dropped.
const LOG_QUEUE: usize = 8_192;
/// A message of many lines should have no more bytes than this, so that what waits for the disk is bounded in bytes too.
pub const LOG_MESSAGE_BYTES: usize = 4 << 10;
/// Lines that wait together are written together, up to this many bytes. None waits for more.
const LOG_WRITE_BYTES: usize = 64 << 10;
/// How long an ending process waits for its last messages to be written.
const LAST_WRITE: Duration = Duration::from_millis(1_500);

/// The threads that write. Dropping one writes what waits.
static WRITERS: Mutex<Writers> = Mutex::new(Writers { file: None, stderr: None });
/// Set when the log is started.
static LOST: OnceLock<Vec<ErrorCounter>> = OnceLock::new();

#[derive(Default)]
struct Writers {
    file: Option<WorkerGuard>,
    stderr: Option<WorkerGuard>,
}

/// Writes what waits in the log when it is dropped; drop it last.
#[derive(Debug)]
pub struct LogGuard(());

impl Drop for LogGuard {
    fn drop(&mut self) {
        finish(None);
    }
}

/// Logs to `<run-dir>/<node>.log`, rotated by size, and to standard error when that is a terminal or the arguments say so.
/// The level comes from `RUST_LOG`, default `info`. Panics are logged too, and SIGHUP no longer ends the process.
pub fn start_log(args: &Args, node: &str, format: LogFormat) -> anyhow::Result<LogGuard> {
    let filter = log_filter()?;
    let entry = |has_priority| Entry { format, server: node.to_owned(), has_priority };
    if args.audit_stdout {
        audit::use_stdout();
    }
    let (file, file_writer) = queued("log", BufWriter::with_capacity(LOG_WRITE_BYTES, log_file(&args.run_dir, node)?));
    let to_stderr = io::stderr().is_terminal() || args.log_stderr;
    let (stderr, stderr_writer) = to_stderr.then(|| queued("log-stderr", io::stderr())).unzip();
    let lost = stderr.iter().chain([&file]).map(NonBlocking::error_counter).collect();
    tracing_subscriber::registry()
        .with(filter)
        .with(RequestSpans)
        .with(fmt::layer().event_format(entry(false)).with_ansi(false).with_writer(file))
        .with(
            stderr.map(|stderr| {
                fmt::layer().event_format(entry(systemd::is_journal())).with_ansi(false).with_writer(stderr)
            }),
        )
        .try_init()
        .context("logging was started twice in one process")?;
    LOST.get_or_init(|| lost);
    *WRITERS.lock().unwrap_or_else(PoisonError::into_inner) =
        Writers { file: Some(file_writer), stderr: stderr_writer };
    // The standard hook would wait for standard error without a bound.
    std::panic::set_hook(Box::new(|panic| {
        // The message has several lines, but a log entry is one.
        tracing::error!("{}", panic.to_string().replace('\n', " "));
        let mut text = format!("thread '{}' {panic}", thread::current().name().unwrap_or("?"));
        let backtrace = Backtrace::capture();
        if backtrace.status() == BacktraceStatus::Captured {
            text = format!("{text}\n{backtrace}");
        }
        briefly([Box::new(move || note(text))]);
    }));
    outside::handle_hangups().context("cannot handle SIGHUP")?;
    Ok(LogGuard(()))
}

/// Ends the log, and writes `text` to standard error. A server waits only briefly for either.
pub fn last_words(text: String) {
    let text =
        if systemd::is_journal() { systemd::with_priority(tracing::Level::ERROR, text.trim_end()) } else { text };
    if LOST.get().is_some() { finish(Some(text)) } else { note(text) }
}

/// Standard error behind such a queue, for a daemon that writes its own lines. Each write must be a whole line.
pub fn queued_stderr() -> (Box<dyn Write>, LogGuard) {
    let (queue, writer) = queued("log-stderr", io::stderr());
    WRITERS.lock().unwrap_or_else(PoisonError::into_inner).stderr = Some(writer);
    (Box::new(queue), LogGuard(()))
}

/// Messages that were dropped because a queue was full.
pub(crate) fn lost_log_messages() -> u64 {
    LOST.get().into_iter().flatten().map(|lost| lost.dropped_lines() as u64).sum()
}

fn queued(thread: &str, destination: impl Write + Send + 'static) -> (NonBlocking, WorkerGuard) {
    NonBlockingBuilder::default().lossy(true).buffered_lines_limit(LOG_QUEUE).thread_name(thread).finish(destination)
}

fn finish(text: Option<String>) {
    let Writers { file, stderr } = std::mem::take(&mut *WRITERS.lock().unwrap_or_else(PoisonError::into_inner));
    briefly([
        Box::new(move || drop(file)),
        Box::new(move || {
            drop(stderr);
            text.into_iter().for_each(note);
        }),
    ]);
}

/// Runs each write on a thread of its own, and waits for them at most [`LAST_WRITE`].
fn briefly<const N: usize>(writes: [Box<dyn FnOnce() + Send>; N]) {
    let (running, all_ended) = mpsc::channel::<()>();
    for (write, running) in writes.into_iter().zip(std::iter::repeat_n(running, N)) {
        // If the system has no thread left, the write is lost.
        let _ = thread::Builder::new().spawn(move || {
            write();
            drop(running);
        });
    }
    // Nothing is ever sent: this returns when the last sender is dropped.
    let _ = all_ended.recv_timeout(LAST_WRITE);
}

pub(super) fn log_filter() -> anyhow::Result<EnvFilter> {
    match std::env::var("RUST_LOG") {
        Ok(text) if !text.is_empty() => EnvFilter::try_new(&text).with_context(|| {
            format!("RUST_LOG={text} is not a filter; write for example `info` or `debug,openraft=warn`")
        }),
        _ => Ok(EnvFilter::new("info,openraft=error")),
    }
}

fn log_file(run_dir: &Path, node: &str) -> anyhow::Result<LogFile> {
    let path = run_dir.join(format!("{node}.log"));
    let mut file = LogFile::new(path.clone(), LOG_FILE_BYTES as u64, 0o666);
    std::fs::create_dir_all(run_dir).and_then(|()| file.current().map(|_| ())).with_context(|| {
        format!("cannot write the log {}; choose another --run-dir or correct its permissions", path.display())
    })?;
    Ok(file)
}
