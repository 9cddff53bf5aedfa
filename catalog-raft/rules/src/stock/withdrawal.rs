//! Closes the accounts of an item that is withdrawn. Its orders and holds keep their units.

use catalog_model::{Item, ItemNumber, v2::EntryKind};

use super::Permit;
use crate::{
    context::Context,
    journal::add_change,
    level::Feature,
    rows::{Balance, Row},
};

impl Context<'_> {
    /// Replaces a live item by `row`. Its profile must still be there.
    pub fn withdraw_with_stock(&mut self, item: &Item, row: Row) {
        let item_number = item.item_number;
        self.ensure_opening(item_number);
        self.end_debts_and_promises(item_number);
        let mut line = self.journal_line(item_number);
        for stock in self.selling.stock_everywhere(self.view, item_number) {
            let on_hand = stock.available + stock.held;
            if on_hand > 0 {
                add_change(&mut line, &stock.location, -on_hand.cast_signed());
            }
        }
        self.journal(EntryKind::Withdrawn, None, vec![line]);
        self.changes.withdraws(item);
        self.view.withdraw(item_number, row, Permit(()));
        for shelf in self.view.shelves.of(item_number).to_vec() {
            self.change_shelf(item_number, &shelf.location, -shelf.available.cast_signed(), 0);
        }
        if self.has(Feature::FormerSku) {
            let former_sku = self.view.profiles.get(item_number).and_then(|profile| profile.sku.clone());
            self.change_shelves(item_number, |row| {
                row.former_sku = former_sku;
                row.balances = Box::default();
            });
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
                add_change(&mut line, &location, 0);
                self.journal(EntryKind::Promised, None, vec![line]);
            }
        }
    }
}
