//! Records the revision at which each item, topic and SKU was last invalidated.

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

/// For each tag (an item, a topic or a SKU), an upper bound for the revision of its last change. Tags are hashed to
/// slots and not stored, so the table fits into the CPU cache. Tags that collide share the higher revision.
#[derive(Debug)]
pub(super) struct Tombstones(Box<[Revision]>);

impl Tombstones {
    pub fn new(count: usize) -> Self {
        Self(vec![0; count.next_power_of_two()].into())
    }

    /// Records that `tag` changed at `revision`.
    pub fn note(&mut self, tag: Tag, revision: Revision) {
        let noted = &mut self.0[self.index(tag)];
        *noted = revision.max(*noted);
    }

    pub fn of(&self, tag: Tag) -> Revision {
        self.0[self.index(tag)]
    }

    fn index(&self, tag: Tag) -> usize {
        // Use a fixed hash seed, so that simulation runs are repeatable.
        FixedState::default().hash_one(tag) as usize & (self.0.len() - 1)
    }
}
