//! Limits repeated warnings, so that a lasting failure is logged only once a minute.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fmt::Display,
    time::{Duration, Instant},
};

const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// The subjects that are currently failing, each with the time when its warning was last logged.
#[derive(Default)]
pub(crate) struct Warnings(RefCell<BTreeMap<String, Instant>>);

impl Warnings {
    /// Logs a warning, unless a warning about the same subject was logged in the last minute.
    pub fn warn(&self, subject: &str, message: impl Display) {
        let mut warned = self.0.borrow_mut();
        if warned.get(subject).is_none_or(|at| at.elapsed() >= REPEAT_AFTER) {
            warned.insert(subject.to_owned(), Instant::now());
            tracing::warn!("{message}");
        }
    }

    /// Records that a subject works again. Returns whether it was failing.
    pub fn clear(&self, subject: &str) -> bool {
        self.0.borrow_mut().remove(subject).is_some()
    }
}
