//! State hashes at fixed revisions, so that replicas can compare their states while entries are applied.

use std::{
    collections::VecDeque,
    sync::{Mutex, PoisonError},
};

use catalog_model::Revision;

/// The state hash is sampled at every revision that is a multiple of this.
const INTERVAL: u64 = 1_024;
/// The number of state hashes that are kept: nine seconds' worth at the highest measured rate, about 3,500 entries a
/// second.
const MAX_SAMPLES: usize = 32;

#[derive(Debug, Default)]
pub struct HashSamples(Mutex<VecDeque<(Revision, u128)>>);

impl HashSamples {
    /// Records the state hash if `revision` is one that all replicas sample.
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

    /// Removes all samples. Called when a snapshot has replaced the state.
    pub fn clear(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }
}
