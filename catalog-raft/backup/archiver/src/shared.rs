//! The state that the tasks of an archiver share. All tasks run on one thread.

use std::{
    cell::{Cell, RefCell},
    time::Duration,
};

use archive::{Forbidden, Heartbeat, HistoryId, Note, Recipients, Store, Tail, wire::Findings};
use catalog_model::Revision;
use tokio::{
    sync::{Notify, SetOnce},
    time::Instant,
};

use super::{
    replicas::{Replicas, Report},
    warnings::Warnings,
};

/// After the bucket has refused a deletion, old heartbeats are not deleted for this long.
const DELETION_PAUSE: Duration = Duration::from_secs(10 * 60);

/// The settings and connections of an archiver.
pub struct Archiver {
    pub(crate) store: Store,
    pub(crate) recipients: Recipients,
    pub(crate) keep_days: u32,
    pub(crate) replicas: Replicas,
    pub(crate) warnings: Warnings,
    /// When the archiver started, by the monotonic clock and in milliseconds since the Unix epoch.
    pub(crate) started: (Instant, u64),
    /// The Raft group for which this archiver last created a history's folder. Replicas record that the archive exists
    /// only a moment later.
    pub(crate) written: Cell<Option<HistoryId>>,
    /// Notified after each upload of a segment or a heartbeat.
    pub(crate) has_uploaded: Notify,
    /// When the bucket last refused a deletion, unless one has succeeded since.
    pub(crate) deletion_refused_at: Cell<Option<Instant>>,
}

impl Archiver {
    /// Records whether a deletion succeeded (`None`) or was forbidden. Other errors are ignored.
    pub(crate) fn note_deletion(&self, error: Option<&anyhow::Error>) {
        match error {
            None => self.deletion_refused_at.set(None),
            Some(error) if error.is::<Forbidden>() => self.deletion_refused_at.set(Some(Instant::now())),
            Some(_) => {}
        }
    }
}

/// The state of archiving one history (an unbroken sequence of revisions).
pub(crate) struct Session<'a> {
    pub archiver: &'a Archiver,
    /// The id of the Raft group, as the replicas report it.
    pub group: HistoryId,
    /// The history's id in the archive. It differs from `group` after the store's disks were rolled back.
    pub id: HistoryId,
    pub parent: Option<HistoryId>,
    /// The warning to report if another history has been restored from this history.
    pub warning: RefCell<Option<String>>,
    pub progress: Cell<Progress>,
    pub findings: RefCell<Findings>,
    pub tail: RefCell<Tail>,
    /// The last heartbeat in the archive.
    pub heartbeat: Cell<Option<Heartbeat>>,
    /// Wakes the task that uploads bases.
    pub needs_base: Notify,
    /// Wakes the task that checks the archive.
    pub needs_check: Notify,
    /// Set when a rollback of the store's disks has ended this history.
    pub is_over: SetOnce<()>,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Progress {
    /// The next segment begins after this revision. The log is copied even while its base is still being uploaded.
    pub copied: Revision,
    /// Whether a base and its segments reach revision `copied` without a gap.
    pub is_whole: bool,
    /// The last revision that can be recovered from the archive. `None` before the first check.
    pub recoverable: Option<Revision>,
    pub wants_base: bool,
    /// Counts uploaded bases and gaps in the log. If the count changes during a check of the archive, that check is
    /// repeated.
    pub changes: u64,
    /// When the last full check of the archive began.
    pub checked_at: Option<Instant>,
    /// When the last successful check began that the store was not rolled back.
    pub confirmed_at: Option<Instant>,
}

impl Session<'_> {
    /// Applies `change` to the progress, and updates the report that the replicas receive.
    pub fn update(&self, change: impl FnOnce(&mut Progress)) {
        let mut progress = self.progress.get();
        change(&mut progress);
        if progress.is_whole {
            progress.recoverable = Some(progress.copied);
        }
        self.progress.set(progress);
        let Progress { recoverable: Some(recoverable), checked_at, confirmed_at, .. } = progress else { return };
        let mut findings = self.findings.borrow().clone();
        if self.archiver.deletion_refused_at.get().is_some() {
            let warning = "the bucket refuses deletions, so nothing expires and erased customers stay there: allow the archiver \
                           s3:DeleteObject";
            self.archiver.warnings.warn("deletion", warning);
            findings.warning.get_or_insert_with(|| warning.to_owned());
        }
        self.archiver.replicas.report(Report { group: self.group, recoverable, findings, checked_at, confirmed_at });
    }

    /// Deletes a heartbeat that a later heartbeat has replaced. A failure is ignored, because old heartbeats do no
    /// harm.
    pub async fn delete_heartbeat(&self, heartbeat: Heartbeat) {
        let archiver = self.archiver;
        if archiver.deletion_refused_at.get().is_none_or(|at| at.elapsed() >= DELETION_PAUSE) {
            let deleted = archiver.store.delete(&Note::Heartbeat(heartbeat).key(self.id)).await;
            archiver.note_deletion(deleted.err().as_ref());
            self.update(|_| ());
        }
    }

    /// Whether a rollback has been ruled out since the last new connection to a replica.
    pub fn is_confirmed(&self) -> bool {
        self.progress.get().confirmed_at >= self.archiver.replicas.connected_at.get()
    }
}
