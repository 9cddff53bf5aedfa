//! The grammar of numbers with decimal and thousands separators.

/// The decimal separator of a price. Thousands may be separated by the other character, or by spaces or apostrophes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decimal {
    /// A decimal point, as in `1,234.50`.
    Point,
    /// A decimal comma, as in `1.234,50`.
    Comma,
}

impl Decimal {
    /// The decimal separator of `price`, if only one reading is valid. `None` for `12`, `1.234` and text that is not a
    /// price.
    pub fn shown_by(price: &str) -> Option<Self> {
        let (_, number) = split_price(price);
        match (Self::Point.read(number), Self::Comma.read(number)) {
            (Some(_), None) => Some(Self::Point),
            (None, Some(_)) => Some(Self::Comma),
            _ => None,
        }
    }

    /// Splits `number` into its whole part, including thousands separators, and its decimal digits. `None` if it is
    /// malformed.
    pub(crate) fn read(self, number: &str) -> Option<(&str, &str)> {
        let (whole, fraction) = match number.split_once(if self == Self::Point { '.' } else { ',' }) {
            Some(("", fraction)) => return is_digits(fraction).then_some(("", fraction)),
            Some((whole, "-" | "--" | "–" | "—")) => (whole, "0"),
            Some(parts) => parts,
            None => (number, "0"),
        };
        (is_digits(fraction) && (is_digits(whole) || is_grouped(whole))).then_some((whole, fraction))
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether `whole` has valid thousands separators, as in `1,234,567` or the Indian `12,34,567`.
fn is_grouped(whole: &str) -> bool {
    let Some(separator) = whole.chars().find(|c| ".,'’ \u{a0}\u{2009}\u{202f}".contains(*c)) else { return false };
    let groups: Vec<&str> = whole.split(separator).collect();
    let [first, middle @ .., last] = &groups[..] else { return false };
    let has_size = |size| first.len() <= size && middle.iter().all(|group| group.len() == size);
    groups.iter().all(|group| is_digits(group))
        && !first.starts_with('0')
        && last.len() == 3
        && (has_size(3) || separator == ',' && has_size(2))
}

/// Splits a price into the texts before and after its number, such as a currency symbol, and the number itself.
pub fn split_price(text: &str) -> ([&str; 2], &str) {
    let is_digit = |c: char| c.is_ascii_digit();
    let (Some(first), Some(last)) = (text.find(is_digit), text.rfind(is_digit)) else { return (["", ""], text) };
    // The point in `$.50` belongs to the number, but the point in `Rs.50` to the abbreviation. `USD.50` is ambiguous,
    // so its prefix is kept as part of the number, which then fails to parse.
    let start = match text[..first].strip_suffix(['.', ',']) {
        Some(sign) if ["rs", "fr", "sfr", "kr"].contains(&sign.trim().to_lowercase().as_str()) => first,
        Some(sign) if sign.trim_end().chars().next_back().is_none_or(crate::is_symbol) => sign.len(),
        Some(_) => 0,
        None => first,
    };
    let after = text[last + 1..].trim_start_matches(['.', ',', '-', '–', '—']);
    ([text[..start].trim(), after.trim()], &text[start..text.len() - after.len()])
}
