//! State hashes at fixed revisions, so that replicas can compare their states while entries are applied.

use std::{
    collections::VecDeque,
    sync::{Mutex, PoisonError},
};

use catalog_model::Revision;

/// Revisions between two samples.
const INTERVAL: u64 = 1_024;
/// Samples that are kept: nine seconds at the highest rate measured, about 3,500 entries a second.
const MAX_SAMPLES: usize = 32;

#[derive(Debug, Default)]
pub struct HashSamples(Mutex<VecDeque<(Revision, u128)>>);

impl HashSamples {
    /// Keeps the hash at `revision` if all replicas keep that one.
    pub fn record(&self, revision: Revision, hash: impl FnOnce() -> u128) {
        if revision.is_multiple_of(INTERVAL) {
            let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            if kept.len() == MAX_SAMPLES {
                kept.pop_front();
            }
            kept.push_back((revision, hash()));
        }
    }

    /// All samples, the oldest first.
    pub fn all(&self) -> Vec<(Revision, u128)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).iter().copied().collect()
    }

    /// Removes all samples, because the state was replaced.
    pub fn clear(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }
}
