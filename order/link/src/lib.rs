//! Delivers orders from front ends to order servers: the batch route, and the client that uses it.
//!
//! This crate is internal. Programs use order-client, which re-exports the released part of it.

#![warn(missing_docs)]

mod attempts;
mod delivery;
mod exchange;
mod orders;
mod servers;
#[cfg(test)]
mod tests;
pub mod v2;

use catalog_model::{Answer, Command, NodeId, v2::Action};
use serde::{Deserialize, Serialize};

pub use http_api::backend::NotPlaced;
pub use orders::Orders;
pub use servers::Trouble;

/// Where an order server is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Server {
    /// Its name, `order-1`.
    pub name: String,
    /// `host:port`.
    pub address: String,
}

/// The path of the batch route: the body is bincode of [`PlaceBatch`], the answer bincode of [`BatchAnswer`].
/// A 4xx or 503 means that nothing of this request took or will take effect; of earlier ones with the same orders it says nothing.
pub const BATCH_PATH: &str = "/v1/orders:batch";
/// The content type of both.
pub const BATCH_CONTENT_TYPE: &str = "application/octet-stream";
/// The most commands in one [`PlaceBatch`].
pub const MAX_BATCH: usize = 1024;
/// The most lines of all orders that are sent on together: each comes back with a title, and an answer must fit
/// one frame of the catalog's peer port.
pub const MAX_BATCH_LINES: usize = 16_384;
/// The longest body of a batch request, in bytes.
pub const MAX_BATCH_BODY: usize = 8 << 20;
/// The longest body of a batch answer, in bytes.
pub const MAX_BATCH_ANSWER: usize = 32 << 20;

/// Many orders in one request. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceBatch<C = Command> {
    /// Each [is an order](catalog_model::Action::is_order), or about one, or about a hold.
    pub commands: Vec<C>,
    /// How long the sender still waits, in milliseconds.
    pub wait_ms: u32,
}

/// What became of each, in order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchAnswer {
    /// One a command.
    pub answers: Vec<Result<Placed, NotPlaced>>,
}

/// An answer of the catalog.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Placed {
    /// The leader that committed it.
    pub leader: NodeId,
    /// The order, or why there is none.
    pub answer: Answer,
}

/// Cuts a batch, in order, into parts of at most [`MAX_BATCH_LINES`] lines; an order is never cut.
pub fn parts_by_lines<T>(items: Vec<T>, command: impl Fn(&T) -> &Command) -> Vec<Vec<T>> {
    v2::split(items, MAX_BATCH_LINES, |item| Action::from(command(item).action.clone()).answered_lines())
}

/// The codes of refusals that all servers count.
pub const REFUSALS: [&str; 14] = [
    "overloaded",
    "unavailable",
    "outcome-unknown",
    "out-of-stock",
    "no-such-item",
    "price-changed",
    "customer-needed",
    "limit-reached",
    "no-such-hold",
    "already-bought",
    "too-many-holds",
    "no-such-order",
    "not-bought",
    "cancelled",
];
