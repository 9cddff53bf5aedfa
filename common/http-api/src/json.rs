//! The JSON documents of `/v1`. Servers and catalogctl share them, and the OpenAPI schemas are derived from them.
//!
//! Doc comments here are the descriptions in `/openapi.json`. A response field that the previous release does not send
//! is an `Option`, so that a client can read both during an upgrade.

#![warn(missing_docs)]

mod access;
mod baskets;
mod changes;
mod channels;
mod corrections;
mod customers;
mod holders;
mod holds;
mod imports;
mod items;
mod journal;
mod kits;
mod movements;
mod order_batches;
mod order_requests;
mod orders;
mod past_stock;
mod preview;
mod problem;
mod profile;
mod retention;
mod sales;
pub mod schema;
mod shipments;
mod shop;
mod stock;
mod summary;
mod time;
mod waiting;
mod warehouse;
mod warnings;
mod watch;
mod webhooks;

pub use self::{
    access::*, baskets::*, changes::*, channels::*, corrections::*, customers::*, holders::*, holds::*, imports::*,
    items::*, journal::*, kits::*, movements::*, order_batches::*, order_requests::*, orders::*, past_stock::*,
    preview::*, problem::*, profile::Options, retention::*, sales::*, shipments::*, shop::*, stock::*, summary::*,
    time::Time, waiting::*, warehouse::*, warnings::*, watch::*, webhooks::*,
};
pub use crate::number::Integer;

/// Serializes a document as JSON.
pub fn to_vec(document: &impl serde::Serialize) -> Vec<u8> {
    // 384 bytes are enough for an item, or for an order with one line.
    let mut bytes = Vec::with_capacity(384);
    serde_json::to_writer(&mut bytes, document).expect("structs of text and numbers are always JSON");
    bytes
}
