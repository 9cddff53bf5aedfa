//! Extra details that a replica attaches to an outcome. They are separate because the released variants of an outcome
//! cannot gain fields.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::warehouse::{Allocation, WarehouseStock};
use crate::{ItemNumber, Line, record};

record! {
    /// Extra details about a command's outcome, for error messages and warnings. They never affect the outcome.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Notes: Response {}
    optional {
        /// Whether the command was a duplicate, so that the outcome is that of its earlier execution.
        replayed: bool = (tag 1, level 7),
        /// The SKU of the item that a refusal names.
        sku: Option<Arc<str>> = (tag 2, level 7),
        /// All lines of the purchase that lack stock. Set only if several lines do.
        short: Vec<ShortLine> = (tag 3, level 7),
        /// All SKUs in the command that match no item. Set only if there are several.
        unknown_skus: Vec<Arc<str>> = (tag 4, level 7),
        /// Sold but unshipped units that a stock count may have included by mistake, or that a withdrawn item still has
        /// to ship.
        committed: Vec<Line> = (tag 5, level 8),
        /// Promised (preorder) units that the store assumed to have arrived with this delivery.
        presumed_arrived: Vec<Line> = (tag 6, level 9),
        /// Units that a return counted as shipped units, although the client may have meant unshipped units.
        presumed_shipped: Vec<Line> = (tag 7, level 9),
        /// Sold but unshipped units of withdrawn items that had the same SKU as the item that was added or counted.
        withdrawn_committed: Vec<Line> = (tag 8, level 9),
        /// The item's stock by location and its committed units. Set after a stock count of a single item.
        warehouse: Option<Box<WarehouseStock>> = (tag 9, level 9),
        /// The units that a new customer could buy now, as in [`ItemDetails::sellable`](super::ItemDetails::sellable).
        /// Set together with `warehouse`.
        sellable: Option<Option<u64>> = (tag 10, level 9),
        /// Returned units whose price the store had to assume: the return named no line, and their item was sold at
        /// several prices.
        presumed_price: Vec<Line> = (tag 11, level 10),
        /// The kit in the purchase that contains the refused item as a part.
        kit: Option<ItemNumber> = (tag 12, level 10),
        /// Units of a shipment that came from a shelf with too few units for the orders that are still to be shipped.
        short_shelves: Vec<Allocation> = (tag 13, level 10),
        /// Units that were written off as missing, although they may have been damaged units on the shelf.
        presumed_missing: Vec<Line> = (tag 14, level 11),
        /// Items whose stock tracking was turned on again, each with its available units. That figure may be wrong,
        /// because the store may have missed movements while the item was untracked.
        unfollowed: Vec<Line> = (tag 15, level 11),
        /// The kits that contain the withdrawn item as a part. Those kits cannot be sold until their parts are changed.
        broken_kits: Vec<ItemNumber> = (tag 16, level 11),
        /// The sold or held units of a withdrawn item that are not physically at any location. Their orders keep
        /// waiting for the units.
        absent: Vec<Line> = (tag 17, level 11),
        /// What the units of this return are worth.
        return_amount: Option<u64> = (tag 18, level 12),
        /// Units that a return or a cancellation would have restocked, but whose item is withdrawn or has become a kit.
        not_restocked: Vec<Line> = (tag 19, level 12),
    }
}

/// A line of a purchase that requests more units than are available.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShortLine {
    /// The number of the item.
    pub item_number: ItemNumber,
    /// The item's SKU.
    pub sku: Option<Arc<str>>,
    /// The number of units that the order requested.
    pub wanted: u64,
    /// The number of units that are available.
    pub left: u64,
}
