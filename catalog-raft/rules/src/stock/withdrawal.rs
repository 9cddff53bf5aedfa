//! Closes the stock accounts of an item that is withdrawn. Its orders and holds keep their units.
//!
//! A withdrawn item has no owed units, and its promised units will not arrive. If its orders and holds depend on such
//! units, the count of each shelf is stored instead, so that those orders keep waiting.

use std::sync::Arc;

use catalog_model::{
    Item, ItemNumber, MAX_NUMBER,
    v2::{EntryKind, LocationCode},
};

use super::{Permit, figures::set_units};
use crate::{
    context::Context,
    journal::{add_change, name_location},
    level::Feature,
    rows::{Balance, Row},
    warehouse::locations::codes_of,
};

impl Context<'_> {
    /// Withdraws a live item, replacing it with the tombstone `row`, and writes off its stock. Call this before
    /// removing the item's profile.
    pub fn withdraw_with_stock(&mut self, item: &Item, row: Row) {
        let item_number = item.item_number;
        self.ensure_opening(item_number);
        self.observe_everywhere(item_number);
        let remaining = self.shelves_if_short(item_number);
        self.end_debts_and_promises(item_number);
        let mut line = self.journal_line(item_number);
        for stock in self.selling.stock_everywhere(self.view, item_number) {
            let on_hand = stock.available + stock.held;
            if on_hand > 0 {
                add_change(&mut line, &stock.location, -on_hand.cast_signed());
            }
        }
        self.journal(EntryKind::Withdrawn, None, vec![line]);
        if !self.view.is_tracked(item_number) && !self.view.is_kit(item_number) {
            self.journal_untracked(item_number);
        }
        self.changes.withdraws(item);
        self.view.withdraw(item_number, row, Permit(()));
        for shelf in self.view.shelves.of(item_number).to_vec() {
            self.change_shelf(item_number, &shelf.location, -shelf.available.cast_signed(), 0);
        }
        if self.has(Feature::FormerSku) {
            let former_sku = self.view.profiles.get(item_number).and_then(|profile| profile.sku.clone());
            let needed_no_shipping = self.has(Feature::ShippingSettings) && !self.view.requires_shipping(item_number);
            self.change_shelves(item_number, |row| {
                row.former_sku = former_sku;
                row.needed_no_shipping = needed_no_shipping;
                row.balances = Box::default();
                row.remaining = remaining;
                row.followed_since = None;
                row.had_other_parts = false;
                row.has_stated_zero = false;
            });
        }
    }

    /// Stores the SKUs of those withdrawn items among `skus` that have committed units again. An item without such
    /// units has no row that could keep its SKU.
    pub fn restore_former_skus(&mut self, skus: &[(ItemNumber, Arc<str>)]) {
        for (item_number, sku) in skus {
            if self.view.item(*item_number).is_none()
                && self.view.shelves.row(*item_number).is_some_and(|row| row.former_sku.is_none())
                && self.has(Feature::NoGuesses)
            {
                self.change_shelves(*item_number, |row| row.former_sku = Some(sku.clone()));
            }
        }
    }

    fn shelves_if_short(&self, item_number: ItemNumber) -> Option<Box<[(LocationCode, u64)]>> {
        let stocks = Vec::from_iter(self.selling.stock_everywhere(self.view, item_number));
        let is_short = stocks.iter().any(|stock| stock.on_shelf() < stock.committed + stock.held);
        if !is_short || !self.has(Feature::WithdrawnShelves) {
            return None;
        }
        let stocked = stocks.iter().filter(|stock| stock.on_shelf() > 0);
        Some(stocked.map(|stock| (stock.location.clone(), stock.on_shelf())).collect())
    }

    /// The committed and held units of a withdrawn item that are on no shelf.
    pub fn absent_units(&self, item_number: ItemNumber) -> u64 {
        let absent_at = |code: &LocationCode| {
            let remaining = self.view.shelves.remaining(item_number, code)?;
            self.claimed_units(item_number, code).checked_sub(remaining)
        };
        codes_of(&self.selling.shop).iter().filter_map(absent_at).sum()
    }

    pub(super) fn claimed_units(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let stock = self.selling.stock_at(self.view, item_number, code);
        stock.committed + stock.held
    }

    /// Changes the units left on a withdrawn item's shelf. The result stops at 0, because a channel can ship more than
    /// the shelf had.
    pub(super) fn move_remaining(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64) {
        if let Some(units) = self.view.shelves.remaining(item_number, code) {
            let units = units.saturating_add_signed(change).min(MAX_NUMBER);
            self.change_shelves(item_number, |row| set_units(row.remaining.get_or_insert_default(), code, units));
        }
    }

    fn end_debts_and_promises(&mut self, item_number: ItemNumber) {
        for Balance { location, owed, promised, .. } in self.view.shelves.balances(item_number).to_vec() {
            self.change_owed(item_number, &location, -owed.cast_signed(), 0, None);
            if promised > 0 {
                self.change_promised(item_number, &location, -promised.cast_signed());
                let mut line = self.journal_line(item_number);
                line.quantity = promised;
                line.promised_change = -promised.cast_signed();
                name_location(&mut line, &location);
                self.journal(EntryKind::Promised, None, vec![line]);
            }
        }
    }
}
