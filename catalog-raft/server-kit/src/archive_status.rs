//! The field `archive` of a replica's `GET /v1/status`, and how `status` commands show it.

use std::fmt;

use catalog_model::Revision;
use serde::{Deserialize, Serialize};

/// A replica whose last report is older is cut off from the archiver, or there is none.
const FRESH_SECONDS: u64 = 5;

/// How far the archive has come, as one replica knows it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveStatus {
    /// Up to which revision the store can be recovered, if an archiver has said so since the replica started.
    pub revision: Option<Revision>,
    /// The age of the oldest write that cannot be recovered, or how long that has been unknown.
    pub lag_seconds: u64,
    /// Why the newest state cannot be recovered, or why that is unknown.
    pub problem: Option<String>,
    pub reported_seconds_ago: Option<u64>,
    /// When the archiver began its last full check of what the archive holds.
    pub checked_seconds_ago: Option<u64>,
    /// When the last drill ended, unless it has failed.
    pub drilled_seconds_ago: Option<u64>,
}

impl ArchiveStatus {
    /// That of the replica which has heard most, among those that have just heard. A replica that is cut off from the writes sees
    /// no lag, so the greatest counts.
    pub fn of_group<'a>(replicas: impl IntoIterator<Item = &'a Self>) -> Option<&'a Self> {
        replicas.into_iter().max_by_key(|status| {
            let is_fresh = status.reported_seconds_ago.is_some_and(|seconds| seconds <= FRESH_SECONDS);
            (is_fresh, status.revision, status.lag_seconds)
        })
    }
}

impl fmt::Display for ArchiveStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lag = self.lag_seconds;
        match (self.revision, &self.problem) {
            (_, Some(problem)) => write!(f, "the archive has a problem, lag {lag} s: {problem}"),
            (None, _) => f.write_str("no archiver has reported: see catalogctl archive run"),
            (Some(0), _) => write!(f, "the archive has no base yet, lag {lag} s"),
            (Some(revision), _) => write!(f, "the archive has everything up to revision {revision}, lag {lag} s"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_report_does_not_hide_damage_that_was_found_since() {
        let status = |revision, ago| ArchiveStatus {
            revision: Some(revision),
            reported_seconds_ago: Some(ago),
            ..ArchiveStatus::default()
        };
        assert_eq!(ArchiveStatus::of_group(&[status(9, 60), status(5, 0), status(4, 1)]), Some(&status(5, 0)));
    }
}
