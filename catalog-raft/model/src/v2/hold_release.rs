//! Counting and releasing holds and places by the token that made them.

use std::sync::Arc;

use crate::{OrderId, record};

record! {
    /// One bounded step of releasing the live holds and the waiting places that a token has made.
    #[non_exhaustive]
    pub struct HoldRelease: Request {
        /// The token's name. The token may have been removed.
        by: Arc<str>,
    }
    optional {
        /// The [`HoldsReleased::next`] of the previous step.
        after: Option<OrderId> = (tag 1, level 10),
    }
}

record! {
    /// What one [`HoldRelease`] did.
    #[non_exhaustive]
    pub struct HoldsReleased: Response {
        /// The holds that it released.
        holds: u64,
        /// The places that it removed from waiting lists.
        places: u64,
        /// Where to continue, even if both counts are 0. `None` after the last step.
        next: Option<OrderId>,
    }
    optional {}
}

record! {
    /// What one token holds and waits for.
    #[non_exhaustive]
    pub struct Holder: Response {
        /// The token's name. `None` stands for all that was made without a token, or below level 10.
        by: Option<Arc<str>>,
        /// Its holds that have not ended.
        holds: u64,
        /// Its places that wait.
        places: u64,
        /// The units in its holds.
        units: u64,
    }
    optional {}
}
