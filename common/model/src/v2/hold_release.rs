//! Counts and releases the holds and waiting-list entries that an API token has created.

use std::sync::Arc;

use crate::{OrderId, record};

record! {
    /// Releases one batch of the active holds and waiting-list entries that an API token has created.
    #[non_exhaustive]
    pub struct HoldRelease: Request {
        /// The name of the API token whose holds are released. The token may already be revoked.
        by: Arc<str>,
    }
    optional {
        /// Where to continue: the [`HoldsReleased::next`] of the previous batch. `None` starts at the beginning.
        after: Option<OrderId> = (tag 1, level 10),
    }
}

record! {
    /// The result of one [`HoldRelease`] command.
    #[non_exhaustive]
    pub struct HoldsReleased: Response {
        /// The number of holds that were released.
        holds: u64,
        /// The number of waiting-list entries that were removed.
        places: u64,
        /// The cursor for the next [`HoldRelease`]. Continue even if this batch released nothing. `None` after the last
        /// batch.
        next: Option<OrderId>,
    }
    optional {}
}

record! {
    /// The totals of the holds and waiting-list entries that one API token has created.
    #[non_exhaustive]
    pub struct Holder: Response {
        /// The API token's name. `None` groups everything that was created without a token, or below feature level 10.
        by: Option<Arc<str>>,
        /// The number of the token's active holds.
        holds: u64,
        /// The number of the token's waiting-list entries that are still waiting.
        places: u64,
        /// The total number of units in the token's holds.
        units: u64,
    }
    optional {}
}
