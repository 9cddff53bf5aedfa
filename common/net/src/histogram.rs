//! A histogram for `/metrics` whose values the program can also read, unlike prometheus-client's histogram. Front ends
//! need that to show the latencies of the last minutes. Recording a value takes two atomic additions and no lock.

use std::{
    fmt,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::Duration,
};

use prometheus_client::{
    encoding::{EncodeMetric, MetricEncoder, NoLabelSet},
    metrics::{MetricType, TypedMetric},
};

/// The number of buckets. Each bucket's upper bound is twice the previous bound, and the last bucket has no upper
/// bound.
const BUCKETS: usize = 21;
/// The base-2 exponent of the first bucket's upper bound in a histogram of durations: 2^4 = 16 microseconds. The last
/// finite bound is then 2^23 microseconds, or 8.4 seconds.
const TIMES_FROM: u32 = 4;

/// A lock-free histogram of integers with power-of-two buckets. Durations are recorded in microseconds.
#[derive(Debug)]
pub struct Histogram {
    buckets: [AtomicU64; BUCKETS],
    sum: AtomicU64,
    /// The base-2 exponent of the first bucket's upper bound.
    from: u32,
    /// The number of recorded units in one exported unit, such as 1e6 for microseconds that are exported as seconds.
    in_one: f64,
}

impl Histogram {
    /// Creates a histogram of durations, exported in seconds. The buckets end at 16 µs, 32 µs, and so on up to 8.4 s.
    pub const fn times() -> Self {
        Self::new(TIMES_FROM, 1e6)
    }

    /// Creates a histogram of sizes. The buckets end at 1, 2, 4, and so on up to 524,288.
    pub const fn sizes() -> Self {
        Self::new(0, 1.0)
    }

    const fn new(from: u32, in_one: f64) -> Self {
        Self { buckets: [const { AtomicU64::new(0) }; BUCKETS], sum: AtomicU64::new(0), from, in_one }
    }

    /// Records a duration.
    pub fn time(&self, time: Duration) {
        self.observe(u64::try_from(time.as_micros()).unwrap_or(u64::MAX));
    }

    /// Records a size, or a duration in microseconds.
    pub fn observe(&self, value: u64) {
        let power = u64::BITS - value.saturating_sub(1).leading_zeros();
        let bucket = (power.saturating_sub(self.from) as usize).min(BUCKETS - 1);
        self.buckets[bucket].fetch_add(1, Relaxed);
        self.sum.fetch_add(value, Relaxed);
    }

    /// The number of recorded values.
    pub fn count(&self) -> u64 {
        self.buckets.iter().map(|bucket| bucket.load(Relaxed)).sum()
    }

    /// The sum of all recorded values, in the exported unit (seconds for durations).
    pub fn sum(&self) -> f64 {
        self.sum.load(Relaxed) as f64 / self.in_one
    }

    /// Each bucket's upper bound in the exported unit (seconds for durations), with its non-cumulative count. The last
    /// bound is infinite.
    pub fn buckets(&self) -> Vec<(f64, u64)> {
        let bound = |bucket: usize| match bucket + 1 {
            BUCKETS => f64::INFINITY,
            _ => 2f64.powi(bucket as i32 + self.from as i32) / self.in_one,
        };
        self.buckets.iter().enumerate().map(|(n, count)| (bound(n), count.load(Relaxed))).collect()
    }
}

impl TypedMetric for &Histogram {
    const TYPE: MetricType = MetricType::Histogram;
}

impl EncodeMetric for &Histogram {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> fmt::Result {
        let sum = self.sum();
        let buckets = self.buckets();
        // Compute the count from the buckets just read, so that the two are consistent while other threads record
        // values.
        let count = buckets.iter().map(|(_, count)| count).sum();
        encoder.encode_histogram::<NoLabelSet>(sum, count, &buckets, None)
    }

    fn metric_type(&self) -> MetricType {
        Self::TYPE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The bound of the bucket that `value` falls into.
    fn bound_of(histogram: Histogram, value: u64) -> f64 {
        histogram.observe(value);
        histogram.buckets().into_iter().find(|(_, count)| *count == 1).unwrap().0
    }

    #[test]
    fn a_value_falls_into_the_first_bucket_that_is_no_smaller() {
        for (value, bound) in [(0, 1.0), (1, 1.0), (2, 2.0), (3, 4.0), (4, 4.0), (5, 8.0), (1024, 1024.0)] {
            assert_eq!(bound_of(Histogram::sizes(), value), bound, "{value}");
        }
        for (micros, bound) in [(0, 16e-6), (16, 16e-6), (17, 32e-6), (1000, 1024e-6), (8_388_608, 8.388608)] {
            let found = bound_of(Histogram::times(), micros);
            assert!((found - bound).abs() < 1e-9, "{micros} µs: {found}");
        }
        assert_eq!(bound_of(Histogram::times(), 8_388_609), f64::INFINITY);
        assert_eq!(bound_of(Histogram::sizes(), u64::MAX), f64::INFINITY);
    }

    #[test]
    fn count_and_sum_are_of_all_values() {
        let histogram = Histogram::times();
        histogram.time(Duration::from_millis(5));
        histogram.time(Duration::from_secs(60));
        assert_eq!(histogram.count(), 2);
        assert!((histogram.sum() - 60.005).abs() < 1e-9);
    }
}
