//! Starts and stops tracking an item's stock. No unit moves: the shelf, promised, committed and held units stay the
//! same, and only the free and owed units start or stop being derived from them.

use catalog_model::{
    ItemNumber, Line, MAX_NUMBER,
    v2::{EntryKind, LocationCode, Profile},
};

use super::{figures::RowUpdate, unsettled::Debt};
use crate::{
    context::Context,
    journal::add_change,
    level::Feature,
    rows::Balance,
    warehouse::locations::{codes_of, main},
};

impl Context<'_> {
    /// Stores a profile that turns tracking on or off, and adjusts the stock. The item must be live and not a kit.
    pub fn switch_tracking(&mut self, item_number: ItemNumber, profile: Profile) {
        self.touch(item_number);
        self.observe_everywhere(item_number);
        if profile.untracked {
            self.stop_tracking(item_number);
            self.store_profile(item_number, profile);
            self.begin_following(item_number);
        } else {
            self.store_profile(item_number, profile);
            self.start_tracking(item_number);
            let was_followed = self.end_following(item_number);
            if !was_followed && self.has(Feature::AllUntrackedFollowed) && !self.has(Feature::NoGuesses) {
                let quantity = self.view.item(item_number).map_or(0, |item| item.quantity);
                self.changes.noted.unfollowed.push(Line { item_number, quantity });
            }
        }
    }

    /// Clears the item's owed units and adds its held units to the free units, because an untracked item never runs
    /// out.
    fn stop_tracking(&mut self, item_number: ItemNumber) {
        for Balance { location, owed, .. } in self.view.shelves.balances(item_number).to_vec() {
            self.change_owed(item_number, &location, -owed.cast_signed(), 0, None);
            self.add_drift(item_number, &location, -owed.cast_signed());
        }
        for code in codes_of(&self.selling.shop) {
            let held = self.selling.holds.held_at(item_number, &code);
            self.change_free(item_number, &code, held.cast_signed(), RowUpdate::Now);
        }
    }

    /// Computes the item's net stock at each location, and stores it as free units if positive, or as owed units if
    /// negative.
    fn start_tracking(&mut self, item_number: ItemNumber) {
        let mut codes = codes_of(&self.selling.shop);
        codes.sort_unstable();
        self.inherit_from_removed_locations(item_number, &codes);
        let mut room = self.room_for_drift(item_number);
        let mut line = self.journal_line(item_number);
        for code in codes {
            let stock = self.selling.stock_at(self.view, item_number, &code);
            let was_free = stock.available.cast_signed();
            let held = stock.held.cast_signed();
            let unheld = (was_free - held).max(0);
            let unsold = was_free + self.take_drift(item_number, &code);
            let net = (unsold - held).min(unheld + room.max(0));
            let free = net.max(0);
            let owed = (-net).clamp(0, self.most_owed(stock.committed + stock.held));

            self.change_free(item_number, &code, free - was_free, RowUpdate::Now);
            if free + held != was_free {
                add_change(&mut line, &code, free + held - was_free);
            }
            self.changes.unsettled.debts.push(Debt { item_number, code, change: owed });
            room -= free - unheld;
        }
        line.quantity = self.on_hand(item_number);
        self.journal(EntryKind::Count, None, vec![line]);
        self.journal_untracked(item_number);
        self.record_debts(None);
    }

    /// Moves the negative drift of removed locations to `main`. A removed location has no units, so its shortfall must
    /// have come from the other locations.
    fn inherit_from_removed_locations(&mut self, item_number: ItemNumber, codes: &[LocationCode]) {
        for Balance { location, .. } in self.view.shelves.balances(item_number).to_vec() {
            if self.has(Feature::DriftOfAllShelves) && !codes.contains(&location) {
                let drift = self.take_drift(item_number, &location);
                self.add_drift(item_number, main(), drift.min(0));
            }
        }
    }

    /// How many more units an item can have on hand before they exceed `MAX_NUMBER`.
    fn room_for_drift(&self, item_number: ItemNumber) -> i64 {
        let stocks = self.selling.stock_everywhere(self.view, item_number);
        let on_hand: u64 = stocks.map(|stock| stock.available.max(stock.held)).sum();
        MAX_NUMBER.cast_signed() - on_hand.cast_signed()
    }

    /// The maximum units that can become owed when tracking starts. Earlier feature levels ignore the shortfall, or the
    /// part of it above the `claimed` units of orders and holds.
    fn most_owed(&self, claimed: u64) -> i64 {
        if self.has(Feature::DriftOfAllShelves) {
            MAX_NUMBER.cast_signed()
        } else if self.has(Feature::Debts) {
            claimed.cast_signed()
        } else {
            0
        }
    }
}
