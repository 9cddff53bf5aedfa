//! Changes of an item's `quantity` that move no units: it is the sum of only some locations, and a kit's is computed.

use catalog_model::{
    Item, ItemNumber,
    v2::{LocationCode, MAIN},
};

use super::{Permit, figures::RowUpdate};
use crate::{context::Context, level::Feature};

impl Context<'_> {
    /// Adds items without units, in ascending order of their numbers, which were never taken.
    pub fn add_empty_items(&mut self, items: impl Iterator<Item = Item>) {
        let items = items.map(|item| Item { quantity: 0, ..item }).collect();
        self.view.add(items, Permit(()));
    }

    /// Adds the free units of a location to an item's quantity, or takes them out of it.
    pub fn pool_location(&mut self, item_number: ItemNumber, code: &LocationCode, is_pooled: bool) {
        let free = self.view.available_at(item_number, code).cast_signed();
        let change = if is_pooled { free } else { -free };
        self.change_quantity(item_number, change, RowUpdate::Now);
        if **code == *MAIN {
            self.change_shelf(item_number, code, -change, 0);
        }
    }

    /// Remembers that a live kit is about to get other parts, so that its earlier sales differ from its later ones.
    pub fn note_other_parts(&mut self, kit: ItemNumber) {
        if self.view.item(kit).is_some() && self.has(Feature::ChangedParts) {
            self.change_shelves(kit, |row| row.had_other_parts = true);
        }
    }

    /// Sets the quantity of a kit, which is 0 just before it ceases to be one.
    pub fn show_kits(&mut self, kit: ItemNumber, quantity: u64) {
        if self.view.item(kit).is_some_and(|item| item.quantity != quantity) {
            debug_assert!(self.view.is_kit(kit), "other items get their quantity from movements");
            self.renew_version(kit);
            self.view.item_mut(kit, Permit(())).expect("it is live").quantity = quantity;
        }
    }
}
