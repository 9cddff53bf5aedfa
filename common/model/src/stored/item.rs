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
    /// The item's number.
    pub item_number: ItemNumber,
    /// The item's title.
    #[serde(deserialize_with = "text::shared")]
    pub title: Arc<str>,
    /// The item's topic (category).
    #[serde(deserialize_with = "text::shared")]
    pub topic: Arc<str>,
    /// The price of one unit.
    pub cost: u64,
    /// Units in stock, never negative.
    pub quantity: u64,
    /// The version of the item's last change.
    pub version: Version,
}

/// An order that has been placed and stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    /// The order's id, which is the id of the command that placed it.
    pub id: OrderId,
    /// The position in the log of the command that placed the order.
    pub version: Version,
    /// When the leader proposed the order, in milliseconds since the Unix epoch on the leader's clock.
    pub time_ms: u64,
    /// The order's lines, sorted by item number.
    pub lines: Vec<OrderLine>,
}

impl Order {
    /// The total price of all lines. The store refuses an order whose total would exceed [`MAX_NUMBER`].
    pub fn total(&self) -> u64 {
        self.lines.iter().map(|line| line.quantity * line.unit_cost).sum()
    }
}

/// A line of a placed order, with title and price at the time of the order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderLine {
    /// The number of the item.
    pub item_number: ItemNumber,
    /// The item's title at the time of the order.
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
        /// The item's previous topic, if this change replaced the topic.
        old_topic: Option<Arc<str>>,
    },
    /// The item was withdrawn.
    Withdrawn {
        /// The item's number.
        item_number: ItemNumber,
        /// The item's topic (category).
        topic: Arc<str>,
        /// The position in the log of the command that withdrew the item.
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
    /// The revision (log index) at which the changes were made.
    pub revision: Revision,
    /// One change for each changed item.
    pub changes: Vec<Change>,
}
