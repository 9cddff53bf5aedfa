//! Limits the lines of one kind, as a token bucket does.

use std::{
    mem,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

/// So many lines may come at once.
pub(super) const BURST: u32 = 100;
/// After those, one line may come in this time.
pub(super) const INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct RateLimit(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// When a whole burst is allowed again.
    refilled_at: Option<Instant>,
    suppressed: u64,
}

impl RateLimit {
    /// If a line may be logged, returns how many were suppressed since the last one.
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
