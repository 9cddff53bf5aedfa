//! Combines all attempts to deliver a batch into one latency breakdown. Attempts may overlap, so their times cannot
//! simply be added.

use std::time::Duration;

use catalog_net::timing::{Stage, Timing};
use tokio::time::Instant;

/// A batch counts as stuck at its first order server if that server had it for this much longer than another server
/// needed to finish it.
pub(crate) const STUCK: Duration = Duration::from_millis(400);

#[derive(Debug)]
pub(crate) struct Attempts {
    began: Instant,
    /// The attempt that best explains the latency: the last attempt that got outcomes for orders, or else the longest.
    telling: Option<Attempt>,
}

/// An attempt to deliver a batch to one order server, which got a response.
#[derive(Debug)]
pub(crate) struct Attempt {
    pub timing: Timing,
    pub began: Instant,
    pub took: Duration,
    pub is_first: bool,
    pub has_decided: bool,
    /// Whether this attempt finished while the server of the first attempt had not responded yet.
    pub has_overtaken: bool,
}

impl Attempts {
    pub fn new(began: Instant) -> Self {
        Self { began, telling: None }
    }

    pub fn add(&mut self, attempt: Attempt) {
        if attempt.has_decided || self.telling.as_ref().is_none_or(|known| attempt.took >= known.took) {
            self.telling = Some(attempt);
        }
    }

    /// Returns the latency breakdown of the whole delivery. `silent` is the index of a server that has not responded to
    /// its attempt, if any.
    pub fn timing(&self, silent: Option<usize>, now: Instant) -> Timing {
        let Some(Attempt { mut timing, began, took, is_first, has_overtaken, .. }) = self.telling else {
            let mut timing = Timing::default();
            timing.order_server = silent.and_then(|server| server.try_into().ok());
            timing.add(if silent.is_some() { Stage::NoResponse } else { Stage::OrderRetry }, now - self.began);
            return timing;
        };
        if !is_first {
            let delay = began - self.began;
            // If this attempt overtook the first, whatever delayed it has probably delayed the first too. Attribute the
            // wait to that stage instead of blaming the first order server.
            let stage = match has_overtaken {
                true if !timing.get(Stage::Election).is_zero() => Stage::Election,
                true if delay <= took + STUCK => timing.longest(),
                _ => Stage::OrderRetry,
            };
            timing.add(stage, delay);
        }
        timing.fill(Stage::OrderServer, now - self.began);
        timing
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    fn attempt(began: Instant, stage: Stage, took: Duration) -> Attempt {
        let mut timing = Timing::default();
        timing.add(stage, took);
        Attempt { timing, began, took, is_first: false, has_decided: false, has_overtaken: false }
    }

    #[test]
    fn the_first_order_server_is_blamed_only_if_the_second_met_no_obstacle() {
        for (stage, took, has_overtaken, blamed) in [
            (Stage::Sync, 2, true, Stage::OrderRetry),
            (Stage::Sync, 500, true, Stage::Sync),
            (Stage::Sync, 500, false, Stage::OrderRetry),
            (Stage::Election, 20, true, Stage::Election),
        ] {
            let began = Instant::now();
            let mut attempts = Attempts::new(began);
            attempts.add(Attempt { has_decided: true, has_overtaken, ..attempt(began + MS * 700, stage, MS * took) });
            let timing = attempts.timing(None, began + MS * (700 + took));
            assert_eq!(timing.longest(), blamed, "{timing:?}");
        }
    }

    #[test]
    fn a_timeout_is_explained_by_the_longest_attempt_or_by_silence() {
        let began = Instant::now();
        let end = began + MS * 1_000;
        let mut attempts = Attempts::new(began);
        assert_eq!(attempts.timing(Some(1), end).longest(), Stage::NoResponse);
        assert_eq!(attempts.timing(None, end).longest(), Stage::OrderRetry);
        attempts.add(attempt(began, Stage::Quorum, MS * 1_000));
        attempts.add(attempt(began + MS * 700, Stage::LeaderRetry, MS * 300));
        assert_eq!(attempts.timing(None, end).get(Stage::Quorum), MS * 1_000);
    }
}
