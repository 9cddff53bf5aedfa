//! Records failures to write a snapshot, for callers that wait for a snapshot and for the metrics.

use std::{
    io,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

use super::row_check::Mismatch;

/// The pause after a failed snapshot before the next automatic attempt.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// A replica's failed attempts to write a snapshot.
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

    /// The database corruption that a snapshot has detected, if any. Once set, it is never cleared.
    pub fn mismatch(&self) -> Option<Mismatch> {
        self.lock().mismatch.clone()
    }

    /// Forgets the last failure, because a snapshot has succeeded or an immediate retry is wanted. Does nothing once
    /// corruption was detected.
    pub fn clear(&self) {
        let mut failures = self.lock();
        if failures.mismatch.is_none() {
            failures.last = None;
        }
    }

    /// The number of failed snapshots since startup.
    pub fn count(&self) -> u64 {
        self.lock().count
    }

    /// Why the last attempt to write a snapshot failed, if it did.
    pub fn last(&self) -> Option<String> {
        self.lock().last.as_ref().map(|(_, why)| format!("a snapshot could not be written: {why}"))
    }

    /// Whether a snapshot may be attempted now: the last failure is old enough, and the database is not corrupt.
    pub(super) fn may_retry(&self) -> bool {
        self.mismatch().is_none() && self.lock().last.as_ref().is_none_or(|(at, _)| at.elapsed() >= RETRY_AFTER)
    }

    fn lock(&self) -> MutexGuard<'_, Failures> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
