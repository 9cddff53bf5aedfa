//! The archiver's log, on standard error. A failure that lasts is logged once a minute.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fmt::Display,
    time::{Duration, Instant, SystemTime},
};

use cluster_config::LogFormat;
use serde_json::json;

use crate::output::note;

const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// Writes lines in the layout's format.
pub(super) struct Log {
    format: LogFormat,
    /// When each subject that has trouble was last warned of.
    warned: RefCell<BTreeMap<String, Instant>>,
}

impl Log {
    pub fn new(format: LogFormat) -> Self {
        Self { format, warned: RefCell::default() }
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
        match self.format {
            LogFormat::Text => note(format_args!("{time}  {level} {message}")),
            LogFormat::Json => {
                note(json!({"time": time, "level": level, "server": "archiver", "message": message.to_string()}));
            }
        }
    }
}
