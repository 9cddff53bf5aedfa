//! The search index of a view or, while the index is being built, the changes that it must catch up with.
//!
//! After a restart the catalogue serves requests before its index is ready: for ten million items, building the index
//! takes longer than the rest of the startup.

use catalog_model::{Item, ItemNumber};
use imbl::Vector;

use crate::{
    items::profiles::Profiles,
    search::{Described, Index},
};

#[derive(Debug, Clone)]
pub(crate) enum IndexState {
    /// The index of all items.
    Ready(Index),
    /// The index is still being built. Holds the numbers of the items that were added, withdrawn or changed (other than
    /// by sales) in the meantime, in the order of the changes.
    Building(Vector<ItemNumber>),
}

impl Default for IndexState {
    fn default() -> Self {
        Self::Ready(Index::default())
    }
}

impl IndexState {
    /// The initial state of an index that is still to be built.
    pub fn building() -> Self {
        Self::Building(Vector::new())
    }

    /// The index, if it is ready.
    pub fn ready(&self) -> Option<&Index> {
        match self {
            Self::Ready(index) => Some(index),
            Self::Building(_) => None,
        }
    }

    /// The items changed while the index is being built, or `None` if the index is ready.
    pub fn changed(&self) -> Option<&Vector<ItemNumber>> {
        match self {
            Self::Ready(_) => None,
            Self::Building(changed) => Some(changed),
        }
    }

    pub fn add(&mut self, items: &mut [Item], profiles: &Profiles) {
        match self {
            Self::Ready(index) => index.add(items, profiles),
            Self::Building(changed) => changed.extend(items.iter().map(|item| item.item_number)),
        }
    }

    pub fn change(&mut self, before: Described<'_>, now: Described<'_>) {
        match self {
            Self::Ready(index) => index.change(before, now),
            Self::Building(changed) => changed.push_back(now.item.item_number),
        }
    }

    pub fn remove(&mut self, described: Described<'_>) {
        match self {
            Self::Ready(index) => index.remove(described),
            Self::Building(changed) => changed.push_back(described.item.item_number),
        }
    }
}
