//! Outcomes: the results of commands.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use super::scalars::{MAX_NAMED_ROWS, MAX_NUMBER};
use super::{
    item::{Item, Order},
    order::{FullOrder, Hold},
    scalars::{ItemNumber, Version},
};

/// The result of a command. If [`Outcome::took_effect`] is false, the command changed nothing and never will.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The item was added. Contains the new item.
    Added(Item),
    /// The item was changed. Contains the item after the change.
    Changed(Item),
    /// The item was withdrawn.
    Withdrawn,
    /// The order was placed. Contains the stored order.
    Placed(Arc<Order>),
    /// The number of items that the initial load added; 0 if it was skipped because the store has already used those
    /// item numbers or higher ones.
    Loaded(u64),
    /// The item number belongs to an existing or a withdrawn item.
    NumberTaken {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The item does not exist.
    NoSuchItem {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The change would make the stock negative.
    BelowZero {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// Units in stock.
        left: u64,
    },
    /// An order line asks for more units than are in stock.
    OutOfStock {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The number of units that the order requested.
        wanted: u64,
        /// Units in stock.
        left: u64,
    },
    /// The item has changed: its current version differs from the command's `if_match`.
    ChangedSince {
        /// The item's current version.
        version: Version,
    },
    /// A number would exceed [`MAX_NUMBER`].
    TooLarge,
    /// The command is malformed. Servers check requests before they send commands, so this is a bug.
    Invalid,
    /// The command's id (its idempotency key) was already used for a different command.
    KeyReused,
    /// The command is too old for duplicate detection, and no stored order has its id.
    Expired,
    /// The import was applied.
    Imported {
        /// The number of items that the import added.
        added: u64,
        /// The number of existing items that the import changed.
        updated: u64,
        /// The number of existing items that the import left unchanged.
        kept: u64,
    },
    /// The import was refused because some of its item numbers belong to existing or withdrawn items.
    RowsTaken {
        /// The number of import rows whose item number is taken.
        count: u64,
        /// The first [`MAX_NAMED_ROWS`] rows whose item number is taken, in the order of the import.
        rows: Vec<TakenRow>,
    },
    /// The order was placed. Contains the stored order together with its buyer and its returns.
    Bought(Arc<FullOrder>),
    /// The hold was created or extended. Contains the hold's current state.
    Held(Arc<Hold>),
    /// The hold was released, so its units are available to other buyers again.
    Released,
    /// No hold has the given id, or the hold ended so long ago that it has been deleted.
    NoSuchHold,
    /// The hold has become an order, which has the hold's id.
    AlreadyBought,
    /// The store has reached its maximum number of holds (reservations).
    TooManyHolds,
    /// An item costs more than the client agreed to.
    PriceChanged {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The item's current unit price.
        cost: u64,
        /// The highest unit price that the client accepted.
        max_unit_cost: u64,
    },
    /// A return or a cancellation was recorded. Contains the updated order.
    Returned(Arc<FullOrder>),
    /// No order has the given id.
    NoSuchOrder,
    /// The return asks for more units of an item than the order has left to return.
    NotBought {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The order's units of this item that can still be returned.
        left: u64,
    },
    /// The cancellation found no order with this id and has blocked the id, so that the order can never be placed.
    Voided,
    /// The order was refused because a cancellation for its id had arrived first.
    Cancelled,
    /// The item has a per-customer purchase limit, but the order has no customer id.
    CustomerNeeded {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The order or hold would exceed the item's per-customer purchase limit.
    LimitReached {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The maximum number of units of the item per customer.
        limit: u64,
        /// The units of the item that the customer has already reserved or bought.
        has: u64,
    },
}

impl Outcome {
    /// Whether the command took effect.
    pub fn took_effect(&self) -> bool {
        match self {
            Self::Added(_)
            | Self::Changed(_)
            | Self::Withdrawn
            | Self::Placed(_)
            | Self::Loaded(_)
            | Self::Imported { .. }
            | Self::Bought(_)
            | Self::Held(_)
            | Self::Released
            | Self::Returned(_)
            | Self::Voided => true,
            Self::NumberTaken { .. }
            | Self::NoSuchItem { .. }
            | Self::BelowZero { .. }
            | Self::OutOfStock { .. }
            | Self::ChangedSince { .. }
            | Self::TooLarge
            | Self::Invalid
            | Self::KeyReused
            | Self::Expired
            | Self::RowsTaken { .. }
            | Self::NoSuchHold
            | Self::AlreadyBought
            | Self::TooManyHolds
            | Self::PriceChanged { .. }
            | Self::NoSuchOrder
            | Self::NotBought { .. }
            | Self::Cancelled
            | Self::CustomerNeeded { .. }
            | Self::LimitReached { .. } => false,
        }
    }
}

/// A row of an import whose item number belongs to an existing or a withdrawn item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TakenRow {
    /// The position of the row in the import, from 0.
    pub index: u32,
    /// True if the item with this number was withdrawn, false if that item still exists.
    pub withdrawn: bool,
    /// The item's number.
    pub item_number: ItemNumber,
}

/// A command's outcome, with the log position at which it was decided. A retry of the command gets the same answer as
/// the first execution.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The position in the log of the command that produced the outcome.
    pub version: Version,
    /// The result of the command.
    pub outcome: Outcome,
}
