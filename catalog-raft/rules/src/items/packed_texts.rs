//! [`NamedTexts`] packed into one allocation. A list of shared strings would take about 80 extra bytes per pair.

use catalog_model::v2::NamedTexts;

/// The base in which text lengths are encoded, least significant digit first. `BASE` is added to every digit but the
/// last, as a continuation marker. All digits are then ASCII, so reading needs no UTF-8 validation.
const BASE: usize = 64;

/// Alternating names and values in one string, each preceded by its length in bytes.
#[derive(Debug)]
pub(crate) struct PackedTexts(Box<str>);

impl PackedTexts {
    pub fn of(texts: &NamedTexts) -> Self {
        let texts = texts.iter().flat_map(|(name, value)| [name, value]);
        let mut packed = String::with_capacity(texts.clone().map(|text| digits(text.len()).count() + text.len()).sum());
        for text in texts {
            packed.extend(digits(text.len()));
            packed.push_str(text);
        }
        Self(packed.into())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Iterates over the pairs of name and value.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        let mut rest = &*self.0;
        std::iter::from_fn(move || Some((take_text(&mut rest)?, take_text(&mut rest)?)))
    }

    pub fn unpack(&self) -> NamedTexts {
        // Allocate the exact capacity, because holds keep this list in memory.
        let mut texts = Vec::with_capacity(self.iter().count());
        texts.extend(self.iter().map(|(name, value)| (name.into(), value.into())));
        texts
    }
}

fn digits(length: usize) -> impl Iterator<Item = char> {
    let rests = std::iter::successors(Some(length), |rest| (*rest >= BASE).then_some(rest / BASE));
    rests.map(|rest| char::from(if rest < BASE { rest } else { BASE + rest % BASE } as u8))
}

fn take_text<'a>(rest: &mut &'a str) -> Option<&'a str> {
    let (digits, after) = rest.split_at(rest.bytes().position(|digit| usize::from(digit) < BASE)? + 1);
    let length = digits.bytes().rfold(0, |length, digit| length * BASE + usize::from(digit) % BASE);
    *rest = &after[length..];
    Some(&after[..length])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_of_any_length_come_back() {
        let pair = |length| ("\0".repeat(length).into(), "é".repeat(length).into());
        let texts = [0, 1, 32, 63, 64, 65, 4_095, 4_096, 300_000, 0].map(pair).to_vec();
        assert_eq!(PackedTexts::of(&texts).unpack(), texts);
        assert!(PackedTexts::of(&Vec::new()).is_empty());
    }
}
