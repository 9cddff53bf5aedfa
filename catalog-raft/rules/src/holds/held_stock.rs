//! Measures how much of the stock is in holds. The ratio counts items instead of units, because one item with a million
//! units would outweigh all others.

use catalog_model::ItemNumber;

use crate::{catalogue::Catalogue, items::view::View};

/// A snapshot of the held units at one revision, which can be measured without locking the catalogue.
#[derive(Debug)]
pub struct HeldStock {
    view: View,
    held: Vec<(ItemNumber, u64)>,
}

/// How much of the stock is held. Only items with tracked stock count, and a kit counts as its parts.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct HeldShare {
    /// The units in holds.
    pub units: u64,
    /// The number of items that have more units held than available.
    pub items: u64,
    /// `items` divided by the number of items that have available or held units.
    pub ratio: f64,
}

impl Catalogue {
    /// A snapshot of the held units, or `None` if there are no live holds.
    pub fn held_stock(&self) -> Option<HeldStock> {
        let holds = &self.selling.holds;
        (holds.live() > 0).then(|| HeldStock { view: self.view(), held: holds.held_items().collect() })
    }
}

impl HeldStock {
    /// Computes how much of the stock is held. Scans all items if any item has more units held than available.
    pub fn measure(self) -> HeldShare {
        let Self { view, held } = self;
        let mut share = HeldShare::default();
        let mut wholly_held = 0;
        for (item_number, units) in held {
            let Some(item) = view.item(item_number).filter(|item| view.is_stocked(item.item_number)) else { continue };
            share.units = share.units.saturating_add(units);
            share.items += u64::from(units > item.quantity);
            wholly_held += usize::from(item.quantity == 0);
        }
        if share.items > 0 {
            let available = view.live().filter(|item| item.quantity > 0 && view.is_stocked(item.item_number)).count();
            share.ratio = share.items as f64 / (available + wholly_held) as f64;
        }
        share
    }
}
