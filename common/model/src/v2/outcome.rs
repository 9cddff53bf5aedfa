//! Outcomes: the results of commands.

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
    /// The item was added. Contains the new item.
    Added(ItemDetails),
    /// The item was changed. Contains the item after the change.
    Changed(ItemDetails),
    /// The item was withdrawn.
    Withdrawn {
        /// The number of holds that contain the withdrawn item and can still be bought. Always 0 below feature level 6.
        live_holds: u64,
        /// The number of holds that the withdrawal released.
        ended_holds: u64,
    },
    /// The order was placed. Contains the order's current state.
    Placed(OrderDetails),
    /// The number of items that the initial load added; 0 if it was skipped because the store has already used those
    /// item numbers or higher ones.
    Loaded(u64),
    /// The item number belongs to an existing or a withdrawn item.
    NumberTaken {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The item does not exist.
    NoSuchItem {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The change would make the stock negative.
    BelowZero {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// Units in stock.
        left: u64,
    },
    /// An order line asks for more units than are in stock.
    OutOfStock {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The number of units that the order requested.
        wanted: u64,
        /// The units that are available to this order. 0 while customers are in the item's waiting list.
        left: u64,
        /// The units that are reserved in holds, and may become available again. Always 0 below feature level 6.
        held: u64,
        /// The number of entries in the item's waiting list.
        waiting: u64,
    },
    /// The item has changed: its current version differs from the command's `if_match`.
    ChangedSince {
        /// The item's current version.
        version: Version,
    },
    /// A number would exceed [`MAX_NUMBER`](crate::MAX_NUMBER).
    TooLarge,
    /// The command is malformed. Servers check requests before they send commands, so this is a bug.
    Invalid,
    /// The command's id (its idempotency key) was already used for a different command.
    KeyReused,
    /// The command is too old for duplicate detection, and no stored order has its id.
    Expired,
    /// The import was applied.
    Imported {
        /// The number of items that the import added.
        added: u64,
        /// The number of existing items that the import changed.
        updated: u64,
        /// The number of existing items that the import left unchanged.
        kept: u64,
    },
    /// The import was refused because some of its item numbers belong to existing or withdrawn items.
    RowsTaken {
        /// The number of import rows whose item number is taken.
        count: u64,
        /// The first [`MAX_NAMED_ROWS`](crate::MAX_NAMED_ROWS) rows whose item number is taken, in the order of the
        /// import.
        rows: Vec<TakenRow>,
    },
    /// A hold or a waiting-list entry was created or extended. Contains its current state.
    Held(Arc<HoldDetails>),
    /// The hold was released, so its units are available to other buyers again.
    Released,
    /// The command refers to a hold that does not exist or cannot be used. The value gives the reason.
    NoSuchHold(Absence),
    /// The hold has become an order, which has the hold's id.
    AlreadyBought,
    /// The store has reached its maximum number of holds (reservations).
    TooManyHolds,
    /// An item costs more than the client agreed to.
    PriceChanged {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The item's current unit price.
        cost: u64,
        /// The highest unit price that the client accepted.
        max_unit_cost: u64,
    },
    /// A return or a cancellation was recorded. Contains the updated order.
    Returned(OrderDetails),
    /// No order has the given id.
    NoSuchOrder,
    /// The return asks for more units of an item than the order has left to return.
    NotBought {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The order's units of this item that can still be returned.
        left: u64,
    },
    /// The cancellation found no order with this id and has blocked the id, so that the order can never be placed.
    Voided,
    /// The order was refused because a cancellation for its id had arrived first.
    Cancelled,
    /// The item has a per-customer purchase limit, but the order has no customer id.
    CustomerNeeded {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The order or hold would exceed the item's per-customer purchase limit.
    LimitReached {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The maximum number of units of the item per customer.
        limit: u64,
        /// The units of the item that the customer has already reserved or bought.
        has: u64,
    },
    /// The command needs a feature level that the group has not reached. The command was not logged, so its id remains
    /// unused.
    UpgradeRequired {
        /// The feature level that the command needs.
        level: u8,
    },
    /// The stock count was applied.
    Counted {
        /// The number of items that were counted.
        counted: u64,
        /// The number of counted items whose units on hand changed.
        changed: u64,
        /// The number of holds that the stock count released.
        ended_holds: u64,
        /// The stock, after the count, of the item in the count's first row.
        stock: Stock,
    },
    /// The item would have fewer units on hand than are reserved in holds, after a stock count or after turning its
    /// stock tracking back on.
    BelowHeld {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The units on hand that the count found.
        on_hand: u64,
        /// The item's units that are reserved in holds.
        held: u64,
    },
    /// The stock count's precondition failed: the item's units on hand differ from `if_on_hand`.
    StockChanged {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The item's current units on hand.
        on_hand: u64,
    },
    /// The hold that the command was to replace, or to cancel with `unless_bought`, has already become an order. That
    /// order is unchanged.
    OrderStands {
        /// The id of the order.
        order: OrderId,
    },
    /// The command names a SKU that no existing item has.
    NoSuchSku {
        /// The SKU that matched no item.
        sku: Arc<str>,
    },
    /// The item exists, but is not on sale.
    NotOnSale {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The number of units that the order requested.
        wanted: u64,
    },
    /// A row of an import or a stock count, or the single item of an addition or a change, conflicts with the
    /// catalogue.
    RowRefused {
        /// The index of the first refused row, from 0.
        index: u32,
        /// Why the row was refused.
        fault: RowFault,
    },
    /// The settings of the shop after the change.
    ShopChanged(Shop),
    /// The edit's precondition failed: the item's current values differ from those in `if_unchanged`.
    EditConflict {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The erasure removed customer ids and notes.
    Erased {
        /// The number of orders whose personal data was erased.
        orders: u64,
        /// The number of holds and waiting-list entries whose personal data was erased.
        holds: u64,
    },
    /// The command to open an item's sale was applied. Contains the state of the item's waiting list.
    Opened(Box<WaitingList>),
    /// The item's scheduled sale has not opened yet.
    NotOpen {
        /// The number of the item concerned.
        item_number: ItemNumber,
        /// The number of units that the order requested.
        wanted: u64,
        /// When the item's sale opens, in milliseconds since the Unix epoch.
        opens_at_ms: u64,
    },
    /// The customer already has an entry in the item's waiting list.
    AlreadyWaiting {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// The waiting lists have reached their combined maximum of [`MAX_PLACES`](super::MAX_PLACES) entries.
    TooManyPlaces,
    /// The item cannot get an opening time, because its sale is open and customers are in its waiting list.
    SaleRunning {
        /// The number of the item concerned.
        item_number: ItemNumber,
    },
    /// A placeholder for an outcome from a later release, which this program cannot decode.
    Unrecognized(UnrecognizedOutcome),
    /// Units of an order were shipped or reallocated, or a shipment was corrected. Contains the updated order.
    Shipped(OrderDetails),
    /// Units were moved from one stock location to another.
    Transferred(Transferred),
    /// A stock count of one location, or of the physical shelf, was applied.
    WarehouseCounted(Box<WarehouseCount>),
    /// The command was refused for a reason that concerns stock locations or shipments.
    WarehouseRefused(WarehouseRefusal),
    /// Wraps another outcome together with extra notes. Only servers see this variant: the clients' released methods
    /// return the inner outcome.
    #[doc(hidden)]
    Annotated(Box<Annotated>),
    /// A webhook subscription was added, changed or removed.
    #[doc(hidden)]
    WebhookChanged(WebhookChanged),
    /// A command about a webhook subscription was refused.
    #[doc(hidden)]
    WebhookRefused(WebhookRefusal),
    /// A sales channel's report of an order was accepted. Contains the order's current state.
    Reported(OrderDetails),
    /// A refund was recorded. Contains the updated order.
    Refunded(OrderDetails),
    /// The command was refused for a reason that concerns an order's basket or a kit.
    BasketRefused(Box<BasketRefusal>),
    /// Holds and waiting-list entries that one API token had created were released.
    HoldsReleased(HoldsReleased),
    /// The operator has blocked the command, because it triggers a bug in the rules. This attempt was not logged, but
    /// an earlier attempt may have taken effect.
    Blocked(Blocked),
    /// The store is [closed](Shop::closed) after a restore. This attempt did nothing, and the command's id remains
    /// unused.
    Closed(Closed),
    /// The command names or repeats an order or a hold that another API token owns.
    NotOwner(NotOwner),
}

record! {
    /// The details of [`Outcome::Closed`]. It has no fields yet.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Closed: Response {}
    optional {}
}

record! {
    /// The details of [`Outcome::NotOwner`].
    #[derive(Default)]
    #[non_exhaustive]
    pub struct NotOwner: Response {}
    optional {
        /// Whether the other token's order or hold has the command's own id, so both tokens have used one key.
        has_key: bool = (tag 1, level 12),
    }
}

record! {
    /// The details of [`Outcome::Blocked`], the refusal of a command that the operator has blocked. It has no fields
    /// yet.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Blocked: Response {}
    optional {}
}

record! {
    /// An outcome together with extra notes about it. See [`Outcome::Annotated`].
    #[non_exhaustive]
    pub struct Annotated: Response {
        /// The wrapped outcome, which is never [`Outcome::Annotated`] itself.
        outcome: Outcome,
        /// The extra details about the outcome.
        notes: Notes,
    }
    optional {}
}

impl Outcome {
    /// Wraps the outcome in [`Outcome::Annotated`] with `notes`, unless the notes are empty.
    #[doc(hidden)]
    pub fn annotate(&mut self, notes: Notes) {
        if notes != Notes::default() {
            *self = Self::Annotated(Box::new(Annotated::new(std::mem::replace(self, Self::Invalid), notes)));
        }
    }

    /// Removes and returns the outcome's notes, leaving the plain outcome. Returns empty notes if it has none.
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
    /// The only fact that this program can decode from an outcome of a later release: whether the command took effect.
    #[non_exhaustive]
    pub struct UnrecognizedOutcome: Response {
        /// Whether the command took effect.
        took_effect: bool,
    }
    optional {}
}

/// Why a row of an import, a stock count or an item change conflicts with the catalogue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RowFault {
    /// The row's SKU already belongs to the item with this number.
    SkuTaken(ItemNumber),
    /// The row's source id already belongs to the item with this number.
    SourceIdTaken(ItemNumber),
    /// The row duplicates the row with this index: both have the same item, SKU or source id.
    Repeats(u32),
    /// The row matches no existing item, and cannot create an item because it has no title.
    UnknownKey,
    /// The item's attributes would exceed their limits on number or size.
    AttributesTooLong,
}

/// A command's outcome, with the log position at which it was decided.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The position in the log of the command that produced the outcome.
    pub version: Version,
    /// The result of the command.
    pub outcome: Outcome,
}
