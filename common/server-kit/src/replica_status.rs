//! The response to a replica's `GET /v1/status`. Replicas write it and the tools read it, also those of another
//! release.

use std::ops::Deref;

use catalog_model::{Revision, protocol::Status};
use http_api::symptoms::Finding;
use serde::{Deserialize, Serialize};

use crate::{archive_status::ArchiveStatus, failed_entry::FailedEntry};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReplicaStatus {
    /// The replica's place in its Raft group, and the size of its state.
    #[serde(flatten)]
    pub raft: Status,
    /// The group's feature level: the version of the rules by which it applies entries.
    pub level: u8,
    /// The last backup of the group that this replica knows of.
    pub last_backup: Option<LastBackup>,
    /// The archive's progress, if the layout has an archive.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archive: Option<ArchiveStatus>,
    /// Problems that an operator should fix, even though the replica may be ready.
    pub warnings: Vec<String>,
    /// The same warnings with codes, for programs.
    pub findings: Vec<Finding>,
    /// Why snapshots cannot be written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_error: Option<String>,
    /// The ids and fingerprints of the requests that this replica refuses while it leads.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub blocked_requests: Vec<String>,
    /// The log entry that the replica could not apply, if it has halted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed_entry: Option<FailedEntry>,
    /// A code for what the operator should do next. Set only together with `failed_entry`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_step: Option<String>,
}

/// The fields of `raft` are read as the status's own, as they are in the JSON document.
impl Deref for ReplicaStatus {
    type Target = Status;

    fn deref(&self) -> &Status {
        &self.raft
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastBackup {
    pub revision: Revision,
    pub age_seconds: u64,
}
