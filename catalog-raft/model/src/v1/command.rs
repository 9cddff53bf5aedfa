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

/// A change of the catalog. The server that receives the request creates it; all retries send it unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    /// Identifies the command: one with the id of an earlier command gets that one's outcome.
    pub id: CommandId,
    /// Who chose the id.
    pub origin: KeyOrigin,
    /// The revision at which the id was made. If that is older than the deduplication window, the outcome is
    /// [`Outcome::Expired`](crate::Outcome::Expired), unless the ledger has an order with this id.
    pub born: Revision,
    /// What to do.
    pub action: Action,
}

/// What a command does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Adds an item under the given number or the next free one.
    AddItem {
        /// `None` takes the number after the highest ever used, or a free lower one if that would exceed
        /// [`MAX_NUMBER`].
        item_number: Option<ItemNumber>,
        /// The title.
        title: Arc<str>,
        /// The topic.
        topic: Arc<str>,
        /// The price of one unit.
        cost: u64,
        /// Units in stock.
        quantity: u64,
    },
    /// Changes all given fields of an item, or none of them.
    ChangeItem {
        /// The item to change.
        item_number: ItemNumber,
        /// New title.
        title: Option<Arc<str>>,
        /// New topic.
        topic: Option<Arc<str>>,
        /// New cost.
        cost: Option<u64>,
        /// How much to add to the stock; negative to take away.
        add_quantity: Option<i64>,
        /// Applies only if this is the item's last change.
        if_match: Option<Version>,
    },
    /// Withdraws an item. Its number is never reused.
    WithdrawItem {
        /// The item to withdraw.
        item_number: ItemNumber,
        /// Applies only if this is the item's last change.
        if_match: Option<Version>,
    },
    /// Places an order: all lines or none. Several lines for one item are added up.
    PlaceOrder {
        /// 1 to [`MAX_LINES`] lines.
        lines: Vec<Line>,
    },
    /// Loads the first items of a new store, in one or more parts. Does nothing unless all numbers are above every
    /// number ever used.
    LoadItems {
        /// The rows, with distinct numbers.
        items: Vec<NewItem>,
    },
    /// Adds or updates many items: all rows or none.
    ImportItems {
        /// 1 to [`MAX_IMPORT`] rows, with distinct numbers.
        items: Vec<NewItem>,
        /// What to do with rows whose number already has an item.
        existing: Existing,
    },
    /// Places an order as [`Action::PlaceOrder`] does, with what only some orders have.
    Buy(Purchase),
    /// Takes units out of stock for a while, without an order: all lines or none. The hold has the id of the command, and so
    /// has the order that it may become.
    Hold {
        /// What to hold, and for whom.
        purchase: Purchase,
        /// For how long: 1 to [`MAX_HOLD_SECONDS`].
        seconds: u32,
    },
    /// Makes an order of a hold, at the prices of the hold. If the hold has ended, the units are taken from stock again.
    BuyHold {
        /// The hold.
        hold: OrderId,
    },
    /// Ends a hold that long after now.
    ExtendHold {
        /// The hold.
        hold: OrderId,
        /// 1 to [`MAX_HOLD_SECONDS`].
        seconds: u32,
    },
    /// Ends a hold now. Its units can be bought again.
    ReleaseHold {
        /// The hold.
        hold: OrderId,
    },
    /// Takes back units of an order.
    Return {
        /// The order.
        order: OrderId,
        /// The units; without lines, all that are left.
        lines: Vec<Line>,
        /// Whether they can be sold again.
        restock: bool,
    },
    /// Takes back all of an order. If there is none with this id, there never will be.
    Cancel {
        /// The order, or the id of a command that was to place it.
        order: OrderId,
    },
    /// As [`Action::ChangeItem`], and sets how many units one customer can have.
    ChangeLimit {
        /// The item to change.
        item_number: ItemNumber,
        /// New title.
        title: Option<Arc<str>>,
        /// New topic.
        topic: Option<Arc<str>>,
        /// New cost.
        cost: Option<u64>,
        /// How much to add to the stock; negative to take away.
        add_quantity: Option<i64>,
        /// Applies only if this is the item's last change.
        if_match: Option<Version>,
        /// The most units for one customer; `None` ends the limit.
        per_customer: Option<u64>,
    },
}

impl Action {
    /// How much the command counts towards the size of a batch. Loads and imports count once for each item, so that
    /// this bounds the bytes of a batch too.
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

    /// Whether it goes through the order servers, as all that customers do.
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

    /// The number of lines that it names.
    pub fn line_count(&self) -> usize {
        match self {
            Self::PlaceOrder { lines } | Self::Return { lines, .. } => lines.len(),
            Self::Buy(purchase) | Self::Hold { purchase, .. } => purchase.lines.len(),
            _ => 0,
        }
    }
}

/// What an import does with a row whose number already has an item. The number of a withdrawn item is always refused.
/// Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Existing {
    /// Refuses the whole import.
    #[default]
    Refuse,
    /// Keeps the item as it is.
    Keep,
    /// Replaces title, topic and cost. The stock stays: orders change it, and a repeated import must not restore it.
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

/// What a customer buys or holds, with what only some shops send.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Purchase {
    /// 1 to [`MAX_LINES`] lines. Several for one item are added up.
    pub lines: Vec<GuardedLine>,
    /// Who buys, and a note.
    pub buyer: Buyer,
}

/// Who buys, and what the shop notes. Each text has 1 to [`MAX_BUYER_TEXT`] characters.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Buyer {
    /// The shop's name for the customer, by which limits count.
    pub customer: Option<Arc<str>>,
    /// Any text.
    pub note: Option<Arc<str>>,
}

/// A [`Line`] with a guard against higher prices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuardedLine {
    /// The item to buy.
    pub item_number: ItemNumber,
    /// Number of units, at least 1.
    pub quantity: u64,
    /// The most that a unit may cost.
    pub max_unit_cost: Option<u64>,
}

impl From<Line> for GuardedLine {
    fn from(Line { item_number, quantity }: Line) -> Self {
        Self { item_number, quantity, max_unit_cost: None }
    }
}

/// A row of the first load or of an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewItem {
    /// Its number.
    pub item_number: ItemNumber,
    /// Its title.
    #[serde(deserialize_with = "text::shared")]
    pub title: Arc<str>,
    /// Its topic.
    #[serde(deserialize_with = "text::shared")]
    pub topic: Arc<str>,
    /// The price of one unit.
    pub cost: u64,
    /// Units in stock.
    pub quantity: u64,
}
