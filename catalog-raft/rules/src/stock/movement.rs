//! How a movement changes the figures of an item at one location.

use catalog_model::{
    ItemNumber,
    v2::{JournalLine, LocationCode},
};

use super::{
    Cause, Movement,
    figures::RowUpdate,
    unsettled::{Debt, Loss},
};
use crate::{context::Context, journal::add_change, level::Feature};

impl Context<'_> {
    /// Moves units of the journal line's item at a location, and adds the changes to `line`. The caller must write the
    /// line to the journal.
    pub fn move_units(&mut self, line: &mut JournalLine, code: &LocationCode, cause: Cause, movement: Movement) {
        if let Some(change) = self.apply(line.item_number, code, cause, movement) {
            add_change(line, code, change);
        }
        line.promised_change += movement.promised;
        if self.has(Feature::CommittedInJournal) {
            line.committed_change += movement.committed;
        }
    }

    /// Moves the units of a new order. No journal line is needed, because the order serves as its own journal entry.
    pub fn move_sold_units(&mut self, item_number: ItemNumber, code: &LocationCode, movement: Movement) {
        self.apply(item_number, code, Cause::Sale, movement);
    }

    /// Applies a movement to an item's stock at a location. Returns the change in free units, or `None` if the movement
    /// does not affect them.
    pub(super) fn apply(
        &mut self,
        item_number: ItemNumber,
        code: &LocationCode,
        cause: Cause,
        movement: Movement,
    ) -> Option<i64> {
        let is_sale = cause == Cause::Sale;
        let is_tracked = self.view.is_tracked(item_number);
        let is_live = self.view.item(item_number).is_some();
        // Skip the bookkeeping check for ordinary sales. They are most of the store's work, and have no journal line
        // that could be wrong.
        if !(is_sale && is_tracked && is_live) {
            self.observe(item_number, code);
        }
        self.book(item_number, code, movement, is_sale);
        if movement.committed != 0 {
            self.change_committed(item_number, code, movement.committed);
        }
        if movement.promised != 0 {
            self.change_promised(item_number, code, movement.promised);
        }
        if let Cause::Loss { order, missing } = cause {
            let units = movement.shelf.unsigned_abs();
            self.changes.unsettled.losses.push(Loss { item_number, code: code.clone(), units, order, missing });
            return None;
        }
        if cause.is_trade() && !is_tracked {
            self.move_untracked(item_number, code, movement.shelf);
            return None;
        }
        if !is_live {
            self.move_remaining(item_number, code, movement.shelf);
            return None;
        }
        if self.view.is_kit(item_number) {
            return None;
        }
        let free = self.share_of_free(item_number, code, cause, movement.net());
        if free != movement.net() {
            self.changes.unsettled.debts.push(Debt { item_number, code: code.clone(), change: free - movement.net() });
        }
        if free == 0 && movement.promised == 0 {
            return None;
        }
        let update = if is_sale { RowUpdate::Later } else { RowUpdate::Now };
        self.change_free(item_number, code, free, update);
        Some(free)
    }

    /// The part of the net change `net` that applies to the free units. The rest changes the owed units.
    fn share_of_free(&self, item_number: ItemNumber, code: &LocationCode, cause: Cause, net: i64) -> i64 {
        let all_free = || -self.view.available_at(item_number, code).cast_signed();
        match cause {
            Cause::Sale | Cause::Fulfilment | Cause::Loss { .. } | Cause::Delivery => net,
            Cause::Channel | Cause::CountedShipment | Cause::Count => net.max(all_free()),
            Cause::ShelfCount => (net - self.view.shelves.owed_at(item_number, code).cast_signed()).max(all_free()),
            Cause::BrokenPromise { unsold } => net.max(-unsold.cast_signed()),
        }
    }
}
