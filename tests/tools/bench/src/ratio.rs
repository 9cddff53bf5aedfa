//! What the ratios of some rounds show. It assumes only that rounds are independent: the interval of the median is the
//! sign test's.

use std::fmt;

use crate::figure::{Sample, Spread, format_number};

/// Two sides count as equal within this factor.
const RESOLUTION: f64 = 1.15;
/// The chance that the true median lies beyond one end of the interval.
const RISK: f64 = 0.05;
/// With fewer rounds, even the whole range has a greater risk.
const MIN_ROUNDS: usize = 5;

/// Our value divided by the other one, round by round, so that a slow round cancels out. Sorted, and not empty.
#[derive(Debug)]
pub struct Ratios(Vec<f64>);

impl Ratios {
    pub fn of(ours: &[Sample], theirs: &[Sample]) -> Option<Self> {
        let pairs = ours.iter().zip(theirs).filter(|(_, theirs)| theirs.value > 0.0);
        let mut ratios: Vec<f64> = pairs.map(|(ours, theirs)| ours.value / theirs.value).collect();
        ratios.sort_by(f64::total_cmp);
        (!ratios.is_empty()).then_some(Self(ratios))
    }

    pub fn spread(&self) -> Spread {
        Spread::of(self.0.iter().copied()).expect("there is a ratio")
    }

    fn is_near(&self, value: f64) -> bool {
        let (low, high) = self.interval();
        self.0.len() >= MIN_ROUNDS && low * RESOLUTION >= value && high <= value * RESOLUTION
    }

    /// The 90 % confidence interval of the median.
    fn interval(&self) -> (f64, f64) {
        let count = self.0.len();
        // The chances that exactly one more, and that at most so many, rounds fall below the true median.
        let mut exactly = 0.5_f64.powf(count as f64);
        let (mut at_most, mut left_out) = (exactly, 0);
        while left_out + 1 < count / 2 {
            exactly *= (count - left_out) as f64 / (left_out + 1) as f64;
            at_most += exactly;
            if at_most > RISK {
                break;
            }
            left_out += 1;
        }
        (self.0[left_out], self.0[count - 1 - left_out])
    }
}

/// The median and the range, and a remark if they do not show which side is ahead.
impl fmt::Display for Ratios {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Spread { median, least, most }, (low, high)) = (self.spread(), self.interval());
        write!(f, "{} ×", format_number(median))?;
        if self.0.len() == 1 {
            return Ok(());
        }
        write!(f, " ({} to {})", format_number(least), format_number(most))?;
        match (low..=high).contains(&1.0) {
            true if self.is_near(1.0) => f.write_str(", within 15 %"),
            true => f.write_str(", inconclusive"),
            false => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ratios(values: impl IntoIterator<Item = f64>) -> Ratios {
        let ours: Vec<Sample> = values.into_iter().map(Sample::from).collect();
        Ratios::of(&ours, &vec![1.0.into(); ours.len()]).unwrap()
    }

    #[test]
    fn a_ratio_always_has_its_range_and_says_when_it_shows_nothing() {
        let cases: [(&[f64], &str); 6] = [
            (&[0.76, 0.9, 0.95], "0.90 × (0.76 to 0.95)"),
            (&[1.49, 2.0, 2.97], "2.00 × (1.49 to 2.97)"),
            (&[0.99, 1.0, 1.01], "1.00 × (0.99 to 1.01), inconclusive"),
            (&[0.9, 0.95, 1.02, 1.05, 1.1], "1.02 × (0.90 to 1.10), within 15 %"),
            (&[0.5, 1.2, 1.3, 1.3, 1.3, 1.3, 1.4, 1.4], "1.30 × (0.50 to 1.40)"),
            (&[1.01], "1.01 ×"),
        ];
        for (values, text) in cases {
            assert_eq!(ratios(values.iter().copied()).to_string(), text);
        }
    }

    #[test]
    fn the_interval_is_that_of_the_sign_test() {
        let intervals = [2, 5, 7, 8, 11, 20].map(|count| ratios((1..=count).map(f64::from)).interval());
        assert_eq!(intervals, [(1.0, 2.0), (1.0, 5.0), (1.0, 7.0), (2.0, 7.0), (3.0, 9.0), (6.0, 15.0)]);
    }
}
