//! When each item, topic and SKU was last invalidated.

use std::hash::BuildHasher;

use catalog_model::{ItemNumber, Revision};
use foldhash::fast::FixedState;

#[derive(Debug, Clone, Copy, Hash)]
pub(super) enum Tag<'a> {
    Item(ItemNumber),
    Topic(&'a str),
    Sku(&'a str),
    Stock(ItemNumber),
}

/// For each tag, at least the revision of its last change. The table has no keys, so it is small enough for the
/// processor's cache.
#[derive(Debug)]
pub(super) struct Tombstones(Box<[Revision]>);

impl Tombstones {
    pub fn new(count: usize) -> Self {
        Self(vec![0; count.next_power_of_two()].into())
    }

    /// Notes a change of `tag` at `revision`.
    pub fn note(&mut self, tag: Tag, revision: Revision) {
        let noted = &mut self.0[self.index(tag)];
        *noted = revision.max(*noted);
    }

    pub fn of(&self, tag: Tag) -> Revision {
        self.0[self.index(tag)]
    }

    fn index(&self, tag: Tag) -> usize {
        // A fixed hasher, because a simulation must be repeatable.
        FixedState::default().hash_one(tag) as usize & (self.0.len() - 1)
    }
}
