//! Owed and promised units: those that are counted as free, held or committed, and are not on the shelf.
//!
//! A request can be refused, but a fact cannot. So a channel's order, a count, a failed promise and the start of tracking record
//! what is missing as owed. Promised units are ordinary ones to holds, lists and limits; only what takes a unit off the shelf has
//! to know that they have not arrived.
//!
//! # Invariants
//!
//! - After each command, a location that owes units has no free ones. So no order or place gets a unit that is owed.
//! - Only those four facts raise what is owed.
//! - Only live, tracked items have owed or promised units.
//! - Each change of either is an entry in the journal.

use catalog_model::{
    ItemNumber, OrderId,
    v2::{Allocation, EntryKind, LocationCode, Outcome, Sourcing, WarehouseFault},
};

use super::{locations::or_main, refusal_of_units};
use crate::{
    context::Context,
    items::{stock::Cause, view::View},
    journal::add_change,
    orders::supply::Supply,
    rows::{Balance, StoredHold, StoredShelves},
    units::Units,
};

impl Context<'_> {
    pub(super) fn change_balance(
        &mut self,
        item_number: ItemNumber,
        code: &LocationCode,
        change: impl FnOnce(&mut Balance),
    ) {
        self.replace_shelves(item_number, |row| {
            let mut balances = row.balances.to_vec();
            let at = balances.binary_search_by(|one| one.location.cmp(code)).unwrap_or_else(|at| {
                balances.insert(at, Balance { location: code.clone(), ..Balance::default() });
                at
            });
            change(&mut balances[at]);
            balances.retain(|one| (one.owed, one.promised, one.drift) != (0, 0, 0));
            StoredShelves { balances: balances.into(), ..row.clone() }
        });
    }

    /// Adds to what a location owes of a live item, because of `order` if there is one.
    pub fn add_owed(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64, order: Option<OrderId>) {
        self.move_absent(EntryKind::Owed, item_number, code, (change, 0), order);
    }

    /// Adds to the promised and to the free units of a live item.
    pub(super) fn add_promised(&mut self, item_number: ItemNumber, code: &LocationCode, change: i64, free: i64) {
        self.move_absent(EntryKind::Promised, item_number, code, (change, free), None);
    }

    fn move_absent(
        &mut self,
        kind: EntryKind,
        item_number: ItemNumber,
        code: &LocationCode,
        (change, free): (i64, i64),
        order: Option<OrderId>,
    ) {
        if change == 0 {
            return;
        }
        self.ensure_opening(item_number);
        self.renew_version(item_number);
        let mut line = self.journal_line(item_number);
        line.quantity = change.unsigned_abs();
        *if kind == EntryKind::Owed { &mut line.owed_change } else { &mut line.promised_change } = change;
        self.change_balance(item_number, code, |balance| {
            let units = if kind == EntryKind::Owed { &mut balance.owed } else { &mut balance.promised };
            *units = units.checked_add_signed(change).expect("the rule has checked the stock");
        });
        add_change(&mut line, code, self.move_stock_at(item_number, code, free, Cause::Adjustment));
        self.journal(kind, order, vec![line]);
    }

    /// Gives the units that have become free to the debts of their locations.
    pub fn pay_owed(&mut self) {
        while let Some((item_number, code)) = self.changes.unsettled.pop() {
            let owed = self.view.shelves.owed_at(item_number, &code);
            let paid = owed.min(self.view.available_at(item_number, &code)).cast_signed();
            self.move_absent(EntryKind::Owed, item_number, &code, (-paid, -paid), None);
        }
    }

    /// Accounts for committed units that an order has given up as missing or damaged. Those that were owed never existed.
    pub fn write_off(&mut self, item_number: ItemNumber, code: &LocationCode, units: u64, order: OrderId) {
        let owed = self.view.shelves.owed_at(item_number, code);
        self.add_owed(item_number, code, -owed.min(units).cast_signed(), Some(order));
        self.move_untracked(item_number, code, -units.cast_signed());
    }

    /// Ends the debts and promises of an item that is about to be withdrawn.
    pub fn clear_balances(&mut self, item_number: ItemNumber) {
        for Balance { location, owed, promised, .. } in self.view.shelves.balances(item_number).to_vec() {
            self.add_owed(item_number, &location, -owed.cast_signed(), None);
            self.add_promised(item_number, &location, -promised.cast_signed(), 0);
        }
    }

    /// Those of `free` units at a location that have arrived. Orders take real units first, so the promised ones are the last free.
    pub fn real_of(&self, item_number: ItemNumber, code: &LocationCode, free: u64) -> u64 {
        match self.view.shelves.promised_at(item_number, code) {
            0 => free,
            promised => free.min(self.view.available_at(item_number, code).saturating_sub(promised)),
        }
    }

    /// Refuses a sale at a till whose allocation has promised units.
    pub fn check_real_units(
        &self,
        lines: &Units,
        from: &[Allocation],
        sourcing: Option<&Sourcing>,
        supply: Supply<'_>,
    ) -> Result<(), Outcome> {
        if lines.iter().all(|line| self.view.shelves.promised(line.item_number) == 0) {
            return Ok(());
        }
        let real = |item_number, code| self.real_of(item_number, code, self.free_at(item_number, code, supply));
        let from = or_main(from, lines);
        let short = from.iter().find(|units| units.quantity > real(units.item_number, &units.location));
        let Some(&Allocation { item_number, .. }) = short else { return Ok(()) };
        let wanted = lines.of_item(item_number);
        let left = self.candidates(sourcing).into_iter().map(|code| real(item_number, code)).sum::<u64>();
        Err(self.out_of_stock(item_number, wanted, left.min(wanted - 1)))
    }

    /// Refuses to hand out a live hold whose units have not arrived, or are needed for earlier orders that have them.
    pub fn check_held_on_shelf(&self, hold: &StoredHold) -> Result<(), Outcome> {
        for Allocation { item_number, location, quantity } in or_main(&hold.from, &Units::of_rows(&hold.lines)) {
            if self.selling.shop.shipments && self.view.requires_shipping(item_number) {
                let stock = self.selling.stock_at(self.view, item_number, &location);
                let unsold = if stock.promised > 0 {
                    (stock.available + stock.held).saturating_sub(stock.promised)
                } else {
                    u64::MAX
                };
                self.check_on_shelf(item_number, &location, quantity, unsold)?;
            }
        }
        Ok(())
    }

    /// Refuses to take more units from a shelf than it has, or than `most`.
    pub fn check_on_shelf(
        &self,
        item_number: ItemNumber,
        code: &LocationCode,
        units: u64,
        most: u64,
    ) -> Result<(), Outcome> {
        if self.view.shelves.owed_at(item_number, code) + self.view.shelves.promised_at(item_number, code) == 0 {
            return Ok(());
        }
        let left = self.selling.stock_at(self.view, item_number, code).on_shelf().min(most);
        if units <= left {
            return Ok(());
        }
        Err(Outcome::WarehouseRefused(refusal_of_units(WarehouseFault::NotOnShelf, item_number, Some(code), left)))
    }
}

impl View {
    /// The free units of a tracked item at a location that no debt claims, once the hold `replaced` is released. The debts of the
    /// locations that sell always claim the units of the others, beginning with the one that orders ask last.
    pub(crate) fn unclaimed_at(
        &self,
        item_number: ItemNumber,
        code: &LocationCode,
        replaced: Option<&StoredHold>,
    ) -> u64 {
        let shelves = &self.shelves;
        let free = |code: &str| {
            self.available_at(item_number, code)
                + replaced.map_or(0, |hold| hold.units_at(item_number, |at| at == code))
        };
        let spare = |code: &str| free(code).saturating_sub(shelves.owed_at(item_number, code));
        if shelves.owed_in_pool(item_number) == 0 || !shelves.pooled.contains(code) {
            return spare(code);
        }
        let pooled = shelves.pooled.iter();
        let debt: u64 = pooled.clone().map(|code| shelves.owed_at(item_number, code).saturating_sub(free(code))).sum();
        let spare_later: u64 = pooled.rev().take_while(|other| *other != code).map(|other| spare(other)).sum();
        spare(code).saturating_sub(debt.saturating_sub(spare_later))
    }
}
