//! The rule for how long a batch is delayed while other batches are in flight.
//!
//! A batch costs the servers as much as dozens of orders, so a delay that collects more orders pays off when CPU time
//! is the bottleneck. When network latency is the bottleneck, a delay only adds time. As in TCP's BBR, the shortest
//! recent call estimates the network latency, and the time above it estimates queueing. The delay is proportional to
//! the queueing time, and to the ratio of the queueing time to the shortest call. So on one busy machine a small batch
//! waits for the batch in flight, and between zones it is sent immediately.
//!
//! Slow disks look like queueing, because a call takes between one and two syncs. But one sync serves any number of
//! batches, and a delayed batch may miss the next sync. So the delay has an upper bound.

use std::time::Duration;

use tokio::time::Instant;

use crate::round_trips::Shortest;

/// The maximum number of batches in flight. Batches are spaced so that one round trip uses at most half of these slots,
/// and so no batch waits a round trip for a free slot.
pub const MAX_IN_FLIGHT: usize = 64;
/// The factor from queueing time to batch delay. It applies in full once the queueing time is as long as the shortest
/// recent call.
const GAIN: f64 = 4.0;
/// The maximum batch delay due to queueing. Batches this far apart use little CPU time, and at this rate the in-flight
/// slots last for the five seconds that an order may wait during a stall.
const MAX_WAIT: Duration = Duration::from_millis(80);
/// The minimum time for which the shortest call is remembered. It must expire, because a new leader may be farther
/// away.
const MEMORY: Duration = Duration::from_secs(2);
/// The smoothing of the average queueing time: the latest call has the weight `1 / SMOOTHING`.
const SMOOTHING: u32 = 4;

#[derive(Debug)]
pub(super) struct Pace {
    shortest: Shortest,
    /// The moving average of how much longer calls take than the shortest recent call.
    queueing: Duration,
}

impl Pace {
    pub fn new() -> Self {
        Self { shortest: Shortest::new(MEMORY), queueing: Duration::ZERO }
    }

    pub fn record(&mut self, began: Instant, now: Instant) {
        let took = now - began;
        let above = took - self.shortest.record(took, now);
        self.queueing = (self.queueing * (SMOOTHING - 1) + above) / SMOOTHING;
    }

    /// The time to leave between two batches. `silence` is how long the batches in flight have had no response. It
    /// counts as queueing time too, so that few batches pile up during a leader election.
    pub fn spacing(&self, silence: Duration) -> Duration {
        let Some(shortest) = self.shortest.get() else { return Duration::ZERO };
        let queueing = self.queueing.max(silence.saturating_sub(shortest));
        let share = if queueing < shortest { queueing.div_duration_f64(shortest) } else { 1.0 };
        queueing.mul_f64(GAIN * share).min(MAX_WAIT).max(shortest * 2 / MAX_IN_FLIGHT as u32)
    }
}
