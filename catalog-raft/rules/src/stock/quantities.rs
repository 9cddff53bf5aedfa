//! Changes to an item's `quantity` that move no units. The quantity sums only some locations, and a kit's quantity is
//! computed.

use catalog_model::{
    Item, ItemNumber,
    v2::{LocationCode, MAIN},
};

use super::{Permit, figures::RowUpdate};
use crate::{context::Context, level::Feature};

impl Context<'_> {
    /// Adds new items with a quantity of 0. Their numbers must be ascending and never used before.
    pub fn add_empty_items(&mut self, items: impl Iterator<Item = Item>) {
        let items = items.map(|item| Item { quantity: 0, ..item }).collect();
        self.view.add(items, Permit(()));
    }

    /// Adds a location's free units to an item's quantity if `is_pooled`, and otherwise removes them from the quantity.
    pub fn pool_location(&mut self, item_number: ItemNumber, code: &LocationCode, is_pooled: bool) {
        let free = self.view.available_at(item_number, code).cast_signed();
        let change = if is_pooled { free } else { -free };
        self.change_quantity(item_number, change, RowUpdate::Now);
        if **code == *MAIN {
            self.change_shelf(item_number, code, -change, 0);
        }
    }

    /// Records that a live kit's parts are about to change, so that its earlier sales had different parts than later
    /// sales.
    pub fn note_other_parts(&mut self, kit: ItemNumber) {
        if self.view.item(kit).is_some() && self.has(Feature::ChangedParts) {
            self.change_shelves(kit, |row| row.had_other_parts = true);
        }
    }

    /// Stores the quantity that a kit's parts allow. Pass 0 just before the item stops being a kit.
    pub fn set_kit_quantity(&mut self, kit: ItemNumber, quantity: u64) {
        if self.view.item(kit).is_some_and(|item| item.quantity != quantity) {
            debug_assert!(self.view.is_kit(kit), "other items get their quantity from movements");
            self.renew_version(kit);
            self.view.item_mut(kit, Permit(())).expect("it is live").quantity = quantity;
        }
    }
}
