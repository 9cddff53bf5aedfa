//! The merchant's own books about orders, and what the store showed of those that wait.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;
use uuid::Uuid;

#[derive(Debug, Clone, Default)]
pub struct Market {
    /// The newest state of each reported order.
    pub deals: BTreeMap<Uuid, Deal>,
    pub queues: Vec<Queue>,
}

/// What has really happened in a reported order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Deal {
    /// What the customer has paid, less what was paid back.
    pub takings: i64,
    /// The units that were cancelled before they left.
    pub freed: i64,
    /// The units whose lines have neither a known SKU nor an id.
    pub nameless: i64,
}

/// The unshipped orders at one moment.
#[derive(Debug, Clone, Default)]
pub struct Queue {
    pub on_shelf: i64,
    /// The units that each has yet to ship, oldest first.
    pub orders: Vec<(Uuid, i64)>,
    /// One of them, read alone.
    pub single: Queued,
    /// The lists for `ready=true` and `ready=false`.
    pub ready: Vec<Queued>,
    pub waiting: Vec<Queued>,
}

/// An order as the store shows it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
pub struct Queued {
    pub id: Uuid,
    pub waiting_for: Option<Value>,
}
