//! The messages that the store's servers exchange: commands, outcomes, reads and changes, and their encoding. This
//! crate does no I/O.
//!
//! This crate is internal. Programs use catalog-client, which re-exports its released part.

#![warn(missing_docs)]

pub mod barcodes;
pub mod encoding;
pub mod frame;
#[cfg(test)]
mod golden;
pub mod item_keys;
pub mod levels;
pub mod outcomes;
pub mod owners;
pub mod protocol;
pub mod record;
pub mod rights;
pub mod stock_events;
mod stored;
pub mod v2;
pub mod wire;
mod words;

pub use stored::{
    Action, Answer, Buyer, Change, Command, CommandId, Event, Existing, FullOrder, GuardedLine, Hold, InvalidKey, Item,
    ItemNumber, KeyOrigin, Line, MAX_BUYER_TEXT, MAX_HOLD_SECONDS, MAX_HOLDS, MAX_IMPORT, MAX_LINES, MAX_NAMED_ROWS,
    MAX_NUMBER, MAX_TITLE, MAX_TOPIC, NewItem, NodeId, Order, OrderId, OrderLine, Outcome, Purchase, Revision, Stock,
    TakenRow, Version,
};
pub use words::{MAX_QUERY, MAX_QUERY_WORDS, check_query, words};
