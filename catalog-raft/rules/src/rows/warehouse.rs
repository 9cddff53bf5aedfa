//! What is stored of locations and shipments. Units at main are what the totals leave, so a shop without either stores nothing.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, Version, record,
    v2::{Allocation, ChannelOrder, LocationCode},
};
use serde::{Deserialize, Serialize};

record! {
    /// An item with units outside main, or with committed ones, in [`Table::Shelves`](super::Table::Shelves).
    #[derive(Default)]
    pub struct StoredShelves: Row {
        /// Sorted by location. None is empty.
        shelves: Box<[Shelf]>,
    }
    optional {
        /// Committed units that were sold while the item was untracked, since the last count of their location. Its free units still
        /// include them.
        undeducted: Box<[(LocationCode, u64)]> = (tag 1, level 8),
        /// Sorted by location. None is all zeros.
        balances: Box<[Balance]> = (tag 2, level 9),
        /// The SKU that a withdrawn item had.
        former_sku: Option<Arc<str>> = (tag 3, level 9),
        /// For an untracked item: since when the store has followed all units that came and went, provided that the
        /// shop has had shipments all that time.
        followed_since: Option<Version> = (tag 4, level 11),
        /// For an item that was withdrawn with owed or promised units in orders or holds: the units on each shelf.
        remaining: Option<Box<[(LocationCode, u64)]>> = (tag 5, level 11),
        /// Whether the item has been a kit with other parts.
        had_other_parts: bool = (tag 6, level 11),
    }
}

impl StoredShelves {
    /// Whether the row can be deleted. The other fields only describe committed units.
    pub(crate) fn is_empty(&self) -> bool {
        self.shelves.is_empty()
            && self.balances.is_empty()
            && self.followed_since.is_none()
            && self.remaining.is_none()
            && !self.had_other_parts
    }
}

/// The units of an item at one location, besides held ones.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shelf {
    pub location: LocationCode,
    /// Free units. 0 for main while its units are in the quantity.
    pub available: u64,
    /// Units that are sold and not shipped.
    pub committed: u64,
}

/// What became of the units of one line of an order at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    pub item_number: ItemNumber,
    pub location: LocationCode,
    /// The units that the order took when it was placed. This is part of its journal entry, so it stays if a shipment moves them.
    pub ordered: u64,
    /// Units that are left to ship.
    pub committed: u64,
    /// Units that have left.
    pub shipped: u64,
    /// Those of them that were taken back.
    pub returned: u64,
    /// Units that were taken back before they left.
    pub cancelled: u64,
}

/// By how much the shelf of a location differs from its free, held and committed units.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Balance {
    pub location: LocationCode,
    /// Units that are sold and not there.
    pub owed: u64,
    /// Units that have not arrived yet.
    pub promised: u64,
    /// While the item is untracked: what tracking it will add to its free units, besides deducting `undeducted`.
    pub drift: i64,
}

record! {
    /// What an order keeps of its channel's reports.
    pub struct StoredReport: Row {
        /// The newest.
        order: ChannelOrder,
        /// Those shipped units of its sources that are in no shipment of the store.
        shipped_by_channel: Vec<Allocation>,
        /// Whether the shop has had shipments at each version.
        commits: bool,
        /// Whether a version has sold anything, which has fixed the currency.
        has_sales: bool,
    }
    optional {
        /// Where the units of other sales went that it has taken back.
        taken_back: Vec<Allocation> = (tag 1, level 10),
        /// When the channel reported the order's first parcel; 0 if that is not known.
        first_shipped_ms: u64 = (tag 2, level 10),
        /// Whether the order's `no_shipping` is filled in, which it is not before its first version at level 11.
        has_shipping_settings: bool = (tag 3, level 11),
    }
}

impl StoredReport {
    /// See `shipped_by_channel`.
    pub(crate) fn shipped_at(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let mut all = self.shipped_by_channel.iter();
        all.find(|units| units.item_number == item_number && units.location == *code).map_or(0, |units| units.quantity)
    }
}

record! {
    /// A count that found more units than the store knew of, in [`Table::Surpluses`](super::Table::Surpluses).
    pub struct Surplus: Row {
        version: Version,
        /// In milliseconds since the Unix epoch.
        time_ms: u64,
        location: LocationCode,
    }
    optional {}
}
