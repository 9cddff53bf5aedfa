//! The result of a reconciliation. Its fields are also the JSON that `catalogctl` prints.

use std::fmt;

use catalog_model::ItemNumber;
use serde::Serialize;

/// The maximum number of differences that a reconciliation lists. Further differences are only counted.
pub const MAX_DIFFERENCES: usize = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Reconciliation {
    /// The number of items that were compared with the journal.
    pub items: u64,
    pub difference_count: u64,
    /// The first [`MAX_DIFFERENCES`] inconsistencies that were found.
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

/// The items and orders that could not be compared with the journal. Their committed units and amounts are still
/// checked.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct NotChecked {
    /// If set, nothing at all was checked, and this is the reason.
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
    Shelf {
        item_number: ItemNumber,
        location: String,
        on_shelf: i64,
        committed: i64,
        journal_on_shelf: i64,
        journal_committed: i64,
    },
    /// More was paid back for an order than was paid. The amounts are in minor units of the order's currency.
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
            Self::Shelf { item_number, location, on_shelf, committed, journal_on_shelf, journal_committed } => write!(
                f,
                "item {item_number} at {location}: {on_shelf} on the shelf and {committed} committed, but the \
                 journal's shelves add up to {journal_on_shelf} and {journal_committed}"
            ),
            Self::PaidBack { order, paid, paid_back } => {
                write!(f, "order {order}: {paid_back} returned and refunded, but only {paid} paid, in minor units")
            }
        }
    }
}
