//! Kits: items, such as a six-pack, whose sale takes other items (their parts) out of stock.
//!
//! A sale never reads a kit's quantity: it checks and takes the parts. The kit's row holds a quantity only for readers,
//! so that lists, caches, watchers and the feed need no special handling of kits.
//!
//! # Invariants
//!
//! - No part is a kit, and a kit has no units of its own, on a shelf or in the journal. The only exception is a channel
//!   order from before the item became a kit, which can still have units of it to ship, and gets a warning.
//! - After each log entry, a kit's quantity and tracking match what its parts allow.
//! - Everything that a reader sees of a kit changes in the same revision as the part that causes the change.

pub(crate) mod parts;
mod stock;
