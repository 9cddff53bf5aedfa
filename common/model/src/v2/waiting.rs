//! Waiting lists, and the opening of a sale.

use serde::{Deserialize, Serialize};

use crate::{ItemNumber, record};

/// The maximum number of entries in all waiting lists together.
pub const MAX_PLACES: u64 = 1_000_000;
/// The default of [`Wait::claim_seconds`].
pub const DEFAULT_CLAIM_SECONDS: u32 = 60;
/// The maximum of [`Wait::wait_seconds`]: 30 days.
pub const MAX_WAIT_SECONDS: u32 = 30 * 86_400;

record! {
    /// The time limits of a waiting-list entry, and of the hold that the entry becomes.
    #[derive(Copy)]
    #[non_exhaustive]
    pub struct Wait: Request {
        /// How long the hold lasts once the customer's turn has come, unless it is extended: 1 to
        /// [`MAX_HOLD_SECONDS`](crate::MAX_HOLD_SECONDS) seconds.
        claim_seconds: u32,
        /// How long the customer stays in the waiting list: 1 to [`MAX_WAIT_SECONDS`] seconds after joining. `None`
        /// waits indefinitely.
        wait_seconds: Option<u32>,
    }
    optional {}
}

record! {
    /// The command that opens an item's scheduled sale. It has no effect if the sale is already open.
    #[non_exhaustive]
    pub struct Opening: Request {
        /// The number of the item.
        item_number: ItemNumber,
    }
    optional {
        /// The random seed for ordering the customers who joined early. The leader overwrites the seed when it proposes
        /// the command, so that no client can choose it.
        seed: u64 = (tag 1, level 6),
        /// Opens the sale only if the item's opening time has been reached. That time may have changed since the
        /// command was created.
        if_due: bool = (tag 2, level 6),
        /// Identifies the item by SKU instead of by number. If this is set, `item_number` is 0.
        sku: Option<std::sync::Arc<str>> = (tag 3, level 7),
    }
}

/// The state of a hold (reservation) or of a waiting-list entry. The value is stored, so add variants only at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum HoldState {
    /// The hold is active: its units are reserved for the customer.
    Held,
    /// The hold has expired.
    Ended,
    /// The customer is still in the waiting list.
    Waiting,
    /// The waiting-list entry ended, because it requested more units than were available and held together.
    SoldOut,
    /// The waiting-list entry ended, because its [`Wait::wait_seconds`] elapsed.
    TimedOut,
    /// The waiting-list entry ended, because its item was withdrawn.
    Withdrawn,
}

impl HoldState {
    /// The name of this variant in the JSON API.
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

/// The phase of an item's sale with a waiting list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum SaleState {
    /// The sale is open, and every waiting-list entry has a ticket number. An item without an opening time is always in
    /// this state.
    #[default]
    Open,
    /// The sale has not opened: nothing is sold yet, and waiting-list entries have no ticket numbers.
    Scheduled,
    /// The sale has opened, and ticket numbers are still being drawn for the customers who joined before the opening.
    Drawing,
}

record! {
    /// The state and the counters of an item's waiting list. They change only when the item's version changes.
    #[non_exhaustive]
    pub struct WaitingList: Response {
        /// The number of the item.
        item_number: ItemNumber,
    }
    optional {
        /// Whether the item's sale is scheduled, drawing tickets or open.
        state: SaleState = (tag 1, level 6),
        /// When the item's scheduled sale opens. See [`Profile::opens_at_ms`](super::Profile::opens_at_ms).
        opens_at_ms: Option<u64> = (tag 2, level 6),
        /// When the item's sale was last opened, in milliseconds since the Unix epoch.
        opened_at_ms: Option<u64> = (tag 3, level 6),
        /// The number of entries that are currently waiting.
        waiting: u64 = (tag 4, level 6),
        /// No entry with a ticket number up to this value is still waiting. The value never decreases.
        called: u64 = (tag 5, level 6),
        /// The largest number of units that any waiting entry requests.
        max_quantity: u64 = (tag 6, level 6),
        /// The total number of entries that have ever joined the waiting list.
        joined: u64 = (tag 7, level 6),
        /// The number of waiting-list entries that became holds.
        served: u64 = (tag 8, level 6),
        /// The number of waiting-list entries that ended as [`HoldState::SoldOut`].
        sold_out: u64 = (tag 9, level 6),
        /// Whether the waiting list is paused because its item is off sale. During a pause, the sale does not open, and
        /// no entry is served or ended as sold out.
        paused: bool = (tag 10, level 7),
    }
}
