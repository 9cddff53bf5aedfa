//! Owed units (debts): units that are held or committed, but are neither on the shelf nor promised.
//!
//! A request can be refused, but a report of something that has already happened cannot, so the units that such a
//! report lacks become a debt. Each change of a debt is a separate journal entry, after the entry that caused it.

use catalog_model::{
    ItemNumber, Line, OrderId,
    v2::{EntryKind, LocationCode, Outcome, WarehouseFault},
};

use super::{
    Account::{Free, Outside},
    Movement,
    figures::{RowUpdate, changed},
    unsettled::{Debt, Loss},
};
use crate::{context::Context, journal::add_change, level::Feature, warehouse::refusal_of_units};

/// How many units of a write-off can be among the `owed` units of their location.
struct Absent {
    least: u64,
    most: u64,
    owed: u64,
}

impl Context<'_> {
    /// Stores and journals the debts from the movements so far, attributed to `order`. Debts not recorded this way are
    /// recorded without an order when the command ends.
    pub fn record_debts(&mut self, order: Option<OrderId>) {
        for Debt { item_number, code, change } in std::mem::take(&mut self.changes.unsettled.debts) {
            if self.view.is_tracked(item_number) {
                self.change_owed(item_number, &code, change, 0, order);
            } else {
                self.add_drift(item_number, &code, -change);
            }
        }
    }

    /// Uses the units that have become free to pay the debts (owed units) at their locations. This also runs at the end
    /// of each command.
    pub fn pay_owed(&mut self) {
        while let Some((item_number, code)) = self.changes.unsettled.payable.pop() {
            let owed = self.view.shelves.owed_at(item_number, &code);
            let paid = owed.min(self.view.available_at(item_number, &code)).cast_signed();
            self.change_owed(item_number, &code, -paid, -paid, None);
        }
    }

    /// Applies the command's write-offs. Missing units were never on the shelf, so they reduce the owed units. Damaged
    /// units leave the shelf.
    pub(super) fn write_off_losses(&mut self) {
        for loss in std::mem::take(&mut self.changes.unsettled.losses) {
            let absent = self.absent_units_of(&loss);
            let Loss { item_number, code, units, order, .. } = loss;
            if self.view.item(item_number).is_none() {
                self.move_remaining(item_number, &code, -(units - absent).cast_signed());
                continue;
            }
            if self.has(Feature::NoGuesses) && self.is_followed(item_number) {
                self.move_untracked(item_number, &code, -(units - absent).cast_signed());
                continue;
            }
            self.book(item_number, &code, Movement::new(absent, Outside, Free), false);
            self.change_owed(item_number, &code, -absent.cast_signed(), 0, Some(order));
            self.move_untracked(item_number, &code, -units.cast_signed());
        }
    }

    /// The number of units in a write-off that count as never having been on the shelf.
    fn absent_units_of(&mut self, &Loss { item_number, ref code, units, missing, .. }: &Loss) -> u64 {
        let Absent { least, most, .. } = self.absent_range(item_number, code, units, units);
        if missing.is_none() && least < most && self.has(Feature::PresumedMissing) {
            self.changes.noted.presumed_missing.push(Line { item_number, quantity: most - least });
        }
        if missing == Some(false) { least } else { most }
    }

    /// Refuses to write off the committed units `lost` if they could be missing or damaged, and `missing` does not say.
    pub fn check_losses(
        &self,
        item_number: ItemNumber,
        lost: &[(LocationCode, u64)],
        missing: Option<bool>,
    ) -> Result<(), Outcome> {
        for (code, units) in lost.iter().filter(|_| missing.is_none() && self.has(Feature::NoGuesses)) {
            let Absent { least, most, owed } = self.absent_range(item_number, code, *units, 0);
            if least < most {
                let refusal = refusal_of_units(WarehouseFault::LossUnclear, item_number, Some(code), owed);
                return Err(Outcome::WarehouseRefused(refusal));
            }
        }
        Ok(())
    }

    /// `uncommitted` is how many of the lost `units` no longer count as committed. They are added back, because the
    /// figures must be those from before the loss.
    fn absent_range(&self, item_number: ItemNumber, code: &LocationCode, units: u64, uncommitted: u64) -> Absent {
        let (owed, on_shelf) = match self.view.shelves.remaining(item_number, code) {
            Some(remaining) => {
                ((self.claimed_units(item_number, code) + uncommitted).saturating_sub(remaining), remaining)
            }
            // An untracked item owes nothing, but its shelf can be short. Its orders take their units from any shelf.
            None if self.has(Feature::NoGuesses) && self.is_followed(item_number) => {
                let held = self.selling.holds.held_at(item_number, code);
                let claimed = self.claimed_units(item_number, code) + held + uncommitted;
                let here = self.shelf_balance(item_number, code).max(0).unsigned_abs();
                (claimed.saturating_sub(here), self.all_shelves(item_number).max(0).unsigned_abs())
            }
            None => {
                let on_shelf = self.shelf_balance(item_number, code) + uncommitted.cast_signed();
                (self.view.shelves.owed_at(item_number, code), on_shelf.max(0).unsigned_abs())
            }
        };
        let most = units.min(owed);
        Absent { least: (units - units.min(on_shelf)).min(most), most, owed }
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
