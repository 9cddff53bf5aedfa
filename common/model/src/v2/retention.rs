//! The automatic erasure of personal data from old orders: its preview, its steps and its progress. Times are in
//! milliseconds since the Unix epoch.

use serde::{Deserialize, Serialize};

use crate::{OrderId, Revision, Version, record};

/// The maximum of [`Shop::erase_after_days`](super::Shop::erase_after_days).
pub const MAX_ERASE_AFTER_DAYS: u32 = 36_500;

record! {
    /// A query for how many orders would be erased if [`Shop::erase_after_days`](super::Shop::erase_after_days) were
    /// set now.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct ErasurePreviewQuery: Request {
        /// The age limit to preview, in days.
        days: u32,
    }
    optional {
        /// The previous response, to continue a count that is not complete yet.
        resume: Option<Box<ErasureSurvey>> = (tag 1, level 10),
    }
}

record! {
    /// A count of the old orders that still have personal data. Until the count is complete, its figures are lower
    /// bounds.
    #[derive(Copy, Default, Hash)]
    #[non_exhaustive]
    pub struct ErasureSurvey: Response {
        /// The cut-off in milliseconds since the Unix epoch. Orders placed before this time are old enough to erase.
        before_ms: u64,
        /// The store's time when the count began, in milliseconds since the Unix epoch.
        now_ms: u64,
    }
    optional {
        /// The number of old orders whose personal data can be erased.
        orders: u64 = (tag 1, level 10),
        /// The number of old orders that cannot be erased yet, because they have unshipped units.
        waiting: u64 = (tag 2, level 10),
        /// The number of orders scanned so far.
        scanned: u64 = (tag 3, level 10),
        /// Whether the scan has covered all orders, so that the counts are final.
        is_complete: bool = (tag 4, level 10),
        #[doc(hidden)]
        cursor: SurveyCursor = (tag 5, level 10),
    }
}

/// The scan state that an [`ErasureSurvey`] carries from one page of orders to the next.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SurveyCursor {
    /// The version of the last order that was scanned.
    pub after: Option<Version>,
    /// The revision at which the survey began. The scan stops there, so that new orders cannot prolong it.
    pub until: Option<Revision>,
    /// The version of the last order that is confirmed to be older than the cut-off.
    pub last_old: Option<Version>,
    /// The latest order timestamp seen so far that is before the cut-off.
    pub latest_old_ms: u64,
    /// The timestamp of the last scanned order whose timestamp was plausible.
    pub previous_ms: u64,
    /// Guards against wrong clocks: how many more days of orders with old timestamps must follow to outweigh the recent
    /// timestamps seen since `last_old`.
    pub doubt: u64,
    /// The number of erasable orders if every order scanned so far turns out to be old.
    pub orders: u64,
    /// The number of orders with personal data and unshipped units if every order scanned so far turns out to be old.
    pub waiting: u64,
}

record! {
    /// One step of the automatic erasure of old orders, proposed by the leader. The current stage of the run decides
    /// which fields are used.
    #[doc(hidden)]
    #[non_exhaustive]
    pub struct ErasureStep: Request {
        /// The number of erasure steps and changes of the age limit that preceded this step. The step is ignored if the
        /// store's count differs.
        sequence: u64,
    }
    optional {
        /// The count of old orders after one more page of orders was scanned.
        survey: ErasureSurvey = (tag 1, level 10),
        /// The orders to erase. The rules look them up by version, and a recovery from the archive looks them up by id.
        orders: Vec<(Version, OrderId)> = (tag 2, level 10),
        /// The version of the last order that this step scanned; `None` if no old order is left.
        resume: Option<Version> = (tag 3, level 10),
    }
}

record! {
    /// One run of the automatic erasure of personal data from old orders.
    #[derive(Copy)]
    #[non_exhaustive]
    pub struct ErasureRun: Response {
        /// When the run started, in milliseconds since the Unix epoch.
        started_ms: u64,
        /// The run erases orders placed before this time, in milliseconds since the Unix epoch.
        before_ms: u64,
    }
    optional {
        /// When the run finished, in milliseconds since the Unix epoch; `None` while it is running.
        finished_ms: Option<u64> = (tag 1, level 10),
        /// The number of orders that the run has found to erase.
        due: u64 = (tag 2, level 10),
        /// The number of orders that the run has erased so far.
        orders: u64 = (tag 3, level 10),
        /// The number of ended holds and waiting-list entries that the run has erased.
        holds: u64 = (tag 4, level 10),
        /// The number of old orders that are left for a later run, because they have unshipped units.
        waiting: u64 = (tag 5, level 10),
        /// The revision at which the run finished; 0 while it is running. The erased data is gone from a replica's
        /// files once they have been scrubbed up to this revision.
        revision: Revision = (tag 6, level 10),
    }
}

record! {
    /// The progress of the automatic erasure of personal data from old orders.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct RetentionStatus: Response {}
    optional {
        /// The age in days at which orders are erased. See [`Shop::erase_after_days`](super::Shop::erase_after_days).
        erase_after_days: Option<u32> = (tag 1, level 10),
        /// The current or the last erasure run since `erase_after_days` was set.
        run: Option<ErasureRun> = (tag 2, level 10),
        /// When the next erasure run starts, in milliseconds since the Unix epoch. Set once the last run has finished.
        next_run_ms: Option<u64> = (tag 3, level 10),
        /// How late orders are erased, in milliseconds, if the system clock is correct. It is 0 unless the clock is
        /// more than a day ahead of the time that the store itself has counted. Setting `erase_after_days` again
        /// confirms the clock.
        behind_ms: u64 = (tag 4, level 10),
    }
}
