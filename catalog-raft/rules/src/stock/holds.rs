//! Stores holds and moves their stock. The held units are the sum of the live holds, so storing a hold moves its units.

use catalog_model::OrderId;

use super::{
    Account::{self, Free, Held},
    Cause, Movement, Permit,
};
use crate::{
    context::Context,
    rows::{StoredHold, Table, id_key},
    units::Units,
    warehouse::locations::{allocated, or_main},
};

impl Context<'_> {
    /// Adds, replaces or removes a hold. A hold that starts takes free units, and a hold that ends frees them.
    pub fn put_hold(&mut self, id: OrderId, hold: Option<StoredHold>) {
        let before = self.selling.holds.get(id).filter(|hold| !hold.has_ended);
        match (before, hold.as_ref().filter(|hold| !hold.has_ended)) {
            (None, Some(new)) => self.move_held_units(new, Free, Held),
            (Some(old), None) => self.move_held_units(&old.clone(), Held, Free),
            _ => {}
        }
        self.store_hold(id, hold);
    }

    /// Removes a hold without freeing its units. The caller moves them from [`Held`] to its order.
    pub fn remove_bought_hold(&mut self, id: OrderId) {
        if let Some(hold) = self.selling.holds.get(id).filter(|hold| !hold.has_ended) {
            for units in or_main(&hold.from, &Units::of_rows(&hold.lines)) {
                self.observe(units.item_number, &units.location);
            }
        }
        self.store_hold(id, None);
    }

    fn move_held_units(&mut self, hold: &StoredHold, from: Account, to: Account) {
        for (item_number, code, units) in allocated(&hold.from, &Units::of_rows(&hold.lines)) {
            self.apply(item_number, code, Cause::Fulfilment, Movement::new(units, from, to));
        }
    }

    fn store_hold(&mut self, id: OrderId, hold: Option<StoredHold>) {
        let before = self.selling.holds.remove(id, Permit(()));
        for line in before.iter().flat_map(|hold| &hold.lines) {
            self.selling.waiting.wake(line.item_number);
        }
        self.changes.selling.change(Table::Holds, &id_key(id), before.as_ref(), hold.as_ref());
        let live = before.iter().chain(&hold).filter(|hold| !hold.has_ended);
        self.changes.reserved.extend(live.flat_map(|hold| &hold.lines).map(|line| line.item_number));
        if let Some(hold) = hold {
            self.selling.holds.put(id, hold, Permit(()));
        }
    }
}
