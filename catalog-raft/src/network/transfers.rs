//! Counts how many bytes of large appends and snapshots each other replica has recently acknowledged.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::NodeId;
use tokio::time::Instant;

use super::window::Window;

/// Acknowledged bytes count as recent during the period of this length in which they were acknowledged, and during the
/// next period.
const PERIOD: Duration = Duration::from_millis(250);

#[derive(Debug)]
pub struct Transfers {
    start: Instant,
    receivers: Mutex<BTreeMap<NodeId, Receiver>>,
}

#[derive(Debug, Default)]
struct Receiver {
    period: u128,
    current: usize,
    previous: usize,
}

impl Default for Transfers {
    fn default() -> Self {
        Self { start: Instant::now(), receivers: Mutex::default() }
    }
}

impl Transfers {
    pub(super) fn new_window(&self) -> Window {
        Window::new(self.start)
    }

    pub(super) fn delivered(&self, id: NodeId, bytes: usize) {
        self.lock().entry(id).or_default().at(self.start.elapsed()).current += bytes;
    }

    pub(super) fn recent_bytes(&self, id: NodeId) -> usize {
        self.lock().get_mut(&id).map_or(0, |receiver| receiver.at(self.start.elapsed()).recent_bytes())
    }

    /// Whether any replica has recently acknowledged part of a large append or a snapshot.
    pub(super) fn is_active(&self) -> bool {
        self.lock().values_mut().any(|receiver| receiver.at(self.start.elapsed()).recent_bytes() > 0)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, Receiver>> {
        self.receivers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Receiver {
    /// Advances to the period that contains `time`, dropping the bytes that are no longer recent.
    fn at(&mut self, time: Duration) -> &mut Self {
        let period = time.as_millis() / PERIOD.as_millis();
        if period > self.period {
            self.previous = if period == self.period + 1 { self.current } else { 0 };
            self.current = 0;
            self.period = period;
        }
        self
    }

    fn recent_bytes(&self) -> usize {
        self.current + self.previous
    }
}
