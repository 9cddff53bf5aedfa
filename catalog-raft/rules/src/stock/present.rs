//! Copies the present shelves of a range of items, from which a report works back to a past time.

use std::collections::BTreeSet;

use catalog_model::{ItemNumber, protocol::CHUNK, v2::ShelfChange};

use super::books::figures_of;
use crate::{catalogue::Catalogue, items::view::View, warehouse::locations::main};

/// The shelves of consecutive items at one revision.
#[derive(Debug)]
pub struct PresentShelves {
    pub(crate) view: View,
    /// Each item, including withdrawn ones, with its shelves as changes from nothing.
    pub(crate) items: Vec<(ItemNumber, Vec<ShelfChange>)>,
}

impl Catalogue {
    /// The shelves of the first items above `after`. Writes wait for this copy, so it ends after [`CHUNK`] shelves.
    pub fn present_shelves(&self, after: ItemNumber) -> PresentShelves {
        let Self { view, selling, .. } = self;
        let mut items = Vec::new();
        let mut visited = 0;
        for item_number in view.numbers_above(after) {
            let mut codes = BTreeSet::from([main()]);
            codes.extend(view.shelves.of(item_number).iter().map(|shelf| &shelf.location));
            codes.extend(view.shelves.balances(item_number).iter().map(|balance| &balance.location));
            codes.extend(selling.holds.held_elsewhere(item_number).map(|(code, _)| code));
            visited += codes.len();
            let shelves = codes.into_iter().filter_map(|code| {
                let accounts = figures_of(view, selling, item_number, code).accounts;
                let is_used = accounts.shelf != 0 || accounts.committed != 0;
                is_used.then(|| ShelfChange::new(code.clone(), accounts.shelf, accounts.committed))
            });
            items.push((item_number, shelves.collect()));
            if visited >= CHUNK {
                break;
            }
        }
        PresentShelves { view: view.clone(), items }
    }
}
