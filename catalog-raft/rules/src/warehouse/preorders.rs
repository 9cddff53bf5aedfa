//! Tells customers which of the units that they can buy, or hold, have not arrived yet.

use catalog_model::{
    Item, ItemNumber,
    v2::{Allocation, HoldDetails, HoldState},
};

use super::locations::or_main;
use crate::{catalogue::Catalogue, items::view::View, units::Units};

impl View {
    /// How many units of the item's quantity are only promised. For a kit, the kits that need a promised part.
    pub(crate) fn preorder_units(&self, item: &Item) -> u64 {
        if !self.is_kit(item.item_number) {
            return self.promised_in_pool(item.item_number).min(item.quantity);
        }
        let arrived =
            |part| self.item(part).map_or(0, |it| self.sellable(it)).saturating_sub(self.promised_in_pool(part));
        self.complete_kits(item.item_number, arrived).map_or(0, |kits| item.quantity.saturating_sub(kits))
    }

    /// The free units at the locations that always sell that are only promised. Orders take the units on the shelf
    /// first, so the promised units are the last to stay free.
    fn promised_in_pool(&self, item_number: ItemNumber) -> u64 {
        let balances = self.shelves.balances(item_number).iter();
        let pooled = balances.filter(|balance| self.shelves.is_in_quantity(item_number, &balance.location));
        pooled.map(|balance| balance.promised.min(self.available_at(item_number, &balance.location))).sum()
    }
}

impl Catalogue {
    /// Fills in the units that a live hold would wait for if it were bought now. A shelf's units belong to the oldest
    /// orders, and to no hold, so of two holds the one that is bought first gets them.
    pub(crate) fn with_waiting_units(&self, mut hold: HoldDetails) -> HoldDetails {
        if hold.state() != HoldState::Held || !self.selling.shop.shipments {
            return hold;
        }
        for units in or_main(&hold.from, &Units::of_rows(&hold.lines)) {
            let Allocation { item_number, ref location, quantity } = units;
            let stock = self.selling.stock_at(&self.view, item_number, location);
            let is_short = stock.owed + stock.promised > 0;
            let on_shelf = self.view.shelves.remaining(item_number, location).or(is_short.then(|| stock.on_shelf()));
            let Some(on_shelf) = on_shelf.filter(|_| self.view.requires_shipping(item_number)) else { continue };
            let quantity = quantity.saturating_sub(on_shelf.saturating_sub(stock.committed));
            hold.waiting_for.extend((quantity > 0).then_some(Allocation { quantity, ..units }));
        }
        hold
    }
}
