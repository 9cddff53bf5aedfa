//! Holds, and what the ledger knows of orders besides their lines.

use serde::{Deserialize, Serialize};

use super::{
    command::{Buyer, Line},
    item::{Order, OrderLine},
    scalars::{OrderId, Version},
};

/// An order with all that is known of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FullOrder {
    /// The order.
    pub order: Order,
    /// Who bought, and a note.
    pub buyer: Buyer,
    /// The units that were taken back, one line for each item, sorted by item.
    pub returned: Vec<Line>,
}

impl From<Order> for FullOrder {
    fn from(order: Order) -> Self {
        Self { order, buyer: Buyer::default(), returned: Vec::new() }
    }
}

/// Units that are kept for a customer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    /// The id of the command that made it, and of the order that it may become.
    pub id: OrderId,
    /// The change that made it.
    pub version: Version,
    /// When it was proposed: milliseconds since the Unix epoch on the leader's clock.
    pub time_ms: u64,
    /// Its lines with the prices at which they can be bought, sorted by item number.
    pub lines: Vec<OrderLine>,
    /// For whom, and a note.
    pub buyer: Buyer,
    /// How long it lasts from the revision of the answer on, in milliseconds; 0 if it has ended.
    pub left_ms: u64,
}

impl Hold {
    /// The price of all lines.
    pub fn total(&self) -> u64 {
        self.lines.iter().map(|line| line.quantity * line.unit_cost).sum()
    }
}

/// The stock of an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stock {
    /// Units that can be bought now.
    pub available: u64,
    /// Units in holds.
    pub held: u64,
    /// The most units for one customer, if there is a limit.
    pub per_customer: Option<u64>,
}
