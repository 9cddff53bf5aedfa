//! What `catalog-raft --rescue --examine` finds in a replica's folder. `cluster-config rescue` decides by it, and may be
//! of another release. So fields are only added.

use serde::{Deserialize, Serialize};

use crate::failed_entry::FailedEntry;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Examination {
    /// The id of the replica's group, in hexadecimal digits. `None` if the folder has none yet.
    pub group: Option<String>,
    /// The last entry that the replica itself had applied and stored.
    pub applied: u64,
    /// The last entry of the log that can be read.
    pub last_log: LogPosition,
    /// The revision of a backup from this folder.
    pub revision: u64,
    /// The entry that the examining program cannot apply. A backup ends before it.
    pub failed: Option<FailedEntry>,
    /// The entry that the replica itself could not apply.
    pub noted: Option<FailedEntry>,
    /// The build that has used the folder last. `None` after 1.4.0 and earlier releases, which keep no such record.
    pub build: Option<BuildInUse>,
    /// Why the folder may lack writes that its replica has confirmed.
    pub damage: Option<String>,
}

/// Ordered as Raft compares logs: the greater one has all committed entries of the other.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogPosition {
    pub term: u64,
    pub index: u64,
}

/// A build, and since when no other has used a folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BuildInUse {
    pub build: String,
    /// The end of the log at the build's first start.
    pub since_index: u64,
    /// The time of that start, in milliseconds since the Unix epoch; 0 if the folder was empty.
    pub since_ms: u64,
}

impl BuildInUse {
    /// Whether no earlier build can have applied `entry` in this folder. The index alone does not show that: a leader
    /// may apply an entry before its own log is synced, and then lose it with the power.
    pub fn predates(&self, entry: &FailedEntry) -> bool {
        self.since_index < entry.index && (self.since_ms < entry.time_ms || entry.time_ms == 0)
    }
}
