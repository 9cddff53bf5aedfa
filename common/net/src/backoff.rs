//! The pause between retries, which doubles after each failure.

use std::time::Duration;

/// A pause that starts at `first`, and doubles up to `longest`. The caller adds jitter if it needs any.
#[derive(Debug, Clone, Copy)]
pub struct Backoff {
    first: Duration,
    longest: Duration,
    doublings: u32,
}

impl Backoff {
    /// A backoff whose current pause is `first`.
    pub const fn new(first: Duration, longest: Duration) -> Self {
        Self { first, longest, doublings: 0 }
    }

    /// The current pause.
    pub fn pause(&self) -> Duration {
        self.after(self.doublings.saturating_add(1))
    }

    /// The pause after `failures` consecutive failures, for a caller that counts them itself.
    pub fn after(&self, failures: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1))).min(self.longest)
    }

    /// Returns the current pause, and doubles it for the next failure.
    pub fn advance(&mut self) -> Duration {
        self.doublings = self.doublings.saturating_add(1);
        self.after(self.doublings)
    }

    /// Doubles the pause if an attempt has failed, and otherwise sets it back to the first pause.
    pub fn record(&mut self, has_failed: bool) {
        self.doublings = if has_failed { self.doublings.saturating_add(1) } else { 0 };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_doubles_up_to_its_bound_and_a_success_resets_it() {
        let mut backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(5));
        assert_eq!([(); 5].map(|()| backoff.advance().as_secs()), [1, 2, 4, 5, 5]);
        backoff.record(false);
        assert_eq!(backoff.pause().as_secs(), 1);
        backoff.record(true);
        assert_eq!(backoff.pause().as_secs(), 2);
        assert_eq!([0, 1, 3, u32::MAX].map(|failures| backoff.after(failures).as_secs()), [1, 1, 4, 5]);
    }
}
