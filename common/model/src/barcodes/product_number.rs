//! Reads a product number (GTIN) from its digits, as the GS1 General Specifications and ISO 2108 (ISBN) define them.

/// The lengths of an add-on, which is the small second barcode with a book's price or a magazine's issue.
const ADD_ON_LENGTHS: [usize; 2] = [2, 5];
/// The lengths of the codes that can have an add-on: UPC-E, UPC-A and EAN-13.
const LENGTHS_BEFORE_ADD_ON: [usize; 3] = [8, 12, 13];
/// The digits of an EAN-13 with the longer add-on.
const MAX_DIGITS: usize = 18;
/// Every GTIN is below this number, because it has at most 14 digits.
const GTINS: u64 = 10_u64.pow(14);
/// What labels and spreadsheets put between digits, besides white space. The last are Unicode's hyphens and dashes.
const SEPARATORS: [char; 9] = ['-', ',', '.', '\'', '’', '\u{2010}', '\u{2011}', '\u{2012}', '\u{2013}'];

/// A GTIN with a right check digit, and its add-on if it has one. All spellings of it are equal.
///
/// The GTIN is in the last 14 decimal digits and the add-on above them, so that an index needs only eight bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProductNumber(u64);

impl ProductNumber {
    /// The number of a GTIN-8, GTIN-12, GTIN-13 or GTIN-14 that is written in full.
    pub(super) fn of_gtin(text: &str) -> Option<Self> {
        let is_whole = matches!(text.len(), 8 | 12..=14) && text.bytes().all(|byte| byte.is_ascii_digit());
        is_whole.then(|| gtin(&Vec::from_iter(text.bytes().map(|byte| byte - b'0'))))?.map(Self)
    }

    /// Every valid way to read `text` as digits with separators.
    pub(super) fn readings(text: &str) -> Vec<Self> {
        let Some(digits) = digits_of(text) else { return Vec::new() };
        let mut readings = Vec::from_iter(isbn_10(&digits).map(Self));
        if digits.contains(&X) {
            return readings;
        }
        // A spreadsheet drops the leading zeros of a UPC, of which there can be two.
        let whole = matches!(digits.len(), 8 | 10..=14).then(|| gtin(&digits)).flatten();
        readings.extend(whole.into_iter().chain(upc_e(&digits)).map(Self));
        for length in ADD_ON_LENGTHS {
            let (main, add_on) = digits.split_at(digits.len().saturating_sub(length));
            if LENGTHS_BEFORE_ADD_ON.contains(&main.len()) {
                let number = if main.len() == 8 { upc_e(main) } else { gtin(main) };
                // The offsets keep 05 apart from 00005, and 00 apart from no add-on.
                let add_on = value(add_on) + if length == 2 { 1 } else { 101 };
                readings.extend(number.map(|number| Self(add_on * GTINS + number)));
            }
        }
        readings
    }

    /// The number alone, or `None` if it has no add-on.
    pub(super) fn without_add_on(self) -> Option<Self> {
        (self.0 >= GTINS).then_some(Self(self.0 % GTINS))
    }
}

/// The value of the check digit X of an ISBN-10.
const X: u8 = 10;

/// The values of the digits in `text`. `None` if it has too many, or anything but digits and separators.
fn digits_of(text: &str) -> Option<Vec<u8>> {
    let mut digits = Vec::new();
    for c in text.chars().filter(|c| !c.is_whitespace() && !SEPARATORS.contains(c)) {
        digits.push(if matches!(c, 'X' | 'x') { X } else { c.to_digit(10)? as u8 });
        if digits.len() > MAX_DIGITS {
            return None;
        }
    }
    Some(digits)
}

fn value(digits: &[u8]) -> u64 {
    digits.iter().fold(0, |value, digit| value * 10 + u64::from(*digit))
}

/// GS1's check digit for `digits`, whose weights are 3 and 1 in turn from the right. So leading zeros do not matter.
fn check_digit(digits: &[u8]) -> u8 {
    let sum: u32 = digits.iter().rev().zip([3, 1].repeat(7)).map(|(digit, weight)| u32::from(*digit) * weight).sum();
    ((10 - sum % 10) % 10) as u8
}

/// The value of `digits`, if the last is the check digit of the others. Only zeros are what tills write for no barcode.
fn gtin(digits: &[u8]) -> Option<u64> {
    let (check, others) = digits.split_last()?;
    Some(value(digits)).filter(|number| *number > 0 && check_digit(others) == *check)
}

/// The `N` digits of a code whose leading zero a spreadsheet may have dropped.
fn padded<const N: usize>(digits: &[u8]) -> Option<[u8; N]> {
    digits.try_into().ok().or_else(|| [&[0], digits].concat().try_into().ok())
}

/// The UPC-A that a UPC-E abbreviates. The digit before the check digit says where the zeros were left out.
fn upc_e(digits: &[u8]) -> Option<u64> {
    let [0, a, b, c, d, e, kind, check] = padded(digits)? else { return None };
    gtin(&match kind {
        0..=2 => [0, a, b, kind, 0, 0, 0, 0, c, d, e, check],
        3 => [0, a, b, c, 0, 0, 0, 0, 0, d, e, check],
        4 => [0, a, b, c, d, 0, 0, 0, 0, 0, e, check],
        _ => [0, a, b, c, d, e, 0, 0, 0, 0, kind, check],
    })
}

/// The ISBN-13 of an ISBN-10, which has a check digit of its own: modulo 11, with the weights 10 to 1.
fn isbn_10(digits: &[u8]) -> Option<u64> {
    let digits: [u8; 10] = padded(digits)?;
    let sum: u32 = digits.iter().rev().zip(1..).map(|(digit, weight)| u32::from(*digit) * weight).sum();
    let number = [&[9, 7, 8], &digits[..9]].concat();
    let is_valid = sum > 0 && sum.is_multiple_of(11) && !number.contains(&X);
    is_valid.then(|| value(&number) * 10 + u64::from(check_digit(&number)))
}
