//! Copies the present shelves of a range of items, from which a report works back to a past time.

use std::collections::BTreeSet;

use catalog_model::{ItemNumber, protocol::CHUNK, v2::ShelfChange};

use super::books::figures_of;
use crate::{catalogue::Catalogue, items::view::View, warehouse::locations::codes_of};

/// The shelves of consecutive items at one revision.
#[derive(Debug)]
pub struct PresentShelves {
    pub(crate) view: View,
    /// Each item, including withdrawn ones, with its shelves as changes from nothing.
    pub(crate) items: Vec<(ItemNumber, Vec<ShelfChange>)>,
}

impl Catalogue {
    /// The shelves of the first [`CHUNK`] items above `after`.
    pub fn present_shelves(&self, after: ItemNumber) -> PresentShelves {
        let Self { view, selling, .. } = self;
        let codes = codes_of(&selling.shop);
        let shelves_of = |item_number| {
            // A removed location can still have a drift.
            let with_balance = view.shelves.balances(item_number).iter().map(|balance| &balance.location);
            let shelves = BTreeSet::from_iter(codes.iter().chain(with_balance)).into_iter().filter_map(|code| {
                let accounts = figures_of(view, selling, item_number, code).accounts;
                let is_used = accounts.shelf != 0 || accounts.committed != 0;
                is_used.then(|| ShelfChange::new(code.clone(), accounts.shelf, accounts.committed))
            });
            (item_number, shelves.collect())
        };
        PresentShelves { view: view.clone(), items: view.numbers_above(after).take(CHUNK).map(shelves_of).collect() }
    }
}
