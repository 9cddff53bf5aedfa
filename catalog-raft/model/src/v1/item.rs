//! Items and orders as the catalog stores them, and changes of items as watchers receive them.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use super::scalars::MAX_NUMBER;
use super::{
    scalars::{ItemNumber, OrderId, Revision, Version},
    text,
};

/// An item of the catalogue. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    /// Its number.
    pub item_number: ItemNumber,
    /// Its title.
    #[serde(deserialize_with = "text::shared")]
    pub title: Arc<str>,
    /// Its topic.
    #[serde(deserialize_with = "text::shared")]
    pub topic: Arc<str>,
    /// The price of one unit.
    pub cost: u64,
    /// Units in stock, never negative.
    pub quantity: u64,
    /// Its last change.
    pub version: Version,
}

/// An order in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// The id of the command that placed it.
    pub id: OrderId,
    /// The change that placed it.
    pub version: Version,
    /// When it was proposed: milliseconds since the Unix epoch on the leader's clock.
    pub time_ms: u64,
    /// Its lines, sorted by item number.
    pub lines: Vec<OrderLine>,
}

impl Order {
    /// The price of all lines. `apply` keeps it within [`MAX_NUMBER`].
    pub fn total(&self) -> u64 {
        self.lines.iter().map(|line| line.quantity * line.unit_cost).sum()
    }
}

/// A line of a placed order, with title and price at the time of the order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderLine {
    /// The item.
    pub item_number: ItemNumber,
    /// Its title.
    #[serde(deserialize_with = "text::shared")]
    pub title: Arc<str>,
    /// Units bought.
    pub quantity: u64,
    /// The price of one unit.
    pub unit_cost: u64,
}

/// A change of one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// The item was added or changed.
    Put {
        /// The item after the change.
        item: Item,
        /// Its topic before, if the topic changed.
        old_topic: Option<Arc<str>>,
    },
    /// The item was withdrawn.
    Withdrawn {
        /// Its number.
        item_number: ItemNumber,
        /// Its topic.
        topic: Arc<str>,
        /// The change that withdrew it.
        version: Version,
    },
}

impl Change {
    /// The item that changed.
    pub fn item_number(&self) -> ItemNumber {
        match self {
            Self::Put { item, .. } => item.item_number,
            Self::Withdrawn { item_number, .. } => *item_number,
        }
    }
}

/// All changes of one revision: the final state of each changed item, sorted by item number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// The revision.
    pub revision: Revision,
    /// One change for each changed item.
    pub changes: Vec<Change>,
}
