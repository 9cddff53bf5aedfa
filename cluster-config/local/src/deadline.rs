//! A limit for waits that report how long they took.

use std::time::{Duration, Instant};

/// When to give up waiting.
#[derive(Debug, Clone, Copy)]
pub struct Deadline {
    began: Instant,
    timeout: Duration,
}

impl Deadline {
    pub fn within(timeout: Duration) -> Self {
        Self { began: Instant::now(), timeout }
    }

    /// Whether the time is up.
    pub fn is_over(&self) -> bool {
        self.began.elapsed() >= self.timeout
    }

    pub fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    pub fn connect_timeout(&self) -> Duration {
        self.timeout
    }
}
