//! What a replica can tell about an outcome besides the outcome itself, whose released variants cannot gain fields.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{ItemNumber, Line, record};

record! {
    /// Facts about an outcome. They decide nothing, and a replica of an earlier release has none.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Notes: Response {}
    optional {
        /// Whether the command had been executed before.
        replayed: bool = (tag 1, level 7),
        /// The SKU of the item that a refusal names.
        sku: Option<Arc<str>> = (tag 2, level 7),
        /// All lines that lack stock, if there are several.
        short: Vec<ShortLine> = (tag 3, level 7),
        /// All SKUs of the command that no item has, if there are several.
        unknown_skus: Vec<Arc<str>> = (tag 4, level 7),
        /// The committed units that a count may have included, or that a withdrawn item has left to ship.
        committed: Vec<Line> = (tag 5, level 8),
    }
}

/// A line of a purchase that asks for more than can be had.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShortLine {
    /// The item.
    pub item_number: ItemNumber,
    /// Its SKU.
    pub sku: Option<Arc<str>>,
    /// Units ordered.
    pub wanted: u64,
    /// Units that can be had.
    pub left: u64,
}
