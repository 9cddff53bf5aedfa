//! Rebuilds the stock from stored rows, at startup and when a snapshot is installed.

use std::io;

use catalog_model::{ItemNumber, Order, OrderId};

use super::Permit;
use crate::{
    catalogue::Catalogue,
    rows::{self, StoredHold, StoredShelves},
    units::Units,
    warehouse::locations,
};

impl Catalogue {
    pub(crate) fn load_hold(&mut self, id: OrderId, hold: StoredHold) {
        self.selling.holds.put(id, hold, Permit(()));
    }

    pub(crate) fn load_shelves(&mut self, item_number: ItemNumber, mut row: StoredShelves) {
        for shelf in &mut row.shelves {
            // Use the shop's copy of the location code, so that all rows share one string.
            if let Ok(location) = locations::find(&self.selling.shop, &shelf.location) {
                shelf.location = location.code.clone();
            }
        }
        self.view.shelves.insert(item_number, row);
    }

    /// Subtracts an order from the quantities of those items whose rows on disk predate the order.
    pub(crate) fn replay_order(&mut self, order: &Order) -> io::Result<()> {
        for line in Units::of_rows(&order.lines).iter() {
            let item_number = line.item_number;
            // Switching tracking rewrites the item's row, so every order that the row lacks was placed under the
            // current tracking setting.
            if !self.view.is_tracked(item_number) {
                continue;
            }
            let misfit = || rows::invalid(format!("order {} exceeds the stock of item {item_number}", order.id));
            let slot = self.view.kept_mut(item_number).ok_or_else(misfit)?;
            let Some(item) = slot.item_mut(Permit(())).filter(|item| item.version < order.version) else { continue };
            item.quantity = item.quantity.checked_sub(line.quantity).ok_or_else(misfit)?;
            item.version = order.version;
            if slot.dirty_since == 0 {
                slot.dirty_since = order.version.revision;
                self.write_back.lacks(order.version.revision, item_number);
            }
        }
        Ok(())
    }
}
