//! The work that movements leave for the end of their command: debts, losses, and the check of the books.

use std::collections::BTreeMap;

use catalog_model::{ItemNumber, OrderId, Version, v2::LocationCode};

use super::Movement;

#[derive(Default)]
pub(crate) struct Unsettled {
    /// Where units have become free while some are owed.
    pub(super) payable: Vec<(ItemNumber, LocationCode)>,
    pub(super) debts: Vec<Debt>,
    pub(super) losses: Vec<Loss>,
    pub(super) observed: BTreeMap<(ItemNumber, LocationCode), Observed>,
    /// The journal row that was checked last, and its number of entries then. Expiring holds and a command can write
    /// to the same row, and no entry may be counted twice.
    pub(super) checked: Option<(Version, usize)>,
}

/// A change of the owed units that is not recorded yet.
pub(super) struct Debt {
    pub item_number: ItemNumber,
    pub code: LocationCode,
    pub change: i64,
}

/// Units that an order has given up, and that are not written off yet.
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
    /// The part of `moved` that a new order explains, which is its own entry in the journal.
    pub sold: Movement,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Figures {
    pub is_stocked: bool,
    /// The four accounts, as the movement that would fill them.
    pub accounts: Movement,
    pub on_hand: i64,
}
