//! Erasure by age: its preview, its steps and its progress. Times are in milliseconds since the Unix epoch.

use serde::{Deserialize, Serialize};

use crate::{OrderId, Revision, Version, record};

/// The maximum of [`Shop::erase_after_days`](super::Shop::erase_after_days).
pub const MAX_ERASE_AFTER_DAYS: u32 = 36_500;

record! {
    /// Asks what [`Shop::erase_after_days`](super::Shop::erase_after_days) would erase if it were set now.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct ErasurePreviewQuery: Request {
        /// The value to try.
        days: u32,
    }
    optional {
        /// The previous response, if that was not complete.
        resume: Option<Box<ErasureSurvey>> = (tag 1, level 10),
    }
}

record! {
    /// A count of the old orders that have personal data. Until it is complete, its figures are lower bounds.
    #[derive(Copy, Default, Hash)]
    #[non_exhaustive]
    pub struct ErasureSurvey: Response {
        /// Orders from before this time are old.
        before_ms: u64,
        /// The store's time when the count began.
        now_ms: u64,
    }
    optional {
        /// The orders that can be erased.
        orders: u64 = (tag 1, level 10),
        /// The orders that must wait, because they have units left to ship.
        waiting: u64 = (tag 2, level 10),
        /// How many orders were looked at.
        scanned: u64 = (tag 3, level 10),
        /// Whether those are all.
        is_complete: bool = (tag 4, level 10),
        #[doc(hidden)]
        cursor: SurveyCursor = (tag 5, level 10),
    }
}

/// What an [`ErasureSurvey`] carries from one page of the ledger to the next.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SurveyCursor {
    /// The last order that was looked at.
    pub after: Option<Version>,
    /// The revision at which the survey began, so that it need not chase new orders.
    pub until: Option<Revision>,
    /// The last order that is known to be old.
    pub last_old: Option<Version>,
    /// The latest date before the cut-off.
    pub latest_old_ms: u64,
    /// The last date that counted as evidence.
    pub previous_ms: u64,
    /// How many more days of old orders it takes to outweigh the recent dates since `last_old`.
    pub doubt: u64,
    /// What the survey's `orders` would be if all orders so far were old.
    pub orders: u64,
    /// The same for `waiting`.
    pub waiting: u64,
}

record! {
    /// The leader's next step of erasure by age. The stage of the run decides which fields count.
    #[doc(hidden)]
    #[non_exhaustive]
    pub struct ErasureStep: Request {
        /// The number of steps and changes of the setting before it. With any other number it does nothing.
        sequence: u64,
    }
    optional {
        /// The survey after one more page.
        survey: ErasureSurvey = (tag 1, level 10),
        /// The orders to erase. The rules find them by version, and a recovery from the archive by id.
        orders: Vec<(Version, OrderId)> = (tag 2, level 10),
        /// The last order that was looked at, unless no old one is left.
        resume: Option<Version> = (tag 3, level 10),
    }
}

record! {
    /// One run of erasure by age.
    #[derive(Copy)]
    #[non_exhaustive]
    pub struct ErasureRun: Response {
        /// When it started.
        started_ms: u64,
        /// It erases orders from before this time.
        before_ms: u64,
    }
    optional {
        /// When it finished.
        finished_ms: Option<u64> = (tag 1, level 10),
        /// The orders that it has found to erase.
        due: u64 = (tag 2, level 10),
        /// The orders that it has erased.
        orders: u64 = (tag 3, level 10),
        /// The ended holds and places that it has erased.
        holds: u64 = (tag 4, level 10),
        /// The old orders that it leaves to a later run, because they have units left to ship.
        waiting: u64 = (tag 5, level 10),
        /// The revision at which it finished, or 0. Files are clean once they are scrubbed up to it.
        revision: Revision = (tag 6, level 10),
    }
}

record! {
    /// How far erasure by age has come.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct RetentionStatus: Response {}
    optional {
        /// See [`Shop::erase_after_days`](super::Shop::erase_after_days).
        erase_after_days: Option<u32> = (tag 1, level 10),
        /// The current or the last run since that was set.
        run: Option<ErasureRun> = (tag 2, level 10),
        /// When the next run starts, once the last has finished.
        next_run_ms: Option<u64> = (tag 3, level 10),
        /// How much too late orders are erased if the clock is right. It is 0 unless the clock is more than a day ahead
        /// of the time that the store has counted. Setting `erase_after_days` again confirms the clock.
        behind_ms: u64 = (tag 4, level 10),
    }
}
