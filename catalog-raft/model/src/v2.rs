//! Commands, outcomes and reads in forms that can grow: one type for each concept.
//!
//! The types of the same names in the crate's root and in [`protocol`](crate::protocol) are frozen, because programs build them by
//! literal and match them in full. [`legacy`] converts between the two.
//!
//! Structs here are [records](mod@crate::record): build one with `new`, then set optional fields. Enums are append-only. In this
//! workspace, a `match` that must cover every variant denies `clippy::wildcard_enum_match_arm`.

mod action;
mod journal;
pub mod legacy;
mod message;
mod outcome;
mod profile;
mod read;
mod records;
mod sales;
#[cfg(test)]
mod tests;
mod waiting;

pub use self::{
    action::{Action, Command},
    journal::{Cursor, EntryKind, InvalidCursor, JournalEntry, JournalLine, JournalPage, JournalQuery},
    message::{REQUEST, RESPONSE, ReadAnswer, Request, Response, Submitted},
    outcome::{Answer, Outcome, RowFault, UnrecognizedOutcome},
    profile::{
        MAX_ATTRIBUTE_BYTES, MAX_IDENTIFIER, MAX_NAMED_TEXTS, MAX_OPTION_BYTES, NamedTexts, Profile, ProfilePatch,
        Shop, ShopPatch,
    },
    read::{
        Absence, Data, HoldDetails, HoldFilter, HoldQuery, ItemDetails, ItemQuery, LineSkus, OrderDetails, OrderQuery,
        OrderState, ReadScope, SaleFilter,
    },
    records::{
        Cancellation, CountRow, Erasure, ItemPatch, ItemValues, NewHold, NewItem, Purchase, Return, SkuLine,
        StockCount, Withdrawal,
    },
    sales::{ItemSales, SALES_STEP_MS, Sales, SalesQuery, Sum, Totals},
    waiting::{DEFAULT_CLAIM_SECONDS, HoldState, MAX_PLACES, MAX_WAIT_SECONDS, Opening, SaleState, Wait, WaitingList},
};

/// The first level whose replicas know these types.
pub const FIRST_LEVEL: u8 = 6;
/// How long a hold is remembered after it has ended, unless it asks for less, in seconds: three days.
pub const MAX_GRACE_SECONDS: u32 = 3 * 86_400;
/// The maximum number of rows in a [`StockCount`].
pub const MAX_COUNT_ROWS: usize = 1_000;
/// The maximum length of a reason, in characters.
pub const MAX_REASON: usize = 255;
/// The maximum number of ids in an [`Erasure`].
pub const MAX_ERASED_IDS: usize = 1_000;
