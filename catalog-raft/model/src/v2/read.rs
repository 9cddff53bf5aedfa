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

/// The result of a read, in the variant of its [`ReadScope`](super::ReadScope).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Data {
    /// The item, if it exists.
    Item(Option<ItemDetails>),
    /// A list of items, or a part of it.
    Items {
        /// At most [`CHUNK`](crate::protocol::CHUNK) in one frame.
        items: Vec<ItemDetails>,
        /// In the last part: whether the limit left out items.
        more: bool,
    },
    /// The order, or why there is none.
    Order(Result<OrderDetails, Absence>),
    /// A page of orders.
    Orders {
        /// At most [`CHUNK`](crate::protocol::CHUNK).
        orders: Vec<OrderDetails>,
        /// Whether there is another page.
        more: bool,
        /// If the bounded scan of a filter ended the page: the `after` of the next, in place of this one's last order.
        resume: Option<Version>,
    },
    /// The hold, or why there is none.
    Hold(Result<Box<HoldDetails>, Absence>),
    /// A page of holds.
    Holds {
        /// At most [`CHUNK`](crate::protocol::CHUNK).
        holds: Vec<HoldDetails>,
        /// Whether there is another page.
        more: bool,
        /// If the bounded scan of a filter ended the page: the `after` of the next, in place of this one's last hold.
        resume: Option<OrderId>,
    },
    /// The stock, if the item exists.
    Stock(Option<Stock>),
    /// The settings of the shop.
    Shop(Shop),
    /// A page of the journal.
    Journal(JournalPage),
    /// Sums of orders and returns.
    Sales(Sales),
    /// The list, if the item exists.
    WaitingList(Option<Box<WaitingList>>),
    /// In place of a page of the journal: its cursor names no entry, as after a restore.
    CursorGone {
        /// The last entry that the cursor's history shares with this one. [`Cursor::START`] if none is known.
        resume_after: Cursor,
    },
    /// In place of a result that needs an index which is still being built.
    IndexNotReady {
        /// How far it is.
        percent: u8,
    },
    /// In place of a result that needs a higher level.
    UpgradeRequired,
    /// A page of changed items, or `None` if its cursor is from another store or from before a restore.
    Changes(Option<ChangePage>),
    /// All subscriptions.
    #[doc(hidden)]
    Webhooks(Vec<Webhook>),
    /// The numbers of items that pass some filters.
    ItemSummary(ItemSummary),
    /// The count of old orders after one more page of the ledger.
    ErasurePreview(Box<ErasureSurvey>),
    /// How far erasure by age has come.
    Retention(Box<RetentionStatus>),
    /// At most [`CHUNK`](crate::protocol::CHUNK) tokens, the one that holds most units first.
    Holders(Vec<Holder>),
    /// The hashes of the removed tokens.
    #[doc(hidden)]
    RemovedTokens(Vec<TokenHash>),
}

/// The most topics in an [`ItemSummary`].
pub const MAX_SUMMARY_TOPICS: usize = 1_000;

record! {
    /// The numbers of items that pass some filters.
    #[non_exhaustive]
    pub struct ItemSummary: Response {
        /// How many there are.
        total: u64,
        /// The [largest](MAX_SUMMARY_TOPICS) of their topics, each with its number of them. Sorted by name.
        topics: Vec<(Arc<str>, u64)>,
    }
    optional {}
}

record! {
    /// A page of the feed of changed items.
    #[non_exhaustive]
    pub struct ChangePage: Response {
        /// At most [`CHUNK`](crate::protocol::CHUNK), by the revision of their last change and then by number.
        items: Vec<ChangedItem>,
        /// Where to continue.
        next: ChangeCursor,
        /// Whether there is more to read now.
        more: bool,
    }
    optional {}
}

/// An item in the feed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedItem {
    /// The position behind it, which has its number.
    pub cursor: ChangeCursor,
    /// `None` if it was withdrawn.
    pub details: Option<ItemDetails>,
}

record! {
    /// What the shop's own system has added to an order or a hold.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Terms: Response {}
    optional {
        /// The shop's own number for the order.
        reference: Option<Arc<str>> = (tag 1, level 7),
        /// The prices that the items had, for the lines with a price of their own. Sorted by item.
        list_costs: Vec<(ItemNumber, u64)> = (tag 2, level 7),
        /// The channel that the order comes from.
        channel: Option<Arc<str>> = (tag 3, level 9),
        /// If it has line ids, totals, a discount, an item at several prices, or a kit.
        basket: Option<Box<Basket>> = (tag 4, level 10),
    }
}

impl Terms {
    /// The price that an item had, if its line has another.
    pub fn list_cost(&self, item_number: ItemNumber) -> Option<u64> {
        self.list_costs.iter().find(|(number, _)| *number == item_number).map(|(_, cost)| *cost)
    }
}

/// Why there is no hold or order to return or to act on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Absence {
    /// It never existed, has been forgotten, or a server below level 6 cannot tell.
    Unknown,
    /// The hold was released or replaced, or a count or a withdrawal ended it.
    Released,
    /// The id was cancelled before it became an order.
    Cancelled,
    /// The hold has become the order with the same id. Only for reads.
    Bought,
    /// The hold's time is over, so it cannot be extended. It can still be read and bought.
    Ended,
    /// It is a place that waits, so it cannot be bought or extended yet.
    Waiting,
    /// It is a place that ended without units.
    NotServed,
}

record! {
    /// An item with what is kept apart from its row, so that a sale need not copy, hash or send that.
    #[non_exhaustive]
    pub struct ItemDetails: Response {
        /// The item.
        item: Item,
    }
    optional {
        /// Its stock at the same revision, if [`ItemQuery::with_stock`](super::ItemQuery::with_stock) asked for it.
        stock: Option<Stock> = (tag 1, level 6),
        /// Its profile, unless that is the default.
        profile: Option<Arc<Profile>> = (tag 2, level 6),
        /// With `stock`, in a shop that uses shipments or locations.
        warehouse: Option<Box<WarehouseStock>> = (tag 3, level 7),
        /// In a list [by relevance](super::ItemQuery::by_relevance): lower for a better match. Its scale may change between releases.
        rank: Option<u32> = (tag 4, level 8),
        /// With `stock`, and in the feed: what a stranger could buy now. `Some(None)` if that has no limit.
        sellable: Option<Option<u64>> = (tag 5, level 9),
        /// With the `profile` of a kit: its parts, with their names.
        parts: Box<[KitPart]> = (tag 6, level 10),
    }
}

record! {
    /// An order with all that is known of it.
    #[non_exhaustive]
    pub struct OrderDetails: Response {
        /// The order as it was placed.
        order: Arc<Order>,
        /// Who bought, and a note.
        buyer: Buyer,
        /// The units that were taken back, one line for each item, sorted by item.
        returned: Vec<Line>,
    }
    optional {
        /// Whether it was cancelled. A cancellation below level 6 left only its returns.
        cancelled: bool = (tag 1, level 6),
        /// The SKUs that its items had.
        skus: LineSkus = (tag 2, level 6),
        /// Whether its customer and note were erased.
        erased: bool = (tag 3, level 6),
        /// The options that its items had.
        options: LineOptions = (tag 4, level 7),
        /// The currency of its costs, unless the shop has not had one since.
        currency: Option<Arc<str>> = (tag 5, level 7),
        /// Where its units come from, sorted by item. Empty if it is from before the shop used locations.
        from: Vec<Allocation> = (tag 6, level 7),
        /// If the shop has shipments, or the order has.
        shipping: Option<Box<Shipping>> = (tag 7, level 7),
        /// Its reference and list prices, if it has any.
        terms: Option<Arc<Terms>> = (tag 8, level 7),
        /// If a channel reports it. `order` then has the lines of its newest version: maybe none, or several for one item.
        reported: Option<Box<ChannelOrder>> = (tag 9, level 9),
        /// Once it has a refund, or has a basket and a return.
        credits: Option<Box<Credits>> = (tag 10, level 10),
        /// What the store had to assume about its units, oldest first.
        warnings: Box<[super::OrderWarning]> = (tag 11, level 10),
    }
}

/// The SKUs of those lines that have one, sorted by item.
pub type LineSkus = Vec<(ItemNumber, Arc<str>)>;
/// The options of those lines that have any, sorted by item.
pub type LineOptions = Vec<(ItemNumber, NamedTexts)>;

record! {
    /// A hold with all that is known of it.
    #[non_exhaustive]
    pub struct HoldDetails: Response {
        /// The hold.
        hold: Hold,
    }
    optional {
        /// The SKUs that its items had.
        skus: LineSkus = (tag 1, level 6),
        /// If it is a place in a waiting list, which has no units: its state.
        place: Option<HoldState> = (tag 2, level 6),
        /// Its number in the list, once it is drawn. The hold that a place becomes keeps it.
        ticket: Option<u64> = (tag 3, level 6),
        /// For a waiting place with a ticket: 1 plus the places before it.
        position: Option<u64> = (tag 4, level 6),
        /// The options that its items had.
        options: LineOptions = (tag 5, level 7),
        /// The currency of its costs, unless the shop has not had one since.
        currency: Option<Arc<str>> = (tag 6, level 7),
        /// As [`OrderDetails::from`].
        from: Vec<Allocation> = (tag 7, level 7),
        /// As [`OrderDetails::terms`].
        terms: Option<Arc<Terms>> = (tag 8, level 7),
        /// The name of the token that made it.
        by: Option<Arc<str>> = (tag 9, level 10),
        /// Whether it still has its units although no time is left, as it does for about two seconds.
        is_overdue: bool = (tag 10, level 10),
    }
}

impl HoldDetails {
    /// See [`OrderDetails::basket`].
    pub fn basket(&self) -> Option<&Basket> {
        self.terms.as_ref()?.basket.as_deref()
    }

    /// What has become of it.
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
    /// What was asked for and what it cost, unless the order's rows say all of that.
    pub fn basket(&self) -> Option<&Basket> {
        self.terms.as_ref()?.basket.as_deref()
    }

    /// What all its returns and its cancellation were worth.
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

    /// The money that was paid back without goods.
    pub fn refunded(&self) -> u64 {
        self.credits.as_ref().map_or(0, |credits| credits.refunded)
    }

    /// What has become of it.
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
