//! A figure is one measured quantity, with its samples, its target and its comparisons.

use std::time::Duration;

use ::tests::load::stats::Stats;
use plain_text::grouped;
use serde::{Deserialize, Serialize};

use crate::ratio::Ratios;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Sample {
    /// For a load, successful operations per second.
    pub value: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub p50_ms: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub p99_ms: Option<f64>,
    /// A maximum far above p99 indicates a stall.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_ms: Option<f64>,
    /// Failed requests: error statuses, broken connections and timeouts.
    pub refused: u64,
    /// From 0 to 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hit_rate: Option<f64>,
    /// The value of a second measurement of the same build in the same round.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub control: Option<f64>,
    /// Whether other guests of the host took the processors in every attempt.
    #[serde(default)]
    pub is_disturbed: bool,
}

impl Sample {
    /// The rate and the latencies of a load that `took` so long.
    pub fn of(stats: &Stats, took: Duration) -> Self {
        let ms = |quantile| Some(stats.quantile_us(quantile) as f64 / 1e3);
        Self {
            value: stats.ok() as f64 / took.as_secs_f64(),
            p50_ms: ms(0.5),
            p99_ms: ms(0.99),
            max_ms: ms(1.0),
            refused: stats.errors(),
            hit_rate: stats.hit_rate(),
            ..Self::default()
        }
    }

    pub fn set_control(&mut self, control: &Self) {
        self.control = Some(control.value);
        self.is_disturbed |= control.is_disturbed;
    }
}

impl From<f64> for Sample {
    fn from(value: f64) -> Self {
        Self { value, ..Self::default() }
    }
}

/// A target for a figure or a ratio.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Bound {
    AtLeast(f64),
    AtMost(f64),
}

impl Bound {
    pub fn is_met(self, value: f64) -> bool {
        match self {
            Self::AtLeast(least) => value >= least,
            Self::AtMost(most) => value <= most,
        }
    }
}

/// The median, minimum and maximum of some values.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Spread {
    pub median: f64,
    pub least: f64,
    pub most: f64,
}

impl Spread {
    /// Returns `None` if there are no values.
    pub fn of(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        let (least, most, half) = (*values.first()?, *values.last()?, values.len() / 2);
        let median = if values.len() % 2 == 1 { values[half] } else { (values[half - 1] + values[half]) / 2.0 };
        Some(Self { median, least, most })
    }
}

/// What a figure is compared with, measured in the same rounds.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Comparison {
    pub what: String,
    /// One per round.
    pub samples: Vec<Sample>,
    /// Our value divided by this one, round by round, so that a slow round cancels out.
    pub ratio: Option<Spread>,
    /// The target for the ratio.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bound: Option<Bound>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Figure {
    pub row: String,
    pub what: String,
    /// The conditions, such as the number of clients or the size of the store.
    pub at: String,
    /// For example `/s` or `ms`.
    pub unit: String,
    /// One per round.
    pub samples: Vec<Sample>,
    /// The target for the median.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bound: Option<Bound>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub beside: Vec<Comparison>,
}

impl Figure {
    pub fn new<S: Into<Sample>>(
        row: &'static str,
        what: impl Into<String>,
        at: impl Into<String>,
        unit: &'static str,
        samples: impl IntoIterator<Item = S>,
    ) -> Self {
        let samples = samples.into_iter().map(Into::into).collect();
        Self {
            row: row.into(),
            what: what.into(),
            at: at.into(),
            unit: unit.into(),
            samples,
            bound: None,
            beside: Vec::new(),
        }
    }

    #[must_use]
    pub fn bound(mut self, bound: Bound) -> Self {
        self.bound = Some(bound);
        self
    }

    /// Adds a comparison with samples from the same rounds.
    #[must_use]
    pub fn beside<S: Into<Sample>>(
        mut self,
        what: impl Into<String>,
        samples: impl IntoIterator<Item = S>,
        bound: Option<Bound>,
    ) -> Self {
        let samples: Vec<Sample> = samples.into_iter().map(Into::into).collect();
        let ratio = Ratios::of(&self.samples, &samples).map(|ratios| ratios.spread());
        self.beside.push(Comparison { what: what.into(), samples, ratio, bound });
        self
    }

    /// A value in this figure's unit: `29,073/s`, `3.62 ms`, or a plain count.
    pub fn with_unit(&self, value: f64) -> String {
        match self.unit.as_str() {
            "" => format_number(value).trim_end_matches(".00").to_owned(),
            unit if unit.starts_with('/') => format_number(value) + unit,
            unit => format!("{} {unit}", format_number(value)),
        }
    }

    pub fn spread(&self) -> Option<Spread> {
        Spread::of(self.samples.iter().map(|sample| sample.value))
    }

    /// The factor by which the build differed from itself, in either direction. Three quarters of the rounds are within
    /// it.
    pub fn noise(&self) -> Option<f64> {
        let ratios = self.samples.iter().filter_map(|sample| Some(sample.value / sample.control?));
        let mut factors: Vec<f64> = ratios.map(|ratio| ratio.max(ratio.recip())).collect();
        factors.sort_by(f64::total_cmp);
        factors.get((factors.len() * 3).div_ceil(4).checked_sub(1)?).copied()
    }

    /// `1.51 × (1.40 to 1.62)`, with a remark if it does not show which side is ahead.
    pub fn ratio_text(&self, beside: &Comparison) -> Option<String> {
        Some(Ratios::of(&self.samples, &beside.samples)?.to_string())
    }

    /// How far its ratios can be trusted.
    pub fn control_text(&self) -> Option<String> {
        let all = self.samples.iter().chain(self.beside.iter().flat_map(|one| &one.samples));
        let control = self.noise().map(|noise| format!("control ±{:.0} %", (noise - 1.0) * 100.0));
        let disturbed = Some(all.filter(|sample| sample.is_disturbed).count()).filter(|count| *count > 0);
        let parts = Vec::from_iter(control.into_iter().chain(disturbed.map(|count| format!("{count} disturbed"))));
        (!parts.is_empty()).then(|| parts.join(", "))
    }

    /// For each target, whether it was met.
    pub fn verdicts(&self) -> impl Iterator<Item = bool> {
        let absolute = self.bound.zip(self.spread());
        let beside = self.beside.iter().filter_map(|beside| beside.bound.zip(beside.ratio));
        absolute.into_iter().chain(beside).map(|(bound, spread)| bound.is_met(spread.median))
    }
}

/// Formats a number with at least three significant digits: `29,073`, `417`, `3.62`.
pub fn format_number(number: f64) -> String {
    match number.abs() {
        small if small < 9.995 => format!("{number:.2}"),
        small if small < 99.95 => format!("{number:.1}"),
        _ => grouped(number.round() as u64),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computes_ratios_per_round() {
        let ours = Figure::new("lookup", "cached lookup", "64", "/s", [100.0, 40.0, 90.0]);
        // The second round is slow for both. The peer failed in the third.
        let figure = ours.beside("nginx", [50.0, 20.0], Some(Bound::AtLeast(2.5)));
        assert_eq!(figure.beside[0].ratio, Some(Spread { median: 2.0, least: 2.0, most: 2.0 }));
        assert_eq!(figure.bound(Bound::AtMost(90.0)).verdicts().collect::<Vec<_>>(), [true, false]);
    }

    #[test]
    fn the_control_covers_three_quarters_of_the_rounds() {
        let samples = [100.0, 120.0, 95.0, 300.0].map(|control| Sample { control: Some(control), ..100.0.into() });
        let figure = Figure::new("order", "orders", "64", "/s", samples);
        assert_eq!(figure.control_text().unwrap(), "control ±20 %");
    }

    #[test]
    fn median_of_an_even_count_averages_the_middle_values() {
        assert_eq!(Spread::of([4.0, 1.0, 2.0, 9.0]), Some(Spread { median: 3.0, least: 1.0, most: 9.0 }));
        assert_eq!(Spread::of([7.0]), Some(Spread { median: 7.0, least: 7.0, most: 7.0 }));
        assert_eq!(Spread::of([]), None);
    }

    #[test]
    fn formats_three_significant_digits() {
        let numbers = [0.0, 3.616, 9.996, 47.25, 417.3, 999.96, 1_234_567.0].map(format_number);
        assert_eq!(numbers, ["0.00", "3.62", "10.0", "47.2", "417", "1,000", "1,234,567"]);
    }
}
