//! The commands that correct a shipment, or change the location that will ship an order.

use std::sync::Arc;

use super::{locations::LocationCode, records::SkuLine};
use crate::{Line, OrderId, record};

record! {
    /// Corrects a shipment's reference (tracking number), or cancels the shipment.
    #[non_exhaustive]
    pub struct ShipmentChange: Request {
        /// The id of the order.
        order: OrderId,
        /// The shipment's number within its order. See [`ShipmentRecord::id`](super::ShipmentRecord::id).
        shipment: u64,
    }
    optional {
        /// The shipment's new reference (tracking number). `Some(None)` removes the reference.
        reference: Option<Option<Arc<str>>> = (tag 1, level 8),
        /// Cancels the shipment instead of correcting it. Its units count as on the shelf and unshipped again.
        cancel: bool = (tag 2, level 8),
        /// A reason to record in the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 3, level 8),
        /// With `cancel`: whether the units are added to the shelf. `false` means that a count has already included
        /// them, so the order takes them from the free units. Required if a count has found a surplus since they left.
        restock: Option<bool> = (tag 4, level 12),
    }
}

record! {
    /// Assigns unshipped units of an order to another location, which commits its own available units to the order.
    #[non_exhaustive]
    pub struct Reallocation: Request {
        /// The id of the order.
        order: OrderId,
        /// The location that will ship the units.
        to: LocationCode,
        /// The items and quantities to reassign. An empty list means all unshipped units at other locations.
        lines: Vec<Line>,
        /// Whether the units that the old location had committed to the order can be sold again. If not, they are
        /// written off.
        restock: bool,
    }
    optional {
        /// Additional lines that identify their items by SKU. A SKU is looked up in the order first, and then in the
        /// current catalogue.
        sku_lines: Vec<SkuLine> = (tag 1, level 8),
        /// Reassigns only units that are currently committed at this location.
        from: Option<LocationCode> = (tag 2, level 8),
        /// A reason to record in the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 3, level 8),
        /// Whether units that are written off are the location's missing units, and not units on its shelf. See
        /// [`Return::missing`](super::Return::missing).
        missing: Option<bool> = (tag 4, level 11),
    }
}
