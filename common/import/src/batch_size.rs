//! Decides how much an import sends at once. Orders queue behind the import's batches on the links between the
//! replicas, so a batch is limited to what those links carry in a fraction of a second.
//!
//! A slow response does not prove low bandwidth: distance and slow disks delay small batches as much as large ones. So
//! batches also grow as long as they take little more time than the smallest batch. The web page has the same rule in
//! `admin/import/batch-size.js`.

use std::time::Duration;

use crate::BATCH_BYTES;

/// The initial and smallest limit on a batch, in bytes. A full batch of stock counts, or of items without descriptions,
/// is about this large.
const MIN_BYTES: usize = 100_000;
/// The target response time for a batch.
const TARGET: Duration = Duration::from_millis(250);
/// How long a batch may take even above the target time, as a multiple of the time that the smallest batch takes.
const TOLERANCE: f64 = 1.5;
/// The maximum factor by which the batch size grows in one step. A link may pass a short burst faster than it can
/// sustain.
const MAX_GROWTH: f64 = 2.0;
/// The maximum factor by which one slow batch of the smallest size raises the allowed time. It is small, so that a slow
/// disk raises the time gradually but a brief election hardly does.
const MAX_RISE: f64 = 1.125;

/// Chooses the size of an import's next batch from the response times of earlier batches.
#[derive(Debug, Clone)]
pub struct BatchSize {
    /// The number of bytes that may be in flight.
    window: usize,
    /// The response time that a batch is currently allowed. `None` before the first response.
    allowed: Option<Duration>,
}

impl Default for BatchSize {
    fn default() -> Self {
        Self::new()
    }
}

impl BatchSize {
    /// Starts with the smallest batch size.
    pub fn new() -> Self {
        Self { window: MIN_BYTES, allowed: None }
    }

    /// The maximum size of the next batch's JSON body, if no other batch is in flight.
    pub fn bytes(&self) -> usize {
        self.window.min(BATCH_BYTES)
    }

    /// The maximum size of the next batch's JSON body while `in_flight` bytes await a response. `None` if the batch
    /// must wait.
    pub fn bytes_beside(&self, in_flight: usize) -> Option<usize> {
        let room = self.window.saturating_sub(in_flight);
        // Round up to the smallest batch size, because the window grows only if it is filled.
        (room >= MIN_BYTES / 4).then(|| room.clamp(MIN_BYTES, BATCH_BYTES))
    }

    /// Records the response time of a batch. `bytes` is the size of that batch plus all batches that were in flight
    /// when it was sent.
    pub fn record(&mut self, bytes: usize, took: Duration) {
        let is_smallest = bytes <= MIN_BYTES + MIN_BYTES / 8;
        let rise = if is_smallest { MAX_RISE } else { 1.0 };
        let longest = self.allowed.map_or(Duration::MAX, |allowed| allowed.mul_f64(rise));
        let allowed = took.mul_f64(TOLERANCE).min(longest).max(TARGET);
        let growth = allowed.div_duration_f64(took).min(MAX_GROWTH);
        self.allowed = Some(allowed);
        self.window = ((bytes as f64 * growth) as usize).max(MIN_BYTES);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends batches that take `fixed_ms` and their time on the links. Returns the largest.
    fn send(size: &mut BatchSize, batches: usize, fixed_ms: usize, bytes_per_ms: usize) -> usize {
        let mut largest = 0;
        for _ in 0..batches {
            let bytes = size.bytes();
            size.record(bytes, Duration::from_millis((fixed_ms + bytes / bytes_per_ms) as u64));
            largest = largest.max(bytes);
        }
        largest
    }

    const WIDE: usize = 100_000;
    /// 10 Mbit/s, shared by two followers.
    const NARROW: usize = 625;

    #[test]
    fn a_batch_occupies_narrow_links_only_briefly() {
        for (fixed_ms, bytes_per_ms) in [(5, NARROW), (150, NARROW), (5, NARROW / 2), (5, NARROW * 4)] {
            let on_links_ms = send(&mut BatchSize::new(), 100, fixed_ms, bytes_per_ms) / bytes_per_ms;
            assert!((200..500).contains(&on_links_ms), "{on_links_ms} ms at {bytes_per_ms} bytes/ms");
        }
    }

    #[test]
    fn distance_and_slow_disks_do_not_keep_batches_small() {
        for (fixed_ms, batches) in [(0, 5), (80, 5), (300, 7), (2_000, 7)] {
            assert_eq!(send(&mut BatchSize::new(), batches, fixed_ms, WIDE), BATCH_BYTES, "{fixed_ms} ms");
        }
    }

    #[test]
    fn the_size_follows_links_and_disks_that_change() {
        let mut size = BatchSize::new();
        send(&mut size, 10, 5, WIDE);
        send(&mut size, 1, 5, NARROW);
        assert!(size.bytes() <= 250 * NARROW, "{size:?}");
        send(&mut size, 2, 3_000, NARROW);
        assert!(send(&mut size, 100, 5, NARROW) <= 250 * NARROW, "an election does not count as distance");
        assert_eq!(send(&mut size, 32, 1_000, WIDE), BATCH_BYTES);
    }

    #[test]
    fn batches_of_short_rows_overlap_at_a_distance() {
        for batch in [40_000, 77_000, 100_000, 420_000] {
            let mut size = BatchSize::new();
            assert_eq!(size.bytes_beside(MIN_BYTES), None);
            let mut in_flight = 0;
            for _ in 0..9 {
                in_flight = 0;
                while let Some(bytes) = size.bytes_beside(in_flight) {
                    in_flight += bytes.min(batch);
                }
                size.record(in_flight, Duration::from_millis(300));
            }
            assert!(in_flight >= 4 * batch, "{in_flight} bytes in batches of {batch}");
        }
    }
}
