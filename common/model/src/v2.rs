//! The extensible types for commands, outcomes and reads, with one type for each concept.
//!
//! The types of the same names in the crate's root are stored encodings, which never change. [`stored`] converts
//! between the two sets.
//!
//! Structs here are [records](mod@crate::record): call `new`, then set optional fields. New enum variants go at the
//! end. In this workspace, a `match` that must cover every variant denies `clippy::wildcard_enum_match_arm`.

mod action;
mod baskets;
mod changes;
mod channels;
mod corrections;
mod downgrade;
mod hints;
mod hold_release;
mod journal;
mod kits;
mod locations;
mod message;
mod notes;
mod outcome;
mod past_stock;
mod profile;
mod query;
mod read;
mod records;
mod retention;
mod sales;
mod sorting;
pub mod stored;
#[cfg(test)]
mod tests;
mod tokens;
mod waiting;
mod warehouse;
mod warnings;
mod webhooks;

pub use self::{
    action::{Action, Command},
    baskets::{
        Basket, BasketFault, BasketLine, BasketRefusal, Credits, LineCredit, LineReturn, LineTerms, MAX_LINE_ID,
        MAX_ROWS, MAX_WAITING_FEE_UNITS, Refund,
    },
    changes::{ChangeCursor, ChangeQuery, InvalidChangeCursor},
    channels::{
        ChannelLine, ChannelOrder, ChannelReport, MAX_FOREIGN_CURRENCIES, MatchedLine, channel_order_id,
        is_channel_order_id,
    },
    corrections::{Reallocation, ShipmentChange},
    downgrade::Downgrade,
    hold_release::{HoldRelease, Holder, HoldsReleased},
    journal::{Cursor, EntryKind, InvalidCursor, JournalEntry, JournalLine, JournalPage, JournalQuery, ShelfChange},
    kits::{KitPart, MAX_KITS_OF_PART, MAX_PARTS, NewPart},
    locations::{
        Location, LocationChange, LocationCode, MAIN, MAX_LOCATION_CODE, MAX_LOCATION_CODES, MAX_LOCATIONS,
        QuantityUpdate, Sells, Sourcing, is_location_code,
    },
    message::{REQUEST, RESPONSE, ReadAnswer, Request, Response, Submitted},
    notes::{Notes, ShortLine},
    outcome::{Annotated, Answer, Blocked, Closed, NotOwner, Outcome, RowFault, UnrecognizedOutcome},
    past_stock::{PastShelf, PastStock, PastStockQuery},
    profile::{
        MAX_ATTRIBUTE_BYTES, MAX_FORMER_CURRENCIES, MAX_IDENTIFIER, MAX_NAMED_TEXTS, MAX_OPTION_BYTES, NamedTexts,
        Profile, ProfilePatch, Shop, ShopPatch,
    },
    query::{HoldFilter, HoldQuery, ItemQuery, OrderQuery, OrderState, ReadScope, SaleFilter},
    read::{
        Absence, ChangePage, ChangedItem, Data, HoldDetails, ItemDetails, ItemSummary, LineOptions, LineSkus,
        MAX_SUMMARY_TOPICS, OrderDetails, Terms,
    },
    records::{
        Cancellation, CountRow, Erasure, HoldPurchase, ItemPatch, ItemValues, NewHold, NewItem, Purchase, Return,
        SkuLine, StockCount, Withdrawal,
    },
    retention::{
        ErasurePreviewQuery, ErasureRun, ErasureStep, ErasureSurvey, MAX_ERASE_AFTER_DAYS, RetentionStatus,
        SurveyCursor,
    },
    sales::{ItemSales, SALES_STEP_MS, Sales, SalesQuery, Sum, Totals},
    sorting::{Sort, SortField},
    tokens::{MAX_REMOVED_TOKENS, MAX_TOKENS_IN_REMOVAL, RemovedTokenQuery, TokenHash, TokenRemoval},
    waiting::{DEFAULT_CLAIM_SECONDS, HoldState, MAX_PLACES, MAX_WAIT_SECONDS, Opening, SaleState, Wait, WaitingList},
    warehouse::{
        Allocation, Fulfilment, LocationStock, MAX_REFERENCES, MAX_SHIPMENT_LINES, MAX_SHIPMENTS, Shipment,
        ShipmentRecord, Shipping, Transfer, Transferred, WarehouseCount, WarehouseFault, WarehouseRefusal,
        WarehouseStock,
    },
    warnings::{MAX_WARNINGS, OrderWarning, WarningKind},
    webhooks::{
        Attempt, EVENT_TYPES, FAILING_AFTER_MS, Health, ITEM_CHANGED, MAX_WEBHOOK_BATCH, MAX_WEBHOOK_URL, MAX_WEBHOOKS,
        PausedBy, Position, SECRET_OVERLAP_MS, Secret, SecretHeaders, Webhook, WebhookChange, WebhookChanged,
        WebhookFault, WebhookProgress, WebhookRefusal, kinds_of_types,
    },
};

/// The first feature level whose log entries contain the `v2` types instead of the stored encodings.
pub const FIRST_LEVEL: u8 = 6;
/// The maximum and default grace period of a hold, in seconds: three days. An expired hold can still be read and bought
/// during its grace period.
pub const MAX_GRACE_SECONDS: u32 = 3 * 86_400;
/// The maximum number of rows in a [`StockCount`].
pub const MAX_COUNT_ROWS: usize = 1_000;
/// The maximum length of a command's reason, of a reference and of a channel's order number, in characters.
pub const MAX_REASON: usize = 255;
/// The maximum number of ids in an [`Erasure`].
pub const MAX_ERASED_IDS: usize = 1_000;
