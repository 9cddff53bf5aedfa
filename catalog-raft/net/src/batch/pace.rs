//! The rule for how long a batch waits while others are in flight.
//!
//! A batch costs the servers as much as dozens of orders, so waiting for company pays where processors are the limit. Where
//! distance is the limit, it only adds time. As in TCP's BBR, the shortest recent call stands for distance, and the time above
//! it for queueing. A batch waits in proportion to the queueing time, and to the share of that in the shortest call. So on one
//! busy machine it waits for the batch in flight, and between zones it leaves at once.
//!
//! Slow disks look like queueing, because a call takes between one and two syncs. But one sync serves any number of batches, and a
//! batch that waits may miss it. So the wait has a bound.

use std::time::Duration;

use tokio::time::Instant;

use crate::round_trips::Shortest;

/// The most batches in flight. They are spread over half of these places, so that none waits a round trip for a place.
pub const MAX_IN_FLIGHT: usize = 64;
/// The wait as a multiple of the queueing time, when that is as long as the shortest call.
const GAIN: f64 = 4.0;
/// The longest wait for queueing. Batches that are so far apart take little processor time, and the places in flight last
/// for the five seconds that an order waits behind a stall.
const MAX_WAIT: Duration = Duration::from_millis(80);
/// For how long the shortest call counts, at least. A new leader may be farther away.
const MEMORY: Duration = Duration::from_secs(2);
/// The share of the latest call in the average.
const SMOOTHING: u32 = 4;

#[derive(Debug)]
pub(super) struct Pace {
    shortest: Shortest,
    /// The average time of a call above the shortest.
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

    /// The time between two batches, if those in flight have had no result for `silence`. That counts as queueing too, so that
    /// few batches pile up behind an election.
    pub fn spacing(&self, silence: Duration) -> Duration {
        let Some(shortest) = self.shortest.get() else { return Duration::ZERO };
        let queueing = self.queueing.max(silence.saturating_sub(shortest));
        let share = if queueing < shortest { queueing.div_duration_f64(shortest) } else { 1.0 };
        queueing.mul_f64(GAIN * share).min(MAX_WAIT).max(shortest * 2 / MAX_IN_FLIGHT as u32)
    }
}
