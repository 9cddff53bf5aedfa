//! The pure state machine of the catalog: items, stock, orders, duplicate detection, and search.
//!
//! [`Catalogue::apply`] executes the commands of one log entry and returns the results as data: answers, rows to write,
//! and an event for watchers. This crate does not use tokio, openraft or RocksDB, reads no clock, and uses no
//! randomness in its results. So replicas that apply the same log produce the same answers, rows and hashes.
//!
//! [`Restore`] builds a catalogue from stored rows. The rules are grouped by subject, in `items`, `orders`, `holds`,
//! `waiting`, `sale`, `baskets`, `kits`, `warehouse`, `channels`, `webhooks`, `journal`, `retention` and `idempotency`.
//! `commands` dispatches each command to its rule, and each rule works on a `Context`. Only `stock` moves units.
//! [`rows`] defines how the results are stored.

// libFuzzer brings its own `main`.
#![cfg_attr(all(test, feature = "libfuzzer"), no_main)]

mod baskets;
mod catalogue;
mod channels;
mod closed;
mod commands;
mod context;
mod currencies;
mod dense_map;
mod entry_changes;
mod erasure;
mod fees;
mod holds;
mod idempotency;
mod items;
mod journal;
mod kits;
mod ledger;
mod level;
mod limits;
mod memory;
mod notes;
mod orders;
mod owners;
mod progress;
mod reads;
pub mod reconcile;
pub mod reports;
mod restore;
mod retention;
pub mod rows;
mod sale;
mod schedule;
mod search;
mod selling;
mod selling_rows;
mod skip;
mod stock;
#[cfg(test)]
mod tests;
mod tokens;
mod units;
mod waiting;
mod warehouse;
mod webhooks;
mod work;

pub use catalogue::{Applied, Catalogue};
pub use holds::held_stock::{HeldShare, HeldStock};
pub use idempotency::body::fingerprint_of;
pub use items::{events::EncodedEvent, index_builder::IndexBuilder, range::ItemRange, view::View};
pub use ledger::{IdempotencyKeyRow, Ledger};
pub use level::Level;
pub use limits::{LASTING_KEYS, LASTS_MS, Limits, WINDOW, WINDOW_RECORDS};
pub use memory::MemoryStore;
pub use progress::Progress;
pub use restore::Restore;
pub use rows::{IdempotencyKeys, Row};
pub use selling::LONGEST_STEP_MS;
pub use waiting::WaitingCounts;
pub use warehouse::shortages::Shortages;
