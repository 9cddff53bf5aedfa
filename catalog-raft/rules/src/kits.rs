//! Kits: items that are sold as their parts.
//!
//! A sale never reads a kit's quantity: it checks and takes the parts. The quantity is in the kit's row only for readers,
//! so that lists, caches, watchers and the feed need to know nothing of kits.
//!
//! # Invariants
//!
//! - No part is a kit, and a kit has no units of its own, on a shelf or in the journal. Only a channel's order from
//!   before it was a kit can still have units of it to ship, with a warning.
//! - After each entry, a kit's quantity and tracking are what its parts allow.
//! - Whatever a reader sees of a kit changes in the same revision as the part that causes it.

pub(crate) mod parts;
mod stock;
