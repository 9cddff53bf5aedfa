//! The stored data for locations and shipments. The units at `main` are derived from the totals, so a shop without
//! locations or shipments stores none of this.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, Version, record,
    v2::{Allocation, ChannelOrder, LocationCode},
};
use serde::{Deserialize, Serialize};

record! {
    /// What an item's own row and profile do not say about its stock, such as its committed units and its units outside
    /// `main`. Stored in [`Table::Shelves`](super::Table::Shelves) unless it is empty.
    #[derive(Default)]
    pub struct StoredShelves: Row {
        /// The item's shelves, sorted by location. Empty shelves are omitted.
        shelves: Box<[Shelf]>,
    }
    optional {
        /// By location: the committed units that were sold while the item was untracked, since that location's last
        /// count. The item's free units still include them.
        undeducted: Box<[(LocationCode, u64)]> = (tag 1, level 8),
        /// The owed and promised units and the drift, sorted by location. Locations where all are 0 are omitted.
        balances: Box<[Balance]> = (tag 2, level 9),
        /// The SKU that a withdrawn item had.
        former_sku: Option<Arc<str>> = (tag 3, level 9),
        /// For an untracked item: the version since which the store has counted every unit that arrived or left. Only
        /// valid if the shop has had shipments turned on the whole time.
        followed_since: Option<Version> = (tag 4, level 11),
        /// The units on each shelf, for an item that was withdrawn while its orders or holds had owed or promised
        /// units.
        remaining: Option<Box<[(LocationCode, u64)]>> = (tag 5, level 11),
        /// Whether the item has ever been a kit with different parts.
        had_other_parts: bool = (tag 6, level 11),
        /// Whether the item is withdrawn and needed no shipping. Its holds and its kits can still be sold.
        needed_no_shipping: bool = (tag 7, level 11),
        /// Whether the item is off sale at a stated price of 0, and not for lack of a price.
        has_stated_zero: bool = (tag 8, level 12),
    }
}

impl StoredShelves {
    /// Whether the row holds nothing and can be deleted. `undeducted` and `former_sku` are ignored, because they only
    /// describe committed units.
    pub(crate) fn is_empty(&self) -> bool {
        self.shelves.is_empty()
            && self.balances.is_empty()
            && self.followed_since.is_none()
            && self.remaining.is_none()
            && !self.had_other_parts
            && !self.needed_no_shipping
            && !self.has_stated_zero
    }
}

/// The free and committed units of an item at one location. Held units are not stored here.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shelf {
    pub location: LocationCode,
    /// The free units. 0 for `main` while its units are included in the item's quantity.
    pub available: u64,
    /// Units that are sold and not shipped.
    pub committed: u64,
}

/// The state of an order's units of one item at one location.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Source {
    pub item_number: ItemNumber,
    pub location: LocationCode,
    /// The units that the order took from this location when it was placed. The order's journal entry shows this
    /// number, so it does not change if a shipment moves the units.
    pub ordered: u64,
    /// Units that are left to ship.
    pub committed: u64,
    /// The units that have been shipped.
    pub shipped: u64,
    /// The shipped units that were returned.
    pub returned: u64,
    /// The units that were returned or cancelled before they were shipped.
    pub cancelled: u64,
}

/// The units by which an item's physical shelf at one location differs from its free, held and committed units.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Balance {
    pub location: LocationCode,
    /// The units that are sold or held but missing from the shelf.
    pub owed: u64,
    /// Units that have not arrived yet.
    pub promised: u64,
    /// While the item is untracked: the correction that is added to its free units when tracking starts, apart from
    /// subtracting `undeducted`.
    pub drift: i64,
}

record! {
    /// The data that a channel order keeps from its channel's reports.
    pub struct StoredReport: Row {
        /// The newest reported version of the order.
        order: ChannelOrder,
        /// The order's units that the channel reported as shipped, and that are in no shipment made by the store.
        shipped_by_channel: Vec<Allocation>,
        /// Whether the shop had shipments turned on at every version of the order, so that its unshipped units are
        /// committed.
        commits: bool,
        /// Whether any version of the order has sold something. That fixes the order's currency.
        has_sales: bool,
    }
    optional {
        /// The units sold by other orders that this order has taken back, with the locations that received them.
        taken_back: Vec<Allocation> = (tag 1, level 10),
        /// When the channel reported the order's first shipment, or 0 if that is unknown.
        first_shipped_ms: u64 = (tag 2, level 10),
        /// Whether the order's `no_shipping` list is filled in. False until the order's first version at feature level
        /// 11.
        has_shipping_settings: bool = (tag 3, level 11),
        /// The order's discount before the first change that the journal records. `None` until such a change.
        first_discounts: Option<Vec<super::DiscountShare>> = (tag 4, level 11),
        /// The version that made the order's first sale, if that sale has a date.
        dated_version: Option<u64> = (tag 5, level 12),
    }
}

impl StoredReport {
    /// The units of an item that only the channel has shipped from the location `code`.
    pub(crate) fn shipped_at(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let mut all = self.shipped_by_channel.iter();
        all.find(|units| units.item_number == item_number && units.location == *code).map_or(0, |units| units.quantity)
    }
}

record! {
    /// A stock count that found more units than were on record, in [`Table::Surpluses`](super::Table::Surpluses).
    pub struct Surplus: Row {
        version: Version,
        /// When the count was recorded, in milliseconds since the Unix epoch.
        time_ms: u64,
        location: LocationCode,
    }
    optional {}
}
