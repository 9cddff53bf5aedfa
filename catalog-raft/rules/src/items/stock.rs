//! Reads an item's total stock over all locations.

use catalog_model::{ItemNumber, Stock, v2::Outcome};

use crate::{context::Context, items::view::View, level::Feature, selling::Selling};

impl Context<'_> {
    /// The out-of-stock refusal for a line that wants `wanted` units when only `left` are available.
    pub fn out_of_stock(&self, item_number: ItemNumber, wanted: u64, left: u64) -> Outcome {
        let held = if self.has(Feature::HoldsInOutcomes) { self.selling.held_in_pool(item_number) } else { 0 };
        Outcome::OutOfStock { item_number, wanted, left, held, waiting: self.selling.waiting.count(item_number) }
    }

    /// The free units that an item would have, at all locations, if all its holds ended.
    pub fn most_on_hand(&self, item_number: ItemNumber) -> u64 {
        let quantity = self.view.item(item_number).map_or(0, |item| item.quantity);
        quantity + self.view.shelves.set_aside(item_number) + self.selling.holds.held(item_number)
    }
}

/// The stock of a live item.
pub(crate) fn stock_of(view: &View, selling: &Selling, item_number: ItemNumber) -> Option<Stock> {
    let available = view.item(item_number)?.quantity;
    let held = if view.is_tracked(item_number) { selling.holds.held(item_number) } else { 0 };
    Some(Stock { available, held, per_customer: selling.limit(item_number) })
}
