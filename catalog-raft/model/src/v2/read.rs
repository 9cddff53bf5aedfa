//! Queries and their results.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    journal::{Cursor, JournalPage, JournalQuery},
    profile::{Profile, Shop},
    sales::{Sales, SalesQuery},
    waiting::{HoldState, WaitingList},
};
use crate::{Buyer, Hold, Item, ItemNumber, Line, Order, OrderId, Stock, Version, record};

/// What can be read.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ReadScope {
    /// One item.
    Item(ItemNumber),
    /// Items, sorted by number.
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
        /// Fills in [`ItemDetails::stock`], unless the replica is too old for that. Such a list has one part at most.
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
        /// Leaves [`ItemDetails::profile`] out, which can be many times as large as the rest.
        without_profiles: bool = (tag 7, level 6),
        /// Only tracked items with at most this many units available.
        max_quantity: Option<u64> = (tag 8, level 6),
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

/// The result of a read, in the variant of its [`ReadScope`].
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
        /// The last entry before it.
        resume_after: Cursor,
    },
    /// In place of a result that needs an index which is still being built.
    IndexNotReady {
        /// How far it is.
        percent: u8,
    },
    /// In place of a result that needs level 6.
    UpgradeRequired,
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
        /// Its stock at the same revision, if [`ItemQuery::with_stock`] asked for it.
        stock: Option<Stock> = (tag 1, level 6),
        /// Its profile, unless that is the default.
        profile: Option<Arc<Profile>> = (tag 2, level 6),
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
    }
}

/// The SKUs of those lines that have one, sorted by item.
pub type LineSkus = Vec<(ItemNumber, Arc<str>)>;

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
    }
}

impl HoldDetails {
    /// What has become of it.
    pub fn state(&self) -> HoldState {
        self.place.unwrap_or(if self.left_ms == 0 { HoldState::Ended } else { HoldState::Held })
    }
}

impl std::ops::Deref for HoldDetails {
    type Target = Hold;

    fn deref(&self) -> &Hold {
        &self.hold
    }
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

impl OrderDetails {
    /// What has become of it.
    pub fn state(&self) -> OrderState {
        let bought = self.order.lines.iter().map(|line| (line.item_number, line.quantity));
        if self.cancelled {
            OrderState::Cancelled
        } else if self.returned.is_empty() {
            OrderState::Placed
        } else if bought.eq(self.returned.iter().map(|line| (line.item_number, line.quantity))) {
            OrderState::Returned
        } else {
            OrderState::PartlyReturned
        }
    }
}
