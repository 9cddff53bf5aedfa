//! The stock that was on each shelf at a past time.

use std::sync::Arc;

use super::{locations::LocationCode, profile::NamedTexts};
use crate::{ItemNumber, record};

record! {
    /// The time, the filter and the paging for a read of past stock.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct PastStockQuery: Request {
        /// The stock includes all changes before this time, in milliseconds since the Unix epoch.
        time_ms: u64,
        /// For paging: lists only items with a greater number. 0 for the first page.
        after: ItemNumber,
        /// The maximum number of rows, up to [`MAX_REPORT_PAGE`](crate::protocol::MAX_REPORT_PAGE). The rows of one
        /// item are never divided, so a page with a single item can have more.
        limit: u32,
    }
    optional {
        /// Lists only the shelves at this location.
        location: Option<LocationCode> = (tag 1, level 11),
    }
}

record! {
    /// A page of the result of a [`PastStockQuery`].
    #[non_exhaustive]
    pub struct PastStock: Response {
        /// The shelves that had units or committed units, and at least one shelf of each untracked item. Sorted by item
        /// and location.
        shelves: Vec<PastShelf>,
        /// The `after` of the next page, or `None` if this page is the last.
        next: Option<ItemNumber>,
        /// How much of the later changes the replica has read, in percent. Below 100, the page is empty, and the next
        /// read continues the work.
        percent: u8,
    }
    optional {
        /// The shop's currency at that time.
        currency: Option<Arc<str>> = (tag 1, level 11),
        /// Whether the store was below feature level 11 at that time, so that the figures are estimates.
        is_estimate: bool = (tag 2, level 11),
        /// Whether the shop has never had the query's location. The page is then empty.
        is_location_unknown: bool = (tag 3, level 11),
    }
}

record! {
    /// The past stock of one item at one location.
    #[non_exhaustive]
    pub struct PastShelf: Response {
        /// The number of the item.
        item_number: ItemNumber,
        /// The code of the location, which may have been removed since.
        location: LocationCode,
        /// The units that were physically there.
        on_shelf: u64,
        /// The units that were sold and not shipped.
        committed: u64,
    }
    optional {
        /// The item's catalogue price at that time, if it is known.
        unit_cost: Option<u64> = (tag 1, level 11),
        /// The item's latest title, if it is known.
        title: Option<Arc<str>> = (tag 2, level 11),
        /// The item's latest SKU.
        sku: Option<Arc<str>> = (tag 3, level 11),
        /// The item's latest variant options.
        options: NamedTexts = (tag 4, level 11),
        /// Whether the item is untracked or has been since that time, so that the figures may lack some movements.
        untracked: bool = (tag 5, level 11),
        /// Whether sales that were reported later took more units than the shelf had on record at that time.
        is_negative: bool = (tag 6, level 12),
    }
}
