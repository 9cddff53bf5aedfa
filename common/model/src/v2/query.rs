//! Queries: what clients ask to read.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    changes::ChangeQuery, journal::JournalQuery, locations::LocationCode, past_stock::PastStockQuery,
    retention::ErasurePreviewQuery, sales::SalesQuery, sorting::Sort, tokens::RemovedTokenQuery, warehouse::Fulfilment,
};
use crate::{Item, ItemNumber, OrderId, Version, item_keys::ItemKey, record};

/// Selects the data that a read request returns.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ReadScope {
    /// Reads one item by its number.
    Item(ItemNumber),
    /// Lists items, sorted by item number unless the query sets another order.
    Items(ItemQuery),
    /// Reads one order by its id.
    Order(OrderId),
    /// Lists orders, oldest first or newest first.
    Orders(OrderQuery),
    /// Reads one hold (reservation) by its id.
    Hold(OrderId),
    /// Lists holds (reservations) or waiting-list entries, sorted by id.
    Holds(HoldQuery),
    /// The stock of an item.
    Stock(ItemNumber),
    /// The settings of the shop.
    Shop,
    /// Entries of the journal.
    Journal(JournalQuery),
    /// A sales report: the totals of orders and returns by period and by item.
    Sales(SalesQuery),
    /// Reads the state of an item's waiting list.
    WaitingList(ItemNumber),
    /// Items in the order of their last change.
    Changes(ChangeQuery),
    /// All webhook subscriptions.
    #[doc(hidden)]
    Webhooks,
    /// Counts the items that match the query's filters, in total and by topic. The query's paging fields are ignored.
    ItemSummary(ItemQuery),
    /// Counts the orders whose personal data would be erased under a given age limit.
    ErasurePreview(ErasurePreviewQuery),
    /// The progress of the automatic erasure of personal data from old orders.
    Retention,
    /// Reads the totals of holds and waiting-list entries for each API token.
    Holders,
    /// The hashes of the API tokens that have been revoked.
    #[doc(hidden)]
    RemovedTokens(RemovedTokenQuery),
    /// A page of the stock that was on each shelf at a past time.
    PastStock(PastStockQuery),
}

impl ReadScope {
    /// The feature level that a replica needs to decode this read. A kind of read that every live replica has adds no
    /// level of its own.
    pub fn min_level(&self) -> u8 {
        match self {
            Self::Items(query) => query.min_level(),
            Self::Orders(query) => query.min_level(),
            Self::Holds(query) => query.min_level(),
            Self::Journal(query) => query.kinds.iter().map(|kind| kind.level()).fold(query.min_level(), u8::max),
            Self::Sales(query) => query.min_level(),
            Self::Changes(query) => query.min_level(),
            Self::RemovedTokens(query) => query.min_level(),
            Self::ErasurePreview(query) => query.min_level(),
            Self::PastStock(query) => query.min_level(),
            Self::ItemSummary(query) => query.min_level(),
            Self::Item(_)
            | Self::Order(_)
            | Self::Hold(_)
            | Self::Stock(_)
            | Self::Shop
            | Self::WaitingList(_)
            | Self::Webhooks
            | Self::Retention
            | Self::Holders => 0,
        }
    }
}

record! {
    /// Which items to list.
    #[derive(Hash, Default)]
    #[non_exhaustive]
    pub struct ItemQuery: Request {
        /// Lists only items of this topic (category).
        topic: Option<String>,
        /// A search text. An item matches if each [word](crate::words()) of the search is a prefix of a word in the
        /// item's title.
        words: Option<String>,
        /// For paging: lists only items with a greater item number.
        after: Option<ItemNumber>,
        /// The maximum number of items; `None` for all.
        limit: Option<u32>,
    }
    optional {
        /// Fills in [`ItemDetails::stock`](super::ItemDetails::stock). A list with stock is limited to one response
        /// part.
        with_stock: bool = (tag 1, level 6),
        /// Only the item with this SKU.
        sku: Option<String> = (tag 2, level 6),
        /// Only items with this barcode or, if there are none, with another spelling of its product number.
        barcode: Option<String> = (tag 3, level 6),
        /// Only the variants of this product.
        product: Option<String> = (tag 4, level 6),
        /// Lists only items with these numbers. At most [`CHUNK`](crate::protocol::CHUNK) numbers may be given.
        numbers: Option<Vec<ItemNumber>> = (tag 5, level 6),
        /// Whether to list items that are on sale, items that are off sale, or both.
        on_sale: SaleFilter = (tag 6, level 6),
        /// Omits [`ItemDetails::profile`](super::ItemDetails::profile), which can be many times as large as the rest of
        /// an item.
        without_profiles: bool = (tag 7, level 6),
        /// Only tracked items with at most this many units available.
        max_quantity: Option<u64> = (tag 8, level 6),
        /// Lists only items with one of these SKUs. At most [`CHUNK`](crate::protocol::CHUNK) SKUs may be given.
        skus: Option<Vec<Arc<str>>> = (tag 9, level 7),
        /// Omits the attributes from the items' profiles.
        without_attributes: bool = (tag 10, level 7),
        /// Makes the search for `words` tolerate other spellings, and also search the topic, SKU, barcode, options and
        /// short attributes.
        fuzzy: bool = (tag 11, level 7),
        /// The sort order of the list; `None` sorts by item number. If this is set, `after` is the last item of the
        /// previous page.
        sort: Option<Sort> = (tag 12, level 7),
        /// For paging a sorted list: the [sort key](super::SortField::key) that the last item of the previous page had.
        after_key: Vec<u8> = (tag 13, level 7),
        /// Lists only items that are in stock: untracked items, and items with available units that are not needed to
        /// cover owed units.
        in_stock: bool = (tag 14, level 7),
        /// Applies the filters `max_quantity` and `in_stock` to the available units at this location only.
        location: Option<LocationCode> = (tag 15, level 8),
        /// Lists the best search matches first. Requires `words` and `fuzzy`, and cannot be combined with `sort`.
        by_relevance: bool = (tag 16, level 8),
        /// For paging a list by relevance: the [rank](super::ItemDetails::rank) that the last item of the previous page
        /// had.
        after_rank: Option<u32> = (tag 17, level 8),
        /// Lists only items with owed units, which are sold but missing.
        owed: bool = (tag 18, level 9),
        /// Lists only items with promised units, which can be preordered but have not arrived yet.
        promised: bool = (tag 19, level 9),
        /// Only the variants of these products.
        products: Option<Vec<Arc<str>>> = (tag 20, level 9),
        /// Lists only kits (bundles of other items).
        kits: bool = (tag 21, level 10),
        /// Lists only items that any of these keys finds.
        #[doc(hidden)]
        lookup: Option<Vec<ItemKey>> = (tag 22, level 12),
        /// Makes `lookup` also find the kits that contain one of its items, and the parts of its kits.
        #[doc(hidden)]
        with_kits: bool = (tag 23, level 12),
    }
}

impl ItemQuery {
    /// Advances the query to the page that follows the item `last`. With `by_relevance`, the caller must also set
    /// `after_rank`.
    pub fn continue_after(&mut self, last: &Item) {
        self.after = Some(last.item_number);
        self.after_key = self.sort.map(|sort| sort.field.key(last)).unwrap_or_default();
    }
}

record! {
    /// Which orders to list.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct OrderQuery: Request {
        /// For paging: the version of the last order on the previous page.
        after: Option<Version>,
        /// The maximum number of orders.
        limit: u32,
        /// Whether the list is sorted newest first instead of oldest first.
        newest_first: bool,
    }
    optional {
        /// Only orders of this customer.
        customer: Option<String> = (tag 1, level 6),
        /// Only orders with this item.
        item: Option<ItemNumber> = (tag 2, level 6),
        /// Only orders in this state.
        state: Option<OrderState> = (tag 3, level 6),
        /// Only orders from this time on, in milliseconds since the Unix epoch.
        from_ms: Option<u64> = (tag 4, level 6),
        /// Only orders before this time, in milliseconds since the Unix epoch.
        to_ms: Option<u64> = (tag 5, level 6),
        /// Lists only orders with this shipping status.
        fulfilment: Option<Fulfilment> = (tag 6, level 7),
        /// Lists only orders with units from this location. If the query also filters for unshipped orders, the
        /// location must have unshipped units of the order, and of `item` if that is set.
        location: Option<LocationCode> = (tag 7, level 7),
        /// Lists only orders with this reference, which is the shop's own order number.
        reference: Option<String> = (tag 8, level 7),
        /// Lists only orders whose id ends in these 32 bits. This filter has no index, so it scans the orders.
        id_suffix: Option<u32> = (tag 9, level 7),
        /// Only orders with a shipment that has this reference and is not cancelled.
        shipment_reference: Option<String> = (tag 10, level 8),
        /// Lists only orders from this sales channel.
        channel: Option<Arc<str>> = (tag 11, level 9),
        /// Lists only orders from sales channels with a line that [still has to be
        /// matched](super::ChannelOrder::awaits_item) to an item.
        unmatched: bool = (tag 12, level 9),
        /// Filters orders with unshipped units: `true` lists the orders that are ready to ship, and `false` the orders
        /// that [wait for stock](super::Shipping::waiting_for). With `location`, only the units at that location count.
        ready: Option<bool> = (tag 13, level 10),
    }
}

record! {
    /// Which holds to list.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct HoldQuery: Request {
        /// For paging: lists only holds with a greater id.
        after: Option<OrderId>,
        /// The maximum number of holds.
        limit: u32,
    }
    optional {
        /// Lists only holds of this customer.
        customer: Option<String> = (tag 1, level 6),
        /// Lists only holds that contain this item.
        item: Option<ItemNumber> = (tag 2, level 6),
        /// Whether to list holds, waiting-list entries or both.
        state: HoldFilter = (tag 3, level 6),
        /// Lists only holds with this reference, which is the shop's own order number.
        reference: Option<String> = (tag 4, level 7),
        /// Lists only holds that the API token with this name has created.
        by: Option<Arc<str>> = (tag 5, level 10),
    }
}

/// Selects whether a list contains holds (reservations), waiting-list entries or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum HoldFilter {
    /// Holds that have not ended.
    #[default]
    Held,
    /// Waiting-list entries that are still waiting.
    Waiting,
    /// All holds and waiting-list entries, including those that have ended but are not deleted yet.
    Any,
}

/// Filters a list of items by whether they are on sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum SaleFilter {
    /// Only items that are on sale.
    #[default]
    OnSale,
    /// Only items that are off sale.
    OffSale,
    /// All items, whether on sale or not.
    Any,
}

/// Whether an order has been returned or cancelled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OrderState {
    /// The order is placed, and none of its units were returned.
    Placed,
    /// Some of the order's units were returned.
    PartlyReturned,
    /// All of the order's units were returned.
    Returned,
    /// The order was cancelled.
    Cancelled,
}
