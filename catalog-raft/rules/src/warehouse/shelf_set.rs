//! The stored shelves of all items, in memory.

use std::collections::BTreeMap;

use catalog_model::{ItemNumber, v2::Shop};

use super::locations;
use crate::rows::{Shelf, StoredShelves};

/// The rows of [`Table::Shelves`](crate::rows::Table::Shelves). That of a withdrawn item stays until its committed units are gone.
#[derive(Debug, Default)]
pub(crate) struct Shelves(pub(super) BTreeMap<ItemNumber, StoredShelves>);

impl Shelves {
    pub fn of(&self, item_number: ItemNumber) -> &[Shelf] {
        self.0.get(&item_number).map_or(&[], |row| &row.shelves)
    }

    /// Adds a stored row. Its codes share their memory with those of `shop`.
    pub fn load(&mut self, item_number: ItemNumber, mut row: StoredShelves, shop: &Shop) {
        for shelf in &mut row.shelves {
            if let Ok(location) = locations::find(shop, &shelf.location) {
                shelf.location = location.code.clone();
            }
        }
        self.0.insert(item_number, row);
    }

    /// Whether any free or committed unit is at a location. Only rare edits need this scan.
    pub fn uses(&self, code: &str) -> bool {
        self.all().any(|shelf| *shelf.location == *code)
    }

    /// The committed units of all items.
    pub fn all_committed(&self) -> u64 {
        self.all().map(|shelf| shelf.committed).fold(0, u64::saturating_add)
    }

    pub fn committed(&self, item_number: ItemNumber) -> u64 {
        self.of(item_number).iter().map(|shelf| shelf.committed).sum()
    }

    fn all(&self) -> impl Iterator<Item = &Shelf> {
        self.0.values().flat_map(|row| &row.shelves)
    }
}
