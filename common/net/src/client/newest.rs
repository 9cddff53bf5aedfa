//! Detects a leader that has lost committed entries. The client remembers the newest committed revision, and a leader
//! whose log ends earlier must not get commands: they would overwrite the lost revisions.

use std::sync::{Mutex, MutexGuard, PoisonError};

use catalog_model::{
    Revision,
    protocol::{LEADER, Status},
};

/// The newest committed revision that the client has seen, with the number of the Raft group that it belongs to.
#[derive(Debug, Default)]
pub(super) struct NewestRevision(Mutex<(u64, Revision)>);

impl NewestRevision {
    /// Records a committed revision of `group`.
    pub fn learn(&self, group: u64, revision: Revision) {
        let mut known = self.known();
        *known = (*known).max((group, revision));
    }

    /// The newest revision of `group`; 0 if none is known.
    pub fn of(&self, group: u64) -> Revision {
        let (known, revision) = *self.known();
        if known == group { revision } else { 0 }
    }

    fn known(&self) -> MutexGuard<'_, (u64, Revision)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns an error message if `status` comes from a leader whose log ends before the revision `newest`. That revision
/// must have been committed before the status was requested.
pub(super) fn lost_entries(status: &Status, newest: Revision) -> Option<String> {
    let last = status.last_log;
    (status.role == LEADER && last < newest).then(|| {
        format!(
            "it leads without revision {newest}, which was committed: its log ends at {last}. Unless it has just been replaced, \
             the catalogs have lost entries, most likely because a folder was put back from an older copy: see their logs"
        )
    })
}
