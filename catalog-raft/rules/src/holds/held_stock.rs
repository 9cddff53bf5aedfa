//! How much of the stock is held. The share counts items, because one item with a million units would hide all others.

use catalog_model::ItemNumber;

use crate::{catalogue::Catalogue, items::view::View};

/// The held units at one revision, to measure without a lock.
#[derive(Debug)]
pub struct HeldStock {
    view: View,
    held: Vec<(ItemNumber, u64)>,
}

/// Figures of the tracked items. A kit counts as its parts.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct HeldShare {
    /// The units in holds.
    pub units: u64,
    /// The items with more units held than available.
    pub items: u64,
    /// Their share of the items that have available or held units.
    pub ratio: f64,
}

impl Catalogue {
    /// `None` if nothing is held.
    pub fn held_stock(&self) -> Option<HeldStock> {
        let holds = &self.selling.holds;
        (holds.live() > 0).then(|| HeldStock { view: self.view(), held: holds.held_items().collect() })
    }
}

impl HeldStock {
    /// Reads all items, if any is mostly held.
    pub fn measure(self) -> HeldShare {
        let Self { view, held } = self;
        let mut share = HeldShare::default();
        let mut wholly_held = 0;
        for (item_number, units) in held {
            let Some(item) = view.item(item_number).filter(|_| view.is_stocked(item_number)) else { continue };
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
