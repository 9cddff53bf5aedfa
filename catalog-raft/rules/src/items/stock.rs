//! The one place where the stock of an item changes.

use catalog_model::{ItemNumber, Stock, v2::Outcome};

use crate::{context::Context, items::view::View, level::Feature, selling::Selling};

/// Why the available units of an item change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    Sale,
    /// A hold takes units, or gives them back. They stay on hand.
    Hold,
    /// Units of an order come back.
    Return,
    /// All that is left of an order comes back.
    Cancellation,
    /// The shop adds or removes units.
    Adjustment,
    Count,
    /// Tracking is switched on or off, so held units leave or rejoin the quantity.
    Tracking,
}

impl Cause {
    /// Whether it leaves an untracked item alone.
    pub fn is_selling(self) -> bool {
        matches!(self, Self::Sale | Self::Hold | Self::Return | Self::Cancellation)
    }
}

impl Context<'_> {
    /// Adds `change` to the quantity. The caller has checked that the result is in range. A withdrawn item has no stock.
    /// Returns the change that was made. Unless it is a sale or a hold, the caller adds it to the journal.
    pub fn move_stock(&mut self, item_number: ItemNumber, change: i64, cause: Cause) -> i64 {
        if cause.is_selling() && !self.view.is_tracked(item_number) {
            return 0;
        }
        self.ensure_opening(item_number);
        let Some(item) = self.view.item_mut(item_number) else { return 0 };
        match cause {
            // A start replays sales from the ledger, so the item's row can be written later.
            Cause::Sale => self.changes.sells(item),
            Cause::Hold | Cause::Return | Cause::Cancellation | Cause::Adjustment | Cause::Count | Cause::Tracking => {
                self.changes.note_change(item)
            }
        }
        item.quantity = item.quantity.checked_add_signed(change).expect("the rule has checked the stock");
        item.version = self.changes.version;
        change
    }

    /// Gives a live item the version of the present change, which writes its row and tells watchers.
    pub fn renew_version(&mut self, item_number: ItemNumber) {
        if let Some(item) = self.view.item_mut(item_number) {
            self.changes.note_change(item);
            item.version = self.changes.version;
        }
    }

    /// The refusal of a line for which only `left` units can be had.
    pub fn out_of_stock(&self, item_number: ItemNumber, wanted: u64, left: u64) -> Outcome {
        let held = if self.has(Feature::HoldsInOutcomes) { self.selling.held_in_pool(item_number) } else { 0 };
        Outcome::OutOfStock { item_number, wanted, left, held, waiting: self.selling.waiting.count(item_number) }
    }

    /// The free units of an item if all its holds ended.
    pub fn most_on_hand(&self, item_number: ItemNumber) -> u64 {
        let quantity = self.view.item(item_number).map_or(0, |item| item.quantity);
        quantity + self.view.shelves.set_aside(item_number) + self.selling.holds.held(item_number)
    }
}

/// The stock of a live item.
pub(crate) fn stock_of(view: &View, selling: &Selling, item_number: ItemNumber) -> Option<Stock> {
    let available = view.item(item_number)?.quantity;
    let held = if view.is_tracked(item_number) { selling.holds.held(item_number) } else { 0 };
    Some(Stock { available, held, per_customer: selling.limit(item_number) })
}
