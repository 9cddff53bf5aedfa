//! A server's log. Each destination has its own lossy queue and thread, so that a full pipe or a hung disk blocks
//! neither orders nor the exit of the process.

use std::{
    backtrace::{Backtrace, BacktraceStatus},
    io::{self, BufWriter, IsTerminal, Write},
    path::Path,
    sync::{Mutex, OnceLock, PoisonError, mpsc},
    thread,
    time::Duration,
};

use anyhow::Context;
use cluster_layout::LogFormat;
use tracing_appender::non_blocking::{ErrorCounter, NonBlocking, NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::{EnvFilter, fmt, layer::SubscriberExt, util::SubscriberInitExt};

use super::{Args, entry::Entry, outside, spans::RequestSpans, systemd};
use crate::{log_file::LogFile, output::note, private_files, security::audit};

/// A log file is rotated when it is this large, in bytes.
pub const LOG_FILE_BYTES: usize = 10 << 20;
/// The maximum number of log messages queued for one destination. Further messages are dropped.
const LOG_QUEUE: usize = 8_192;
/// The size that a multi-line log message should stay under, so that the log queue is also bounded in bytes.
pub const LOG_MESSAGE_BYTES: usize = 4 << 10;
/// The maximum size of one write to the log file. Lines that are already queued are combined, but none is delayed.
const LOG_WRITE_BYTES: usize = 64 << 10;
/// How long an exiting process waits for its last log messages to be written.
const LAST_WRITE: Duration = Duration::from_millis(1_500);

/// The guards of the log's writer threads. Dropping a guard flushes its queue.
static WRITERS: Mutex<Writers> = Mutex::new(Writers { file: None, stderr: None });
/// The counters of dropped log messages, one for each destination. Set when the log is started.
static LOST: OnceLock<Vec<ErrorCounter>> = OnceLock::new();

#[derive(Default)]
struct Writers {
    file: Option<WorkerGuard>,
    stderr: Option<WorkerGuard>,
}

/// Flushes the queued log messages when dropped. Drop this guard last.
#[derive(Debug)]
pub struct LogGuard(());

impl Drop for LogGuard {
    fn drop(&mut self) {
        finish(None);
    }
}

/// Starts logging to `<run-dir>/<node>.log`, which is rotated by size. Also logs to standard error if that is a
/// terminal or `--log-stderr` is given. The level comes from `RUST_LOG` and defaults to `info`. Also logs panics, and
/// stops SIGHUP from terminating the process. Makes the server's files private, both existing and future ones.
pub fn start_log(args: &Args, node: &str, format: LogFormat) -> anyhow::Result<LogGuard> {
    private_files::close_new_files();
    let filter = log_filter()?;
    let entry = |has_priority| Entry { format, server: node.to_owned(), has_priority };
    if args.audit_stdout {
        audit::use_stdout();
    }
    let (file, file_writer) = queued("log", BufWriter::with_capacity(LOG_WRITE_BYTES, log_file(&args.run_dir, node)?));
    let to_stderr = io::stderr().is_terminal() || args.log_stderr;
    let (stderr, stderr_writer) = to_stderr.then(|| queued("log-stderr", io::stderr())).unzip();
    let lost = stderr.iter().chain([&file]).map(NonBlocking::error_counter).collect();
    let is_journal = systemd::is_journal();
    tracing_subscriber::registry()
        .with(filter)
        .with(RequestSpans)
        .with(fmt::layer().event_format(entry(false)).with_ansi(false).with_writer(file))
        .with(stderr.map(|stderr| fmt::layer().event_format(entry(is_journal)).with_ansi(false).with_writer(stderr)))
        .try_init()
        .context("logging was started twice in one process")?;
    private_files::close_existing_files(&args.run_dir, node);
    LOST.get_or_init(|| lost);
    *WRITERS.lock().unwrap_or_else(PoisonError::into_inner) =
        Writers { file: Some(file_writer), stderr: stderr_writer };
    // Replace the default panic hook, which could block forever on standard error.
    std::panic::set_hook(Box::new(|panic| {
        // A panic message has several lines, but a log entry must be a single line.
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

/// Flushes and closes the log, then writes `text` to standard error. If the log was started, waits only briefly for
/// both.
pub fn last_words(text: String) {
    let text =
        if systemd::is_journal() { systemd::with_priority(tracing::Level::ERROR, text.trim_end()) } else { text };
    if LOST.get().is_some() { finish(Some(text)) } else { note(text) }
}

/// Logs only to standard error, for a daemon that keeps no files. The format and `RUST_LOG` work as in [`start_log`].
pub fn start_stderr_log(node: &str, format: LogFormat) -> anyhow::Result<LogGuard> {
    let entry = Entry { format, server: node.to_owned(), has_priority: systemd::is_journal() };
    let (stderr, writer) = queued("log-stderr", io::stderr());
    let layer = fmt::layer().event_format(entry).with_ansi(false).with_writer(stderr);
    tracing_subscriber::registry().with(log_filter()?).with(layer).try_init()?;
    WRITERS.lock().unwrap_or_else(PoisonError::into_inner).stderr = Some(writer);
    Ok(LogGuard(()))
}

/// The number of log messages that were dropped because a queue was full.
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

/// Runs each of `writes` on its own thread, and waits at most [`LAST_WRITE`] for all of them.
fn briefly<const N: usize>(writes: [Box<dyn FnOnce() + Send>; N]) {
    let (running, all_ended) = mpsc::channel::<()>();
    for (write, running) in writes.into_iter().zip(std::iter::repeat_n(running, N)) {
        // If no thread can be started, the write is skipped.
        let _ = thread::Builder::new().spawn(move || {
            write();
            drop(running);
        });
    }
    // Nothing is sent on this channel: the call returns when the last sender is dropped, or after the timeout.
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
    let mut file = LogFile::new(path.clone(), LOG_FILE_BYTES as u64);
    std::fs::create_dir_all(run_dir).and_then(|()| file.current().map(|_| ())).with_context(|| {
        format!("cannot write the log {}; choose another --run-dir or correct its permissions", path.display())
    })?;
    Ok(file)
}
