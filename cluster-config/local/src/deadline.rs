//! A timeout that also tracks the elapsed time, for waits that report their progress.

use std::time::{Duration, Instant};

/// The start time and the timeout of a wait.
#[derive(Debug, Clone, Copy)]
pub struct Deadline {
    began: Instant,
    timeout: Duration,
}

impl Deadline {
    pub fn within(timeout: Duration) -> Self {
        Self { began: Instant::now(), timeout }
    }

    /// Whether the timeout has passed.
    pub fn is_over(&self) -> bool {
        self.began.elapsed() >= self.timeout
    }

    pub fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    pub fn timeout(&self) -> Duration {
        self.timeout
    }
}
