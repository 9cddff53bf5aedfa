//! The stored progress of erasure by age.

use catalog_model::{
    OrderId, Revision, Version, record,
    v2::{ErasureRun, ErasureSurvey},
};
use serde::{Deserialize, Serialize};

record! {
    /// The progress of erasure by age. It is part of [`Meta`](super::Meta), so snapshots and backups include it.
    #[derive(Copy, Default)]
    pub struct Retention: Row {
        /// Increases with every erasure step and every change of the setting, so that an outdated step can be rejected.
        sequence: u64,
        /// The last wall-clock time that was accepted as correct, in milliseconds since the Unix epoch.
        trusted_ms: u64,
        /// The store's own time at the wall-clock time `trusted_ms`.
        trusted_at_ms: u64,
    }
    optional {
        stage: Stage = (tag 1, level 10),
        /// The current erasure run, or the last one if none is in progress.
        run: Option<ErasureRun> = (tag 2, level 10),
        /// See [`RetentionStatus::behind_ms`](catalog_model::v2::RetentionStatus::behind_ms).
        behind_ms: u64 = (tag 3, level 10),
        /// Set while a run postpones the rewrite of the replicas' files. It is the revision of the last erasure whose
        /// rewrite must not be postponed.
        scrub_to: Option<Revision> = (tag 4, level 10),
    }
}

/// What the next step of an erasure run does. Stages are stored, so variants may only be appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Stage {
    /// No run is in progress. The next step starts a run.
    #[default]
    Idle,
    /// The next step continues the scan for the last order that is old enough to erase.
    Survey(ErasureSurvey),
    /// The next step erases the orders after `after`, up to and including `last`.
    Orders { after: Option<Version>, last: Version },
    /// The next step erases ended holds and waiting-list entries with ids above `after`.
    Holds { after: Option<OrderId> },
}
