//! Follows the shelf of an untracked item, whose free units ignore sales and returns.
//!
//! Such a shelf has `free + committed − undeducted + drift` units. Without shipments nothing is recorded, because each
//! sale would have to write a row.

use catalog_model::{ItemNumber, MAX_NUMBER, v2::LocationCode};

use super::figures::set_units;
use crate::{context::Context, level::Feature};

const MAX_DRIFT: i64 = MAX_NUMBER.cast_signed();

impl Context<'_> {
    /// Whether an item is untracked, and the store follows its shelf all the same.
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

    /// The units that have come back to a shelf of an untracked item, and that its holds can count on.
    pub fn regained(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let units = self.view.shelves.untracked_change(item_number, code);
        if self.has(Feature::DriftOfAllShelves) { units.max(0).unsigned_abs() } else { 0 }
    }

    /// Notes that units have come onto a shelf or left it, if their item is untracked. No more leave than the shelf had.
    /// Such orders are allocated whatever the stock, so the rest has left from the other shelves that sell always.
    pub(super) fn move_untracked(&mut self, item_number: ItemNumber, code: &LocationCode, mut change: i64) {
        if change == 0 || !self.has_drift(item_number) {
            return;
        }
        let mut codes = vec![code.clone()];
        if self.has(Feature::DriftOfAllShelves) {
            codes.extend(self.candidates(None).into_iter().cloned());
        }
        for code in &codes {
            let moved = change.max(-self.shelf_balance(item_number, code).max(0));
            self.add_drift(item_number, code, moved);
            change -= moved;
        }
    }

    pub(super) fn add_drift(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        let has_shelf = self.view.item(item_number).is_some() && !self.view.is_kit(item_number);
        if change != 0 && has_shelf && self.has(Feature::Drift) {
            self.change_balance(item_number, code, |one| one.drift = (one.drift + change).clamp(-MAX_DRIFT, MAX_DRIFT));
        }
    }

    /// Forgets what has happened at a location while the item was untracked, because a count or the start of tracking
    /// accounts for it. Returns by how much the free units have fallen behind the shelf.
    pub fn take_drift(&mut self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        let change = self.view.shelves.untracked_change(item_number, code);
        self.add_drift(item_number, code, -self.view.shelves.drift_at(item_number, code));
        if self.view.shelves.undeducted(item_number, code) > 0 {
            self.change_shelves(item_number, |row| set_units(&mut row.undeducted, code, 0));
        }
        change
    }
}
