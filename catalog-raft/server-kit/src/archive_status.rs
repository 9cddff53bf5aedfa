//! The field `archive` of a replica's `GET /v1/status`, and how `status` commands show it.

use std::fmt;

use catalog_model::Revision;
use serde::{Deserialize, Serialize};

/// How far the archive has come, as one replica knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveStatus {
    /// Up to which revision the store can be recovered, if an archiver has said so since the replica started.
    pub revision: Option<Revision>,
    /// The age of the oldest write that is not archived.
    pub lag_seconds: u64,
}

impl ArchiveStatus {
    /// That of the replica which has heard most. A replica that is cut off from the writes sees no lag, so the greatest counts.
    pub fn of_group(replicas: impl IntoIterator<Item = Self>) -> Option<Self> {
        replicas.into_iter().max_by_key(|status| (status.revision, status.lag_seconds))
    }
}

impl fmt::Display for ArchiveStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.revision {
            None => f.write_str("no archiver has reported: see catalogctl archive run"),
            Some(0) => write!(f, "the archive has no base yet, lag {} s", self.lag_seconds),
            Some(revision) => {
                write!(f, "the archive has everything up to revision {revision}, lag {} s", self.lag_seconds)
            }
        }
    }
}
