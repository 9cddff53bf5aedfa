//! Decides how much of a long append or a snapshot may be in flight: enough to fill the link, but not its queue.
//!
//! TCP alone fills the queue before a narrow link, and then heartbeats, probes and orders wait there for seconds. So the data
//! goes in parts, each of which gets a receipt, and the window is what the link delivers in a little more than a round trip.
//!
//! The round trip of the empty link is measured again and again, with one part alone. All transfers of a replica do so at the same
//! moments, as in TCP's BBR. Otherwise each would take the queue of the others for distance, and add to it.

use std::{collections::VecDeque, future::pending, time::Duration};

use tokio::time::{Instant, sleep_until};

/// The delay that a transfer may add to a link, on top of half its round trip.
const QUEUE: Duration = Duration::from_millis(20);
/// Parts are spread over the round trip, but may leave this early, so that a short link needs no timer.
const BURST: Duration = Duration::from_millis(5);
const MIN_PART: usize = 1 << 10;
const MAX_PART: usize = 64 << 10;
const PARTS_PER_WINDOW: usize = 8;
const MAX_WINDOW: usize = 8 << 20;
/// A window starts as if the link carried so many bytes a second, and other traffic cannot push it below that.
const MIN_RATE: f64 = 64_000.0;
/// The most by which a window grows in a round trip. A traffic shaper lets the first bytes through at full speed.
const MAX_GROWTH: f64 = 3.0;
/// A measurement leaves the link empty for a round trip, so at least this many lie between two.
const ROUND_TRIPS_PER_MEASUREMENT: u32 = 8;
/// A longer round trip is taken for a queue.
const LONGEST_ROUND_TRIP: Duration = Duration::from_millis(500);
/// After so long a pause the link may have changed, and the window starts again.
const IDLE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Window {
    /// Measurements are due a whole number of seconds after this.
    start: Instant,
    measure_at: Instant,
    last_receipt: Instant,
    next_at: Instant,
    /// Only `next_at` holds the next part back.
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
    /// The bytes in flight then, including its own.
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

    /// Whether all parts have their receipt.
    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// How many of the `unsent` bytes to send as the next part. `None` if there are none, or a receipt or [`Self::due`] must come first.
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

    /// Returns when a part that was too early may be sent.
    pub async fn due(&self) {
        if self.is_early { sleep_until(self.next_at).await } else { pending().await }
    }

    /// Takes the receipt for the oldest part, and returns its length.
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

    /// Sends what one link carries in [`SECONDS`] to so many followers, through a queue without a bound. Returns the time taken, and
    /// the longest wait in the queue.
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
