//! The work that stock movements defer to the end of their command: recording debts and losses, and checking the
//! accounts.

use std::collections::BTreeMap;

use catalog_model::{ItemNumber, OrderId, Version, v2::LocationCode};

use super::Movement;

#[derive(Default)]
pub(crate) struct Unsettled {
    /// The items and locations at which units have become free while other units are owed.
    pub(super) payable: Vec<(ItemNumber, LocationCode)>,
    pub(super) debts: Vec<Debt>,
    pub(super) losses: Vec<Loss>,
    pub(super) observed: BTreeMap<(ItemNumber, LocationCode), Observed>,
    /// The version of the journal row that was checked last, and how many entries it had then. Expiring holds and a
    /// command can write to the same row, and no entry may be counted twice.
    pub(super) checked: Option<(Version, usize)>,
}

/// A change in owed units that has not been stored and journalled yet.
pub(super) struct Debt {
    pub item_number: ItemNumber,
    pub code: LocationCode,
    pub change: i64,
}

/// Committed units that an order has given up, and that have not been written off yet.
pub(super) struct Loss {
    pub item_number: ItemNumber,
    pub code: LocationCode,
    pub units: u64,
    pub order: OrderId,
    pub missing: Option<bool>,
}

pub(super) struct Observed {
    pub before: Figures,
    pub moved: Movement,
    /// The part of `moved` that belongs to a new order. It needs no journal line, because the order serves as its own
    /// journal entry.
    pub sold: Movement,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Figures {
    pub is_stocked: bool,
    /// The shelf, promised, committed and held units, expressed as a movement from zero.
    pub accounts: Movement,
    pub on_hand: i64,
}
