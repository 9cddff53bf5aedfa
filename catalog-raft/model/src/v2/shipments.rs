//! The records of an order's shipments, and the commands that correct them.

use std::sync::Arc;

use super::{locations::LocationCode, records::SkuLine, warehouse::Allocation};
use crate::{Line, OrderId, record};

/// How many of its last shipments an order keeps. The journal has all.
pub const MAX_SHIPMENTS: usize = 100;
/// How many lines those have together, unless the last one alone has more.
pub const MAX_SHIPMENT_LINES: usize = 1_000;

record! {
    /// Units of an order that left together.
    #[non_exhaustive]
    pub struct ShipmentRecord: Response {
        /// Its number in the order, from 1.
        id: u64,
        /// The units and where they left from, sorted by item.
        lines: Vec<Allocation>,
    }
    optional {
        /// In milliseconds since the Unix epoch. The one record of all that left below level 8 has no time.
        time_ms: Option<u64> = (tag 1, level 8),
        /// A tracking number or the like.
        reference: Option<Arc<str>> = (tag 2, level 8),
        /// Whether it was cancelled, so that its units do not count as shipped.
        cancelled: bool = (tag 3, level 8),
    }
}

record! {
    /// Corrects the reference of a shipment, or cancels it.
    #[non_exhaustive]
    pub struct ShipmentChange: Request {
        /// The order.
        order: OrderId,
        /// See [`ShipmentRecord::id`].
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
    }
}
