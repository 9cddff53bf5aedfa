//! Documents of `/v1/retention`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// What a value of `erase_after_days` would erase if it were set now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ErasurePreview {
    /// The orders that would lose their personal data.
    pub orders: u64,
    /// Further old orders, which keep it while they have units left to ship.
    pub waiting: u64,
    /// Orders from before this time are old. It comes from the store's clock, so check it.
    #[schema(format = DateTime)]
    pub before: String,
    /// How many orders were looked at.
    pub scanned: u64,
    /// Null if the count is complete. Otherwise the figures are lower bounds, and this is the `after` that continues it.
    #[schema(required)]
    pub next: Option<String>,
}

/// How far erasure by age has come. It is empty while that is off.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Retention {
    /// The shop's setting.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub erase_after_days: Option<u32>,
    /// The current or the last run since that was set.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = ErasureRun)]
    pub run: Option<ErasureRun>,
    /// When the next run starts, once the last has finished.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub next_run_at: Option<String>,
    /// Present if the clock has jumped ahead, so that orders are erased this much later. Check the clock, then set
    /// `erase_after_days` again.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub behind_seconds: Option<u64>,
}

/// One run of erasure by age.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ErasureRun {
    /// When it started.
    #[schema(format = DateTime)]
    pub started_at: String,
    /// Absent while it runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub finished_at: Option<String>,
    /// It erases orders from before this time.
    #[schema(format = DateTime)]
    pub before: String,
    /// The orders that it has found to erase.
    pub due: u64,
    /// The orders that it has erased.
    pub orders: u64,
    /// The ended holds and places that it has erased.
    pub holds: u64,
    /// The old orders that it leaves to a later run, because they have units left to ship.
    pub waiting: u64,
    /// The revision at which it finished, to compare with `catalog_scrubbed_index`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub revision: Option<u64>,
}

impl From<&v2::RetentionStatus> for Retention {
    fn from(status: &v2::RetentionStatus) -> Self {
        Self {
            erase_after_days: status.erase_after_days,
            run: status.run.as_ref().map(Into::into),
            next_run_at: status.next_run_ms.map(rfc3339),
            behind_seconds: (status.behind_ms > 0).then(|| status.behind_ms.div_ceil(1000)),
        }
    }
}

impl From<&v2::ErasureRun> for ErasureRun {
    fn from(run: &v2::ErasureRun) -> Self {
        Self {
            started_at: rfc3339(run.started_ms),
            finished_at: run.finished_ms.map(rfc3339),
            before: rfc3339(run.before_ms),
            due: run.due,
            orders: run.orders,
            holds: run.holds,
            waiting: run.waiting,
            revision: (run.revision > 0).then_some(run.revision),
        }
    }
}
