//! Counters for the batches that a client sends.

use std::time::Duration;

use prometheus_client::metrics::counter::Counter;

use crate::histogram::Histogram;

/// Counts batches since the client started.
#[derive(Debug)]
pub struct Deliveries {
    /// Commands in each batch.
    pub sizes: Histogram,
    /// Attempts to send a batch.
    pub tries: Counter,
    /// Time from sending a batch to its answer. Attempts that failed or were refused are not included.
    pub round_trips: Histogram,
}

impl Default for Deliveries {
    fn default() -> Self {
        Self { sizes: Histogram::sizes(), tries: Counter::default(), round_trips: Histogram::times() }
    }
}

impl Deliveries {
    /// Counts an attempt that took `time`.
    pub fn tried(&self, time: Duration, answered: bool) {
        self.tries.inc();
        if answered {
            self.round_trips.time(time);
        }
    }
}
