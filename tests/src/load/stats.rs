//! Response counts and latencies, and the report that `loadgen` prints.

use std::{collections::BTreeMap, fmt, time::Duration};

use hdrhistogram::Histogram;
use serde::Serialize;

/// Longer latencies are recorded as this value.
const MAX_LATENCY_US: u64 = 600_000_000;
const SIGNIFICANT_DIGITS: u8 = 3;

/// Counts and latencies of a run or an interval.
#[derive(Debug)]
pub struct Stats {
    times: Histogram<u64>,
    statuses: BTreeMap<u16, u64>,
    hits: u64,
    misses: u64,
    /// Connections that could not be opened, or broke during a request.
    pub broken: u64,
}

#[derive(Debug, Clone, Serialize)]
pub struct Load {
    /// `buy`, `lookup` or `mixed:<percent>`.
    pub mix: String,
    pub connections: usize,
    /// Requests per second in an open loop; `None` for a closed loop.
    pub rate: Option<f64>,
}

/// A run's result, as `--json` writes it.
#[derive(Debug, Serialize)]
pub struct Report {
    #[serde(flatten)]
    pub load: Load,
    pub seconds: f64,
    pub answers: u64,
    /// Responses per second, of any status.
    pub per_second: f64,
    /// 2xx responses per second.
    pub ok_per_second: f64,
    /// Latencies cover all responses. They count from sending, or in an open loop from the scheduled time.
    pub p50_us: u64,
    pub p90_us: u64,
    pub p99_us: u64,
    pub p999_us: u64,
    pub max_us: u64,
    pub mean_us: f64,
    pub statuses: BTreeMap<u16, u64>,
    /// Cache hits as a fraction of the responses with a `Cache-Status`.
    pub hit_rate: Option<f64>,
    /// Connections that could not be opened, or broke during a request.
    pub broken_connections: u64,
    /// Requests in flight at the end.
    pub unanswered: u64,
    /// Open-loop requests that were due but unsent at the end. No latency includes them.
    pub unsent: u64,
}

impl Default for Stats {
    fn default() -> Self {
        let times = Histogram::new_with_bounds(1, MAX_LATENCY_US, SIGNIFICANT_DIGITS).expect("the bounds are valid");
        Self { times, statuses: BTreeMap::new(), hits: 0, misses: 0, broken: 0 }
    }
}

impl Stats {
    pub fn record_response(&mut self, status: u16, took: Duration) {
        self.times.saturating_record(u64::try_from(took.as_micros()).unwrap_or(MAX_LATENCY_US).max(1));
        *self.statuses.entry(status).or_default() += 1;
    }

    pub fn record_cache_status(&mut self, hit: Option<bool>) {
        self.hits += u64::from(hit == Some(true));
        self.misses += u64::from(hit == Some(false));
    }

    pub fn add(&mut self, other: &Self) {
        self.times.add(&other.times).expect("both have the same bounds");
        for (status, count) in &other.statuses {
            *self.statuses.entry(*status).or_default() += count;
        }
        self.hits += other.hits;
        self.misses += other.misses;
        self.broken += other.broken;
    }

    pub fn clear(&mut self) {
        self.times.reset();
        self.statuses.clear();
        (self.hits, self.misses, self.broken) = (0, 0, 0);
    }

    pub fn responses(&self) -> u64 {
        self.times.len()
    }

    /// Non-2xx responses plus broken connections.
    pub fn errors(&self) -> u64 {
        self.responses() - self.ok() + self.broken
    }

    /// The number of 2xx responses.
    pub fn ok(&self) -> u64 {
        self.statuses.range(200..300).map(|(_, count)| count).sum()
    }

    /// The latency at a quantile from 0 to 1, in microseconds.
    pub fn quantile_us(&self, quantile: f64) -> u64 {
        self.times.value_at_quantile(quantile)
    }

    /// Cache hits as a fraction of the responses with a `Cache-Status`.
    pub fn hit_rate(&self) -> Option<f64> {
        (self.hits + self.misses > 0).then(|| self.hits as f64 / (self.hits + self.misses) as f64)
    }

    pub fn report(&self, load: Load, took: Duration, unanswered: u64, unsent: u64) -> Report {
        let seconds = took.as_secs_f64();
        Report {
            load,
            seconds,
            answers: self.responses(),
            per_second: self.responses() as f64 / seconds,
            ok_per_second: self.ok() as f64 / seconds,
            p50_us: self.quantile_us(0.5),
            p90_us: self.quantile_us(0.9),
            p99_us: self.quantile_us(0.99),
            p999_us: self.quantile_us(0.999),
            max_us: self.times.max(),
            mean_us: self.times.mean(),
            statuses: self.statuses.clone(),
            hit_rate: self.hit_rate(),
            broken_connections: self.broken,
            unanswered,
            unsent,
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Load { mix, connections, rate } = &self.load;
        let due = rate.map(|rate| format!(", {rate} requests/s scheduled")).unwrap_or_default();
        writeln!(f, "{mix}, {connections} connections{due}, {:.1} s", self.seconds)?;
        writeln!(f, "  requests/s   {:>12.0}", self.per_second)?;
        writeln!(f, "  2xx/s        {:>12.0}", self.ok_per_second)?;
        let times = [self.p50_us, self.p90_us, self.p99_us, self.p999_us, self.max_us];
        for (name, us) in ["p50", "p90", "p99", "p99.9", "max"].iter().zip(times) {
            writeln!(f, "  {name:<12} {:>12.3} ms", us as f64 / 1000.0)?;
        }
        if let Some(rate) = self.hit_rate {
            writeln!(f, "  cache hits   {:>12.1} %", rate * 100.0)?;
        }
        for (status, count) in &self.statuses {
            writeln!(f, "  status {status}   {count:>12}")?;
        }
        writeln!(f, "  broken       {:>12}", self.broken_connections)?;
        if rate.is_some() {
            writeln!(f, "  unsent       {:>12}", self.unsent)?;
        }
        write!(f, "  unanswered   {:>12}", self.unanswered)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reports_what_was_counted() {
        let mut all = Stats::default();
        let mut interval = Stats::default();
        for ms in 1..=99 {
            interval.record_response(200, Duration::from_millis(ms));
        }
        interval.record_response(503, Duration::from_millis(900));
        interval.broken = 2;
        for hit in [Some(true), Some(false), Some(true), Some(true), None] {
            interval.record_cache_status(hit);
        }
        all.add(&interval);
        interval.clear();
        assert_eq!((interval.responses(), interval.errors()), (0, 0));
        assert_eq!(all.errors(), 3);
        let load = Load { mix: "buy".into(), connections: 4, rate: Some(50.0) };
        let report = all.report(load, Duration::from_secs(2), 1, 7);
        assert_eq!((report.answers, report.statuses[&200], report.statuses[&503]), (100, 99, 1));
        assert_eq!((report.hit_rate, report.unanswered, report.unsent), (Some(0.75), 1, 7));
        assert_eq!(serde_json::to_value(&report).unwrap()["mix"], "buy");
        assert!((report.per_second - 50.0).abs() < 1e-9 && (report.ok_per_second - 49.5).abs() < 1e-9);
        assert!((49_900..=50_100).contains(&report.p50_us) && report.max_us >= 899_000, "{report}");
    }
}
