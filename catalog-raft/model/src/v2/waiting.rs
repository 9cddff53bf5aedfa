//! Waiting lists, and the opening of a sale.

use serde::{Deserialize, Serialize};

use crate::{ItemNumber, record};

/// The most places of all lists together.
pub const MAX_PLACES: u64 = 1_000_000;
/// The default of [`Wait::claim_seconds`].
pub const DEFAULT_CLAIM_SECONDS: u32 = 60;
/// The maximum of [`Wait::wait_seconds`]: 30 days.
pub const MAX_WAIT_SECONDS: u32 = 30 * 86_400;

record! {
    /// How a customer waits for a hold.
    #[derive(Copy)]
    #[non_exhaustive]
    pub struct Wait: Request {
        /// How long a hold from the list lasts unless it is extended: 1 to [`MAX_HOLD_SECONDS`](crate::MAX_HOLD_SECONDS).
        claim_seconds: u32,
        /// When to give up: 1 to [`MAX_WAIT_SECONDS`] after joining, or never.
        wait_seconds: Option<u32>,
    }
    optional {}
}

record! {
    /// The opening of a sale. It does nothing to an item that is open.
    #[non_exhaustive]
    pub struct Opening: Request {
        /// The item.
        item_number: ItemNumber,
    }
    optional {
        /// The key of the draw. The leader replaces it as it proposes the command, so no client can choose it.
        seed: u64 = (tag 1, level 6),
        /// Does nothing before the item's opening time, which may have been moved meanwhile.
        if_due: bool = (tag 2, level 6),
        /// Names the item in place of `item_number`, which is 0 then.
        sku: Option<std::sync::Arc<str>> = (tag 3, level 7),
    }
}

/// What has become of a hold or a place. It is stored, so it is append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum HoldState {
    /// The units are kept for the customer.
    Held,
    /// The hold's time is over.
    Ended,
    /// A place in a waiting list.
    Waiting,
    /// The place wanted more than was available and held.
    SoldOut,
    /// The place's [`Wait::wait_seconds`] are over.
    TimedOut,
    /// The place's item was withdrawn.
    Withdrawn,
}

impl HoldState {
    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Held => "held",
            Self::Ended => "ended",
            Self::Waiting => "waiting",
            Self::SoldOut => "sold-out",
            Self::TimedOut => "timed-out",
            Self::Withdrawn => "withdrawn",
        }
    }
}

/// How far a sale is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum SaleState {
    /// Every place has a ticket. An item without an opening time is in this state.
    #[default]
    Open,
    /// Nothing is sold yet, and places have no tickets.
    Scheduled,
    /// It is open, and some early places have no tickets yet.
    Drawing,
}

record! {
    /// How far the list of an item has come. It changes only together with the item's version.
    #[non_exhaustive]
    pub struct WaitingList: Response {
        /// The item.
        item_number: ItemNumber,
    }
    optional {
        /// How far the sale is.
        state: SaleState = (tag 1, level 6),
        /// See [`Profile::opens_at_ms`](super::Profile::opens_at_ms).
        opens_at_ms: Option<u64> = (tag 2, level 6),
        /// When it was last opened, in milliseconds since the Unix epoch.
        opened_at_ms: Option<u64> = (tag 3, level 6),
        /// The places that wait.
        waiting: u64 = (tag 4, level 6),
        /// No ticket up to this one waits any more. It never falls.
        called: u64 = (tag 5, level 6),
        /// The most units that a waiting place wants.
        max_quantity: u64 = (tag 6, level 6),
        /// The places that ever joined.
        joined: u64 = (tag 7, level 6),
        /// Those that became holds.
        served: u64 = (tag 8, level 6),
        /// Those that became [`HoldState::SoldOut`].
        sold_out: u64 = (tag 9, level 6),
        /// Whether the item is not on sale. Then the opening waits, and no place is served or sold out.
        paused: bool = (tag 10, level 7),
    }
}
