//! The archiver's log, on standard error. A failure that lasts is logged once a minute. Lines that nobody reads are dropped.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fmt::Display,
    io::Write,
    time::{Duration, Instant, SystemTime},
};

use cluster_config::LogFormat;
use serde_json::json;
use server_kit::{
    server::{LogGuard, queued_stderr},
    text::shown_lines,
};

const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// Writes lines in the layout's format.
pub(crate) struct Log {
    format: LogFormat,
    /// When each subject that has trouble was last warned of.
    warned: RefCell<BTreeMap<String, Instant>>,
    queue: RefCell<Box<dyn Write>>,
    _guard: LogGuard,
}

impl Log {
    pub fn new(format: LogFormat) -> Self {
        let (queue, _guard) = queued_stderr();
        Self { format, warned: RefCell::default(), queue: queue.into(), _guard }
    }

    pub fn info(&self, message: impl Display) {
        self.write("INFO", message);
    }

    /// Warns, unless that was just done for this subject.
    pub fn warn(&self, subject: &str, message: impl Display) {
        let mut warned = self.warned.borrow_mut();
        if warned.get(subject).is_none_or(|at| at.elapsed() >= REPEAT_AFTER) {
            warned.insert(subject.to_owned(), Instant::now());
            self.write("WARN", message);
        }
    }

    /// Ends the trouble of a subject. Returns whether there was any.
    pub fn clear(&self, subject: &str) -> bool {
        self.warned.borrow_mut().remove(subject).is_some()
    }

    fn write(&self, level: &str, message: impl Display) {
        let time = humantime::format_rfc3339_millis(SystemTime::now()).to_string();
        let line = match self.format {
            LogFormat::Text => format!("{time}  {level} {message}"),
            LogFormat::Json => {
                json!({"time": time, "level": level, "server": "archiver", "message": message.to_string()}).to_string()
            }
        };
        let _ = self.queue.borrow_mut().write_all(format!("{}\n", shown_lines(&line)).as_bytes());
    }
}
