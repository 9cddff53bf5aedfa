//! The Rust client of the order servers: [`Orders`] sends orders in batches, and retries them with the same ids.
//!
//! Everything that this crate exports keeps working in all later releases. The crates that it re-exports from are
//! internal.

#![warn(missing_docs)]

pub mod json;

pub use order_link::{
    BATCH_CONTENT_TYPE, BATCH_PATH, BatchAnswer, MAX_BATCH, MAX_BATCH_ANSWER, MAX_BATCH_BODY, MAX_BATCH_LINES,
    NotPlaced, Orders, PlaceBatch, Placed, Server, Trouble, parts_by_lines,
};

/// Batches of `catalog_client::v2` commands.
pub mod v2 {
    pub use order_link::v2::{Batch, Encoding, Placed, parts_by_lines};
}
