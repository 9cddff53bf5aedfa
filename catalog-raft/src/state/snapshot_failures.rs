//! Remembers that snapshots could not be written, for those who wait for one and for the metrics.

use std::{
    io,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

use super::row_check::Mismatch;

/// After a failure, before the next attempt that nobody has asked for.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// The failed snapshots of a replica.
#[derive(Debug, Default)]
pub struct SnapshotFailures(Mutex<Failures>);

#[derive(Debug, Default)]
struct Failures {
    count: u64,
    mismatch: Option<Mismatch>,
    last: Option<(Instant, String)>,
}

impl SnapshotFailures {
    pub(super) fn add(&self, why: String) {
        tracing::error!("a snapshot could not be written, the log stays longer: {why}");
        let mut failures = self.lock();
        failures.count += 1;
        failures.last = Some((Instant::now(), why));
    }

    pub(super) fn add_error(&self, error: &io::Error) {
        if let Some(mismatch) = error.get_ref().and_then(|cause| cause.downcast_ref::<Mismatch>()) {
            self.lock().mismatch = Some(mismatch.clone());
        }
        self.add(error.to_string());
    }

    /// Set for good once a snapshot has found the database damaged.
    pub fn mismatch(&self) -> Option<Mismatch> {
        self.lock().mismatch.clone()
    }

    /// Forgets the last one, because a snapshot has succeeded or a new attempt is wanted now.
    pub fn clear(&self) {
        let mut failures = self.lock();
        if failures.mismatch.is_none() {
            failures.last = None;
        }
    }

    /// How many there were since the start.
    pub fn count(&self) -> u64 {
        self.lock().count
    }

    /// Why the last attempt failed, if it did.
    pub fn last(&self) -> Option<String> {
        self.lock().last.as_ref().map(|(_, why)| format!("a snapshot could not be written: {why}"))
    }

    /// Whether another attempt is due.
    pub(super) fn may_retry(&self) -> bool {
        self.mismatch().is_none() && self.lock().last.as_ref().is_none_or(|(at, _)| at.elapsed() >= RETRY_AFTER)
    }

    fn lock(&self) -> MutexGuard<'_, Failures> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
