//! Keeps count of the shelf of an untracked item, whose free units ignore sales and returns.
//!
//! Such a shelf has `free + committed − undeducted + drift` units. In a shop without shipments nothing is recorded,
//! because each sale would have to write a row. A shelf also never falls below 0, because an item such as postage must
//! never be owed. In both cases the count becomes unreliable, and tracking the item again needs a stock count.

use catalog_model::{
    ItemNumber, MAX_NUMBER,
    v2::{Allocation, LocationCode},
};

use super::figures::set_units;
use crate::{
    catalogue::Catalogue,
    context::Context,
    items::view::View,
    level::Feature,
    selling::Selling,
    warehouse::locations::{locations_of, main, or_main_if_gone},
};

const MAX_DRIFT: i64 = MAX_NUMBER.cast_signed();

/// The units on an item's shelf, whether the item is tracked or not. Negative if more units have left than were on
/// record.
pub(super) fn shelf_balance(view: &View, selling: &Selling, item_number: ItemNumber, code: &LocationCode) -> i64 {
    let stock = selling.stock_at(view, item_number, code);
    let shelves = &view.shelves;
    let known = (stock.available + stock.held + stock.committed).saturating_sub(shelves.undeducted(item_number, code));
    known.cast_signed() + shelves.drift_at(item_number, code) - (stock.owed + stock.promised).cast_signed()
}

impl Context<'_> {
    /// Whether the item is untracked, but the store still keeps count of its shelves.
    pub fn has_drift(&self, item_number: ItemNumber) -> bool {
        !self.view.is_tracked(item_number)
            && self.selling.shop.shipments
            && (self.has(Feature::AllUntrackedFollowed) || self.view.requires_shipping(item_number))
    }

    /// Records that an item's shelf counts are correct at the moment when it becomes untracked.
    pub(super) fn begin_following(&mut self, item_number: ItemNumber) {
        if self.selling.shop.shipments && self.has(Feature::AllUntrackedFollowed) {
            let version = self.changes.version;
            self.change_shelves(item_number, |row| row.followed_since = Some(version));
        }
    }

    /// Whether the item is untracked, and the store has counted every movement of its units since it was tracked.
    pub fn is_followed(&self, item_number: ItemNumber) -> bool {
        let Some(since) = self.view.shelves.row(item_number).and_then(|row| row.followed_since) else { return false };
        self.selling.shop.shipments && self.selling.shipments_since.is_none_or(|switched_on| switched_on < since)
    }

    /// Stops keeping count of an untracked item's shelves. Returns whether every movement was counted until now.
    pub(super) fn end_following(&mut self, item_number: ItemNumber) -> bool {
        let was_followed = self.is_followed(item_number);
        if self.view.shelves.row(item_number).is_some_and(|row| row.followed_since.is_some()) {
            self.change_shelves(item_number, |row| row.followed_since = None);
        }
        was_followed
    }

    /// The units on all shelves of an item.
    pub fn all_shelves(&self, item_number: ItemNumber) -> i64 {
        locations_of(&self.selling.shop).iter().map(|location| self.shelf_balance(item_number, &location.code)).sum()
    }

    /// See [`shelf_balance`].
    pub fn shelf_balance(&self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        shelf_balance(self.view, self.selling, item_number, code)
    }

    /// The units that were returned to an untracked item's shelf, and that can cover its holds when tracking starts.
    pub fn regained(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let units = self.view.shelves.untracked_change(item_number, code);
        if self.has(Feature::DriftOfAllShelves) { units.max(0).unsigned_abs() } else { 0 }
    }

    /// Records that units of an untracked item arrived on a shelf or left it. A shelf never goes below 0. Orders for
    /// untracked items are allocated regardless of stock, so any excess is taken from the other shelves that always
    /// sell.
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
        if change < 0 {
            self.end_following(item_number);
        }
    }

    pub(super) fn add_drift(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        let has_shelf = self.view.item(item_number).is_some() && !self.view.is_kit(item_number);
        if change != 0 && has_shelf && self.has(Feature::Drift) {
            self.observe(item_number, code);
            self.change_balance(item_number, code, |one| one.drift = (one.drift + change).clamp(-MAX_DRIFT, MAX_DRIFT));
        }
    }

    /// Resets the changes recorded at a location while the item was untracked, because a count or the start of tracking
    /// now accounts for them. Returns the correction by which the free units differ from the shelf.
    pub fn take_drift(&mut self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        self.observe(item_number, code);
        let change = self.view.shelves.untracked_change(item_number, code);
        self.add_drift(item_number, code, -self.view.shelves.drift_at(item_number, code));
        if self.view.shelves.undeducted(item_number, code) > 0 {
            self.change_shelves(item_number, |row| set_units(&mut row.undeducted, code, 0));
        }
        change
    }
}

impl Catalogue {
    /// See [`WarehouseStock::unsold`](catalog_model::v2::WarehouseStock::unsold).
    pub(crate) fn unsold_units(&self, item_number: ItemNumber) -> Vec<Allocation> {
        let Self { view, selling, .. } = self;
        let Some(row) = view.shelves.row(item_number) else { return Vec::new() };
        if view.is_tracked(item_number) || view.is_kit(item_number) {
            return Vec::new();
        }
        let removed = row.balances.iter().filter(|one| *or_main_if_gone(&selling.shop, &one.location) != one.location);
        let inherited: i64 = removed.map(|balance| balance.drift.min(0)).sum();
        let mut differs = false;
        let mut unsold = Vec::new();
        for code in locations_of(&selling.shop).iter().map(|location| &location.code) {
            let change = view.shelves.untracked_change(item_number, code) + if code == main() { inherited } else { 0 };
            let free = view.available_at(item_number, code);
            let quantity = free.saturating_add_signed(change).min(MAX_NUMBER);
            differs |= quantity != free;
            unsold.push(Allocation { item_number, location: code.clone(), quantity });
        }
        if differs { unsold } else { Vec::new() }
    }
}
