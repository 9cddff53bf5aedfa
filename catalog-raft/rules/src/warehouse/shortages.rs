//! Finds the shelves that have fewer units than orders still have to ship from them.

use std::collections::BTreeMap;

use catalog_model::{
    ItemNumber, Revision,
    v2::{LocationCode, OrderDetails},
};

use crate::{catalogue::Catalogue, items::view::View, selling::Selling};

/// For each shelf that cannot cover its committed units, the number of units missing. This cannot be read from the
/// order rows on disk, so it is passed to order queries.
#[derive(Debug, Clone, Default)]
pub struct Shortages {
    pub(crate) revision: Revision,
    pub(crate) shelves: BTreeMap<ShelfId, ShortShelf>,
}

pub(crate) type ShelfId = (ItemNumber, LocationCode);

#[derive(Debug, Clone, Copy)]
pub(crate) struct ShortShelf {
    pub missing: u64,
    /// Whether all of the shelf's committed units are missing.
    pub is_empty: bool,
}

impl Shortages {
    pub fn is_empty(&self) -> bool {
        self.shelves.is_empty()
    }
}

impl Selling {
    pub fn shortage_at(&self, view: &View, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let stock = self.stock_at(view, item_number, code);
        let on_shelf = view.shelves.remaining(item_number, code).unwrap_or(stock.on_shelf());
        stock.committed.saturating_sub(on_shelf)
    }
}

impl Catalogue {
    /// The shortages of all shelves: how many committed units each shelf lacks.
    pub fn shortages(&self) -> Shortages {
        self.shortages_at(self.view.shelves.maybe_short())
    }

    /// The shortages of only those shelves from which `order` has units left to ship.
    pub fn shortages_of(&self, order: &OrderDetails) -> Shortages {
        let to_ship = order.shipping.iter().flat_map(|shipping| &shipping.to_ship);
        self.shortages_at(to_ship.map(|units| (units.item_number, &units.location)))
    }

    fn shortages_at<'a>(&self, shelves: impl Iterator<Item = (ItemNumber, &'a LocationCode)>) -> Shortages {
        let short = shelves.filter_map(|(item_number, code)| {
            let missing = self.selling.shortage_at(&self.view, item_number, code);
            let is_empty = || missing == self.selling.stock_at(&self.view, item_number, code).committed;
            (missing > 0).then(|| ((item_number, code.clone()), ShortShelf { missing, is_empty: is_empty() }))
        });
        Shortages { revision: self.applied(), shelves: short.collect() }
    }
}
