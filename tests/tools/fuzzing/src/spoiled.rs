//! Random changes to valid bytes.

use proptest::{collection::vec, prelude::*, sample::Index};

/// Lengths near the readers' limits, and far beyond.
const LENGTHS: [u64; 12] = [
    0,
    250,
    0xffff,
    (1 << 20) - 1,
    (1 << 20) + 1,
    (8 << 20) + 1,
    (32 << 20) - 1,
    (32 << 20) + 1,
    u32::MAX as u64,
    1 << 40,
    i64::MAX as u64,
    u64::MAX,
];

/// A change to some bytes. Positions are taken modulo their length.
#[derive(Debug, Clone)]
pub enum Spoiling {
    Flip(Index, u8),
    Set(Index, u8),
    /// Removes everything after a position.
    Cut(Index),
    /// Removes the bytes between two positions.
    Remove(Index, Index),
    Insert(Index, Vec<u8>),
    /// Repeats the bytes between two positions.
    Repeat(Index, Index),
    /// Replaces a byte by a number of several bytes in bincode's form.
    Number(Index, u64),
    /// Replaces four bytes by a number, little or big endian.
    Word(Index, u32, bool),
    Replace(Vec<u8>),
}

/// Up to three changes. With none, the bytes stay valid.
pub fn spoilings() -> impl Strategy<Value = Vec<Spoiling>> {
    vec(spoiling(), 0..4)
}

fn spoiling() -> impl Strategy<Value = Spoiling> {
    let place = any::<Index>;
    let length = || any::<Index>().prop_map(|at| *at.get(&LENGTHS));
    prop_oneof![
        4 => (place(), 0..8_u8).prop_map(|(at, bit)| Spoiling::Flip(at, bit)),
        2 => (place(), any::<u8>()).prop_map(|(at, byte)| Spoiling::Set(at, byte)),
        2 => place().prop_map(Spoiling::Cut),
        2 => (place(), place()).prop_map(|(from, to)| Spoiling::Remove(from, to)),
        2 => (place(), vec(any::<u8>(), 1..20)).prop_map(|(at, bytes)| Spoiling::Insert(at, bytes)),
        2 => (place(), place()).prop_map(|(from, to)| Spoiling::Repeat(from, to)),
        6 => (place(), length()).prop_map(|(at, length)| Spoiling::Number(at, length)),
        3 => (place(), length(), any::<bool>()).prop_map(|(at, length, low)| Spoiling::Word(at, length as u32, low)),
        1 => vec(any::<u8>(), 0..300).prop_map(Spoiling::Replace),
    ]
}

/// Applies the changes in order.
pub fn spoil(mut bytes: Vec<u8>, spoilings: &[Spoiling]) -> Vec<u8> {
    for spoiling in spoilings {
        apply(&mut bytes, spoiling);
    }
    bytes
}

fn apply(bytes: &mut Vec<u8>, spoiling: &Spoiling) {
    let end = bytes.len();
    let stretch = |from: &Index, to: &Index| {
        let (from, to) = (from.index(end + 1), to.index(end + 1));
        from.min(to)..from.max(to)
    };
    match spoiling {
        Spoiling::Replace(other) => bytes.clone_from(other),
        Spoiling::Insert(at, more) => drop(bytes.splice(at.index(end + 1)..at.index(end + 1), more.iter().copied())),
        Spoiling::Cut(at) => bytes.truncate(at.index(end + 1)),
        Spoiling::Remove(from, to) => drop(bytes.drain(stretch(from, to))),
        Spoiling::Repeat(from, to) => {
            let stretch = stretch(from, to);
            let again = bytes[stretch.clone()].to_vec();
            bytes.splice(stretch.end..stretch.end, again);
        }
        // The other changes need at least one byte.
        _ if bytes.is_empty() => {}
        Spoiling::Flip(at, bit) => bytes[at.index(end)] ^= 1 << bit,
        Spoiling::Set(at, byte) => bytes[at.index(end)] = *byte,
        Spoiling::Number(at, number) => {
            let at = at.index(end);
            let written = catalog_model::encoding::encode(number);
            bytes.splice(at..=at, written);
        }
        Spoiling::Word(at, number, low_first) => {
            let at = at.index(end);
            let to = end.min(at + 4);
            let word = if *low_first { number.to_le_bytes() } else { number.to_be_bytes() };
            bytes.splice(at..to, word);
        }
    }
}
