//! The results of reads.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    baskets::{Basket, Credits},
    changes::ChangeCursor,
    channels::ChannelOrder,
    hold_release::Holder,
    journal::{Cursor, JournalPage},
    kits::KitPart,
    past_stock::PastStock,
    profile::{NamedTexts, Profile, Shop},
    query::OrderState,
    retention::{ErasureSurvey, RetentionStatus},
    sales::Sales,
    tokens::TokenHash,
    waiting::{HoldState, WaitingList},
    warehouse::{Allocation, Shipping, WarehouseStock},
    webhooks::Webhook,
};
use crate::{Buyer, Hold, Item, ItemNumber, Line, Order, OrderId, Stock, Version, record};

/// The result of a read. The variant corresponds to the read's [`ReadScope`](super::ReadScope).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Data {
    /// The item, if it exists.
    Item(Option<ItemDetails>),
    /// A list of items, or one part of a list that is sent in several frames.
    Items {
        /// The items in this frame: at most [`CHUNK`](crate::protocol::CHUNK).
        items: Vec<ItemDetails>,
        /// Whether more items exist beyond the query's limit. Only meaningful in the last part of a response.
        more: bool,
    },
    /// The requested order, or the reason why it was not found.
    Order(Result<OrderDetails, Absence>),
    /// A page of orders.
    Orders {
        /// The page's orders: at most [`CHUNK`](crate::protocol::CHUNK).
        orders: Vec<OrderDetails>,
        /// Whether there is another page.
        more: bool,
        /// Set if a filtered read reached its scan limit before the page was full. Use it as the next query's `after`,
        /// instead of the page's last order.
        resume: Option<Version>,
    },
    /// The requested hold, or the reason why it was not found.
    Hold(Result<Box<HoldDetails>, Absence>),
    /// A page of holds.
    Holds {
        /// The page's holds: at most [`CHUNK`](crate::protocol::CHUNK).
        holds: Vec<HoldDetails>,
        /// Whether there is another page.
        more: bool,
        /// Set if a filtered read reached its scan limit before the page was full. Use it as the next query's `after`,
        /// instead of the page's last hold.
        resume: Option<OrderId>,
    },
    /// An item's stock; `None` if the item does not exist.
    Stock(Option<Stock>),
    /// The settings of the shop.
    Shop(Shop),
    /// A page of the journal.
    Journal(JournalPage),
    /// A sales report: the totals of orders and returns by period and by item.
    Sales(Sales),
    /// The state of an item's waiting list; `None` if the item does not exist.
    WaitingList(Option<Box<WaitingList>>),
    /// Returned instead of a journal page if the query's cursor matches no entry, for example after a restore.
    CursorGone {
        /// The last journal entry that this store has in common with the history that the cursor came from.
        /// [`Cursor::START`] if none is known.
        resume_after: Cursor,
    },
    /// Returned instead of a result if the read needs an index that is still being built.
    IndexNotReady {
        /// How much of the index has been built, in percent.
        percent: u8,
    },
    /// Returned instead of a result if the read needs a higher feature level than the store has.
    UpgradeRequired,
    /// A page of changed items, or `None` if its cursor is from another store or from before a restore.
    Changes(Option<ChangePage>),
    /// All webhook subscriptions.
    #[doc(hidden)]
    Webhooks(Vec<Webhook>),
    /// The counts of the items that match a query's filters.
    ItemSummary(ItemSummary),
    /// The running count of the orders that an age limit would erase, after one more page of orders was scanned.
    ErasurePreview(Box<ErasureSurvey>),
    /// The progress of the automatic erasure of personal data from old orders.
    Retention(Box<RetentionStatus>),
    /// The totals of holds for at most [`CHUNK`](crate::protocol::CHUNK) API tokens, sorted by held units in descending
    /// order.
    Holders(Vec<Holder>),
    /// The hashes of the API tokens that have been revoked.
    #[doc(hidden)]
    RemovedTokens(Vec<TokenHash>),
    /// A page of the stock at a past time.
    PastStock(Box<PastStock>),
}

/// The maximum number of topics in an [`ItemSummary`].
pub const MAX_SUMMARY_TOPICS: usize = 1_000;

record! {
    /// The counts of the items that match a query's filters, in total and by topic.
    #[non_exhaustive]
    pub struct ItemSummary: Response {
        /// The total number of matching items.
        total: u64,
        /// The number of matching items in each topic, sorted by topic name. Only the [`MAX_SUMMARY_TOPICS`] largest
        /// topics are listed.
        topics: Vec<(Arc<str>, u64)>,
    }
    optional {}
}

record! {
    /// A page of the feed of changed items.
    #[non_exhaustive]
    pub struct ChangePage: Response {
        /// The changed items, at most [`CHUNK`](crate::protocol::CHUNK), sorted by the revision of their last change
        /// and then by item number.
        items: Vec<ChangedItem>,
        /// The cursor from which to read the next page.
        next: ChangeCursor,
        /// Whether another page can be read immediately.
        more: bool,
    }
    optional {}
}

/// An entry in the feed of changed items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedItem {
    /// The position in the feed just after this item. The cursor also contains the item's number.
    pub cursor: ChangeCursor,
    /// The item's current state; `None` if the item was withdrawn.
    pub details: Option<ItemDetails>,
}

record! {
    /// Optional data that the shop has attached to an order or a hold: its reference, sales channel, custom prices and
    /// basket.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Terms: Response {}
    optional {
        /// The shop's own number for the order.
        reference: Option<Arc<str>> = (tag 1, level 7),
        /// The catalogue prices, at the time of the sale, of the items that were sold at a custom price. Sorted by
        /// item.
        list_costs: Vec<(ItemNumber, u64)> = (tag 2, level 7),
        /// The sales channel that the order came from.
        channel: Option<Arc<str>> = (tag 3, level 9),
        /// The lines as the customer requested them. Set if the order has line ids, line totals, a discount, an item at
        /// several prices, a kit or a fee.
        basket: Option<Box<Basket>> = (tag 4, level 10),
    }
}

impl Terms {
    /// The item's catalogue price at the time of the sale, if the item was sold at a custom price.
    pub fn list_cost(&self, item_number: ItemNumber) -> Option<u64> {
        self.list_costs.iter().find(|(number, _)| *number == item_number).map(|(_, cost)| *cost)
    }
}

/// Why a read or a command found no usable hold or order with the given id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Absence {
    /// The id never existed, or its hold has been deleted.
    Unknown,
    /// The hold was released or replaced, or it was ended by a stock count or by the withdrawal of its item.
    Released,
    /// A cancellation blocked the id before an order was placed with it.
    Cancelled,
    /// The hold has become the order with the same id. Only reads return this reason.
    Bought,
    /// The hold has expired, so it cannot be extended. It can still be read and bought.
    Ended,
    /// The id belongs to a waiting-list entry that is still waiting, so it cannot be bought or extended yet.
    Waiting,
    /// The id belongs to a waiting-list entry that ended without receiving any units.
    NotServed,
}

record! {
    /// An item together with its optional details. The details are stored separately, so that a sale does not have to
    /// copy, hash or send them.
    #[non_exhaustive]
    pub struct ItemDetails: Response {
        /// The item's number, title, topic, price and quantity.
        item: Item,
    }
    optional {
        /// The item's stock at the same revision. Set if the query has
        /// [`ItemQuery::with_stock`](super::ItemQuery::with_stock).
        stock: Option<Stock> = (tag 1, level 6),
        /// The item's identifiers, options, attributes and flags; `None` if they all have their defaults.
        profile: Option<Arc<Profile>> = (tag 2, level 6),
        /// The item's stock by location and its committed units. Set together with `stock`, if the shop uses shipments
        /// or locations.
        warehouse: Option<Box<WarehouseStock>> = (tag 3, level 7),
        /// The item's rank in a search [by relevance](super::ItemQuery::by_relevance): lower is a better match. The
        /// scale may change between releases.
        rank: Option<u32> = (tag 4, level 8),
        /// The units that a new customer could buy now; `Some(None)` if there is no limit. Set together with `stock`,
        /// and in the feed of changed items.
        sellable: Option<Option<u64>> = (tag 5, level 9),
        /// The kit's parts with their titles and SKUs, if the item is a kit and its `profile` is included.
        parts: Box<[KitPart]> = (tag 6, level 10),
    }
}

record! {
    /// An order together with its buyer, its returns and any other details.
    #[non_exhaustive]
    pub struct OrderDetails: Response {
        /// The order as it was placed.
        order: Arc<Order>,
        /// The customer's id and the order's note.
        buyer: Buyer,
        /// The units that were returned or cancelled: one line for each item, sorted by item number.
        returned: Vec<Line>,
    }
    optional {
        /// Whether the order was cancelled. A cancellation below feature level 6 was recorded only as a return.
        cancelled: bool = (tag 1, level 6),
        /// The SKUs of the lines' items, as they were when the lines were created.
        skus: LineSkus = (tag 2, level 6),
        /// Whether the order's customer id and note were erased.
        erased: bool = (tag 3, level 6),
        /// The variant options (such as size) of the lines' items, as they were when the lines were created.
        options: LineOptions = (tag 4, level 7),
        /// The currency of the prices. `None` if the shop had no currency at the time and has not set one since.
        currency: Option<Arc<str>> = (tag 5, level 7),
        /// The locations that supply the order's units, sorted by item. Empty if the order was placed before the shop
        /// used locations.
        from: Vec<Allocation> = (tag 6, level 7),
        /// The order's shipping status. Set if the shop tracks shipments, or if this order has shipping records.
        shipping: Option<Box<Shipping>> = (tag 7, level 7),
        /// The order's reference, sales channel, list prices and basket, if it has any of them.
        terms: Option<Arc<Terms>> = (tag 8, level 7),
        /// The latest report, if the order comes from an external sales channel. `order` then has the lines of that
        /// report, so it may have no lines, or several for one item.
        reported: Option<Box<ChannelOrder>> = (tag 9, level 9),
        /// The value of the order's returns and refunds. Set once the order has a refund, or has both a basket and a
        /// return.
        credits: Option<Box<Credits>> = (tag 10, level 10),
        /// Warnings about assumptions that the store had to make about the order's units, oldest first.
        warnings: Box<[super::OrderWarning]> = (tag 11, level 10),
        /// The name of the API token that owns the order. Only a read of one order by its id sets it.
        owner: Option<Arc<str>> = (tag 12, level 12),
    }
}

/// The SKU of each item in an order or a hold, sorted by item. Items without a SKU are omitted.
pub type LineSkus = Vec<(ItemNumber, Arc<str>)>;
/// The variant options of each item in an order or a hold, sorted by item. Items without options are omitted.
pub type LineOptions = Vec<(ItemNumber, NamedTexts)>;

record! {
    /// A hold (reservation) or a waiting-list entry, together with its optional details.
    #[non_exhaustive]
    pub struct HoldDetails: Response {
        /// The hold's id, lines, buyer and remaining time.
        hold: Hold,
    }
    optional {
        /// The SKUs of the lines' items, as they were when the lines were created.
        skus: LineSkus = (tag 1, level 6),
        /// The state of the waiting-list entry, if this is such an entry and not a hold. An entry has no reserved
        /// units.
        place: Option<HoldState> = (tag 2, level 6),
        /// The entry's ticket number in the waiting list, once it has been assigned. The hold that the entry becomes
        /// keeps the number.
        ticket: Option<u64> = (tag 3, level 6),
        /// The entry's position in the waiting list, from 1. Set only while the entry is waiting and has a ticket.
        position: Option<u64> = (tag 4, level 6),
        /// The variant options (such as size) of the lines' items, as they were when the lines were created.
        options: LineOptions = (tag 5, level 7),
        /// The currency of the prices. `None` if the shop had no currency at the time and has not set one since.
        currency: Option<Arc<str>> = (tag 6, level 7),
        /// The locations at which the units are reserved, in the same form as [`OrderDetails::from`].
        from: Vec<Allocation> = (tag 7, level 7),
        /// The hold's reference, sales channel, list prices and basket, if it has any of them.
        terms: Option<Arc<Terms>> = (tag 8, level 7),
        /// The name of the API token that created the hold.
        by: Option<Arc<str>> = (tag 9, level 10),
        /// Whether the hold's time is up but its units are not released yet. That state lasts about two seconds.
        is_overdue: bool = (tag 10, level 10),
        /// The held units that would [wait](super::Shipping::waiting_for) if the hold were bought now. Only reads fill
        /// in this field.
        waiting_for: Vec<Allocation> = (tag 11, level 12),
    }
}

impl HoldDetails {
    /// The hold's lines as the customer requested them, if it has a basket. See [`OrderDetails::basket`].
    pub fn basket(&self) -> Option<&Basket> {
        self.terms.as_ref()?.basket.as_deref()
    }

    /// Whether the hold is active or expired, or the state of the waiting-list entry if it is such an entry.
    pub fn state(&self) -> HoldState {
        let has_units = self.left_ms > 0 || self.is_overdue;
        self.place.unwrap_or(if has_units { HoldState::Held } else { HoldState::Ended })
    }
}

impl std::ops::Deref for HoldDetails {
    type Target = Hold;

    fn deref(&self) -> &Hold {
        &self.hold
    }
}

impl OrderDetails {
    /// The lines as the customer requested them, with what each cost. `None` if the order's own rows already show all
    /// of that.
    pub fn basket(&self) -> Option<&Basket> {
        self.terms.as_ref()?.basket.as_deref()
    }

    /// The total value of the order's returned and cancelled units.
    pub fn returned_total(&self) -> u64 {
        if let Some(credits) = &self.credits {
            return credits.lines.iter().map(|line| line.returned_total).sum();
        }
        if self.cancelled {
            return self.order.total();
        }
        if let Some(reported) = &self.reported {
            let matched = reported.lines.iter().filter_map(|line| Some((line.item.as_ref()?, line.reported.returned)));
            return matched.map(|(item, returned)| returned.min(item.quantity) * item.unit_cost).sum();
        }
        let worth = |units: &Line| {
            let row = self.order.lines.iter().find(|row| row.item_number == units.item_number)?;
            Some(units.quantity * row.unit_cost)
        };
        self.returned.iter().filter_map(worth).sum()
    }

    /// The total amount that was refunded without a return of goods.
    pub fn refunded(&self) -> u64 {
        self.credits.as_ref().map_or(0, |credits| credits.refunded)
    }

    /// Whether the order is placed, partly returned, fully returned or cancelled.
    pub fn state(&self) -> OrderState {
        let bought: u64 = self.order.lines.iter().map(|line| line.quantity).sum();
        if self.cancelled {
            OrderState::Cancelled
        } else if self.returned.is_empty() {
            OrderState::Placed
        } else if bought == self.returned.iter().map(|line| line.quantity).sum::<u64>() {
            OrderState::Returned
        } else {
            OrderState::PartlyReturned
        }
    }
}
