//! Builds the search index of a restored catalogue in the background, while the catalogue goes on changing.

use std::collections::BTreeSet;

use catalog_model::ItemNumber;
use imbl::Vector;

use crate::{
    items::index_state::IndexState,
    items::view::View,
    search::{Index, Lookup},
};

/// A search index built from a snapshot of the items. It can catch up with later snapshots of the same catalogue.
#[derive(Debug)]
pub struct IndexBuilder {
    index: Index,
    view: View,
}

impl IndexBuilder {
    /// Builds the index of all items of `view`, which may take seconds. `None` if the view has an index already.
    pub fn of(view: View) -> Option<Self> {
        view.index.changed()?;
        Some(Self { index: Index::of(view.live(), &view.profiles), view })
    }

    /// The number of item changes in `later` that this index has not applied yet. One item may be counted several
    /// times.
    pub fn lacks(&self, later: &View) -> usize {
        later.index.changed().map_or(0, |changed| changed.len() - self.seen())
    }

    /// Catches up with a later view of the same catalogue. Does nothing if that view has an index.
    pub fn follow(&mut self, later: View) {
        let Some(changed) = later.index.changed() else { return };
        let changed: BTreeSet<ItemNumber> = changed.skip(self.seen()).into_iter().collect();
        let mut added = Vec::new();
        for number in changed {
            match (self.view.described(number), later.described(number)) {
                (Some(before), Some(now)) => self.index.change(before, now),
                (Some(before), None) => self.index.remove(before),
                (None, Some(now)) => added.push(now.item.clone()),
                (None, None) => {}
            }
        }
        self.index.add(&mut added, &later.profiles);
        self.view = later;
    }

    /// Moves the index into `view` after catching up with it. Does nothing if the view has an index.
    pub(crate) fn install(&mut self, view: &mut View) {
        if view.index.changed().is_some() {
            self.follow(view.clone());
            view.index = IndexState::Ready(std::mem::take(&mut self.index));
        }
    }

    fn seen(&self) -> usize {
        self.view.index.changed().map_or(0, Vector::len)
    }
}
