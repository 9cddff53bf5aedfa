//! Keeps the shelf of an item right across a time without tracking, in which sales and returns leave its free units alone.
//!
//! Meanwhile the shelf has `free + committed - undeducted + drift` units. Without shipments nothing is recorded, because each sale
//! would have to write a row.

use catalog_model::{
    ItemNumber, MAX_NUMBER,
    v2::{EntryKind, Location, LocationCode},
};

use super::locations::locations_of;
use crate::{context::Context, items::stock::Cause, level::Level, rows::Balance};

const MAX_DRIFT: i64 = MAX_NUMBER.cast_signed();

impl Context<'_> {
    pub fn add_drift(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        let has_shelf = self.view.item(item_number).is_some() && !self.view.is_kit(item_number);
        if change != 0 && self.changes.level >= Level::Nine && has_shelf {
            self.change_balance(item_number, code, |one| one.drift = (one.drift + change).clamp(-MAX_DRIFT, MAX_DRIFT));
        }
    }

    /// Notes that units have come onto a shelf or left it, if their item is untracked. No more leave than the shelf had.
    pub fn move_untracked(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        if self.view.is_tracked(item_number)
            || !self.selling.shop.shipments
            || !self.view.requires_shipping(item_number)
        {
            return;
        }
        let (stock, shelves) = (self.selling.stock_at(self.view, item_number, code), &self.view.shelves);
        let known = (stock.available + stock.committed).saturating_sub(shelves.undeducted(item_number, code));
        let on_shelf = known.saturating_add_signed(shelves.drift_at(item_number, code));
        self.add_drift(item_number, code, change.max(-on_shelf.cast_signed()));
    }

    /// Forgets what has happened at a location while the item was untracked. Returns what that adds to its free units.
    pub fn take_drift(&mut self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        let drift = self.view.shelves.drift_at(item_number, code);
        self.add_drift(item_number, code, -drift);
        drift - self.take_undeducted(item_number, code).cast_signed()
    }

    /// Brings the free units in line with the shelf as far as they go. From level 9 on, the rest is owed.
    pub fn start_tracking(&mut self, item_number: ItemNumber) {
        let mut codes =
            Vec::from_iter(locations_of(&self.selling.shop).iter().map(|Location { code, .. }| code.clone()));
        codes.sort_unstable();
        let (mut changes, mut debts) = (Vec::new(), Vec::new());
        for code in codes {
            let room = MAX_NUMBER.saturating_sub(self.most_on_hand(item_number)).cast_signed();
            let (wanted, stock) =
                (self.take_drift(item_number, &code).min(room), self.selling.stock_at(self.view, item_number, &code));
            let change = wanted.max(-stock.available.cast_signed());
            if change != 0 {
                changes.push((code.clone(), self.move_stock_at(item_number, &code, change, Cause::Tracking)));
            }
            debts.push((code, (change - wanted).min((stock.committed + stock.held).cast_signed())));
        }
        self.journal_stock_at(EntryKind::Count, item_number, &changes);
        if self.changes.level >= Level::Nine {
            debts.iter().for_each(|(code, units)| self.add_owed(item_number, code, *units, None));
        }
    }

    /// An untracked item never runs out, so it owes nothing until it is tracked again.
    pub fn suspend_debts(&mut self, item_number: ItemNumber) {
        for Balance { location, owed, .. } in self.view.shelves.balances(item_number).to_vec() {
            self.add_owed(item_number, &location, -owed.cast_signed(), None);
            self.add_drift(item_number, &location, -owed.cast_signed());
        }
    }
}
