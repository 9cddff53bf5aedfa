//! A token-bucket rate limit for one kind of log line.

use std::{
    mem,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

/// The number of log lines that are allowed in a burst.
pub(super) const BURST: u32 = 100;
/// After a burst is used up, one log line is allowed per this interval.
pub(super) const INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct RateLimit(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// When the token bucket will be full again.
    refilled_at: Option<Instant>,
    suppressed: u64,
}

impl RateLimit {
    /// Returns `None` if the log line must be suppressed. Otherwise returns how many lines were suppressed before it.
    pub fn admit(&self, now: Instant) -> Option<u64> {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let refilled_at = state.refilled_at.map_or(now, |at| at.max(now)) + INTERVAL;
        if refilled_at > now + INTERVAL * BURST {
            state.suppressed += 1;
            return None;
        }
        state.refilled_at = Some(refilled_at);
        Some(mem::take(&mut state.suppressed))
    }
}
