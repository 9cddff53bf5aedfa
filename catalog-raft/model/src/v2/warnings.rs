//! Warnings that stay with an order, because the program that caused them is not who has to check the shelf.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::locations::LocationCode;
use crate::{ItemNumber, record};

/// How many of its last warnings an order keeps. The journal has all.
pub const MAX_WARNINGS: usize = 300;

/// Why the stock of an item may be wrong. It is stored, so it is append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WarningKind {
    /// The units were restocked, but a count that found a surplus at the location may have included them already.
    CountedSince,
    /// The newest version no longer accounts for the units. The store keeps them out of stock.
    UnitsKept,
    /// The line has so many more units shipped than ordered. They are out of stock, and not in the sales.
    OverShipped,
    /// The channel has lowered its own figure, so the units count as not having left.
    ShippedLowered,
    /// The channel now says that the units left from elsewhere, so the location has them again.
    LocationChanged,
    /// The units were freed on the assumption that the channel and the store have recorded the same parcel.
    ParcelUnclear,
    /// The order has so many more or fewer units of an item that has since become a kit. No part was moved for them.
    BecameKit,
    /// The units were restocked as today's parts of a kit that a till took back. It may have been sold with other parts.
    PartsChanged,
}

impl WarningKind {
    /// Its code in JSON.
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
    /// What the store had to assume about units of an order.
    #[non_exhaustive]
    pub struct OrderWarning: Response {
        /// What it is about.
        kind: WarningKind,
        /// The item whose stock is concerned: for a line that was sold as a kit, its part.
        item_number: ItemNumber,
        /// Number of units.
        quantity: u64,
        /// When it arose, in milliseconds since the Unix epoch.
        time_ms: u64,
    }
    optional {
        /// The id of the reported line, or else its position from "1".
        line: Option<Arc<str>> = (tag 1, level 10),
        /// See the kind.
        location: Option<LocationCode> = (tag 2, level 10),
    }
}
