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

use std::convert::Infallible;

use catalog_net::batch::NoResult;
use serde::{Deserialize, Serialize};

pub use http_api::backend::NotPlaced;
pub use orders::Orders;
pub use servers::Trouble;

/// Why a command was not placed when a batcher has no result for it. `not_sent` is the reason to give if the deadline
/// passed in the queue.
pub fn not_placed(no_result: &NoResult<Infallible>, not_sent: &str) -> NotPlaced {
    match *no_result {
        NoResult::Full => NotPlaced::Overloaded,
        NoResult::NotSent => NotPlaced::Unavailable(not_sent.to_owned()),
        NoResult::Closed => NotPlaced::Unavailable("shutting down".to_owned()),
        NoResult::InFlight => NotPlaced::Unknown,
        NoResult::Failed(never) => match never {},
    }
}

/// The name and address of an order server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Server {
    /// The server's name, such as `order-1`.
    pub name: String,
    /// The server's address, as `host:port`.
    pub address: String,
}

/// The path of the batch route. The module [`v2`] encodes the bodies of its requests and responses.
/// A 4xx or 503 means that nothing in this request took or will take effect. It says
/// nothing about earlier requests with the same orders.
pub const BATCH_PATH: &str = "/v1/orders:batch";
/// The content type of the batch route's requests and responses.
pub const BATCH_CONTENT_TYPE: &str = "application/octet-stream";
/// The most commands in one [`PlaceBatch`].
pub const MAX_BATCH: usize = 1024;
/// The most order lines in one batch. Each line comes back with its title, and the response must fit into one frame of
/// a replica's peer port.
pub const MAX_BATCH_LINES: usize = 16_384;
/// The longest body of a batch request, in bytes.
pub const MAX_BATCH_BODY: usize = 8 << 20;
/// The longest body of a batch response, in bytes.
pub const MAX_BATCH_ANSWER: usize = 32 << 20;

/// The request of the batch route: many orders at once. This is a wire format, so it may only be extended at its end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlaceBatch<C> {
    /// The commands. Each must [concern an order or a hold](catalog_model::v2::Action::is_order).
    pub commands: Vec<C>,
    /// How much longer the sender waits for the response, in milliseconds.
    pub wait_ms: u32,
}
