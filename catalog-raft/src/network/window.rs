//! Flow control for large appends and snapshots: keeps enough data in flight to fill the link, but not the link's
//! queue.
//!
//! TCP alone fills the queue in front of a slow link, and then heartbeats, probes and orders wait there for seconds. So
//! the data is sent in parts, each of which is acknowledged by a receipt, and the window is what the link delivers in a
//! little more than a round trip.
//!
//! The round-trip time of the empty link is measured periodically, with a single part in flight. All transfers of a
//! replica measure at the same moments, as in TCP's BBR. Otherwise each would mistake the queue that the others cause
//! for latency, and add to it.

use std::{collections::VecDeque, future::pending, time::Duration};

use tokio::time::{Instant, sleep_until};

/// The queueing delay that a transfer may add to a link, on top of half the link's round-trip time.
const QUEUE: Duration = Duration::from_millis(20);
/// Parts are paced over the round trip, but may be sent this much early, so that a low-latency link needs no timer.
const BURST: Duration = Duration::from_millis(5);
const MIN_PART: usize = 1 << 10;
const MAX_PART: usize = 64 << 10;
const PARTS_PER_WINDOW: usize = 8;
const MAX_WINDOW: usize = 8 << 20;
/// The rate in bytes per second that determines the initial and minimum window, so that other traffic cannot starve a
/// transfer.
const MIN_RATE: f64 = 64_000.0;
/// The maximum factor by which the window grows per round trip. Limited because a traffic shaper lets the first bytes
/// through at full speed.
const MAX_GROWTH: f64 = 3.0;
/// The minimum number of round trips between two measurements of the round-trip time, each of which leaves the link
/// empty for one round trip.
const ROUND_TRIPS_PER_MEASUREMENT: u32 = 8;
/// The upper limit on the measured round-trip time. Anything longer is assumed to be queueing.
const LONGEST_ROUND_TRIP: Duration = Duration::from_millis(500);
/// After a pause this long the link may have changed, so the window is reset.
const IDLE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Window {
    /// Measurements of the round-trip time are due at whole seconds after this instant.
    start: Instant,
    measure_at: Instant,
    last_receipt: Instant,
    next_at: Instant,
    /// Whether the next part fits into the window and is only waiting for `next_at`.
    is_early: bool,
    round_trip: Duration,
    size: usize,
    in_flight: usize,
    parts: VecDeque<Part>,
}

#[derive(Debug)]
struct Part {
    bytes: usize,
    sent: Instant,
    /// The bytes in flight when this part was sent, including the part itself.
    in_flight: usize,
}

impl Window {
    pub fn new(start: Instant) -> Self {
        Self {
            start,
            measure_at: start,
            last_receipt: start,
            next_at: start,
            is_early: false,
            round_trip: Duration::ZERO,
            size: 0,
            in_flight: 0,
            parts: VecDeque::new(),
        }
    }

    /// Whether all sent parts have been acknowledged.
    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Returns how many of the `unsent` bytes to send as the next part, and counts them as in flight. `None` if there
    /// are no bytes, or if the caller must first wait for a receipt or for [`Self::due`].
    pub fn next_part(&mut self, unsent: usize, now: Instant) -> Option<usize> {
        if self.is_empty() && now - self.last_receipt > IDLE {
            self.size = 0;
        }
        let size = if now < self.measure_at { self.size.max(MIN_PART) } else { 0 };
        let bytes = (size / PARTS_PER_WINDOW).clamp(MIN_PART, MAX_PART).min(unsent);
        let fits = bytes > 0 && (self.is_empty() || self.in_flight + bytes <= size);
        self.is_early = fits && !self.is_empty() && now + BURST < self.next_at;
        if !fits || self.is_early {
            return None;
        }
        let from = if self.is_empty() { now } else { self.next_at.max(now) };
        self.next_at = from + self.round_trip.mul_f64(bytes as f64 / self.size.max(bytes) as f64);
        self.in_flight += bytes;
        self.parts.push_back(Part { bytes, sent: now, in_flight: self.in_flight });
        Some(bytes)
    }

    /// Waits until a part that pacing has delayed may be sent. Never returns if no part is delayed.
    pub async fn due(&self) {
        if self.is_early { sleep_until(self.next_at).await } else { pending().await }
    }

    /// Processes the receipt for the oldest part in flight, adjusts the window, and returns the part's length.
    pub fn receipt(&mut self, now: Instant) -> usize {
        let Some(part) = self.parts.pop_front() else { return 0 };
        let took = now - part.sent;
        self.in_flight -= part.bytes;
        self.last_receipt = now;
        self.round_trip = self.round_trip.min(took);
        if part.sent >= self.measure_at {
            self.round_trip = took.min(LONGEST_ROUND_TRIP);
            let earliest = now - self.start + self.round_trip * ROUND_TRIPS_PER_MEASUREMENT;
            self.measure_at = self.start + Duration::from_secs(earliest.as_secs() + 1);
        }
        let allowed = self.round_trip * 3 / 2 + QUEUE;
        let fitting = (part.in_flight as f64 * allowed.div_duration_f64(took).min(MAX_GROWTH)) as usize;
        // A late receipt may only mean a busy receiver, so the window at most halves in a round trip.
        let kept = if took > allowed { self.size.saturating_sub(part.bytes / 2) } else { self.size };
        let least = ((allowed.as_secs_f64() * MIN_RATE) as usize).max(2 * MIN_PART);
        self.size = fitting.max(kept).clamp(least, MAX_WINDOW);
        part.bytes
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const SECONDS: usize = 20;

    /// Sends what one link carries in [`SECONDS`] to so many followers, through a queue without a bound. Returns the
    /// time taken, and the longest wait in the queue.
    fn transfer(rate: usize, followers: usize, round_trip_at: impl Fn(Duration) -> Duration) -> (Duration, Duration) {
        let start = Instant::now();
        let mut senders = Vec::from_iter((0..followers).map(|_| (Window::new(start), rate * SECONDS / followers)));
        let mut events = BTreeSet::from_iter((0..followers).map(|follower| (start, follower, false)));
        let mut free_at = start;
        let mut longest = Duration::ZERO;
        while let Some((now, follower, is_receipt)) = events.pop_first() {
            let (window, unsent) = &mut senders[follower];
            if is_receipt {
                window.receipt(now);
            }
            while let Some(bytes) = window.next_part(*unsent, now) {
                *unsent -= bytes;
                free_at = free_at.max(now) + Duration::from_secs_f64(bytes as f64 / rate as f64);
                longest = longest.max(free_at - now);
                events.insert((free_at + round_trip_at(now - start), follower, true));
            }
            events.extend(window.is_early.then_some((window.next_at, follower, false)));
        }
        assert!(senders.iter().all(|(window, unsent)| window.is_empty() && *unsent == 0));
        (free_at - start, longest)
    }

    #[test]
    fn transfers_fill_a_link_but_not_its_queue() {
        for rate in [312_000, 1_250_000, 12_500_000] {
            for followers in [1, 2, 4] {
                for round_trip in [0, 2, 20, 150].map(Duration::from_millis) {
                    let (took, queue) = transfer(rate, followers, |_| round_trip);
                    let case = format!("{rate} B/s, {followers} followers, {round_trip:?}: {took:?}, queue {queue:?}");
                    assert!(took.as_secs_f64() < SECONDS as f64 * 1.5, "{case}");
                    assert!(queue < Duration::from_millis(100) + round_trip / 2, "{case}");
                }
            }
        }
    }

    #[test]
    fn a_link_that_gets_longer_is_still_filled() {
        let (took, _) = transfer(1_250_000, 2, |time| Duration::from_millis(if time.as_secs() < 3 { 1 } else { 150 }));
        assert!(took.as_secs_f64() < SECONDS as f64 * 1.5, "{took:?}");
    }
}
