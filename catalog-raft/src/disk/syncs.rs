//! Tracks the disk syncs that are in progress. A hanging disk reports no error, so only the age of a sync reveals it.

use std::{
    fmt,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

/// The disk counts as stalled while a sync has been running for longer than this. Healthy virtual disks can pause for a
/// few hundred milliseconds.
const STALL: Duration = Duration::from_secs(2);
/// How long the duration of a slow sync is remembered. An idle replica syncs at a slightly shorter interval.
const REMEMBERED: Duration = Duration::from_millis(2_500);

/// The unfinished syncs of a replica.
#[derive(Debug, Default)]
pub struct Syncs(Mutex<Times>);

#[derive(Debug, Default)]
struct Times {
    /// When each unfinished sync began.
    running: Vec<Instant>,
    last_ended: Option<Instant>,
    /// When the slowest recent sync ended, and how long it took.
    slowest: Option<(Instant, Duration)>,
}

/// Marks a sync as in progress until it is dropped.
#[derive(Debug)]
pub struct RunningSync<'a>(&'a Syncs, Instant);

/// The disk has not finished a sync for this long.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stall(pub Duration);

impl Syncs {
    /// Records the start of a sync. Drop the result when the sync ends.
    #[must_use]
    pub fn begin(&self) -> RunningSync<'_> {
        let now = Instant::now();
        self.lock().running.push(now);
        RunningSync(self, now)
    }

    /// The age of the oldest unfinished sync, if there is one.
    pub fn oldest(&self) -> Option<Duration> {
        self.lock().running.iter().min().map(Instant::elapsed)
    }

    /// An estimate of how long a sync currently takes: the slowest recent sync or the oldest unfinished one.
    pub fn recent(&self) -> Duration {
        let slowest = self.lock().slowest.filter(|(at, _)| at.elapsed() < REMEMBERED);
        slowest.map(|(_, took)| took).max(self.oldest()).unwrap_or_default()
    }

    /// Returns the age of the oldest unfinished sync if that exceeds `STALL`.
    pub fn stall(&self) -> Option<Stall> {
        self.oldest().filter(|age| *age > STALL).map(Stall)
    }

    /// Whether a sync has been running for more than half of `STALL`. The lower threshold keeps replicas that share a
    /// stalled disk from handing the leadership to each other.
    pub fn is_slow(&self) -> bool {
        self.oldest().is_some_and(|age| age > STALL / 2)
    }

    /// Whether no sync has run for `time`.
    pub fn is_idle_for(&self, time: Duration) -> bool {
        let times = self.lock();
        times.running.is_empty() && times.last_ended.is_none_or(|at| at.elapsed() >= time)
    }

    /// Blocks new syncs until the result is dropped.
    #[cfg(test)]
    pub fn hang(&self) -> Box<dyn fmt::Debug + '_> {
        Box::new(self.lock())
    }

    fn lock(&self) -> MutexGuard<'_, Times> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for RunningSync<'_> {
    fn drop(&mut self) {
        let mut times = self.0.lock();
        if let Some(own) = times.running.iter().position(|began| *began == self.1) {
            times.running.swap_remove(own);
        }
        let now = Instant::now();
        let took = now - self.1;
        times.last_ended = Some(now);
        // A slightly faster sync also replaces the slowest. Otherwise the record would expire on a disk that stays
        // slow.
        if times.slowest.is_none_or(|(at, slowest)| took >= slowest * 3 / 4 || now - at >= REMEMBERED) {
            times.slowest = Some((now, took));
        }
    }
}

impl fmt::Display for Stall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the disk has not finished a sync for {} s: check the disk and its machine", self.0.as_secs())
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_an_unfinished_sync_stalls_the_disk() {
        let syncs = Syncs::default();
        let hung = syncs.begin();
        advance(STALL).await;
        assert!(syncs.is_slow() && syncs.stall().is_none());
        drop(syncs.begin());
        advance(STALL).await;
        assert_eq!(syncs.stall(), Some(Stall(STALL * 2)), "another sync has ended, but not this one");
        assert!(!syncs.is_idle_for(STALL));
        drop(hung);
        assert!(!syncs.is_slow() && syncs.stall().is_none() && !syncs.is_idle_for(STALL));
        advance(STALL).await;
        assert!(syncs.is_idle_for(STALL));
    }
}
