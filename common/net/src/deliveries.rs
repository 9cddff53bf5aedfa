//! Counters for the batches that a client sends.

use std::time::Duration;

use prometheus_client::metrics::counter::Counter;

use crate::histogram::Histogram;

/// Metrics of the command batches that a client has sent since it started.
#[derive(Debug)]
pub struct Deliveries {
    /// A histogram of the number of commands in each batch.
    pub sizes: Histogram,
    /// The number of attempts to send a batch, including retries.
    pub tries: Counter,
    /// The time from sending a batch to receiving its response. Attempts that failed or were refused are not included.
    pub round_trips: Histogram,
}

impl Default for Deliveries {
    fn default() -> Self {
        Self { sizes: Histogram::sizes(), tries: Counter::default(), round_trips: Histogram::times() }
    }
}

impl Deliveries {
    /// Counts an attempt to send a batch. If the attempt was `answered`, also records `time` as a round trip.
    pub fn tried(&self, time: Duration, answered: bool) {
        self.tries.inc();
        if answered {
            self.round_trips.time(time);
        }
    }
}
