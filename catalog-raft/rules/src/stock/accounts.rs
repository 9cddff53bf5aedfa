//! The types with which a rule describes a stock movement: its accounts and its cause.

use std::ops::{Add, Sub};

use catalog_model::OrderId;

/// The source or destination of a stock movement.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Account {
    /// Customers, suppliers and other locations. A movement from `Outside` adds to the shelf, and a movement to
    /// `Outside` takes from it.
    Outside,
    /// Expected deliveries. A movement from `Promised` promises units. A movement to `Promised` ends a promise, because
    /// the units have arrived or will not come.
    Promised,
    /// Units on the shelf or promised that are neither held nor committed. Taking more than there are leaves units
    /// owed.
    Free,
    Held,
    Committed,
}

/// The changes to an item's shelf, promised, committed and held units at one location. A sum of movements is applied at
/// once, so only its net result can leave units owed.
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

    /// Like [`Movement::new`], but a negative `units` moves units from `to` to `from`.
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

/// Why units move. The rule must have checked that enough units are free, unless the cause reports something that has
/// already happened and so may leave units owed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// A new order placed through the store.
    Sale,
    /// A later step of an order or a hold, such as a shipment or a return.
    Fulfilment,
    /// An order writes off committed units. `missing` is true if they are missing, false if damaged, and `None` if
    /// unspecified.
    Loss { order: OrderId, missing: Option<bool> },
    /// The shop adds, removes, promises or transfers units.
    Delivery,
    /// A channel has reported a version of its order. This may leave units owed.
    Channel,
    /// A shipment is cancelled whose units a count has already made free. Those that were sold again become owed.
    CountedShipment,
    /// A count of the free and held units. This may leave units owed, and a surplus goes towards owed units afterwards.
    Count,
    /// A count of everything on the shelf, which also determines how many units are owed.
    ShelfCount,
    /// Promised units will not arrive. Only `unsold` of them were free, so the rest become owed.
    BrokenPromise { unsold: u64 },
}

impl Cause {
    /// Whether the cause is a step of an order or a hold. Such steps do not change an untracked item's free units.
    #[inline]
    pub(super) fn is_trade(self) -> bool {
        matches!(self, Self::Sale | Self::Fulfilment | Self::Channel | Self::CountedShipment)
    }
}
