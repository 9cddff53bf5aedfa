//! What a replica can tell about an outcome besides the outcome itself, whose released variants cannot gain fields.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::warehouse::{Allocation, WarehouseStock};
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
        /// Promised units that a delivery was presumed to be.
        presumed_arrived: Vec<Line> = (tag 6, level 9),
        /// Shipped units that a return took although it may have meant unshipped ones.
        presumed_shipped: Vec<Line> = (tag 7, level 9),
        /// The committed units of withdrawn items whose SKU an added or counted item has.
        withdrawn_committed: Vec<Line> = (tag 8, level 9),
        /// After the count of one item: the rest of its stock.
        warehouse: Option<Box<WarehouseStock>> = (tag 9, level 9),
        /// With `warehouse`: see [`ItemDetails::sellable`](super::ItemDetails::sellable).
        sellable: Option<Option<u64>> = (tag 10, level 9),
        /// Units of a return that named no line, although their item was sold at several prices.
        presumed_price: Vec<Line> = (tag 11, level 10),
        /// The kit in a purchase that needs the item which its refusal names.
        kit: Option<ItemNumber> = (tag 12, level 10),
        /// Units of a shipment whose shelf has too few for the orders that are left to ship.
        short_shelves: Vec<Allocation> = (tag 13, level 10),
        /// Units that were written off as missing, although they may have been broken ones on the shelf.
        presumed_missing: Vec<Line> = (tag 14, level 11),
        /// Items that are tracked again, each with its free units, although the store may not have followed all units
        /// that came and went while it was untracked.
        unfollowed: Vec<Line> = (tag 15, level 11),
        /// The kits that a withdrawn item is part of. They cannot be sold until they get other parts.
        broken_kits: Vec<ItemNumber> = (tag 16, level 11),
        /// The sold or held units of a withdrawn item that are on no shelf. Their orders keep waiting.
        absent: Vec<Line> = (tag 17, level 11),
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
