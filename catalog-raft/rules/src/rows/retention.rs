//! The stored progress of erasure by age.

use catalog_model::{
    OrderId, Revision, Version, record,
    v2::{ErasureRun, ErasureSurvey},
};
use serde::{Deserialize, Serialize};

record! {
    /// How far erasure by age has come. It is part of [`Meta`](super::Meta), so snapshots and backups have it.
    #[derive(Copy, Default)]
    pub struct Retention: Row {
        /// Counts steps and changes of the setting.
        sequence: u64,
        /// The last date that was believed, in milliseconds since the Unix epoch.
        trusted_ms: u64,
        /// The store's own time at that date.
        trusted_at_ms: u64,
    }
    optional {
        stage: Stage = (tag 1, level 10),
        /// The current or the last run.
        run: Option<ErasureRun> = (tag 2, level 10),
        /// See [`RetentionStatus::behind_ms`](catalog_model::v2::RetentionStatus::behind_ms).
        behind_ms: u64 = (tag 3, level 10),
        /// While a run postpones its scrub: the revision of the last erasure that must not wait for it.
        scrub_to: Option<Revision> = (tag 4, level 10),
    }
}

/// What the next step of a run does. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Stage {
    /// It starts a run.
    #[default]
    Idle,
    /// It looks for the last old order.
    Survey(ErasureSurvey),
    /// It erases orders up to that one.
    Orders { after: Option<Version>, last: Version },
    /// It erases ended holds and places.
    Holds { after: Option<OrderId> },
}
