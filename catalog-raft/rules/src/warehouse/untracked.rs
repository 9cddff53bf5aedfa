//! Keeps the shelf of an item right across a time without tracking, in which sales and returns leave its free units alone.
//!
//! Meanwhile the shelf has `free + committed - undeducted + drift` units. Without shipments nothing is recorded, because each sale
//! would have to write a row.

use catalog_model::{
    ItemNumber, MAX_NUMBER,
    v2::{EntryKind, Location, LocationCode},
};

use super::locations::{locations_of, main};
use crate::{context::Context, items::stock::Cause, level::Feature, rows::Balance};

const MAX_DRIFT: i64 = MAX_NUMBER.cast_signed();

impl Context<'_> {
    pub fn add_drift(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        let has_shelf = self.view.item(item_number).is_some() && !self.view.is_kit(item_number);
        if change != 0 && self.has(Feature::Drift) && has_shelf {
            self.change_balance(item_number, code, |one| one.drift = (one.drift + change).clamp(-MAX_DRIFT, MAX_DRIFT));
        }
    }

    /// Whether an item is untracked, and what comes and goes is noted all the same.
    pub fn has_drift(&self, item_number: ItemNumber) -> bool {
        !self.view.is_tracked(item_number) && self.selling.shop.shipments && self.view.requires_shipping(item_number)
    }

    /// The units on a shelf, tracked or not. It is negative if more have left than the store knew of.
    pub fn shelf_balance(&self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        let stock = self.selling.stock_at(self.view, item_number, code);
        let shelves = &self.view.shelves;
        let known =
            (stock.available + stock.held + stock.committed).saturating_sub(shelves.undeducted(item_number, code));
        known.cast_signed() + shelves.drift_at(item_number, code) - (stock.owed + stock.promised).cast_signed()
    }

    /// Notes that units have come onto a shelf or left it, if their item is untracked. No more leave than the shelf had.
    /// Such orders are allocated whatever the stock, so from level 10 on, the rest has left from the other shelves that
    /// sell always.
    pub fn move_untracked(&mut self, item_number: ItemNumber, code: &LocationCode, mut change: i64) {
        if !self.has_drift(item_number) {
            return;
        }
        let others = self.candidates(None).into_iter().filter(|_| self.has(Feature::DriftOfAllShelves));
        let codes: Vec<_> = std::iter::once(code).chain(others).cloned().collect();
        for code in &codes {
            let moved = change.max(-self.shelf_balance(item_number, code).max(0));
            self.add_drift(item_number, code, moved);
            change -= moved;
        }
    }

    /// Forgets what has happened at a location while the item was untracked. Returns what that adds to its free units.
    pub fn take_drift(&mut self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        let drift = self.view.shelves.drift_at(item_number, code);
        self.add_drift(item_number, code, -drift);
        drift - self.take_undeducted(item_number, code).cast_signed()
    }

    /// The units that have come back to a shelf of an untracked item, and that holds can count on from level 10 on.
    pub fn regained(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let shelves = &self.view.shelves;
        let units = shelves.drift_at(item_number, code) - shelves.undeducted(item_number, code).cast_signed();
        if self.has(Feature::DriftOfAllShelves) { units.max(0).unsigned_abs() } else { 0 }
    }

    /// Brings the free units in line with the shelf as far as they go, and takes the held ones out of them. From
    /// level 9 on, the rest is owed.
    pub fn start_tracking(&mut self, item_number: ItemNumber) {
        let mut codes =
            Vec::from_iter(locations_of(&self.selling.shop).iter().map(|Location { code, .. }| code.clone()));
        codes.sort_unstable();
        let owes_shipped = self.has(Feature::DriftOfAllShelves);
        for Balance { location, .. } in self.view.shelves.balances(item_number).to_vec() {
            if owes_shipped && !codes.contains(&location) {
                // A removed location has no units, but what it lacks was taken from the others' figures.
                let drift = self.take_drift(item_number, &location);
                self.add_drift(item_number, main(), drift.min(0));
            }
        }
        let held_of_regained: Vec<_> = codes.iter().map(|code| self.deduct_held(item_number, code)).collect();
        let mut changes = Vec::new();
        let mut debts = Vec::new();
        for (code, held) in codes.into_iter().zip(held_of_regained) {
            let room = MAX_NUMBER.saturating_sub(self.most_on_hand(item_number)).cast_signed();
            let wanted = (self.take_drift(item_number, &code) - held).min(room);
            let stock = self.selling.stock_at(self.view, item_number, &code);
            let change = wanted.max(-stock.available.cast_signed());
            if change != 0 || held != 0 {
                changes.push((code.clone(), held + self.move_stock_at(item_number, &code, change, Cause::Tracking)));
            }
            let most = if owes_shipped { MAX_NUMBER } else { stock.committed + stock.held };
            debts.push((code, (change - wanted).min(most.cast_signed())));
        }
        self.journal_stock_at(EntryKind::Count, item_number, &changes);
        if self.has(Feature::Debts) {
            debts.iter().for_each(|(code, units)| self.add_owed(item_number, code, *units, None));
        }
    }

    /// Takes the held units out of the free ones, and returns how many more are held.
    fn deduct_held(&mut self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        let held = self.selling.holds.held_at(item_number, code).cast_signed();
        let free = self.view.available_at(item_number, code).cast_signed();
        held + self.move_stock_at(item_number, code, -held.min(free), Cause::Tracking)
    }

    /// An untracked item never runs out, so it owes nothing until it is tracked again.
    pub fn suspend_debts(&mut self, item_number: ItemNumber) {
        for Balance { location, owed, .. } in self.view.shelves.balances(item_number).to_vec() {
            self.add_owed(item_number, &location, -owed.cast_signed(), None);
            self.add_drift(item_number, &location, -owed.cast_signed());
        }
    }
}
