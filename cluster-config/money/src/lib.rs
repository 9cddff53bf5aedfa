//! Currencies, and prices as text. An amount is a whole number of minor units, and never passes through floating point.

mod number;
#[cfg(test)]
mod tests;

use std::{fmt, str::FromStr};

pub use number::{Decimal, split_price};

/// The greatest amount: every reader of JSON gets it exactly.
const MAX_AMOUNT: u64 = 1 << 53;

/// Common signs besides a currency's code and official symbol.
const SIGNS: [(&str, &[&str]); 11] = [
    ("AUD", &["A$", "AU$"]),
    ("CAD", &["C$", "CA$"]),
    ("CHF", &["Fr", "SFr"]),
    ("CNY", &["￥", "元", "CN¥"]),
    ("EUR", &["Euro"]),
    ("HKD", &["$", "HK$"]),
    ("INR", &["Rs"]),
    ("JPY", &["￥", "円"]),
    ("NZD", &["$", "NZ$"]),
    ("SGD", &["$", "S$"]),
    ("USD", &["US$"]),
];

/// A currency of ISO 4217 that has a number of decimals, which gold and the test codes have not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Currency {
    iso: iso_currency::Currency,
    decimals: u8,
}

/// A text that names no currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a currency: give an ISO 4217 code, such as USD or EUR")]
pub struct UnknownCurrency;

/// Why a text is no price. The message continues "the price …".
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PriceError {
    /// It is no number, or a negative one.
    #[error("is not an amount such as 12.50")]
    Malformed,
    /// As `1.234`.
    #[error("is ambiguous: its separator may mark thousands or decimals")]
    Ambiguous,
    /// It has a fraction of a minor unit.
    #[error("has more decimals than the currency: round it to {0}")]
    TooPrecise(u8),
    /// It is more than 2^53 minor units.
    #[error("is too large")]
    TooLarge,
    /// It has this code or symbol of another currency.
    #[error("is in another currency, {0}")]
    OtherCurrency(String),
}

impl Currency {
    /// The currency with this code, in either case.
    pub fn from_code(code: &str) -> Option<Self> {
        let iso = iso_currency::Currency::from_code(&code.to_ascii_uppercase())?;
        Some(Self { iso, decimals: iso.exponent()?.try_into().ok()? })
    }

    pub fn code(self) -> &'static str {
        self.iso.code()
    }

    /// The number of digits of its minor unit.
    pub fn decimals(self) -> u8 {
        self.decimals
    }

    /// `€12.50`, or `CHF 12.50` if it has no well-known symbol.
    pub fn format(self, minor: u64) -> String {
        self.format_sum(minor.into())
    }

    /// As [`Self::format`], for a sum that may be large or negative: `-€12.50`.
    pub fn format_sum(self, minor: i128) -> String {
        let symbol = self.iso.symbol().symbol;
        let number = self.major_sum(minor);
        let (sign, digits) = number.split_at(usize::from(minor < 0));
        if symbol.ends_with(is_symbol) { format!("{sign}{symbol}{digits}") } else { format!("{self} {number}") }
    }

    /// `12.50`, for a sum that may be large or negative.
    pub fn major_sum(self, minor: i128) -> String {
        let sign = if minor < 0 { "-" } else { "" };
        let size = minor.unsigned_abs();
        let unit = 10_u128.pow(self.decimals.into());
        let width = usize::from(self.decimals);
        if width == 0 { minor.to_string() } else { format!("{sign}{}.{:0width$}", size / unit, size % unit) }
    }

    /// The minor units of one typed price: `12.50`, `12,50`, `€1.234,50`, `12.50 EUR`. It reads what [`Self::format`]
    /// writes, so `1.234` has a decimal point in a currency with three decimals.
    pub fn parse(self, text: &str) -> Result<u64, PriceError> {
        let as_formatted = (self.decimals == 3 && text.contains('.')).then_some(Decimal::Point);
        self.parse_with(text, Decimal::shown_by(text).or(as_formatted))
    }

    /// The minor units of a price with this decimal separator. Without one, it may have no point or comma.
    pub fn parse_with(self, text: &str, decimal: Option<Decimal>) -> Result<u64, PriceError> {
        let (signs, digits) = split_price(text);
        if let Some(sign) = signs.into_iter().find(|sign| !sign.is_empty() && !self.has_sign(sign)) {
            let is_currency = Self::from_code(sign).is_some() || sign.chars().all(is_symbol);
            return Err(if is_currency { PriceError::OtherCurrency(sign.to_owned()) } else { PriceError::Malformed });
        }
        scaled(digits, decimal, self.decimals)
    }

    /// Whether a text is the code or a symbol of this currency.
    pub fn has_sign(self, sign: &str) -> bool {
        let is_same = |known: &str| known.trim_end_matches('.').eq_ignore_ascii_case(sign.trim_end_matches('.'));
        let mut others = SIGNS.iter().filter(|(code, _)| *code == self.code()).flat_map(|(_, signs)| *signs);
        is_same(self.code()) || is_same(&self.iso.symbol().symbol) || others.any(|known| is_same(known))
    }
}

/// Whether a character is a well-known currency symbol.
pub fn is_symbol(c: char) -> bool {
    "$€£¥₹₩₪₫₱₺₴₦₽฿".contains(c)
}

/// A number without any sign, times ten to the power of `decimals`.
pub fn scaled(text: &str, decimal: Option<Decimal>, decimals: u8) -> Result<u64, PriceError> {
    let (whole, fraction) = decimal.unwrap_or(Decimal::Point).read(text).ok_or(PriceError::Malformed)?;
    if decimal.is_none() && text.contains(['.', ',']) {
        return Err(PriceError::Ambiguous);
    }
    let fraction = fraction.trim_end_matches('0');
    let padding = usize::from(decimals).checked_sub(fraction.len()).ok_or(PriceError::TooPrecise(decimals))?;
    let digits = whole.bytes().filter(u8::is_ascii_digit).chain(fraction.bytes());
    let push = |sum: u64, digit: u8| Some(sum * 10 + u64::from(digit - b'0')).filter(|sum| *sum <= MAX_AMOUNT);
    digits.chain(std::iter::repeat_n(b'0', padding)).try_fold(0, push).ok_or(PriceError::TooLarge)
}

impl FromStr for Currency {
    type Err = UnknownCurrency;

    fn from_str(code: &str) -> Result<Self, UnknownCurrency> {
        Self::from_code(code).ok_or(UnknownCurrency)
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}
