//! Reads the units of items at each location. [`crate::stock`] changes these figures, and documents how they are
//! stored.

use catalog_model::{
    Item, ItemNumber, Line,
    v2::{LocationCode, LocationStock, MAIN, Sells, WarehouseStock},
};

use super::locations::locations_of;
use crate::{context::Context, items::view::View, level::Feature, selling::Selling};

impl View {
    /// The free units of an item at a location. A kit has no units of its own.
    pub(crate) fn available_at(&self, item_number: ItemNumber, code: &str) -> u64 {
        let shelves = self.shelves.of(item_number).iter();
        if code != MAIN || !self.shelves.is_in_quantity(item_number, MAIN) || self.is_kit(item_number) {
            return shelves.filter(|shelf| *shelf.location == *code).map(|shelf| shelf.available).sum();
        }
        let pooled = shelves.filter(|shelf| self.shelves.is_in_quantity(item_number, &shelf.location));
        self.item(item_number).map_or(0, |item| item.quantity - pooled.map(|shelf| shelf.available).sum::<u64>())
    }

    /// An item's free units at the locations that always sell. This equals the item's quantity, except while the
    /// quantity is still being updated after a location's change.
    pub(crate) fn pooled_free(&self, item: &Item) -> u64 {
        let changed = self.shelves.lagging(item.item_number);
        changed.fold(item.quantity, |sum, location| {
            let units = self.available_at(item.item_number, &location.code);
            if location.sells == Sells::Always { sum + units } else { sum - units }
        })
    }

    /// An item's free units at the locations that always sell, minus the units that those locations owe.
    pub(crate) fn sellable(&self, item: &Item) -> u64 {
        self.pooled_free(item).saturating_sub(self.shelves.owed_in_pool(item.item_number))
    }
}

impl Selling {
    /// An item's held units at the locations that always sell.
    pub fn held_in_pool(&self, item_number: ItemNumber) -> u64 {
        let aside = self.shop.locations.iter().filter(|location| location.sells != Sells::Always);
        self.holds.held(item_number) - aside.map(|one| self.holds.held_at(item_number, &one.code)).sum::<u64>()
    }

    /// The stock of a live item at a location.
    pub fn stock_at(&self, view: &View, item_number: ItemNumber, code: &LocationCode) -> LocationStock {
        let held = if view.is_tracked(item_number) { self.holds.held_at(item_number, code) } else { 0 };
        let shelf = view.shelves.of(item_number).iter().find(|shelf| shelf.location == *code);
        let available = view.available_at(item_number, code);
        let committed = shelf.map_or(0, |shelf| shelf.committed);
        let mut stock = LocationStock::new(code.clone(), available, held, committed);
        stock.owed = view.shelves.owed_at(item_number, code);
        stock.promised = view.shelves.promised_at(item_number, code);
        stock
    }

    /// The stock of a live item at each of the shop's locations.
    pub fn stock_everywhere(&self, view: &View, item_number: ItemNumber) -> impl Iterator<Item = LocationStock> {
        locations_of(&self.shop).iter().map(move |location| self.stock_at(view, item_number, &location.code))
    }

    /// A live item's stock figures for shipments and locations. Equals the default value in a shop that uses neither.
    pub fn warehouse_stock(&self, view: &View, item_number: ItemNumber) -> WarehouseStock {
        let mut stock = WarehouseStock::default();
        stock.committed = self.shop.shipments.then(|| view.shelves.committed(item_number));
        stock.owed = view.shelves.owed(item_number);
        stock.promised = view.shelves.promised(item_number);
        if self.shop.locations_since.is_some() {
            stock.set_aside = view.shelves.set_aside(item_number);
            stock.locations = self.stock_everywhere(view, item_number).collect();
            if view.is_kit(item_number) {
                stock.locations.iter_mut().for_each(|at| at.available = view.obtainable_at(item_number, &at.location));
            }
        }
        stock
    }
}

impl Context<'_> {
    /// Adds a note to the response if a withdrawn item had the same SKU as this item and still has committed units,
    /// which may lie on the same shelf.
    pub fn note_withdrawn_twin(&mut self, item_number: ItemNumber) {
        if self.has(Feature::NoGuesses) {
            return;
        }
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
