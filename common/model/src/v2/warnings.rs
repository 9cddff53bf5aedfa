//! Warnings that are stored with an order. They are stored because the staff who must check the shelf do not see the
//! response to the program that caused the warning.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::locations::LocationCode;
use crate::{ItemNumber, record};

/// The maximum number of recent warnings stored with an order. The journal keeps all warnings.
pub const MAX_WARNINGS: usize = 300;

/// Why the recorded stock of an item may be wrong. The value is stored, so add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WarningKind {
    /// Returned units were restocked, but may be in stock twice: an earlier stock count found a surplus at the
    /// location, which may have been these units.
    CountedSince,
    /// The latest version of a sales channel's order no longer mentions units that an earlier version sold. The store
    /// keeps those units out of stock.
    UnitsKept,
    /// A sales channel reported more units shipped than ordered for a line. The extra units are removed from stock, but
    /// do not count as sales.
    OverShipped,
    /// A sales channel lowered the shipped quantity that it had reported, so the units count as not shipped.
    ShippedLowered,
    /// A sales channel reported that shipped units came from a different location, so they were added back to the
    /// original location's stock.
    LocationChanged,
    /// Units were made available on the assumption that a shipment reported by the sales channel and a shipment
    /// recorded in the store are the same parcel.
    ParcelUnclear,
    /// A sales channel changed the ordered quantity of an item that has become a kit since the sale. The stock of the
    /// kit's parts was not adjusted.
    BecameKit,
    /// A till took back a kit, and the kit's current parts were restocked. The kit may have been sold with different
    /// parts.
    PartsChanged,
}

impl WarningKind {
    /// The warning's code in the JSON API.
    pub fn code(self) -> &'static str {
        match self {
            Self::CountedSince => "counted-since",
            Self::UnitsKept => "units-kept",
            Self::OverShipped => "over-shipped",
            Self::ShippedLowered => "shipped-lowered",
            Self::LocationChanged => "location-changed",
            Self::ParcelUnclear => "parcel-unclear",
            Self::BecameKit => "became-kit",
            Self::PartsChanged => "parts-changed",
        }
    }
}

record! {
    /// A warning that the store had to make an assumption about units of an order, so the stock may be wrong.
    #[non_exhaustive]
    pub struct OrderWarning: Response {
        /// The reason for the warning.
        kind: WarningKind,
        /// The item whose stock may be wrong. For a line that was sold as a kit, this is the affected part.
        item_number: ItemNumber,
        /// The number of units that the warning is about.
        quantity: u64,
        /// When the warning was raised, in milliseconds since the Unix epoch.
        time_ms: u64,
    }
    optional {
        /// The id of the affected line in the sales channel's report, or the line's position (from "1") if it has no
        /// id.
        line: Option<Arc<str>> = (tag 1, level 10),
        /// The location whose stock may be wrong, if the warning concerns one location.
        location: Option<LocationCode> = (tag 2, level 10),
    }
}
