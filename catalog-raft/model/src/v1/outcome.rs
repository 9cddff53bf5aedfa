//! Outcomes: what became of commands.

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
    /// The added item.
    Added(Item),
    /// The changed item.
    Changed(Item),
    /// The item was withdrawn.
    Withdrawn,
    /// The order in the ledger.
    Placed(Arc<Order>),
    /// How many items were loaded; 0 if the store already had items with such numbers.
    Loaded(u64),
    /// The number has, or had, another item.
    NumberTaken {
        /// The number.
        item_number: ItemNumber,
    },
    /// The item does not exist.
    NoSuchItem {
        /// The number.
        item_number: ItemNumber,
    },
    /// The change would make the stock negative.
    BelowZero {
        /// The number.
        item_number: ItemNumber,
        /// Units in stock.
        left: u64,
    },
    /// An order line asks for more units than are in stock.
    OutOfStock {
        /// The number.
        item_number: ItemNumber,
        /// Units ordered.
        wanted: u64,
        /// Units in stock.
        left: u64,
    },
    /// `if_match` is not the item's last change.
    ChangedSince {
        /// The item's last change.
        version: Version,
    },
    /// A number would exceed [`MAX_NUMBER`].
    TooLarge,
    /// The command is malformed. Servers check requests before they send commands, so this is a bug.
    Invalid,
    /// Another command used this id before.
    KeyReused,
    /// The id is older than the remembered outcomes, and the ledger has no order with it.
    Expired,
    /// The import was applied.
    Imported {
        /// Items that are new.
        added: u64,
        /// Items that changed.
        updated: u64,
        /// Items that stayed as they were.
        kept: u64,
    },
    /// The import was refused because numbers of its rows have, or had, other items.
    RowsTaken {
        /// How many rows are affected.
        count: u64,
        /// The first [`MAX_NAMED_ROWS`] of them, in the order of the import.
        rows: Vec<TakenRow>,
    },
    /// The order in the ledger, with what only some orders have.
    Bought(Arc<FullOrder>),
    /// The hold as it is now.
    Held(Arc<Hold>),
    /// The hold has ended. Its units can be bought.
    Released,
    /// There is no such hold, or it has been forgotten since it ended.
    NoSuchHold,
    /// The hold has become an order, which has the hold's id.
    AlreadyBought,
    /// There are as many holds as there can be.
    TooManyHolds,
    /// An item costs more than the client agreed to.
    PriceChanged {
        /// The number.
        item_number: ItemNumber,
        /// What a unit costs.
        cost: u64,
        /// What the client agreed to.
        max_unit_cost: u64,
    },
    /// The order after units of it were taken back.
    Returned(Arc<FullOrder>),
    /// There is no such order.
    NoSuchOrder,
    /// More units were to be taken back than were bought and are left.
    NotBought {
        /// The number.
        item_number: ItemNumber,
        /// Units that are left of the order.
        left: u64,
    },
    /// There is no order with this id, and there never will be.
    Voided,
    /// The order was cancelled before it was placed.
    Cancelled,
    /// The item has a limit for each customer, and the order names no customer.
    CustomerNeeded {
        /// The number.
        item_number: ItemNumber,
    },
    /// The customer would have more units than one customer can have.
    LimitReached {
        /// The number.
        item_number: ItemNumber,
        /// The limit.
        limit: u64,
        /// What the customer holds and has bought.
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

/// A row of an import whose number is taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct TakenRow {
    /// The position of the row in the import, from 0.
    pub index: u32,
    /// Whether the item with this number was withdrawn. If not, it still exists.
    pub withdrawn: bool,
    /// Its number.
    pub item_number: ItemNumber,
}

/// An outcome and the change that decided it. A repeated command gets both from its first time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The change.
    pub version: Version,
    /// The result of the command.
    pub outcome: Outcome,
}
