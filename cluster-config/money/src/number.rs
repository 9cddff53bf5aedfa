//! The grammar of numbers with decimal and thousands separators.

/// The decimal separator. The other one may separate thousands, as may spaces and apostrophes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decimal {
    /// `1,234.50`
    Point,
    /// `1.234,50`
    Comma,
}

impl Decimal {
    /// The only separator with which this price can be read. `None` for `12`, for `1.234`, and for what is no price.
    pub fn shown_by(price: &str) -> Option<Self> {
        let (_, number) = split_price(price);
        match (Self::Point.read(number), Self::Comma.read(number)) {
            (Some(_), None) => Some(Self::Point),
            (None, Some(_)) => Some(Self::Comma),
            _ => None,
        }
    }

    /// The whole part, with its separators, and the digits of the fraction.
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

/// `1,234,567`, or `12,34,567` as in India.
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

/// What stands before and after the number of a price, and the number.
pub fn split_price(text: &str) -> ([&str; 2], &str) {
    let is_digit = |c: char| c.is_ascii_digit();
    let (Some(first), Some(last)) = (text.find(is_digit), text.rfind(is_digit)) else { return (["", ""], text) };
    // The point of `$.50` belongs to the number, that of `Rs.50` to the sign. `USD.50` could be either, and its sign
    // stays with the number, which is then malformed.
    let start = match text[..first].strip_suffix(['.', ',']) {
        Some(sign) if ["rs", "fr", "sfr", "kr"].contains(&sign.trim().to_lowercase().as_str()) => first,
        Some(sign) if sign.trim_end().chars().next_back().is_none_or(crate::is_symbol) => sign.len(),
        Some(_) => 0,
        None => first,
    };
    let after = text[last + 1..].trim_start_matches(['.', ',', '-', '–', '—']);
    ([text[..start].trim(), after.trim()], &text[start..text.len() - after.len()])
}
