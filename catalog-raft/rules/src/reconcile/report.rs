//! The result of a reconciliation. Its fields are also the JSON that `catalogctl` prints.

use std::fmt;

use catalog_model::ItemNumber;
use serde::Serialize;

/// The most differences that are listed. All are counted.
pub const MAX_DIFFERENCES: usize = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Reconciliation {
    /// The items that were compared with the journal.
    pub items: u64,
    pub difference_count: u64,
    /// The first [`MAX_DIFFERENCES`].
    pub differences: Vec<Difference>,
    pub not_checked: NotChecked,
}

impl Reconciliation {
    pub(super) fn add(&mut self, difference: Difference) {
        self.difference_count += 1;
        if self.differences.len() < MAX_DIFFERENCES {
            self.differences.push(difference);
        }
    }
}

/// What was not compared with the journal. Committed units and money are checked for these too.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct NotChecked {
    /// Why nothing at all was checked.
    pub everything: Option<String>,
    pub untracked_items: u64,
    pub items_without_opening: u64,
    pub orders_before_journal: u64,
}

/// Two figures that contradict each other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "check", rename_all = "kebab-case")]
pub enum Difference {
    OnHand {
        item_number: ItemNumber,
        location: String,
        on_hand: i64,
        journal: i64,
    },
    Committed {
        item_number: ItemNumber,
        location: String,
        committed: i64,
        open_in_orders: i64,
    },
    /// The amounts are in minor units of the order's currency.
    PaidBack {
        order: String,
        paid: u64,
        paid_back: u64,
    },
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OnHand { item_number, location, on_hand, journal } => {
                write!(f, "item {item_number} at {location}: {on_hand} on hand, but the journal adds up to {journal}")
            }
            Self::Committed { item_number, location, committed, open_in_orders } => write!(
                f,
                "item {item_number} at {location}: {committed} committed, but orders have {open_in_orders} left to ship"
            ),
            Self::PaidBack { order, paid, paid_back } => {
                write!(f, "order {order}: {paid_back} returned and refunded, but only {paid} paid, in minor units")
            }
        }
    }
}
