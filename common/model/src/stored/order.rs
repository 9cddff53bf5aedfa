//! Holds (reservations), an item's stock, and orders with their buyers and returns.

use serde::{Deserialize, Serialize};

use super::{
    command::{Buyer, Line},
    item::{Order, OrderLine},
    scalars::{OrderId, Version},
};

/// An order together with its buyer, its returns and any other details.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FullOrder {
    /// The order as it was placed.
    pub order: Order,
    /// The customer's id and the order's note.
    pub buyer: Buyer,
    /// The units that were returned or cancelled: one line for each item, sorted by item number.
    pub returned: Vec<Line>,
}

impl From<Order> for FullOrder {
    fn from(order: Order) -> Self {
        Self { order, buyer: Buyer::default(), returned: Vec::new() }
    }
}

/// A reservation: units that are kept for a customer for a limited time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    /// The hold's id. It is also the id of the command that created the hold, and of the order that the hold may
    /// become.
    pub id: OrderId,
    /// The position in the log of the command that created the hold.
    pub version: Version,
    /// When the leader proposed the hold, in milliseconds since the Unix epoch on the leader's clock.
    pub time_ms: u64,
    /// The reserved lines with their guaranteed prices, sorted by item number.
    pub lines: Vec<OrderLine>,
    /// The customer's id and the hold's note.
    pub buyer: Buyer,
    /// The time until the hold expires, in milliseconds, as of the response's revision; 0 if it has expired.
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
    /// Units that are reserved in holds.
    pub held: u64,
    /// The maximum number of units per customer, if the item has a purchase limit.
    pub per_customer: Option<u64>,
}
