//! Writes a server's `/metrics` page in the OpenMetrics text format.
//!
//! Each server keeps its counters in its own structs, with no global registry, because a simulation runs several
//! servers in one process. Names, help texts and labels are supplied only when the page is written.

mod by_code;
pub(crate) mod process;
pub(crate) mod requests;

use std::{
    fmt::{self, Debug, Formatter},
    sync::{Arc, Weak},
    time::Duration,
};

use prometheus_client::{
    collector::Collector,
    encoding::{DescriptorEncoder, EncodeMetric, MetricEncoder, text::encode},
    metrics::{MetricType, TypedMetric, counter::ConstCounter, gauge::ConstGauge},
    registry::Registry,
};

pub use by_code::ByCode;
pub use catalog_net::histogram::Histogram;
pub use prometheus_client::metrics::counter::Counter;

/// The content type of [`text`].
pub const CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// A gauge that counts the live guards returned by [`Gauge::enter`], such as one for each open connection.
#[derive(Debug, Clone, Default)]
pub struct Gauge(Arc<()>);

impl Gauge {
    /// Increments the gauge until the returned guard is dropped.
    #[must_use]
    pub fn enter(&self) -> Weak<()> {
        Arc::downgrade(&self.0)
    }

    pub fn get(&self) -> usize {
        Arc::weak_count(&self.0)
    }
}

/// The metrics that `write` writes, as OpenMetrics text.
pub fn text(write: impl Fn(&mut Exposition<'_>) + Send + Sync + 'static) -> String {
    let mut registry = Registry::default();
    registry.register_collector(Box::new(Written(write)));
    let mut text = String::with_capacity(16 << 10);
    encode(&mut text, &registry).expect("a string takes all text");
    text
}

struct Written<F>(F);

impl<F> Debug for Written<F> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("Written")
    }
}

impl<F: Fn(&mut Exposition<'_>) + Send + Sync + 'static> Collector for Written<F> {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut exposition = Exposition { encoder, result: Ok(()) };
        (self.0)(&mut exposition);
        exposition.result
    }
}

/// Writes the metrics of a `/metrics` page, each under its full name.
#[derive(Debug)]
pub struct Exposition<'a> {
    encoder: DescriptorEncoder<'a>,
    result: fmt::Result,
}

impl Exposition<'_> {
    /// Writes a counter. `name` must end in `_total`.
    pub fn counter(&mut self, name: &str, help: &str, value: u64) {
        self.single(name, help, Some(ConstCounter::new(value)));
    }

    /// Writes one counter for each value of `label`.
    pub fn counters<'v>(
        &mut self,
        name: &str,
        help: &str,
        label: &str,
        values: impl IntoIterator<Item = (&'v str, u64)>,
    ) {
        self.family(name, help, label, values.into_iter().map(|(of, value)| (of, ConstCounter::new(value))));
    }

    pub fn gauge(&mut self, name: &str, help: &str, value: u64) {
        self.single(name, help, Some(gauge(value)));
    }

    /// Writes one gauge for each value of `label`.
    pub fn gauges<'v>(
        &mut self,
        name: &str,
        help: &str,
        label: &str,
        values: impl IntoIterator<Item = (&'v str, u64)>,
    ) {
        self.family(name, help, label, values.into_iter().map(|(of, value)| (of, gauge(value))));
    }

    /// Writes a duration as a gauge, with no sample if `value` is `None`. `name` must end in `_seconds`.
    pub fn seconds(&mut self, name: &str, help: &str, value: impl Into<Option<Duration>>) {
        self.single(name, help, value.into().map(|value| ConstGauge::new(value.as_secs_f64())));
    }

    /// Writes a gauge of 0 or 1, with no sample if `value` is `None`.
    pub fn flag(&mut self, name: &str, help: &str, value: Option<bool>) {
        self.single(name, help, value.map(|value| gauge(value.into())));
    }

    /// Writes a floating-point gauge, which may be infinite.
    pub fn number(&mut self, name: &str, help: &str, value: f64) {
        self.single(name, help, Some(ConstGauge::new(value)));
    }

    pub fn histogram(&mut self, name: &str, help: &str, values: &Histogram) {
        self.single(name, help, Some(values));
    }

    /// Writes one histogram for each value of `label`.
    pub fn histograms<'v>(
        &mut self,
        name: &str,
        help: &str,
        label: &str,
        values: impl IntoIterator<Item = (&'v str, &'v Histogram)>,
    ) {
        self.family(name, help, label, values);
    }

    /// Writes gauges whose value is always 1 and whose labels carry the information. `name` must end in `_info`.
    pub fn info<'v, const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        labels: impl IntoIterator<Item = [(&'v str, &'v str); N]>,
    ) {
        self.labeled(name, help, labels.into_iter().map(|labels| (labels, gauge(1))));
    }

    /// Writes a metric without labels. If `metric` is `None`, writes only the description.
    fn single<M: EncodeMetric + TypedMetric>(&mut self, name: &str, help: &str, metric: Option<M>) {
        self.put(name, help, M::TYPE, |encoder| metric.map_or(Ok(()), |metric| metric.encode(encoder)));
    }

    /// Writes one metric for each value of `label`.
    fn family<'v, M: EncodeMetric + TypedMetric>(
        &mut self,
        name: &str,
        help: &str,
        label: &str,
        metrics: impl IntoIterator<Item = (&'v str, M)>,
    ) {
        self.labeled(name, help, metrics.into_iter().map(|(value, metric)| ([(label, value)], metric)));
    }

    /// Writes one metric for each set of labels.
    fn labeled<'l, 'v, M: EncodeMetric + TypedMetric, const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        metrics: impl IntoIterator<Item = ([(&'l str, &'v str); N], M)>,
    ) {
        self.put(name, help, M::TYPE, |mut encoder| {
            let mut metrics = metrics.into_iter();
            metrics.try_for_each(|(labels, metric)| metric.encode(encoder.encode_family(&labels)?))
        });
    }

    fn put(&mut self, name: &str, help: &str, kind: MetricType, write: impl FnOnce(MetricEncoder<'_>) -> fmt::Result) {
        // The encoder appends `_total` to a counter's name itself.
        let name = name.strip_suffix("_total").unwrap_or(name);
        let written = self.encoder.encode_descriptor(name, help, None, kind).and_then(write);
        self.result = self.result.and(written);
    }
}

/// Converts `value` to a gauge. The encoder takes only signed integers, so the value saturates at `i64::MAX`.
fn gauge(value: u64) -> ConstGauge {
    ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_open_metrics_text() {
        let histogram = Arc::new(Histogram::times());
        histogram.time(Duration::from_micros(20));
        let text = text(move |page| {
            page.counter("x_done_total", "What was done.", 3);
            page.counters("x_refused_total", "What was not.", "reason", [("full", 1), ("late", 0)]);
            page.gauge("x_free_bytes", "What is free.", u64::MAX);
            page.gauges("x_lag_entries", "How far behind.", "follower", [("b", 7)]);
            page.seconds("x_age_seconds", "How old.", Duration::from_millis(1500));
            page.histograms("x_wait_seconds", "How long.", "stage", [("first", &*histogram)]);
        });
        let lines: Vec<&str> = text.lines().filter(|line| !line.contains("le=")).collect();
        let expected = [
            "# HELP x_done What was done.",
            "# TYPE x_done counter",
            "x_done_total 3",
            "# HELP x_refused What was not.",
            "# TYPE x_refused counter",
            "x_refused_total{reason=\"full\"} 1",
            "x_refused_total{reason=\"late\"} 0",
            "# HELP x_free_bytes What is free.",
            "# TYPE x_free_bytes gauge",
            "x_free_bytes 9223372036854775807",
            "# HELP x_lag_entries How far behind.",
            "# TYPE x_lag_entries gauge",
            "x_lag_entries{follower=\"b\"} 7",
            "# HELP x_age_seconds How old.",
            "# TYPE x_age_seconds gauge",
            "x_age_seconds 1.5",
            "# HELP x_wait_seconds How long.",
            "# TYPE x_wait_seconds histogram",
            "x_wait_seconds_sum{stage=\"first\"} 0.00002",
            "x_wait_seconds_count{stage=\"first\"} 1",
            "# EOF",
        ];
        assert_eq!(lines, expected);
        assert!(text.contains("x_wait_seconds_bucket{le=\"+Inf\",stage=\"first\"} 1\n"), "{text}");
    }

    #[test]
    fn a_level_goes_down_when_what_it_counts_is_dropped() {
        let level = Gauge::default();
        let (shared, held) = (level.clone(), [level.enter(), level.enter()]);
        assert_eq!(shared.get(), 2);
        drop(held);
        assert_eq!(shared.get(), 0);
    }
}
