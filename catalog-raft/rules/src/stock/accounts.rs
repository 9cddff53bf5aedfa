//! How a rule describes a movement: its accounts, and its cause.

use std::ops::{Add, Sub};

use catalog_model::OrderId;

/// Where a movement takes units from, or puts them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Account {
    /// Customers, suppliers and other locations. A movement from here adds to the shelf, and one to here takes from it.
    Outside,
    /// A movement from here promises units. One to here ends a promise: the units have arrived, or will not come.
    Promised,
    /// Units on the shelf or promised that are neither held nor committed. Taking more than there are leaves a debt.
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
    pub(super) fn net(self) -> i64 {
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
    /// Whether the cause is a step of an order or a hold. Such steps do not change an untracked item's free units.
    #[inline]
    pub(super) fn is_trade(self) -> bool {
        matches!(self, Self::Sale | Self::Fulfilment | Self::Channel)
    }
}
