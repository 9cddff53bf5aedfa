//! Compares this replica's wall clock with those of the other replicas.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use http_api::dev_store;
use tokio::{sync::SetOnce, time::timeout};

use super::agreed_time::{AgreedTime, Reading, TOLERATED_MS};

/// How long the first log entry after startup waits for the clocks to be compared. A leader can reach a majority, so
/// the comparison takes only one round of reports.
const FIRST_COMPARISON: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub struct Clocks {
    compared: Mutex<Compared>,
    is_known: SetOnce<()>,
}

#[derive(Debug, Default)]
struct Compared {
    /// By how many milliseconds this replica's clock is ahead of each other replica's.
    ahead_of: Vec<i64>,
    voters: usize,
    agreed: AgreedTime,
    is_logged: bool,
}

impl Clocks {
    /// The timestamp for new log entries, in milliseconds since the Unix epoch, as a majority of the clocks agrees on
    /// it.
    pub async fn agreed_ms(&self) -> u64 {
        if !self.is_known.initialized() {
            drop(timeout(FIRST_COMPARISON, self.is_known.wait()).await);
            let _first = self.is_known.set(());
        }
        self.lock().agreed.now_ms(now_ms())
    }

    /// Compares this replica's clock with the times that the other voters sent in one round of reports. A response is
    /// `None` if it came too late for its time to be usable.
    pub(super) fn compare(&self, responses: &[Option<Reading>], voters: usize) {
        let own = now_ms();
        let others = Vec::from_iter(responses.iter().flatten().map(|reading| reading.now_ms()));
        self.lock().agreed.update(own, &others, voters);
        if !responses.is_empty() || voters == 1 {
            let _first = self.is_known.set(());
        }
        self.set(others.iter().map(|other| own.wrapping_sub(*other).cast_signed()).collect(), voters);
    }

    /// Stores the clock differences of a new round, and logs when the clock warning appears or disappears.
    fn set(&self, ahead_of: Vec<i64>, voters: usize) {
        if ahead_of.is_empty() {
            return;
        }
        self.lock().ahead_of = ahead_of;
        self.lock().voters = voters;
        let warning = self.warning();
        if std::mem::replace(&mut self.lock().is_logged, warning.is_some()) != warning.is_some() {
            match warning {
                Some(warning) => tracing::warn!("{warning}"),
                None => tracing::info!("the clock agrees with the other replicas again"),
            }
        }
    }

    /// By how many milliseconds this replica's clock is ahead of the median of all clocks. If some clocks are missing
    /// and no majority of the voters agrees, the wrong clock cannot be identified, so this returns the largest
    /// difference.
    pub fn offset_ms(&self) -> i64 {
        let voters = self.lock().voters;
        let mut offsets: Vec<i64> = self.lock().ahead_of.clone();
        offsets.push(0);
        let agreeing = |one: &i64| offsets.iter().filter(|other| other.abs_diff(*one) <= TOLERATED_MS).count();
        let is_undecided = offsets.len() < voters && offsets.iter().all(|one| agreeing(one) <= voters / 2);
        // With only two clocks there is no meaningful median, so report their difference.
        if is_undecided || offsets.len() == 2 {
            return offsets.into_iter().max_by_key(|offset| offset.unsigned_abs()).unwrap_or(0);
        }
        offsets.sort_unstable();
        let lower = offsets[(offsets.len() - 1) / 2];
        let upper = offsets[offsets.len() / 2];
        std::cmp::min_by_key(lower, upper, |offset| offset.unsigned_abs())
    }

    /// A warning for the operator if this replica's clock differs too much from the other replicas' clocks.
    pub fn warning(&self) -> Option<String> {
        let offset = Some(self.offset_ms()).filter(|offset| offset.unsigned_abs() > TOLERATED_MS)?;
        let seconds = offset.unsigned_abs() / 1000;
        let side = if offset > 0 { "ahead of" } else { "behind" };
        Some(format!(
            "its clock is {seconds} s {side} the other replicas: synchronise the clocks, for example with NTP"
        ))
    }

    fn lock(&self) -> MutexGuard<'_, Compared> {
        self.compared.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// This machine's wall clock, which may be wrong. In a dev store, it includes what the test clock has skipped.
pub fn now_ms() -> u64 {
    machine_ms().saturating_add(dev_store::ahead_ms())
}

/// This machine's wall clock in milliseconds since the Unix epoch, without the time that a test clock has skipped.
pub fn machine_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compared(ahead_of: &[i64]) -> Clocks {
        let clocks = Clocks::default();
        clocks.set(ahead_of.to_vec(), ahead_of.len() + 1);
        clocks
    }

    #[test]
    fn two_clocks_of_five_are_no_majority() {
        for (ahead_of, offset) in [(&[3, 9_000][..], 9_000), (&[3, 9_000, 9_001], 9_001), (&[3, 4, 9_000], 3)] {
            let clocks = Clocks::default();
            clocks.set(ahead_of.to_vec(), 5);
            assert_eq!(clocks.offset_ms(), offset, "{ahead_of:?}");
        }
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
