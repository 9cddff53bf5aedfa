//! The field `archive` of a replica's `GET /v1/status`, and how `status` commands show it.

use std::fmt;

use catalog_model::Revision;
use serde::{Deserialize, Serialize};

/// The maximum age of an archiver's report that counts as fresh. An older report means that the replica cannot reach
/// the archiver, or that no archiver is running.
const FRESH_SECONDS: u64 = 5;

/// The progress of the archive (the continuous backup), as the archiver last reported it to one replica.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveStatus {
    /// The newest revision that can be recovered. `None` if no archiver has reported since the replica started.
    pub revision: Option<Revision>,
    /// The age of the oldest write that the archive lacks. If that age is unknown, how long it has been unknown.
    pub lag_seconds: u64,
    /// Why the store's newest state cannot be recovered from the archive, or why the archive's progress is unknown.
    pub problem: Option<String>,
    pub reported_seconds_ago: Option<u64>,
    /// Seconds since the archiver started its last full check of the archive's contents.
    pub checked_seconds_ago: Option<u64>,
    /// Seconds since the last drill (a trial recovery) ended. `None` if the drill failed or none has run.
    pub drilled_seconds_ago: Option<u64>,
}

impl ArchiveStatus {
    /// Picks the status to show for the whole cluster. Prefers a fresh report, then the highest revision, then the
    /// greatest lag, because a replica that receives no writes sees no lag.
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
