//! The report of `catalog-raft --rescue --examine` on a replica's data folder. `cluster-config rescue` reads the report
//! and may be from another release, so fields may be added but never changed or removed.

use serde::{Deserialize, Serialize};

use crate::failed_entry::FailedEntry;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Examination {
    /// The id of the replica's Raft group, in hexadecimal. `None` if the data folder has no group id yet.
    pub group: Option<String>,
    /// The index of the last log entry that the replica had applied and stored.
    pub applied: u64,
    /// The position of the last readable entry in the replica's Raft log.
    pub last_log: LogPosition,
    /// The revision that a backup made from this data folder would have.
    pub revision: u64,
    /// The log entry that the examining program cannot apply, if any. A backup ends just before this entry.
    pub failed: Option<FailedEntry>,
    /// The log entry that the replica recorded as failed while it was running, if any.
    pub noted: Option<FailedEntry>,
    /// The build that last used the data folder. `None` if that was release 1.4.0 or older, which do not record it.
    pub build: Option<BuildInUse>,
    /// Why the data folder may lack writes that the replica acknowledged. `None` if no damage was found.
    pub damage: Option<String>,
    /// Whether the store in this data folder is still closed after an earlier restore.
    #[serde(default)]
    pub is_closed: bool,
}

/// The term and index of a log entry. Ordered as Raft compares logs: the log with the greater last position has all
/// committed entries of the other log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogPosition {
    pub term: u64,
    pub index: u64,
}

/// The build that uses a replica's data folder, and the point since which no other build has used the folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BuildInUse {
    pub build: String,
    /// The index of the last log entry when this build first started on the data folder.
    pub since_index: u64,
    /// When this build first started on the data folder, in milliseconds since the Unix epoch; 0 if the folder was
    /// empty.
    pub since_ms: u64,
}

impl BuildInUse {
    /// Whether this build was in use before `entry` was proposed, so that no earlier build can have applied the entry
    /// in this folder. Comparing indexes is not enough: a leader may apply an entry before its own log is synced, and
    /// then lose the entry in a power failure.
    pub fn predates(&self, entry: &FailedEntry) -> bool {
        self.since_index < entry.index && (self.since_ms < entry.time_ms || entry.time_ms == 0)
    }
}
