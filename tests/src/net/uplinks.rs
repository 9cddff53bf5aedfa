//! The queues before narrow links, which the connections of a machine share.

use std::{
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
};

use tokio::time::Instant;

use super::link::{machine_of, sending_time};

/// When each queue will be empty, by machine and rate.
#[derive(Debug, Default)]
pub(super) struct Uplinks(Mutex<BTreeMap<(Option<u64>, u64), Instant>>);

impl Uplinks {
    /// Queues bytes of the server `from`. Returns when the last of them is sent.
    pub fn queue(&self, from: &str, bytes: usize, rate: u64) -> Instant {
        let now = Instant::now();
        let mut queues = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let empty_at = queues.entry((machine_of(from), rate)).or_insert(now);
        *empty_at = now.max(*empty_at) + sending_time(bytes, rate);
        *empty_at
    }
}
