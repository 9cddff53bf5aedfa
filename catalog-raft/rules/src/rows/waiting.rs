//! The stored places and waiting lists.

use std::sync::Arc;

use catalog_model::{
    Buyer, ItemNumber, OrderLine, Version, record,
    v2::{HoldState, NamedTexts, Terms},
};
use serde::{Deserialize, Serialize};

use crate::baskets::rows::rows_of;

record! {
    pub struct StoredPlace: Row {
        /// The change that made it.
        version: Version,
        /// When it was proposed, in milliseconds since the Unix epoch.
        time_ms: u64,
        /// What it waits for, at the price of joining. If `terms` have a basket, that has the exact amount.
        line: OrderLine,
        /// The SKU that the item had.
        sku: Option<Arc<str>>,
        /// For whom, and a note.
        buyer: Buyer,
        /// A hash of the body of the command that made it.
        fingerprint: u64,
        /// Where it stands in the list.
        turn: Turn,
        /// Whether it waits, or why not. [`HoldState::Ended`] if its customer has left.
        state: HoldState,
        /// The store's time at which it times out, or, once it has ended, is forgotten.
        deadline_ms: Option<u64>,
        /// How long its hold can last once it is claimed.
        seconds: u32,
        /// How long its hold lasts unless it is claimed.
        claim_seconds: u32,
        /// How long it, or its hold, is remembered after its end, if not as long as possible.
        grace_seconds: Option<u32>,
    }
    optional {
        /// The options that the item had.
        options: Box<[(ItemNumber, NamedTexts)]> = (tag 1, level 7),
        /// Whether its buyer was erased.
        erased: bool = (tag 2, level 7),
        /// Its reference and list prices, if it has any.
        terms: Option<Arc<Terms>> = (tag 3, level 7),
        /// The name of the token that made it.
        by: Option<Arc<str>> = (tag 4, level 10),
    }
}

impl StoredPlace {
    /// The rows of the hold or the order that it may become.
    pub(crate) fn rows(&self) -> Vec<OrderLine> {
        match self.terms.as_ref().and_then(|terms| terms.basket.as_deref()) {
            Some(basket) => rows_of(&basket.lines).0,
            None => vec![self.line.clone()],
        }
    }
}

/// Where a place stands in its list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Turn {
    /// Its ticket. The lowest is served first.
    Ticket(u64),
    /// It came before the opening and is not drawn yet. The number counts arrivals.
    Early(u64),
}

record! {
    /// The counters of a list in [`Table::WaitingLists`](super::Table::WaitingLists).
    #[derive(Copy, Default)]
    pub struct StoredList: Row {
        /// The places that ever joined.
        joined: u64,
        /// Those that became holds.
        served: u64,
        /// Those that were sold out.
        sold_out: u64,
        /// The highest ticket that was given, or is reserved for the draw.
        last_ticket: u64,
        /// When the sale was last opened, in milliseconds since the Unix epoch.
        opened_at_ms: Option<u64>,
        /// From the opening until all early places have tickets.
        draw: Option<Draw>,
    }
    optional {}
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draw {
    pub seed: u64,
    /// The ticket to draw next.
    pub next_ticket: u64,
}

/// What a hold keeps of the place that it was.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    pub ticket: u64,
    /// How long the hold can last from its first extension on.
    pub seconds: u32,
    /// The store's time at which those seconds are over, once it has been extended.
    pub latest_end_ms: Option<u64>,
}
