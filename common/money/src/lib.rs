//! Currencies, and the formatting and parsing of prices. An amount is a whole number of minor units, such as cents, and
//! is never converted to floating point.

mod number;
#[cfg(test)]
mod tests;

use std::{fmt, str::FromStr};

pub use number::{Decimal, split_price};

/// The largest amount, in minor units. Every JSON parser reads integers up to 2^53 exactly.
const MAX_AMOUNT: u64 = 1 << 53;

/// Common symbols and abbreviations of currencies, in addition to each currency's code and official symbol.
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

/// An ISO 4217 currency with a defined number of decimals. That excludes gold and the test codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Currency {
    iso: iso_currency::Currency,
    decimals: u8,
}

/// The error for a text that is not a supported currency code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a currency: give an ISO 4217 code, such as USD or EUR")]
pub struct UnknownCurrency;

/// Why a text cannot be parsed as a price. Each message completes the sentence "the price …".
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PriceError {
    /// The text is not a number, or is negative.
    #[error("is not an amount such as 12.50")]
    Malformed,
    /// The separator could mark thousands or decimals, as in `1.234`.
    #[error("is ambiguous: its separator may mark thousands or decimals")]
    Ambiguous,
    /// The price includes a fraction of a minor unit. The value is the currency's number of decimals.
    #[error("has more decimals than the currency: round it to {0}")]
    TooPrecise(u8),
    /// The price exceeds 2^53 minor units.
    #[error("is too large")]
    TooLarge,
    /// The price carries this code or symbol, which belongs to another currency.
    #[error("is in another currency, {0}")]
    OtherCurrency(String),
}

impl Currency {
    /// The currency with this ISO 4217 code, ignoring case.
    pub fn from_code(code: &str) -> Option<Self> {
        let iso = iso_currency::Currency::from_code(&code.to_ascii_uppercase())?;
        Some(Self { iso, decimals: iso.exponent()?.try_into().ok()? })
    }

    pub fn code(self) -> &'static str {
        self.iso.code()
    }

    /// The currency's number of decimal places, such as 2 for the euro.
    pub fn decimals(self) -> u8 {
        self.decimals
    }

    /// Formats an amount of minor units as `€12.50`, or as `CHF 12.50` if the currency has no well-known symbol.
    pub fn format(self, minor: u64) -> String {
        self.format_sum(minor.into())
    }

    /// Like [`Self::format`], but for a sum that may be very large or negative, such as `-€12.50`.
    pub fn format_sum(self, minor: i128) -> String {
        let symbol = self.iso.symbol().symbol;
        let number = self.major_sum(minor);
        let (sign, digits) = number.split_at(usize::from(minor < 0));
        if symbol.ends_with(is_symbol) { format!("{sign}{symbol}{digits}") } else { format!("{self} {number}") }
    }

    /// Formats a sum of minor units as a plain decimal number without a symbol, such as `12.50` or `-12.50`.
    pub fn major_sum(self, minor: i128) -> String {
        let sign = if minor < 0 { "-" } else { "" };
        let size = minor.unsigned_abs();
        let unit = 10_u128.pow(self.decimals.into());
        let width = usize::from(self.decimals);
        if width == 0 { minor.to_string() } else { format!("{sign}{}.{:0width$}", size / unit, size % unit) }
    }

    /// Parses one typed price into minor units, such as `12.50`, `12,50`, `€1.234,50` or `12.50 EUR`. It accepts the
    /// output of [`Self::format`], so in a currency with three decimals the point in `1.234` is a decimal point.
    pub fn parse(self, text: &str) -> Result<u64, PriceError> {
        let as_formatted = (self.decimals == 3 && text.contains('.')).then_some(Decimal::Point);
        self.parse_with(text, Decimal::shown_by(text).or(as_formatted))
    }

    /// Parses a price into minor units, using the separator `decimal`. With `None`, the price must have no point or
    /// comma.
    pub fn parse_with(self, text: &str, decimal: Option<Decimal>) -> Result<u64, PriceError> {
        let (signs, digits) = split_price(text);
        if let Some(sign) = signs.into_iter().find(|sign| !sign.is_empty() && !self.has_sign(sign)) {
            let is_currency = Self::from_code(sign).is_some() || sign.chars().all(is_symbol);
            return Err(if is_currency { PriceError::OtherCurrency(sign.to_owned()) } else { PriceError::Malformed });
        }
        scaled(digits, decimal, self.decimals)
    }

    /// Whether `sign` is the code or a symbol of this currency.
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

/// Parses a number without a currency symbol or sign, and returns it multiplied by 10 to the power of `decimals`.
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
