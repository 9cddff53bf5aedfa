//! Owed units: those that are held or committed, and are neither on the shelf nor promised.
//!
//! A request can be refused, but a fact cannot, so the units that a fact lacks become a debt. Each change of a debt is an
//! entry of its own in the journal, behind the entry that has caused it.

use catalog_model::{
    ItemNumber, OrderId,
    v2::{EntryKind, LocationCode},
};

use super::figures::{RowUpdate, changed};
use crate::{context::Context, journal::add_change};

/// A change of the owed units that is not recorded yet.
pub(super) struct Debt {
    pub item_number: ItemNumber,
    pub code: LocationCode,
    pub change: i64,
}

/// Units that an order has given up, and that are not written off yet.
pub(super) struct Loss {
    pub item_number: ItemNumber,
    pub code: LocationCode,
    pub units: u64,
    pub order: OrderId,
}

impl Context<'_> {
    /// Records the debts of the movements so far. The end of the command does that too, but without an order.
    pub fn record_debts(&mut self, order: Option<OrderId>) {
        for Debt { item_number, code, change } in std::mem::take(&mut self.changes.unsettled.debts) {
            if self.view.is_tracked(item_number) {
                self.change_owed(item_number, &code, change, 0, order);
            } else {
                self.add_drift(item_number, &code, -change);
            }
        }
    }

    /// Gives the units that have become free to the debts of their locations. The end of the command does that too.
    pub fn pay_owed(&mut self) {
        while let Some((item_number, code)) = self.changes.unsettled.payable.pop() {
            let owed = self.view.shelves.owed_at(item_number, &code);
            let paid = owed.min(self.view.available_at(item_number, &code)).cast_signed();
            self.change_owed(item_number, &code, -paid, -paid, None);
        }
    }

    /// Lost units that were owed have never been on the shelf, so they end the debt instead of leaving the shelf.
    pub(super) fn write_off_losses(&mut self) {
        for Loss { item_number, code, units, order } in std::mem::take(&mut self.changes.unsettled.losses) {
            let absent = units.min(self.view.shelves.owed_at(item_number, &code));
            self.change_owed(item_number, &code, -absent.cast_signed(), 0, Some(order));
            self.move_untracked(item_number, &code, -units.cast_signed());
        }
    }

    pub(super) fn change_owed(
        &mut self,
        item_number: ItemNumber,
        code: &LocationCode,
        owed: i64,
        free: i64,
        order: Option<OrderId>,
    ) {
        if owed == 0 {
            return;
        }
        self.change_balance(item_number, code, |balance| balance.owed = changed(balance.owed, owed));
        self.change_free(item_number, code, free, RowUpdate::Now);
        let mut line = self.journal_line(item_number);
        line.quantity = owed.unsigned_abs();
        line.owed_change = owed;
        add_change(&mut line, code, free);
        self.journal(EntryKind::Owed, order, vec![line]);
    }
}
