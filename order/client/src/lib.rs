//! The Rust client of the order servers: [`Orders`] sends orders in batches, and retries them with the same ids.
//!
//! Everything in this reference keeps working in the next release, unless its changelog has an upgrade step. The crates
//! that it re-exports from are internal.

#![warn(missing_docs)]

pub use order_link::{NotPlaced, Orders, Server};

/// The results of `catalog_client::v2` commands.
pub mod v2 {
    pub use order_link::v2::Placed;
}
