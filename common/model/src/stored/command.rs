//! Commands: what clients ask the catalog to change.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use super::scalars::{MAX_BUYER_TEXT, MAX_HOLD_SECONDS, MAX_IMPORT, MAX_LINES, MAX_NUMBER};
use super::{
    command_id::{CommandId, KeyOrigin},
    scalars::{ItemNumber, OrderId, Revision, Version},
    text,
};

/// A write to the catalog. The server that receives the client's request creates the command, and every retry sends it
/// unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// The command's idempotency id. A command that repeats an earlier command's id gets the earlier outcome.
    pub id: CommandId,
    /// Whether the client or a server chose the command's id.
    pub origin: KeyOrigin,
    /// The store's revision when the command's id was created. If that revision is older than the deduplication window,
    /// the outcome is [`Outcome::Expired`](crate::Outcome::Expired), unless a stored order has this id.
    pub born: Revision,
    /// The change that the command requests.
    pub action: Action,
}

/// What a command does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Adds an item, with the given item number or the next free number.
    AddItem {
        /// The new item's number. `None` takes the number after the highest ever used, or a free lower number if that
        /// would exceed [`MAX_NUMBER`].
        item_number: Option<ItemNumber>,
        /// The item's title.
        title: Arc<str>,
        /// The item's topic (category).
        topic: Arc<str>,
        /// The price of one unit.
        cost: u64,
        /// Units in stock.
        quantity: u64,
    },
    /// Changes the given fields of an item atomically.
    ChangeItem {
        /// The item to change.
        item_number: ItemNumber,
        /// The item's new title; `None` keeps the current title.
        title: Option<Arc<str>>,
        /// The item's new topic (category); `None` keeps the current topic.
        topic: Option<Arc<str>>,
        /// The item's new unit price; `None` keeps the current price.
        cost: Option<u64>,
        /// The number of units to add to the stock. A negative number removes units.
        add_quantity: Option<i64>,
        /// A precondition: the command applies only if this is the item's current version.
        if_match: Option<Version>,
    },
    /// Withdraws an item. Its number is never reused.
    WithdrawItem {
        /// The item to withdraw.
        item_number: ItemNumber,
        /// A precondition: the command applies only if this is the item's current version.
        if_match: Option<Version>,
    },
    /// Places an order atomically: it gets all its lines or none. Several lines for the same item are added up.
    PlaceOrder {
        /// 1 to [`MAX_LINES`] lines.
        lines: Vec<Line>,
    },
    /// Loads the initial items of a new store, in one or more commands. Does nothing unless all their item numbers are
    /// above every number ever used.
    LoadItems {
        /// The items to load. Their numbers must be distinct.
        items: Vec<NewItem>,
    },
    /// Adds or updates many items atomically.
    ImportItems {
        /// 1 to [`MAX_IMPORT`] rows, with distinct numbers.
        items: Vec<NewItem>,
        /// How the import treats a row whose item number already exists.
        existing: Existing,
    },
    /// Places an order as [`Action::PlaceOrder`] does, with an optional customer, note and price limits.
    Buy(Purchase),
    /// Reserves units for a limited time without placing an order: all lines or none. The hold gets the command's id,
    /// and so does the order that it may become.
    Hold {
        /// The lines to reserve, and the customer to reserve them for.
        purchase: Purchase,
        /// The duration of the hold: 1 to [`MAX_HOLD_SECONDS`] seconds.
        seconds: u32,
    },
    /// Turns a hold (reservation) into an order, at the hold's prices. If the hold has expired, the units are taken
    /// from stock again.
    BuyHold {
        /// The id of the hold.
        hold: OrderId,
    },
    /// Sets a hold (reservation) to expire `seconds` from now.
    ExtendHold {
        /// The id of the hold.
        hold: OrderId,
        /// The time from now until the hold expires: 1 to [`MAX_HOLD_SECONDS`] seconds.
        seconds: u32,
    },
    /// Ends a hold (reservation) immediately, so that its units are available again.
    ReleaseHold {
        /// The id of the hold.
        hold: OrderId,
    },
    /// Records the return of some or all units of an order.
    Return {
        /// The id of the order.
        order: OrderId,
        /// The items and quantities to return. An empty list returns every unit that has not been returned yet.
        lines: Vec<Line>,
        /// Whether the returned units go back into stock, so that they can be sold again.
        restock: bool,
    },
    /// Cancels a whole order. If no order has this id yet, the id is blocked, so that the order can never be placed.
    Cancel {
        /// The id of the order, which is also the id of the command that places it. That command may not have arrived
        /// yet.
        order: OrderId,
    },
    /// Changes an item as [`Action::ChangeItem`] does, and also sets its per-customer purchase limit.
    ChangeLimit {
        /// The item to change.
        item_number: ItemNumber,
        /// The item's new title; `None` keeps the current title.
        title: Option<Arc<str>>,
        /// The item's new topic (category); `None` keeps the current topic.
        topic: Option<Arc<str>>,
        /// The item's new unit price; `None` keeps the current price.
        cost: Option<u64>,
        /// The number of units to add to the stock. A negative number removes units.
        add_quantity: Option<i64>,
        /// A precondition: the command applies only if this is the item's current version.
        if_match: Option<Version>,
        /// The maximum number of units per customer; `None` removes the limit.
        per_customer: Option<u64>,
    },
}

impl Action {
    /// How much the action counts towards the size limit of a batch. Loads and imports count once for each item, so
    /// that the limit also bounds a batch's bytes.
    pub fn weight(&self) -> usize {
        match self {
            Self::LoadItems { items } | Self::ImportItems { items, .. } => items.len().max(1),
            Self::AddItem { .. }
            | Self::ChangeItem { .. }
            | Self::WithdrawItem { .. }
            | Self::PlaceOrder { .. }
            | Self::Buy(_)
            | Self::Hold { .. }
            | Self::BuyHold { .. }
            | Self::ExtendHold { .. }
            | Self::ReleaseHold { .. }
            | Self::Return { .. }
            | Self::Cancel { .. }
            | Self::ChangeLimit { .. } => 1,
        }
    }

    /// Whether the action is routed through the order servers. That is true of all customer actions: orders, holds and
    /// returns.
    pub fn is_order(&self) -> bool {
        match self {
            Self::PlaceOrder { .. }
            | Self::Buy(_)
            | Self::Hold { .. }
            | Self::BuyHold { .. }
            | Self::ExtendHold { .. }
            | Self::ReleaseHold { .. }
            | Self::Return { .. }
            | Self::Cancel { .. } => true,
            Self::AddItem { .. }
            | Self::ChangeItem { .. }
            | Self::WithdrawItem { .. }
            | Self::LoadItems { .. }
            | Self::ImportItems { .. }
            | Self::ChangeLimit { .. } => false,
        }
    }

    /// The number of order lines in the action; 0 for actions without lines.
    pub fn line_count(&self) -> usize {
        match self {
            Self::PlaceOrder { lines } | Self::Return { lines, .. } => lines.len(),
            Self::Buy(purchase) | Self::Hold { purchase, .. } => purchase.lines.len(),
            _ => 0,
        }
    }
}

/// How an import treats a row whose item number already exists. The number of a withdrawn item is always refused. Add
/// variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Existing {
    /// Refuses the whole import if any of its item numbers already exists.
    #[default]
    Refuse,
    /// Skips the row, and leaves the existing item unchanged.
    Keep,
    /// Replaces the existing item's title, topic and cost. Its stock is kept, because orders change the stock and a
    /// repeated import must not reset it.
    Update,
}

/// One line of an order to place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Line {
    /// The item to buy.
    pub item_number: ItemNumber,
    /// Number of units, at least 1.
    pub quantity: u64,
}

/// The content of an order or a hold: its lines with optional price limits, and an optional customer and note.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Purchase {
    /// 1 to [`MAX_LINES`] lines. Several lines for the same item are added up.
    pub lines: Vec<GuardedLine>,
    /// The customer's id and the order's note.
    pub buyer: Buyer,
}

/// The customer id and the note of an order or a hold. Each text has 1 to [`MAX_BUYER_TEXT`] characters.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Buyer {
    /// The shop's id for the customer. Per-customer purchase limits are counted by this id.
    pub customer: Option<Arc<str>>,
    /// Free text that the shop attaches to the order or hold.
    pub note: Option<Arc<str>>,
}

/// An order [`Line`] with an optional limit on the unit price.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuardedLine {
    /// The item to buy.
    pub item_number: ItemNumber,
    /// Number of units, at least 1.
    pub quantity: u64,
    /// The highest unit price that the buyer accepts. A higher price refuses the order.
    pub max_unit_cost: Option<u64>,
}

impl From<Line> for GuardedLine {
    fn from(Line { item_number, quantity }: Line) -> Self {
        Self { item_number, quantity, max_unit_cost: None }
    }
}

/// An item to create in the initial load or in an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewItem {
    /// The item's number.
    pub item_number: ItemNumber,
    /// The item's title.
    #[serde(deserialize_with = "text::shared")]
    pub title: Arc<str>,
    /// The item's topic (category).
    #[serde(deserialize_with = "text::shared")]
    pub topic: Arc<str>,
    /// The price of one unit.
    pub cost: u64,
    /// Units in stock.
    pub quantity: u64,
}
