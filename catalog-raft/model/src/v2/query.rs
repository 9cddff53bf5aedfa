//! Queries: what clients ask to read.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    changes::ChangeQuery,
    journal::{EntryKind, JournalQuery},
    locations::LocationCode,
    retention::ErasurePreviewQuery,
    sales::SalesQuery,
    sorting::Sort,
    tokens::RemovedTokenQuery,
    warehouse::Fulfilment,
};
use crate::{Item, ItemNumber, OrderId, Version, record};

/// What can be read.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ReadScope {
    /// One item.
    Item(ItemNumber),
    /// Items, sorted by number unless the query says otherwise.
    Items(ItemQuery),
    /// One order.
    Order(OrderId),
    /// Orders, in the order of the ledger or its reverse.
    Orders(OrderQuery),
    /// One hold.
    Hold(OrderId),
    /// Holds or places, sorted by id.
    Holds(HoldQuery),
    /// The stock of an item.
    Stock(ItemNumber),
    /// The settings of the shop.
    Shop,
    /// Entries of the journal.
    Journal(JournalQuery),
    /// Sums of orders and returns.
    Sales(SalesQuery),
    /// How far the waiting list of an item has come.
    WaitingList(ItemNumber),
    /// Items in the order of their last change.
    Changes(ChangeQuery),
    /// All subscriptions.
    #[doc(hidden)]
    Webhooks,
    /// How many items pass the filters of a query, in all and by topic. Its paging is ignored.
    ItemSummary(ItemQuery),
    /// How many orders an erasure by age would erase.
    ErasurePreview(ErasurePreviewQuery),
    /// How far erasure by age has come.
    Retention,
    /// What each token holds and waits for.
    Holders,
    /// The hashes of the removed tokens.
    #[doc(hidden)]
    RemovedTokens(RemovedTokenQuery),
}

impl ReadScope {
    /// The lowest level whose replicas know all its optional fields; 0 if it has none.
    pub fn min_level(&self) -> u8 {
        match self {
            Self::Items(query) => query.min_level(),
            Self::Orders(query) => query.min_level(),
            Self::Holds(query) => query.min_level(),
            Self::Journal(query) => {
                let levels = query.kinds.iter().filter(|kind| **kind > EntryKind::Withdrawn).map(|kind| kind.level());
                levels.fold(query.min_level(), u8::max)
            }
            Self::Sales(query) => query.min_level(),
            Self::Changes(query) => query.min_level().max(7),
            Self::Webhooks => 7,
            Self::RemovedTokens(query) => query.min_level().max(10),
            Self::ErasurePreview(query) => query.min_level().max(10),
            Self::Retention | Self::Holders => 10,
            Self::ItemSummary(query) => query.min_level().max(7),
            Self::Item(_) | Self::Order(_) | Self::Hold(_) | Self::Stock(_) | Self::Shop | Self::WaitingList(_) => 0,
        }
    }
}

record! {
    /// Which items to list.
    #[derive(Hash, Default)]
    #[non_exhaustive]
    pub struct ItemQuery: Request {
        /// Only items of this topic.
        topic: Option<String>,
        /// Only items whose title has, for each [word](crate::words()) of this search, a word that starts with it.
        words: Option<String>,
        /// Only numbers above this one.
        after: Option<ItemNumber>,
        /// The maximum number of items; `None` for all.
        limit: Option<u32>,
    }
    optional {
        /// Fills in [`ItemDetails::stock`](super::ItemDetails::stock), unless the replica is too old for that. Such a list has one part at most.
        with_stock: bool = (tag 1, level 6),
        /// Only the item with this SKU.
        sku: Option<String> = (tag 2, level 6),
        /// Only items with this barcode.
        barcode: Option<String> = (tag 3, level 6),
        /// Only the variants of this product.
        product: Option<String> = (tag 4, level 6),
        /// Only items with these numbers, of which there are at most [`CHUNK`](crate::protocol::CHUNK).
        numbers: Option<Vec<ItemNumber>> = (tag 5, level 6),
        /// Whether to list the items that are on sale, the others, or both.
        on_sale: SaleFilter = (tag 6, level 6),
        /// Leaves [`ItemDetails::profile`](super::ItemDetails::profile) out, which can be many times as large as the rest.
        without_profiles: bool = (tag 7, level 6),
        /// Only tracked items with at most this many units available.
        max_quantity: Option<u64> = (tag 8, level 6),
        /// Only items with one of these SKUs, of which there are at most [`CHUNK`](crate::protocol::CHUNK).
        skus: Option<Vec<Arc<str>>> = (tag 9, level 7),
        /// Leaves the attributes of the profiles out.
        without_attributes: bool = (tag 10, level 7),
        /// Finds `words` in other spellings too, and in the topic, SKU, barcode, vendor, tags and options.
        fuzzy: bool = (tag 11, level 7),
        /// The order of the list. With it, `after` is the last item of the previous page.
        sort: Option<Sort> = (tag 12, level 7),
        /// With `sort` and `after`: the [key](super::SortField::key) that this item had.
        after_key: Vec<u8> = (tag 13, level 7),
        /// Only items that are not tracked, or have units available that are not kept for a debt.
        in_stock: bool = (tag 14, level 7),
        /// Makes `max_quantity` and `in_stock` about the free units at this location.
        location: Option<LocationCode> = (tag 15, level 8),
        /// Lists the best matches first. It needs `words` and `fuzzy`, and no `sort`.
        by_relevance: bool = (tag 16, level 8),
        /// With `by_relevance` and `after`: the [rank](super::ItemDetails::rank) that this item had.
        after_rank: Option<u32> = (tag 17, level 8),
        /// Only items that owe units.
        owed: bool = (tag 18, level 9),
        /// Only items with promised units.
        promised: bool = (tag 19, level 9),
        /// Only the variants of these products.
        products: Option<Vec<Arc<str>>> = (tag 20, level 9),
        /// Only kits.
        kits: bool = (tag 21, level 10),
    }
}

impl ItemQuery {
    /// Makes this the query of the page that follows `last`. With `by_relevance`, set `after_rank` too.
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
        /// The last order of the previous page.
        after: Option<Version>,
        /// The maximum number of orders.
        limit: u32,
        /// Whether to begin with the newest.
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
        /// Only orders before this time.
        to_ms: Option<u64> = (tag 5, level 6),
        /// Only orders that were shipped so far.
        fulfilment: Option<Fulfilment> = (tag 6, level 7),
        /// Only orders with units from this location. With a filter for what is left to ship, those units must be left, and of `item`.
        location: Option<LocationCode> = (tag 7, level 7),
        /// Only orders with this reference.
        reference: Option<String> = (tag 8, level 7),
        /// Only orders whose id ends in these 32 bits. There is no index for that.
        id_suffix: Option<u32> = (tag 9, level 7),
        /// Only orders with a shipment that has this reference and is not cancelled.
        shipment_reference: Option<String> = (tag 10, level 8),
        /// Only orders of this channel.
        channel: Option<Arc<str>> = (tag 11, level 9),
        /// Only channels' orders that [await an item](super::ChannelOrder::awaits_item).
        unmatched: bool = (tag 12, level 9),
        /// Only orders with units left to ship that do not [wait](super::Shipping::waiting_for), or only those that do.
        /// With `location`, only the units there count.
        ready: Option<bool> = (tag 13, level 10),
    }
}

record! {
    /// Which holds to list.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct HoldQuery: Request {
        /// Only holds with ids above this one.
        after: Option<OrderId>,
        /// The maximum number of holds.
        limit: u32,
    }
    optional {
        /// Only those of this customer.
        customer: Option<String> = (tag 1, level 6),
        /// Only those with this item.
        item: Option<ItemNumber> = (tag 2, level 6),
        /// Whether to list holds, places or both.
        state: HoldFilter = (tag 3, level 6),
        /// Only those with this reference.
        reference: Option<String> = (tag 4, level 7),
        /// Only those that the token with this name has made.
        by: Option<Arc<str>> = (tag 5, level 10),
    }
}

/// Which holds a list has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum HoldFilter {
    /// Holds that have not ended.
    #[default]
    Held,
    /// Places that wait.
    Waiting,
    /// Both, and those that have ended and are still remembered.
    Any,
}

/// Which items a list has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
pub enum SaleFilter {
    /// Those that are on sale.
    #[default]
    OnSale,
    /// Those that are not.
    OffSale,
    /// Both.
    Any,
}

/// What has become of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum OrderState {
    /// Nothing was taken back.
    Placed,
    /// Some units were taken back.
    PartlyReturned,
    /// All units were taken back.
    Returned,
    /// It was cancelled.
    Cancelled,
}
