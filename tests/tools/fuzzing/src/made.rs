//! Generates valid values of any type from random bytes. When the bytes run out, all further parts are zero, so that
//! failing inputs shrink to few and short values.

use std::fmt;

use proptest::{collection::vec, prelude::*};
use serde::de::DeserializeOwned;

use crate::generator::{Choices, Path, generate};

/// A strategy for values of `T`.
pub fn made<T: DeserializeOwned + fmt::Debug>() -> impl Strategy<Value = T> {
    vec(any::<u8>(), 0..400).prop_filter_map("the type refuses it", |chance| generate(&mut RandomBytes(&chance)))
}

/// Numbers near the limits of encodings.
const EDGES: [u64; 10] = [1, 0xff, 250, 251, 0xffff, 0x1_0000, u32::MAX as u64, 1 << 53, i64::MAX as u64, u64::MAX];
const LETTERS: [char; 8] = ['a', 'Z', '7', ' ', '"', '\n', 'é', '\u{1f600}'];

struct RandomBytes<'a>(&'a [u8]);

impl RandomBytes<'_> {
    fn byte(&mut self) -> u8 {
        match self.0.split_first() {
            Some((first, rest)) => {
                self.0 = rest;
                *first
            }
            None => 0,
        }
    }

    fn below(&mut self, end: usize) -> usize {
        usize::from(self.byte()) % end.max(1)
    }
}

impl Choices for RandomBytes<'_> {
    fn fills_records(&self) -> bool {
        false
    }

    fn flag(&mut self, _: &Path) -> bool {
        self.below(2) == 1
    }

    fn length(&mut self, _: &Path) -> usize {
        self.below(5)
    }

    fn variant(&mut self, _: &Path, names: &[&str]) -> usize {
        self.below(names.len())
    }

    fn id(&mut self, path: &Path) -> u128 {
        let high = if self.below(2) == 0 { 0 } else { self.number(path) };
        u128::from(high) << 64 | u128::from(self.number(path))
    }

    fn number(&mut self, _: &Path) -> u64 {
        match self.below(4) {
            0 => self.byte().into(),
            1 => EDGES[self.below(EDGES.len())],
            2 => EDGES[self.below(EDGES.len())].wrapping_sub(self.byte().into()),
            _ => (0..8).fold(0, |number, _| number << 8 | u64::from(self.byte())),
        }
    }

    fn text(&mut self, _: &Path) -> String {
        (0..self.below(20)).map(|_| LETTERS[self.below(LETTERS.len())]).collect()
    }
}
