//! Whole numbers in JSON, in any notation: `10`, `10.0` and `1e1` are equal (RFC 8259 section 6).
//!
//! They are read from their digits. A float would round `9007199254740993.0` and `1.00000000000000001` to whole
//! numbers.

use catalog_model::MAX_NUMBER;
use serde::{Deserialize, Deserializer, Serialize, de::Error};
use serde_json::{Number, value::RawValue};

/// A number in a request that must be an integer. Any JSON number deserializes, so that an invalid value gives 422, and
/// only a wrong JSON type gives 400.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Integer(pub(crate) Number);

impl Integer {
    /// The value, if it is an integer from -[`MAX_NUMBER`] to [`MAX_NUMBER`].
    pub fn signed(&self) -> Option<i64> {
        self.0.as_i64().filter(|value| value.unsigned_abs() <= MAX_NUMBER)
    }

    /// The value, if it is whole and between `min` and [`MAX_NUMBER`].
    pub fn at_least(&self, min: u64) -> Option<u64> {
        self.0.as_u64().filter(|value| (min..=MAX_NUMBER).contains(value))
    }

    /// The value as in [`Integer::signed`], or an error message about the field `name`.
    pub(crate) fn check_signed(&self, name: &str) -> Result<i64, String> {
        self.signed().ok_or_else(|| format!("{name} must be an integer from -{MAX_NUMBER} to {MAX_NUMBER}"))
    }

    /// The value as in [`Integer::at_least`], or an error message about the field `name`.
    pub(crate) fn check(&self, name: &str, min: u64) -> Result<u64, String> {
        self.at_least(min).ok_or_else(|| format!("{name} must be an integer from {min} to {MAX_NUMBER}"))
    }
}

impl Default for Integer {
    fn default() -> Self {
        0.into()
    }
}

impl<T: Into<Number>> From<T> for Integer {
    fn from(value: T) -> Self {
        Self(value.into())
    }
}

/// Borrows the number's text from the input, and therefore works only with `from_slice` or `from_str`.
impl<'de> Deserialize<'de> for Integer {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <&RawValue>::deserialize(deserializer)?.get();
        let number = whole(text).map(Number::from).or_else(|| text.parse().ok());
        number.map(Self).ok_or_else(|| D::Error::custom(format!("expected a number, not {text:.40}")))
    }
}

/// Parses a JSON number exactly. `None` if the number is not an integer or does not fit into `i64`.
pub(crate) fn whole(json: &str) -> Option<i64> {
    if let Ok(value) = json.parse() {
        return Some(value);
    }
    let (mantissa, exponent) = json.split_once(['e', 'E']).unwrap_or((json, "0"));
    let (integer, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = [integer, fraction].concat();
    let significant = digits.trim_end_matches('0');
    if matches!(significant, "" | "-") {
        return Some(0);
    }
    let zeros = exponent.parse::<i64>().ok()?.checked_add(integer.len() as i64 - significant.len() as i64)?;
    significant.parse::<i64>().ok()?.checked_mul(10_i64.checked_pow(zeros.try_into().ok()?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_exact_in_any_notation_or_refused() {
        let read = |text: &str| serde_json::from_str::<Integer>(text).map(|number| number.signed()).ok();
        for (text, expected) in [
            ("10", 10),
            ("10.0", 10),
            ("1e1", 10),
            ("0.012E+3", 12),
            ("-3.0", -3),
            ("-0.0", 0),
            ("100e-2", 1),
            ("9007199254740991.0", 9_007_199_254_740_991),
            ("9.007199254740992e15", 9_007_199_254_740_992),
        ] {
            assert_eq!(read(text), Some(Some(expected)), "{text}");
        }
        let rounded = ["9007199254740993.0", "9007199254740990.5", "1.00000000000000001", "1e-400"];
        for text in rounded.into_iter().chain(["1.5", "0.1", "1e300", "99999999999999999999999"]) {
            assert_eq!(read(text), Some(None), "{text}");
        }
        for text in ["\"1\"", "true", "null", "[1]", "{}"] {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
