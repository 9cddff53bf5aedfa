//! The stored shelves of all items, in memory.

use std::sync::Arc;

use catalog_model::{
    ItemNumber,
    v2::{Location, LocationCode, Sells, Shop},
};
use imbl::{OrdMap, OrdSet};

use crate::rows::{Balance, Shelf, StoredShelves};

/// The rows of [`Table::Shelves`](crate::rows::Table::Shelves) in memory, including those of withdrawn items.
/// Cloning takes constant time.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shelves {
    rows: OrdMap<ItemNumber, StoredShelves>,
    /// The total owed units of all items. Most shops have no owed or promised units, and these totals let them skip the
    /// lookups.
    owed: u128,
    promised: u128,
    /// The withdrawn items that still have committed units, keyed by their former SKUs.
    withdrawn: OrdSet<(Arc<str>, ItemNumber)>,
    /// The locations whose free units are excluded from the quantities of some or all items.
    apart: Arc<[Location]>,
    /// The locations that always sell, in the order in which they supply an order.
    pooled: Arc<[LocationCode]>,
    /// The items that have committed units, and either have owed or promised units or were withdrawn with such units.
    maybe_short: OrdSet<ItemNumber>,
}

impl Shelves {
    pub fn of(&self, item_number: ItemNumber) -> &[Shelf] {
        self.rows.get(&item_number).map_or(&[], |row| &row.shelves)
    }

    pub fn row(&self, item_number: ItemNumber) -> Option<&StoredShelves> {
        self.rows.get(&item_number)
    }

    /// The units left on a withdrawn item's shelf. `None` unless the item was withdrawn with too few units for its
    /// orders and holds.
    pub fn remaining(&self, item_number: ItemNumber, code: &LocationCode) -> Option<u64> {
        let shelves = self.row(item_number)?.remaining.as_ref()?;
        Some(shelves.iter().find(|(other, _)| other == code).map_or(0, |(_, units)| *units))
    }

    pub fn pooled(&self) -> &[LocationCode] {
        &self.pooled
    }

    /// Refreshes the cached lists of locations. Call this whenever the shop's settings change.
    pub fn set_locations(&mut self, shop: &Shop) {
        self.apart =
            shop.locations.iter().filter(|one| one.sells != Sells::Always || one.updating.is_some()).cloned().collect();
        let pooled = shop.locations.iter().filter(|one| one.sells == Sells::Always);
        self.pooled = pooled.map(|one| one.code.clone()).collect();
    }

    /// Adds an item's row of shelves. The item must not have a row yet.
    pub(super) fn insert(&mut self, item_number: ItemNumber, row: StoredShelves) {
        for balance in &row.balances {
            self.owed += u128::from(balance.owed);
            self.promised += u128::from(balance.promised);
        }
        if !row.shelves.is_empty() {
            self.withdrawn.extend(row.former_sku.clone().map(|sku| (sku, item_number)));
        }
        let has_absent_units = row.remaining.is_some() || row.balances.iter().any(|one| one.owed + one.promised > 0);
        if has_absent_units && row.shelves.iter().any(|one| one.committed > 0) {
            self.maybe_short.insert(item_number);
        }
        self.rows.insert(item_number, row);
    }

    pub(super) fn remove(&mut self, item_number: ItemNumber) -> Option<StoredShelves> {
        let row = self.rows.remove(&item_number)?;
        for balance in &row.balances {
            self.owed -= u128::from(balance.owed);
            self.promised -= u128::from(balance.promised);
        }
        if let Some(sku) = &row.former_sku {
            self.withdrawn.remove(&(sku.clone(), item_number));
        }
        if row.remaining.is_some() || !row.balances.is_empty() {
            self.maybe_short.remove(&item_number);
        }
        Some(row)
    }

    /// The item and location of every shelf that may have fewer units than are committed. It can include shelves that
    /// are not short.
    pub fn maybe_short(&self) -> impl Iterator<Item = (ItemNumber, &LocationCode)> {
        self.maybe_short.iter().flat_map(|item| self.of(*item).iter().map(|one| (*item, &one.location)))
    }

    /// The total owed units and the total promised units of all items.
    pub fn totals(&self) -> (u128, u128) {
        (self.owed, self.promised)
    }

    pub fn balances(&self, item_number: ItemNumber) -> &[Balance] {
        self.rows.get(&item_number).map_or(&[], |row| &row.balances)
    }

    fn balance(&self, item_number: ItemNumber, code: &str) -> Option<&Balance> {
        self.balances(item_number).iter().find(|balance| *balance.location == *code)
    }

    pub fn owed_at(&self, item_number: ItemNumber, code: &str) -> u64 {
        if self.owed == 0 { 0 } else { self.balance(item_number, code).map_or(0, |balance| balance.owed) }
    }

    pub fn promised_at(&self, item_number: ItemNumber, code: &str) -> u64 {
        if self.promised == 0 { 0 } else { self.balance(item_number, code).map_or(0, |balance| balance.promised) }
    }

    pub fn drift_at(&self, item_number: ItemNumber, code: &str) -> i64 {
        self.balance(item_number, code).map_or(0, |balance| balance.drift)
    }

    pub fn owed(&self, item_number: ItemNumber) -> u64 {
        if self.owed == 0 { 0 } else { self.balances(item_number).iter().map(|balance| balance.owed).sum() }
    }

    pub fn promised(&self, item_number: ItemNumber) -> u64 {
        if self.promised == 0 { 0 } else { self.balances(item_number).iter().map(|balance| balance.promised).sum() }
    }

    /// An item's owed units, summed over the locations that always sell.
    pub fn owed_in_pool(&self, item_number: ItemNumber) -> u64 {
        if self.owed == 0 {
            return 0;
        }
        let is_apart = |code| self.apart.iter().any(|one| one.code == code && one.sells != Sells::Always);
        let pooled = self.balances(item_number).iter().filter(|balance| !is_apart(balance.location.clone()));
        pooled.map(|balance| balance.owed).sum()
    }

    /// The withdrawn items that had this SKU, and still have committed units.
    pub fn withdrawn_with(&self, sku: &Arc<str>) -> impl Iterator<Item = ItemNumber> {
        self.withdrawn.range((sku.clone(), 0)..=(sku.clone(), ItemNumber::MAX)).map(|(_, item_number)| *item_number)
    }

    /// Whether an item's quantity includes its free units at a location.
    pub fn is_in_quantity(&self, item_number: ItemNumber, code: &str) -> bool {
        let found = self.apart.iter().find(|location| *location.code == *code);
        found.is_none_or(|location| (location.sells == Sells::Always) != lags(location, item_number))
    }

    /// The locations whose last change of `sells` has not been applied to the item's quantity yet.
    pub fn lagging(&self, item_number: ItemNumber) -> impl Iterator<Item = &Location> {
        self.apart.iter().filter(move |location| lags(location, item_number))
    }

    /// An item's free units at locations that are excluded from its quantity.
    pub fn set_aside(&self, item_number: ItemNumber) -> u64 {
        let shelves = self.of(item_number).iter();
        shelves.filter(|shelf| !self.is_in_quantity(item_number, &shelf.location)).map(|shelf| shelf.available).sum()
    }

    /// The first item with a free, committed, owed or promised unit at the location `code`. Scans all rows, which only
    /// rare edits need.
    pub fn first_at(&self, code: &str) -> Option<ItemNumber> {
        let found = self.rows.iter().find(|(_, row)| {
            row.shelves.iter().any(|shelf| *shelf.location == *code)
                || row.balances.iter().any(|one| *one.location == *code && one.owed + one.promised > 0)
        });
        found.map(|(item_number, _)| *item_number)
    }

    /// The first untracked item that has returned units at the location `code`, although its free units there do not
    /// show them.
    pub fn first_regained_at(&self, code: &str) -> Option<ItemNumber> {
        let has_units = |row: &StoredShelves| row.balances.iter().any(|one| *one.location == *code && one.drift > 0);
        self.rows.iter().find(|(_, row)| has_units(row)).map(|(item_number, _)| *item_number)
    }

    /// The committed units of all items.
    pub fn all_committed(&self) -> u64 {
        self.rows.values().flat_map(|row| &row.shelves).map(|shelf| shelf.committed).fold(0, u64::saturating_add)
    }

    pub fn committed(&self, item_number: ItemNumber) -> u64 {
        self.of(item_number).iter().map(|shelf| shelf.committed).sum()
    }

    /// The amount that starting to track an untracked item would add to its free units at a location, before
    /// subtracting held units.
    pub fn untracked_change(&self, item_number: ItemNumber, code: &LocationCode) -> i64 {
        self.drift_at(item_number, code) - self.undeducted(item_number, code).cast_signed()
    }

    /// See [`StoredShelves::undeducted`].
    pub fn undeducted(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let mut all = self.rows.get(&item_number).into_iter().flat_map(|row| &row.undeducted);
        all.find(|(other, _)| other == code).map_or(0, |(_, units)| *units)
    }
}

/// Whether the item's quantity does not yet reflect the location's last change of `sells`.
fn lags(location: &Location, item_number: ItemNumber) -> bool {
    location.updating.as_ref().is_some_and(|update| item_number > update.done_to)
}
