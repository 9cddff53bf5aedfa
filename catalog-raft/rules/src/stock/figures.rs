//! Writes the stored stock figures: an item's quantity, and its row of shelves.
//!
//! An item's row holds the pooled quantity: the sum of its free units at the locations that always sell. A second row,
//! its shelves, holds its free units at locations other than `main`, and its committed units. The free and held units
//! at `main` are not stored: they are the totals minus the other locations. `main` has its free units on a shelf only
//! if it has stopped selling.
//!
//! With a row for each item and location, every shop would pay for locations. With this design, a shop without
//! locations stores nothing extra, and caches, watchers and waiting lists see only the quantity.
//!
//! # Invariants
//!
//! - An item's quantity is at least the sum of its pooled shelves, so `main` never has negative stock.
//! - An item that is only at `main`, with no committed, owed or promised units, needs no row of shelves.

use catalog_model::{
    ItemNumber,
    v2::{LocationCode, MAIN},
};

use super::Permit;
use crate::{
    context::Context,
    level::Feature,
    rows::{Balance, Shelf, StoredShelves, Table, item_key},
};

/// When a change of an item's quantity reaches its row on disk.
#[derive(Clone, Copy)]
pub(super) enum RowUpdate {
    Now,
    /// Defer the write. This is only for sales, which a restart replays from the ledger: see
    /// [`crate::items::writeback`].
    Later,
}

/// Adds a signed `change` to `units`.
///
/// # Panics
/// If the result is negative, which means that a rule has moved units without checking that they exist.
pub(super) fn changed(units: u64, change: i64) -> u64 {
    units.checked_add_signed(change).expect("a rule moves only units that an account has")
}

impl Context<'_> {
    /// Changes an item's free units at a location. The item must be live.
    pub(super) fn change_free(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64, update: RowUpdate) {
        if change > 0 && self.view.shelves.owed_at(item_number, code) > 0 {
            self.changes.unsettled.payable.push((item_number, code.clone()));
        }
        let is_in_quantity = self.view.shelves.is_in_quantity(item_number, code);
        if is_in_quantity {
            self.change_quantity(item_number, change, update);
        } else {
            // Write the item's row now. Otherwise a restart would replay this sale against the quantity, which excludes
            // this location.
            self.touch(item_number);
        }
        if !is_in_quantity || **code != *MAIN {
            self.change_shelf(item_number, code, change, 0);
        }
    }

    pub(super) fn change_quantity(&mut self, item_number: ItemNumber, change: i64, update: RowUpdate) {
        self.ensure_opening(item_number);
        let item = self.view.item_mut(item_number, Permit(())).expect("only a live item has a quantity");
        match update {
            RowUpdate::Now => self.changes.note_change(item),
            RowUpdate::Later => self.changes.sells(item),
        }
        item.quantity = changed(item.quantity, change);
        item.version = self.changes.version;
    }

    pub(super) fn change_committed(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        self.change_shelf(item_number, code, 0, change);
    }

    pub(super) fn change_promised(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        self.change_balance(item_number, code, |balance| balance.promised = changed(balance.promised, change));
    }

    pub(super) fn change_shelf(&mut self, item_number: ItemNumber, code: &LocationCode, free: i64, committed: i64) {
        let mut undeducted = self.view.shelves.undeducted(item_number, code);
        if self.has(Feature::Undeducted) && !self.view.is_tracked(item_number) {
            // Committed units in excess of the undeducted units were sold while the item was tracked, so the free units
            // already exclude them.
            let deducted = (undeducted.cast_signed() + committed).min(0);
            undeducted = undeducted.saturating_add_signed(committed);
            self.add_drift(item_number, code, -deducted);
        }
        // Use the shop's copy of the location code, so that all rows share one string.
        let location = self.selling.shop.location(code).map_or(code, |location| &location.code).clone();
        self.change_shelves(item_number, |row| {
            let mut shelves = std::mem::take(&mut row.shelves).into_vec();
            let at = shelves.binary_search_by(|shelf| shelf.location.cmp(code)).unwrap_or_else(|at| {
                shelves.insert(at, Shelf { location, available: 0, committed: 0 });
                at
            });
            shelves[at].available = changed(shelves[at].available, free);
            shelves[at].committed = changed(shelves[at].committed, committed);
            shelves.retain(|shelf| shelf.available > 0 || shelf.committed > 0);
            row.shelves = shelves.into();
            set_units(&mut row.undeducted, code, undeducted);
        });
    }

    pub(super) fn change_balance(
        &mut self,
        item_number: ItemNumber,
        code: &LocationCode,
        change: impl FnOnce(&mut Balance),
    ) {
        self.change_shelves(item_number, |row| {
            let mut balances = std::mem::take(&mut row.balances).into_vec();
            let at = balances.binary_search_by(|one| one.location.cmp(code)).unwrap_or_else(|at| {
                balances.insert(at, Balance { location: code.clone(), ..Balance::default() });
                at
            });
            change(&mut balances[at]);
            balances.retain(|one| one.owed != 0 || one.promised != 0 || one.drift != 0);
            row.balances = balances.into();
        });
    }

    /// Applies `change` to an item's row of shelves, and deletes the row if it becomes empty.
    pub(super) fn change_shelves(&mut self, item_number: ItemNumber, change: impl FnOnce(&mut StoredShelves)) {
        let before = self.view.shelves.remove(item_number);
        let mut row = before.clone().unwrap_or_default();
        change(&mut row);
        let now = (!row.is_empty()).then_some(row);
        self.changes.selling.change(Table::Shelves, &item_key(item_number), before.as_ref(), now.as_ref());
        if let Some(row) = now {
            self.view.shelves.insert(item_number, row);
        }
    }

    /// Sets [`StoredShelves::has_stated_zero`].
    pub fn set_stated_zero(&mut self, item_number: ItemNumber, is_stated: bool) {
        self.change_shelves(item_number, |row| row.has_stated_zero = is_stated);
    }
}

/// Sets a location's units in `list`, or removes the location if `units` is 0. The location moves to the end of the
/// list. That order is stored, so this behaviour must not change.
pub(super) fn set_units(list: &mut Box<[(LocationCode, u64)]>, code: &LocationCode, units: u64) {
    let others = list.iter().filter(|(other, _)| other != code).cloned();
    *list = others.chain((units > 0).then(|| (code.clone(), units))).collect();
}
