//! The commands that correct a shipment, or the location that is to ship.

use std::sync::Arc;

use super::{locations::LocationCode, records::SkuLine};
use crate::{Line, OrderId, record};

record! {
    /// Corrects the reference of a shipment, or cancels it.
    #[non_exhaustive]
    pub struct ShipmentChange: Request {
        /// The order.
        order: OrderId,
        /// See [`ShipmentRecord::id`](super::ShipmentRecord::id).
        shipment: u64,
    }
    optional {
        /// The new reference; `Some(None)` removes it.
        reference: Option<Option<Arc<str>>> = (tag 1, level 8),
        /// Cancels it instead: its units are on the shelf, and left to ship.
        cancel: bool = (tag 2, level 8),
        /// Why, for the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 3, level 8),
    }
}

record! {
    /// Has another location ship units of an order. It commits free units of its own for them.
    #[non_exhaustive]
    pub struct Reallocation: Request {
        /// The order.
        order: OrderId,
        /// The location that is to ship them.
        to: LocationCode,
        /// The units; without lines, all that are left to ship elsewhere.
        lines: Vec<Line>,
        /// Whether the units that were committed until now can be sold again. If not, they are written off.
        restock: bool,
    }
    optional {
        /// More lines, by the SKUs that the order has, or else by those of today.
        sku_lines: Vec<SkuLine> = (tag 1, level 8),
        /// Only units that are committed here.
        from: Option<LocationCode> = (tag 2, level 8),
        /// Why, for the journal: 1 to [`MAX_REASON`](super::MAX_REASON) characters.
        reason: Option<Arc<str>> = (tag 3, level 8),
        /// See [`Return::missing`](super::Return::missing).
        missing: Option<bool> = (tag 4, level 11),
    }
}
