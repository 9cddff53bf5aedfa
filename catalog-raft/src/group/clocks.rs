//! Compares this replica's clock with those of the others. The leader's clock dates every order, and opens sales.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
};

use catalog_model::NodeId;
use http_api::symptoms::WRONG_CLOCK;

/// A greater offset is a warning, in milliseconds. A comparison itself may be off by 500.
const TOLERATED_MS: u64 = 2_000;

#[derive(Debug, Default)]
pub struct Clocks(Mutex<Compared>);

#[derive(Debug, Default)]
struct Compared {
    /// By how many milliseconds this clock is ahead of each replica's.
    ahead_of: BTreeMap<NodeId, i64>,
    is_logged: bool,
}

impl Clocks {
    /// Replaces the comparisons by those of a new round, and logs a change.
    pub fn set(&self, ahead_of: BTreeMap<NodeId, i64>) {
        if ahead_of.is_empty() {
            return;
        }
        self.lock().ahead_of = ahead_of;
        let warning = self.warning();
        if std::mem::replace(&mut self.lock().is_logged, warning.is_some()) != warning.is_some() {
            match warning {
                Some(warning) => tracing::warn!("{warning}"),
                None => tracing::info!("the clock agrees with the other replicas again"),
            }
        }
    }

    /// By how many milliseconds this clock is ahead of the median of all. With just two clocks nobody can tell which is wrong, so each
    /// reports the whole difference.
    pub fn offset_ms(&self) -> i64 {
        let mut offsets: Vec<i64> = self.lock().ahead_of.values().copied().collect();
        if offsets.len() != 1 {
            offsets.push(0);
        }
        offsets.sort_unstable();
        let (lower, upper) = (offsets[(offsets.len() - 1) / 2], offsets[offsets.len() / 2]);
        std::cmp::min_by_key(lower, upper, |offset| offset.unsigned_abs())
    }

    /// What is wrong with this clock, and what to do.
    pub fn warning(&self) -> Option<String> {
        let offset = Some(self.offset_ms()).filter(|offset| offset.unsigned_abs() > TOLERATED_MS)?;
        let (seconds, side) = (offset.unsigned_abs() / 1000, if offset > 0 { "ahead of" } else { "behind" });
        Some(format!(
            "{WRONG_CLOCK} {seconds} s {side} the other replicas, and the leader's clock dates the orders: synchronise the clocks, \
             for example with NTP"
        ))
    }

    fn lock(&self) -> MutexGuard<'_, Compared> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compared(ahead_of: &[i64]) -> Clocks {
        let clocks = Clocks::default();
        clocks.set((2..).zip(ahead_of.iter().copied()).collect());
        clocks
    }

    #[test]
    fn only_the_clock_that_differs_from_the_majority_is_blamed() {
        let cases: [(&[i64], i64); 7] = [
            (&[], 0),
            (&[9_000], 9_000),
            (&[9_000, 9_005], 9_000),
            (&[-9_000, 5], 0),
            (&[-9_000, -9_001, -9_002], -9_000),
            (&[9_000, 3, 4], 3),
            (&[9_000, 9_000, 3, 4], 4),
        ];
        for (ahead_of, offset) in cases {
            assert_eq!(compared(ahead_of).offset_ms(), offset, "{ahead_of:?}");
        }
        assert!(compared(&[-9_000, -9_000]).warning().unwrap().starts_with("its clock is 9 s behind"));
        assert_eq!(compared(&[1_999, 1_999]).warning(), None);
    }
}
