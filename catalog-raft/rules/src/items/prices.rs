//! Keeps an item that has never had a price from going on sale for nothing.
//!
//! Such an item is off sale with a cost of 0. The store marks the exception, an item that is off sale at a stated price
//! of 0. So an item from before feature level 12, which has no mark, counts as unpriced.

use catalog_model::{
    Item, ItemNumber,
    v2::{BasketFault, Outcome, Profile},
};

use crate::{baskets::refusal, context::Context, level::Feature};

impl Context<'_> {
    fn is_off_sale_at_zero(&self, item: &Item) -> bool {
        item.cost == 0 && self.view.profiles.get(item.item_number).is_some_and(|profile| profile.off_sale)
    }

    fn has_stated_zero(&self, item_number: ItemNumber) -> bool {
        self.view.shelves.row(item_number).is_some_and(|row| row.has_stated_zero)
    }

    /// Returns whether `item` has a price after a change, or refuses the change if its new `profile` puts the item on
    /// sale without one. Pass the result to [`Context::note_price`].
    pub fn check_price(&self, item: &Item, states_cost: bool, profile: Option<&Profile>) -> Result<bool, Outcome> {
        let has_price = states_cost || !self.is_off_sale_at_zero(item) || self.has_stated_zero(item.item_number);
        if !has_price && self.has(Feature::NoGuesses) && profile.is_some_and(|profile| !profile.off_sale) {
            return Err(refusal(BasketFault::PriceNeeded, |refusal| refusal.item_number = Some(item.item_number)));
        }
        Ok(has_price)
    }

    /// Updates an item's mark after its cost or its profile was stored.
    pub fn note_price(&mut self, item_number: ItemNumber, has_price: bool) {
        if !self.has(Feature::NoGuesses) {
            return;
        }
        let is_stated = has_price && self.view.item(item_number).is_some_and(|item| self.is_off_sale_at_zero(item));
        if is_stated != self.has_stated_zero(item_number) {
            self.set_stated_zero(item_number, is_stated);
        }
    }
}
