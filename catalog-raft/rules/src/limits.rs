//! Limits on how many commands are remembered for duplicate detection, and for how long.

use catalog_model::{MAX_HOLDS, v2::MAX_PLACES};

/// The number of revisions that the deduplication window covers. At the highest measured rate, about 3,500 log entries
/// a second, this is 14 s, well above the 5 s for which a front end retries.
pub const WINDOW: u64 = 50_000;

/// The maximum number of commands in the deduplication window. With large log entries, this makes the window shorter
/// than [`WINDOW`]. At 51,000 commands a second, the highest measured rate for single-order requests, it covers nearly
/// 9 s, more than the 5 s for which a front end retries. Batched orders may arrive three times as fast. A duplicate of
/// a placed order is then found in the ledger, and a duplicate of a refused order is answered as expired.
pub const WINDOW_RECORDS: usize = 450_000;

/// How long the outcomes of commands with client-chosen idempotency keys are stored: a day, in milliseconds of the
/// store's age.
pub const LASTS_MS: u64 = 24 * 60 * 60 * 1000;

/// The maximum number of idempotency records that are stored for a day. Above it, the oldest are dropped first. They
/// take 7 GB on each disk if all are refused orders, and 13 GB if all are item changes.
pub const LASTING_KEYS: u64 = 100_000_000;

/// The size limits of the state machine. They affect outcomes, so every replica must use the same values, and they are
/// not configurable.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    pub revisions: u64,
    /// See [`WINDOW_RECORDS`]. The commands of the last log entry are kept even if they exceed this limit.
    pub records: usize,
    pub lasts_ms: u64,
    /// See [`LASTING_KEYS`]. The commands of the last log entry and of the deduplication window are kept even if they
    /// exceed this limit.
    pub idempotency_key_count: u64,
    pub holds: u64,
    pub places: u64,
    /// The maximum number of background steps of each kind in one log entry: opening balances, quantity updates, and
    /// each kind of waiting-list work.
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
