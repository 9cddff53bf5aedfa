//! The bounds of what is remembered of commands.

use catalog_model::{MAX_HOLDS, v2::MAX_PLACES};

/// How many revisions the dedup window covers. At the greatest rate measured, about 3,500 entries a second, this is 14 s,
/// well beyond the 5 s for which a front end retries.
pub const WINDOW: u64 = 50_000;

/// The most commands in the dedup window: with large entries the window is shorter than [`WINDOW`]. At 51,000 commands a
/// second, the greatest rate measured for requests of one order, this is nearly 9 s, beyond the 5 s for which a front end
/// retries. Requests with many orders may come three times as fast. A copy of a placed order is then found in the ledger,
/// and a copy of a refused one is expired.
pub const WINDOW_RECORDS: usize = 450_000;

/// How long commands with client-chosen keys are remembered, in milliseconds of the store's age: a day.
pub const LASTS_MS: u64 = 24 * 60 * 60 * 1000;

/// The most commands remembered for a day; beyond it, the oldest are forgotten first. On each disk they take 7 GB if all are
/// refused orders, and 13 GB if all are changes of items.
pub const LASTING_KEYS: u64 = 100_000_000;

/// The bounds of what is remembered. They decide outcomes, so every replica must have the same: they are not configurable.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    pub revisions: u64,
    /// See [`WINDOW_RECORDS`]. The commands of the last entry stay, even if they are more.
    pub records: usize,
    pub lasts_ms: u64,
    /// See [`LASTING_KEYS`]. The commands of the last entry and of the window stay, even if they are more.
    pub idempotency_key_count: u64,
    pub holds: u64,
    pub places: u64,
    /// The most opening entries and updated quantities, and the most steps of each kind in waiting lists, that one entry adds to its commands.
    pub steps: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            revisions: WINDOW,
            records: WINDOW_RECORDS,
            lasts_ms: LASTS_MS,
            idempotency_key_count: LASTING_KEYS,
            holds: MAX_HOLDS,
            places: MAX_PLACES,
            steps: 500,
        }
    }
}
