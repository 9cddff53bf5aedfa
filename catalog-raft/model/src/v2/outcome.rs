//! Outcomes: what became of commands.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    baskets::BasketRefusal,
    hold_release::HoldsReleased,
    notes::Notes,
    profile::Shop,
    read::{Absence, HoldDetails, ItemDetails, OrderDetails},
    waiting::WaitingList,
    warehouse::{Transferred, WarehouseCount, WarehouseRefusal},
    webhooks::{WebhookChanged, WebhookRefusal},
};
use crate::{ItemNumber, OrderId, Stock, TakenRow, Version, record};

/// The result of a command. If [`Outcome::took_effect`] is false, the command changed nothing and never will.
// A new variant carries exactly one record, so that it can gain fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Outcome {
    /// The added item.
    Added(ItemDetails),
    /// The changed item.
    Changed(ItemDetails),
    /// The item was withdrawn.
    Withdrawn {
        /// Holds with the item that can still be bought. Always 0 below level 6.
        live_holds: u64,
        /// Holds that the withdrawal released.
        ended_holds: u64,
    },
    /// The order as it is now.
    Placed(OrderDetails),
    /// How many items were loaded; 0 if the store already had items with such numbers.
    Loaded(u64),
    /// The number has, or had, another item.
    NumberTaken {
        /// The number.
        item_number: ItemNumber,
    },
    /// The item does not exist.
    NoSuchItem {
        /// The number.
        item_number: ItemNumber,
    },
    /// The change would make the stock negative.
    BelowZero {
        /// The number.
        item_number: ItemNumber,
        /// Units in stock.
        left: u64,
    },
    /// An order line asks for more units than are in stock.
    OutOfStock {
        /// The number.
        item_number: ItemNumber,
        /// Units ordered.
        wanted: u64,
        /// Units that can be had: none while anybody waits.
        left: u64,
        /// Units in holds, which may come back. Always 0 below level 6.
        held: u64,
        /// Places in the item's waiting list.
        waiting: u64,
    },
    /// `if_match` is not the item's last change.
    ChangedSince {
        /// The item's last change.
        version: Version,
    },
    /// A number would exceed [`MAX_NUMBER`](crate::MAX_NUMBER).
    TooLarge,
    /// The command is malformed. Servers check requests before they send commands, so this is a bug.
    Invalid,
    /// Another command used this id before.
    KeyReused,
    /// The id is older than the remembered outcomes, and the ledger has no order with it.
    Expired,
    /// The import was applied.
    Imported {
        /// Items that are new.
        added: u64,
        /// Items that changed.
        updated: u64,
        /// Items that stayed as they were.
        kept: u64,
    },
    /// The import was refused because numbers of its rows have, or had, other items.
    RowsTaken {
        /// How many rows are affected.
        count: u64,
        /// The first [`MAX_NAMED_ROWS`](crate::MAX_NAMED_ROWS) of them, in the order of the import.
        rows: Vec<TakenRow>,
    },
    /// The hold, or the place in a waiting list, as it is now.
    Held(Arc<HoldDetails>),
    /// The hold has ended. Its units can be bought.
    Released,
    /// There is no hold to act on, and why.
    NoSuchHold(Absence),
    /// The hold has become an order, which has the hold's id.
    AlreadyBought,
    /// There are as many holds as there can be.
    TooManyHolds,
    /// An item costs more than the client agreed to.
    PriceChanged {
        /// The number.
        item_number: ItemNumber,
        /// What a unit costs.
        cost: u64,
        /// What the client agreed to.
        max_unit_cost: u64,
    },
    /// The order after units of it were taken back.
    Returned(OrderDetails),
    /// There is no such order.
    NoSuchOrder,
    /// More units were to be taken back than were bought and are left.
    NotBought {
        /// The number.
        item_number: ItemNumber,
        /// Units that are left of the order.
        left: u64,
    },
    /// There is no order with this id, and there never will be.
    Voided,
    /// The order was cancelled before it was placed.
    Cancelled,
    /// The item has a limit for each customer, and the order names no customer.
    CustomerNeeded {
        /// The number.
        item_number: ItemNumber,
    },
    /// The customer would have more units than one customer can have.
    LimitReached {
        /// The number.
        item_number: ItemNumber,
        /// The limit.
        limit: u64,
        /// What the customer holds and has bought.
        has: u64,
    },
    /// The command needs a level that the group has not reached. It was not logged, so its id stays unused.
    UpgradeRequired {
        /// The level that it needs.
        level: u8,
    },
    /// The stock was counted.
    Counted {
        /// Items that were counted.
        counted: u64,
        /// Those whose units on hand changed.
        changed: u64,
        /// Holds that the count released.
        ended_holds: u64,
        /// The stock of the first row's item afterwards.
        stock: Stock,
    },
    /// More units are held than were counted, or than an item has that is to be tracked again.
    BelowHeld {
        /// The number.
        item_number: ItemNumber,
        /// Units that were counted.
        on_hand: u64,
        /// Units in holds.
        held: u64,
    },
    /// `if_on_hand` is not what the store has.
    StockChanged {
        /// The number.
        item_number: ItemNumber,
        /// Units on hand.
        on_hand: u64,
    },
    /// The hold to replace, or what was to be cancelled unless bought, is an order. It stays as it is.
    OrderStands {
        /// The order.
        order: OrderId,
    },
    /// No live item has this SKU.
    NoSuchSku {
        /// The SKU.
        sku: Arc<str>,
    },
    /// The item exists, but is not on sale.
    NotOnSale {
        /// The number.
        item_number: ItemNumber,
        /// Units ordered.
        wanted: u64,
    },
    /// A row of an import or a count, or the one item of an addition or a change, does not fit the catalogue.
    RowRefused {
        /// The position of the first such row, from 0.
        index: u32,
        /// What is wrong with it.
        fault: RowFault,
    },
    /// The settings of the shop after the change.
    ShopChanged(Shop),
    /// The item no longer has the values of `if_unchanged`.
    EditConflict {
        /// The number.
        item_number: ItemNumber,
    },
    /// Customers and notes were removed.
    Erased {
        /// From how many orders.
        orders: u64,
        /// From how many holds and places.
        holds: u64,
    },
    /// The item's list after an opening.
    Opened(Box<WaitingList>),
    /// The item's sale has not opened.
    NotOpen {
        /// The number.
        item_number: ItemNumber,
        /// Units ordered.
        wanted: u64,
        /// When it opens, in milliseconds since the Unix epoch.
        opens_at_ms: u64,
    },
    /// The customer has another place in the item's list.
    AlreadyWaiting {
        /// The number.
        item_number: ItemNumber,
    },
    /// [`MAX_PLACES`](super::MAX_PLACES) places wait.
    TooManyPlaces,
    /// An item cannot get an opening time while places of an open sale wait.
    SaleRunning {
        /// The number.
        item_number: ItemNumber,
    },
    /// In place of an outcome of a later version, which this program cannot decode.
    Unrecognized(UnrecognizedOutcome),
    /// The order after units of it were shipped or reallocated, or a shipment was corrected.
    Shipped(OrderDetails),
    /// The units were moved.
    Transferred(Transferred),
    /// A location or the shelf was counted.
    WarehouseCounted(Box<WarehouseCount>),
    /// The command does not fit the locations or the shipments.
    WarehouseRefused(WarehouseRefusal),
    /// Another outcome with notes. It travels between servers: the released methods of the clients return the one inside.
    #[doc(hidden)]
    Annotated(Box<Annotated>),
    /// A subscription was added, changed or removed.
    #[doc(hidden)]
    WebhookChanged(WebhookChanged),
    /// The command does not fit the subscriptions.
    #[doc(hidden)]
    WebhookRefused(WebhookRefusal),
    /// A channel's order as it is now.
    Reported(OrderDetails),
    /// The order after a refund.
    Refunded(OrderDetails),
    /// The command does not fit a basket or a kit.
    BasketRefused(Box<BasketRefusal>),
    /// Holds and places of one token were released.
    HoldsReleased(HoldsReleased),
    /// The operator has blocked the command, because it triggers a bug in the rules. It was not logged, so this says
    /// nothing about an earlier attempt.
    Blocked(Blocked),
}

record! {
    /// See [`Outcome::Blocked`].
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Blocked: Response {}
    optional {}
}

record! {
    /// See [`Outcome::Annotated`].
    #[non_exhaustive]
    pub struct Annotated: Response {
        /// The outcome, which has no notes itself.
        outcome: Outcome,
        /// The notes.
        notes: Notes,
    }
    optional {}
}

impl Outcome {
    /// Attaches notes, if there are any.
    #[doc(hidden)]
    pub fn annotate(&mut self, notes: Notes) {
        if notes != Notes::default() {
            *self = Self::Annotated(Box::new(Annotated::new(std::mem::replace(self, Self::Invalid), notes)));
        }
    }

    /// Detaches its notes.
    #[doc(hidden)]
    pub fn take_notes(&mut self) -> Notes {
        let Self::Annotated(annotated) = self else { return Notes::default() };
        let notes = std::mem::take(&mut annotated.notes);
        *self = std::mem::replace(&mut annotated.outcome, Self::Invalid);
        notes
    }

    /// The outcome without its notes.
    #[doc(hidden)]
    pub fn plain(&self) -> &Self {
        if let Self::Annotated(annotated) = self { &annotated.outcome } else { self }
    }
}

record! {
    /// What every version knows about every outcome.
    #[non_exhaustive]
    pub struct UnrecognizedOutcome: Response {
        /// Whether the command took effect.
        took_effect: bool,
    }
    optional {}
}

/// Why a row does not fit the catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RowFault {
    /// This item has the row's SKU.
    SkuTaken(ItemNumber),
    /// This item has the row's source id.
    SourceIdTaken(ItemNumber),
    /// The row at this position is for the same item, or has the same SKU or source id.
    Repeats(u32),
    /// No item has the row's key, and it has no title to add one with.
    UnknownKey,
    /// The item's attributes would be beyond their limits.
    AttributesTooLong,
}

/// An outcome and the change that decided it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The change.
    pub version: Version,
    /// The result of the command.
    pub outcome: Outcome,
}
