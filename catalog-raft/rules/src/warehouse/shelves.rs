//! The units of items at each location.
//!
//! An item's row keeps the pooled quantity: the sum of its free units at the locations that always sell. A second row,
//! its shelves, has its free units at locations other than `main`, and its committed units. The free and held units at
//! `main` are not stored: they are what the other locations leave of the totals. Only a `main` that has stopped selling
//! has its free units on a shelf.
//!
//! With a row for each item and location, every shop would pay for locations. This way a shop without them stores
//! nothing more, and caches, watchers and waiting lists see only the quantity. The orders that are left to ship are in
//! a table that `apply` keeps, so that list never waits for an index.
//!
//! # Invariants
//!
//! - An item's quantity is at least the sum of its pooled shelves, so `main` never has a negative stock.
//! - An item that is only at `main`, with no committed, owed or promised units, needs no row here.

use catalog_model::{
    Item, ItemNumber, Line,
    v2::{LocationCode, LocationStock, MAIN, Sells, WarehouseStock},
};

use super::locations::locations_of;
use crate::{
    context::Context,
    items::{stock::Cause, view::View},
    level::Feature,
    rows::{Shelf, StoredShelves, Table, item_key},
    selling::Selling,
};

impl View {
    /// The free units of an item at a location. A kit has none of its own.
    pub(crate) fn available_at(&self, item_number: ItemNumber, code: &str) -> u64 {
        let shelves = self.shelves.of(item_number).iter();
        if code != MAIN || !self.shelves.is_in_quantity(item_number, MAIN) || self.is_kit(item_number) {
            return shelves.filter(|shelf| *shelf.location == *code).map(|shelf| shelf.available).sum();
        }
        let pooled = shelves.filter(|shelf| self.shelves.is_in_quantity(item_number, &shelf.location));
        self.item(item_number).map_or(0, |item| item.quantity - pooled.map(|shelf| shelf.available).sum::<u64>())
    }

    /// The free units at the locations that sell always. That is the item's quantity, unless it lags behind a location's change.
    pub(crate) fn pooled_free(&self, item: &Item) -> u64 {
        let changed = self.shelves.lagging(item.item_number);
        changed.fold(item.quantity, |sum, location| {
            let units = self.available_at(item.item_number, &location.code);
            if location.sells == Sells::Always { sum + units } else { sum - units }
        })
    }

    /// Those of them that are not kept for what one of these locations owes.
    pub(crate) fn sellable(&self, item: &Item) -> u64 {
        self.pooled_free(item).saturating_sub(self.shelves.owed_in_pool(item.item_number))
    }
}

impl Selling {
    /// The held units of an item that are at locations which sell always.
    pub fn held_in_pool(&self, item_number: ItemNumber) -> u64 {
        let aside = self.shop.locations.iter().filter(|location| location.sells != Sells::Always);
        self.holds.held(item_number) - aside.map(|one| self.holds.held_at(item_number, &one.code)).sum::<u64>()
    }

    /// The stock of a live item at a location.
    pub fn stock_at(&self, view: &View, item_number: ItemNumber, code: &LocationCode) -> LocationStock {
        let held = if view.is_tracked(item_number) { self.holds.held_at(item_number, code) } else { 0 };
        let shelf = view.shelves.of(item_number).iter().find(|shelf| shelf.location == *code);
        let (available, committed) = (view.available_at(item_number, code), shelf.map_or(0, |shelf| shelf.committed));
        let mut stock = LocationStock::new(code.clone(), available, held, committed);
        (stock.owed, stock.promised) =
            (view.shelves.owed_at(item_number, code), view.shelves.promised_at(item_number, code));
        stock
    }

    /// The same at each location.
    pub fn stock_everywhere(&self, view: &View, item_number: ItemNumber) -> impl Iterator<Item = LocationStock> {
        locations_of(&self.shop).iter().map(move |location| self.stock_at(view, item_number, &location.code))
    }

    /// What shipments and locations add to the stock of a live item. It is the default in a shop that uses neither.
    pub fn warehouse_stock(&self, view: &View, item_number: ItemNumber) -> WarehouseStock {
        let mut stock = WarehouseStock::default();
        stock.committed = self.shop.shipments.then(|| view.shelves.committed(item_number));
        (stock.owed, stock.promised) = (view.shelves.owed(item_number), view.shelves.promised(item_number));
        if self.shop.locations_since.is_some() {
            stock.set_aside = view.shelves.set_aside(item_number);
            stock.locations = self.stock_everywhere(view, item_number).collect();
            for one in stock.locations.iter_mut().filter(|_| view.is_kit(item_number)) {
                one.available = view.obtainable_at(item_number, &one.location);
            }
        }
        stock
    }
}

impl Context<'_> {
    /// As [`Context::move_stock`], at any location.
    pub fn move_stock_at(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64, cause: Cause) -> i64 {
        if change > 0 && self.view.shelves.owed_at(item_number, code) > 0 {
            self.changes.unsettled.push((item_number, code.clone()));
        }
        let is_in_quantity = self.view.shelves.is_in_quantity(item_number, code);
        if is_in_quantity && **code == *MAIN {
            return self.move_stock(item_number, change, cause);
        }
        if self.view.item(item_number).is_none() || (cause.is_selling() && !self.view.is_tracked(item_number)) {
            return 0;
        }
        if is_in_quantity {
            self.move_stock(item_number, change, cause);
        } else {
            // A start replays the sales that an item's row lacks against its quantity, so the row must not lack this one.
            self.ensure_opening(item_number);
            self.renew_version(item_number);
        }
        self.change_shelf(item_number, code, change, 0);
        change
    }

    /// Adds to the free and to the committed units of a shelf. The caller has checked that the results are in range.
    pub fn change_shelf(&mut self, item_number: ItemNumber, code: &LocationCode, available: i64, committed: i64) {
        let mut undeducted = self.view.shelves.undeducted(item_number, code);
        if self.has(Feature::Undeducted) && !self.view.is_tracked(item_number) {
            // The rest was sold while the item was tracked, so the free units lack it.
            let deducted = undeducted.cast_signed().saturating_add(committed).min(0);
            undeducted = undeducted.saturating_add_signed(committed);
            self.add_drift(item_number, code, -deducted);
        }
        let mut shelves = self.view.shelves.of(item_number).to_vec();
        let at = shelves.binary_search_by(|shelf| shelf.location.cmp(code)).unwrap_or_else(|at| {
            let location = self.selling.shop.location(code).map_or(code, |location| &location.code).clone();
            shelves.insert(at, Shelf { location, available: 0, committed: 0 });
            at
        });
        let add = |units: u64, change| units.checked_add_signed(change).expect("the rule has checked the stock");
        shelves[at].available = add(shelves[at].available, available);
        shelves[at].committed = add(shelves[at].committed, committed);
        shelves.retain(|shelf| shelf.available > 0 || shelf.committed > 0);
        self.put_shelves(item_number, shelves.into(), (code, undeducted));
    }

    /// Notes that the free units at a location no longer include any committed ones. Returns how many they did.
    pub fn take_undeducted(&mut self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let units = self.view.shelves.undeducted(item_number, code);
        if units > 0 {
            self.put_shelves(item_number, self.view.shelves.of(item_number).into(), (code, 0));
        }
        units
    }

    fn put_shelves(&mut self, item_number: ItemNumber, shelves: Box<[Shelf]>, (code, units): (&LocationCode, u64)) {
        self.replace_shelves(item_number, |before| {
            let others = before.undeducted.iter().filter(|(other, _)| other != code).cloned();
            let undeducted = others.chain((units > 0).then(|| (code.clone(), units))).collect();
            StoredShelves {
                shelves,
                undeducted,
                balances: before.balances.clone(),
                former_sku: before.former_sku.clone(),
            }
        });
    }

    /// Stores the row that `change` makes of the present one, or deletes it if nothing is left.
    pub(super) fn replace_shelves(
        &mut self,
        item_number: ItemNumber,
        change: impl FnOnce(&StoredShelves) -> StoredShelves,
    ) {
        let before = self.view.shelves.remove(item_number);
        let now = change(before.as_ref().unwrap_or(&StoredShelves::default()));
        let now = (!now.shelves.is_empty() || !now.balances.is_empty()).then_some(now);
        self.changes.selling.change(Table::Shelves, &item_key(item_number), before.as_ref(), now.as_ref());
        if let Some(row) = now {
            self.view.shelves.insert(item_number, row);
        }
    }

    /// Removes the free units of a withdrawn item.
    pub fn clear_shelves(&mut self, item_number: ItemNumber) {
        for shelf in self.view.shelves.of(item_number).to_vec() {
            self.change_shelf(item_number, &shelf.location, -shelf.available.cast_signed(), 0);
        }
        if self.has(Feature::FormerSku) {
            let former_sku = self.view.profiles.get(item_number).and_then(|profile| profile.sku.clone());
            self.replace_shelves(item_number, |row| StoredShelves {
                former_sku,
                balances: Box::default(),
                ..row.clone()
            });
        }
    }

    /// Tells the sender if a withdrawn item with the SKU of this one has committed units, which may lie on the same shelf.
    pub fn note_withdrawn_twin(&mut self, item_number: ItemNumber) {
        let Some(sku) = self.view.profiles.get(item_number).and_then(|profile| profile.sku.as_ref()) else { return };
        for item_number in self.view.shelves.withdrawn_with(sku) {
            let line = Line { item_number, quantity: self.view.shelves.committed(item_number) };
            let noted = &mut self.changes.noted.withdrawn_committed;
            if !noted.contains(&line) {
                noted.push(line);
            }
        }
    }
}
