//! Movements, and how they change the figures of an item at one location.

use std::ops::{Add, Sub};

use catalog_model::{
    ItemNumber, OrderId,
    v2::{JournalLine, LocationCode},
};

use super::{
    debts::{Debt, Loss},
    figures::RowUpdate,
};
use crate::{context::Context, journal::add_change, level::Feature};

/// Where a movement takes units from, or puts them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Account {
    /// Customers, suppliers and other locations. Units from there come onto the shelf, and units to there leave it.
    Outside,
    /// Units from here are promised from now on. Units to here end a promise: they have arrived, or will not come.
    Promised,
    /// What holds and orders leave of the shelf and the promises. Units that it lacks are owed.
    Free,
    Held,
    Committed,
}

/// The changes of the four accounts. A sum of movements is applied at once, so only its net result can be owed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Movement {
    pub(super) shelf: i64,
    pub(super) promised: i64,
    pub(super) committed: i64,
    pub(super) held: i64,
}

impl Movement {
    #[inline]
    pub fn new(units: u64, from: Account, to: Account) -> Self {
        Self::signed(units.cast_signed(), from, to)
    }

    /// A negative number of units goes the other way.
    #[inline]
    pub fn signed(units: i64, from: Account, to: Account) -> Self {
        let arriving = |account| units * (i64::from(to == account) - i64::from(from == account));
        Self {
            shelf: -arriving(Account::Outside),
            promised: -arriving(Account::Promised),
            committed: arriving(Account::Committed),
            held: arriving(Account::Held),
        }
    }

    #[inline]
    fn net(self) -> i64 {
        self.shelf + self.promised - self.committed - self.held
    }
}

impl Add for Movement {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            shelf: self.shelf + other.shelf,
            promised: self.promised + other.promised,
            committed: self.committed + other.committed,
            held: self.held + other.held,
        }
    }
}

impl Sub for Movement {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self + Self { shelf: -other.shelf, promised: -other.promised, committed: -other.committed, held: -other.held }
    }
}

/// Why units move. A rule must have checked that enough units are free, unless its cause is a fact that can leave a debt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// A new order of the store.
    Sale,
    /// A later step of an order or a hold, such as a shipment or a return.
    Fulfilment,
    /// An order gives up committed units as `missing` or as damaged, or does not say which.
    Loss { order: OrderId, missing: Option<bool> },
    /// The shop adds, removes, promises or transfers units.
    Delivery,
    /// A fact: a channel has reported a version of its order.
    Channel,
    /// A fact: a count of the free and held units. A surplus pays debts afterwards.
    Count,
    /// A fact: a count of the shelf, which also says what is owed.
    ShelfCount,
    /// A fact: promised units will not come, and only `unsold` of them were free.
    BrokenPromise { unsold: u64 },
}

impl Cause {
    /// Whether it leaves the free units of an untracked item alone.
    #[inline]
    fn is_trade(self) -> bool {
        matches!(self, Self::Sale | Self::Fulfilment | Self::Channel)
    }
}

impl Context<'_> {
    /// Moves units of the line's item at a location, and adds the changes to the line. The caller puts it in the journal.
    pub fn move_units(&mut self, line: &mut JournalLine, code: &LocationCode, cause: Cause, movement: Movement) {
        if let Some(change) = self.apply(line.item_number, code, cause, movement) {
            add_change(line, code, change);
        }
        line.promised_change += movement.promised;
        if self.has(Feature::CommittedInJournal) {
            line.committed_change += movement.committed;
        }
    }

    /// Moves the units of a new order. They need no line, because the order is its own entry in the journal.
    pub fn move_sold_units(&mut self, item_number: ItemNumber, code: &LocationCode, movement: Movement) {
        self.apply(item_number, code, Cause::Sale, movement);
    }

    /// Returns the change of the free units, if the movement concerns them.
    pub(super) fn apply(
        &mut self,
        item_number: ItemNumber,
        code: &LocationCode,
        cause: Cause,
        movement: Movement,
    ) -> Option<i64> {
        let is_sale = cause == Cause::Sale;
        let is_tracked = self.view.is_tracked(item_number);
        let is_live = self.view.item(item_number).is_some();
        // Ordinary sales are most of the store's work, and have no line in the journal that could be wrong.
        if !(is_sale && is_tracked && is_live) {
            self.observe(item_number, code);
        }
        self.book(item_number, code, movement, is_sale);
        if movement.committed != 0 {
            self.change_committed(item_number, code, movement.committed);
        }
        if movement.promised != 0 {
            self.change_promised(item_number, code, movement.promised);
        }
        if let Cause::Loss { order, missing } = cause {
            let units = movement.shelf.unsigned_abs();
            self.changes.unsettled.losses.push(Loss { item_number, code: code.clone(), units, order, missing });
            return None;
        }
        if cause.is_trade() && !is_tracked {
            self.move_untracked(item_number, code, movement.shelf);
            return None;
        }
        if !is_live {
            self.move_remaining(item_number, code, movement.shelf);
            return None;
        }
        if self.view.is_kit(item_number) {
            return None;
        }
        let free = self.share_of_free(item_number, code, cause, movement.net());
        if free != movement.net() {
            self.changes.unsettled.debts.push(Debt { item_number, code: code.clone(), change: free - movement.net() });
        }
        if free == 0 && movement.promised == 0 {
            return None;
        }
        let update = if is_sale { RowUpdate::Later } else { RowUpdate::Now };
        self.change_free(item_number, code, free, update);
        Some(free)
    }

    /// How much of a change of `net` goes to the free units. The rest changes the owed ones.
    fn share_of_free(&self, item_number: ItemNumber, code: &LocationCode, cause: Cause, net: i64) -> i64 {
        let all_free = || -self.view.available_at(item_number, code).cast_signed();
        match cause {
            Cause::Sale | Cause::Fulfilment | Cause::Loss { .. } | Cause::Delivery => net,
            Cause::Channel | Cause::Count => net.max(all_free()),
            Cause::ShelfCount => (net - self.view.shelves.owed_at(item_number, code).cast_signed()).max(all_free()),
            Cause::BrokenPromise { unsold } => net.max(-unsold.cast_signed()),
        }
    }
}
