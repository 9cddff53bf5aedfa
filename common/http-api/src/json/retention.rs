//! Documents of `/v1/retention`.

use catalog_model::v2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// What a value of `erase_after_days` would erase if it were set now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ErasurePreview {
    /// The number of orders whose personal data would be erased.
    pub orders: u64,
    /// The number of additional old orders that would keep their personal data until all of their units are shipped.
    pub waiting: u64,
    /// Orders placed before this time would be erased. The time is computed from the store's clock, so check that it is
    /// right.
    #[schema(format = DateTime)]
    pub before: String,
    /// The number of orders that were examined.
    pub scanned: u64,
    /// Null if the count is complete. Otherwise the figures are lower bounds; send this value as `after` to continue
    /// counting.
    #[schema(required)]
    pub next: Option<String>,
}

/// The progress of the automatic erasure of old orders. The object is empty while `erase_after_days` is not set.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Retention {
    /// The age, in days, at which the personal data of orders is erased.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub erase_after_days: Option<u32>,
    /// The current or most recent erasure run since `erase_after_days` was set.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = ErasureRun)]
    pub run: Option<ErasureRun>,
    /// When the next erasure run starts. Absent while a run is in progress.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub next_run_at: Option<String>,
    /// Present if the store's clock has jumped ahead: orders are erased this many seconds later than the clock
    /// suggests. Check the clock, then set `erase_after_days` again.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub behind_seconds: Option<u64>,
}

/// One run of the automatic erasure of old orders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ErasureRun {
    /// When the run started.
    #[schema(format = DateTime)]
    pub started_at: String,
    /// When the run finished. Absent while the run is in progress.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub finished_at: Option<String>,
    /// The run erases the personal data of orders that were placed before this time.
    #[schema(format = DateTime)]
    pub before: String,
    /// The number of orders that the run has found to be due for erasure.
    pub due: u64,
    /// The number of orders that the run has erased.
    pub orders: u64,
    /// The number of ended holds and waiting-list entries that the run has erased.
    pub holds: u64,
    /// The number of old orders that are left for a later run, because they have units left to ship.
    pub waiting: u64,
    /// The revision at which the run finished. The data is gone from a replica's files once the replica's metric
    /// `catalog_scrubbed_index` reaches this revision.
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
