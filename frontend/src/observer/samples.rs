//! Turns the front end's counters into one sample per second, with rates and latencies.

use std::time::Duration;

use catalog_model::protocol::Status;
use serde::Serialize;
use server_kit::metrics::Histogram;
use tokio::time::Instant;
use utoipa::ToSchema;

use super::timeline::Look;

/// The activity of this front end during one second.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = ClusterSample)]
pub struct Sample {
    /// The end of the sampled second, in milliseconds since the front end started.
    at_ms: u64,
    /// Reads per second that the cache served.
    hits: f64,
    /// Reads per second that a replica served.
    reads: f64,
    /// Orders per second that were forwarded to order servers, including orders that were refused.
    orders: f64,
    /// Changes of items per second that were forwarded to the leader.
    changes: f64,
    /// The round-trip times of batches of orders. Null if there were none.
    #[schema(required)]
    order_ms: Option<Times>,
    /// The round-trip times of reads from replicas. Null if there were none.
    #[schema(required)]
    read_ms: Option<Times>,
    /// One letter for each replica, in the layout's order: `L` for the leader, `F` for a follower, `C` for a candidate
    /// or a leader without a majority, `N` for a non-voter, and `D` for a replica that is down.
    roles: String,
    /// The revision up to which the cache had applied all changes.
    position: u64,
}

/// Latencies during one second, in milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, ToSchema)]
#[schema(as = SampleTimes)]
struct Times {
    mean: f64,
    /// The 99th percentile, interpolated within a bucket of the histogram.
    p99: f64,
}

/// The values of the front end's cumulative counters at one moment.
#[derive(Debug)]
pub struct Totals {
    /// When the counters started at zero.
    pub since: Instant,
    /// When the counters were read.
    pub at: Instant,
    /// The number of reads that the cache served.
    pub hits: u64,
    /// The number of orders that were forwarded to order servers.
    pub orders: f64,
    /// The number of changes of items that were forwarded to the leader.
    pub changes: f64,
    /// The round-trip times of reads from replicas.
    pub reads: Counted,
    /// The round-trip times of batches of orders.
    pub order_times: Counted,
    /// The revision up to which the cache had applied all changes.
    pub position: u64,
}

/// A snapshot of a latency histogram.
#[derive(Debug)]
pub struct Counted {
    buckets: Vec<(f64, u64)>,
    sum: f64,
}

impl Sample {
    pub(super) fn between(earlier: &Totals, now: &Totals, at_ms: u64, look: &Look) -> Self {
        let seconds = (now.at - earlier.at).max(Duration::from_millis(1)).as_secs_f64();
        let rate = |count: f64| (count / seconds * 10.0).round() / 10.0;
        Self {
            at_ms,
            hits: rate((now.hits - earlier.hits) as f64),
            reads: rate(now.reads.count_since(&earlier.reads) as f64),
            orders: rate(now.orders - earlier.orders),
            changes: rate(now.changes - earlier.changes),
            order_ms: now.order_times.since(&earlier.order_times),
            read_ms: now.reads.since(&earlier.reads),
            roles: look.replicas.iter().map(|(name, status)| role(look, name, status.as_ref())).collect(),
            position: now.position,
        }
    }
}

fn role(look: &Look, name: &String, status: Option<&Status>) -> char {
    match status.map(|status| status.role.as_str()) {
        Some("leader") if look.leader.as_ref() == Some(name) => 'L',
        // The replica claims to be the leader, but no majority has confirmed that, so show it as a candidate.
        Some("leader") => 'C',
        Some("follower") => 'F',
        Some("candidate") => 'C',
        Some(_) => 'N',
        None => 'D',
    }
}

impl Counted {
    /// Takes a snapshot of `histogram`.
    pub fn of(histogram: &Histogram) -> Self {
        Self { buckets: histogram.buckets(), sum: histogram.sum() }
    }

    fn count_since(&self, earlier: &Self) -> u64 {
        self.buckets.iter().zip(&earlier.buckets).map(|((_, now), (_, before))| now - before).sum()
    }

    /// The mean and the 99th percentile of the latencies recorded since the snapshot `earlier`. `None` if there were
    /// none.
    fn since(&self, earlier: &Self) -> Option<Times> {
        let count = self.count_since(earlier);
        if count == 0 {
            return None;
        }
        let round = |seconds: f64| (seconds * 1e6).round() / 1e3;
        let mean = round((self.sum - earlier.sum) / count as f64);
        Some(Times { mean, p99: round(self.quantile(earlier, 0.99 * count as f64)).max(mean) })
    }

    /// Estimates the latency at position `rank` among the latencies recorded since `earlier`, assuming that values are
    /// spread evenly within each bucket.
    fn quantile(&self, earlier: &Self, rank: f64) -> f64 {
        let mut below = 0.0;
        let mut from = 0.0;
        for ((bound, now), (_, before)) in self.buckets.iter().zip(&earlier.buckets) {
            let count = (now - before) as f64;
            // The last bucket has no upper bound, so use its lower bound.
            let upto = if bound.is_infinite() { from } else { *bound };
            if count > 0.0 && below + count >= rank {
                return from + (upto - from) * (rank - below) / count;
            }
            below += count;
            from = upto;
        }
        from
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counted(micros: &[u64]) -> Counted {
        let histogram = Histogram::times();
        micros.iter().for_each(|value| histogram.observe(*value));
        Counted::of(&histogram)
    }

    #[test]
    fn times_are_those_since_the_earlier_look() {
        let before = counted(&[8_000_000]);
        assert_eq!(before.since(&before), None);
        let after = counted(&[8_000_000, 1000, 3000]);
        let times = after.since(&before).unwrap();
        assert!((times.mean - 2.0).abs() < 1e-9, "{times:?}");
        assert!((2.048..=4.096).contains(&times.p99), "within the bucket of 3 ms: {times:?}");
    }

    #[test]
    fn a_quantile_is_no_more_than_its_bucket_and_no_less_than_the_one_before() {
        let none = counted(&[]);
        let many: Vec<u64> = (0..100).map(|n| if n < 98 { 100 } else { 5000 }).collect();
        let p99 = counted(&many).since(&none).unwrap().p99;
        assert!((4.096..=8.192).contains(&p99), "{p99}");
        let longest = counted(&[100_000_000]).since(&none).unwrap();
        assert!((longest.p99 - longest.mean).abs() < 1e-9, "what has no bound is at least the mean: {longest:?}");
    }
}
