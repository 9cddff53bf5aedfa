//! One figure: its samples, what it is to reach, and what was measured beside it. Must not know how it was taken.

use serde::{Deserialize, Serialize};
use server_kit::text::grouped;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Sample {
    /// The figure itself: for a load what was done in a second, without refusals.
    pub value: f64,
    /// Half of all took no longer, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub p50_ms: Option<f64>,
    /// 99 of 100 took no longer, in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub p99_ms: Option<f64>,
    /// The slowest took so long, in milliseconds: where it is far beyond the others, something stood still.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_ms: Option<f64>,
    /// Answers that were none: another status, a broken connection, a time that was over.
    pub refused: u64,
    /// The share that a cache answered, from 0 to 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hit_rate: Option<f64>,
}

impl From<f64> for Sample {
    fn from(value: f64) -> Self {
        Self { value, ..Self::default() }
    }
}

/// On which side of its target a figure should lie.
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

/// The middle of some values, and their ends.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Spread {
    pub median: f64,
    pub least: f64,
    pub most: f64,
}

impl Spread {
    /// Of values, unless there are none.
    pub fn of(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.into_iter().collect();
        values.sort_by(f64::total_cmp);
        let (least, most, half) = (*values.first()?, *values.last()?, values.len() / 2);
        let median = if values.len() % 2 == 1 { values[half] } else { (values[half - 1] + values[half]) / 2.0 };
        Some(Self { median, least, most })
    }
}

/// Something that was measured beside a figure, in the same rounds.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Beside {
    pub what: String,
    /// One a round.
    pub samples: Vec<Sample>,
    /// Our figure divided by this one, each with the one of its round: of a slow round both are slow.
    pub ratio: Option<Spread>,
    /// What the ratio is to reach.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bound: Option<Bound>,
}

/// A figure of our store.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Figure {
    /// The row that it belongs to.
    pub row: String,
    pub what: String,
    /// In which circumstances: how many clients, how large a store.
    pub at: String,
    /// `/s`, `ms` and the like.
    pub unit: String,
    /// One a round.
    pub samples: Vec<Sample>,
    /// What its median is to reach.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bound: Option<Bound>,
    /// What it is compared with.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub beside: Vec<Beside>,
}

impl Figure {
    /// A figure, with one sample a round.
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

    /// Compared with what was measured in the same rounds.
    #[must_use]
    pub fn beside<S: Into<Sample>>(
        mut self,
        what: impl Into<String>,
        samples: impl IntoIterator<Item = S>,
        bound: Option<Bound>,
    ) -> Self {
        let samples: Vec<Sample> = samples.into_iter().map(Into::into).collect();
        let pairs = self.samples.iter().zip(&samples).filter(|(_, beside)| beside.value > 0.0);
        let ratio = Spread::of(pairs.map(|(ours, beside)| ours.value / beside.value));
        self.beside.push(Beside { what: what.into(), samples, ratio, bound });
        self
    }

    /// A value in this figure's unit: `29,073/s`, `3.62 ms`, or a plain count.
    pub fn with_unit(&self, value: f64) -> String {
        match self.unit.as_str() {
            "" => shown(value).trim_end_matches(".00").to_owned(),
            unit if unit.starts_with('/') => shown(value) + unit,
            unit => format!("{} {unit}", shown(value)),
        }
    }

    pub fn spread(&self) -> Option<Spread> {
        Spread::of(self.samples.iter().map(|sample| sample.value))
    }

    /// Each target that it is held against, and whether that was reached.
    pub fn verdicts(&self) -> impl Iterator<Item = bool> {
        let own = self.bound.zip(self.spread());
        let beside = self.beside.iter().filter_map(|beside| beside.bound.zip(beside.ratio));
        own.into_iter().chain(beside).map(|(bound, spread)| bound.is_met(spread.median))
    }
}

/// A number for people, with three digits that mean something: `29,073`, `417`, `3.62`.
pub fn shown(number: f64) -> String {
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
    fn ratios_are_those_of_one_round() {
        let ours = Figure::new("lookup", "cached lookup", "64", "/s", [100.0, 40.0, 90.0]);
        // A slow round of the machine is slow for both. The last is missing: the peer had failed.
        let figure = ours.beside("nginx", [50.0, 20.0], Some(Bound::AtLeast(2.5)));
        assert_eq!(figure.beside[0].ratio, Some(Spread { median: 2.0, least: 2.0, most: 2.0 }));
        assert_eq!(figure.bound(Bound::AtMost(90.0)).verdicts().collect::<Vec<_>>(), [true, false]);
    }

    #[test]
    fn the_median_of_an_even_number_lies_between_the_two_in_the_middle() {
        assert_eq!(Spread::of([4.0, 1.0, 2.0, 9.0]), Some(Spread { median: 3.0, least: 1.0, most: 9.0 }));
        assert_eq!(Spread::of([7.0]), Some(Spread { median: 7.0, least: 7.0, most: 7.0 }));
        assert_eq!(Spread::of([]), None);
    }

    #[test]
    fn numbers_have_as_many_digits_as_mean_something() {
        let numbers = [0.0, 3.616, 9.996, 47.25, 417.3, 999.96, 1_234_567.0].map(shown);
        assert_eq!(numbers, ["0.00", "3.62", "10.0", "47.2", "417", "1,000", "1,234,567"]);
    }
}
