//! What the movements of the present command have left to do.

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
    /// A row of the journal, and how many of its entries are checked. The end of holds can share a row with a command.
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
