//! What the tasks of an archiver share. They run on one thread.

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
    log::Log,
    replicas::{Replicas, Report},
};

/// After a refused deletion, no heartbeat is deleted for so long.
const DELETION_PAUSE: Duration = Duration::from_secs(10 * 60);

/// The settings and connections of an archiver.
pub struct Archiver {
    pub(crate) store: Store,
    pub(crate) recipients: Recipients,
    pub(crate) keep_days: u32,
    pub(crate) replicas: Replicas,
    pub(crate) log: Log,
    /// Its start, by the clock that never jumps and in milliseconds since the Unix epoch.
    pub(crate) started: (Instant, u64),
    /// The group that it has last made a folder for. Replicas remember that only a moment later.
    pub(crate) written: Cell<Option<HistoryId>>,
    /// Signalled after each segment and heartbeat.
    pub(crate) has_uploaded: Notify,
    /// When the bucket last refused a deletion, unless one has succeeded since.
    pub(crate) deletion_refused_at: Cell<Option<Instant>>,
}

impl Archiver {
    /// Records how a deletion has ended.
    pub(crate) fn note_deletion(&self, error: Option<&anyhow::Error>) {
        match error {
            None => self.deletion_refused_at.set(None),
            Some(error) if error.is::<Forbidden>() => self.deletion_refused_at.set(Some(Instant::now())),
            Some(_) => {}
        }
    }
}

/// The archiving of one history.
pub(crate) struct Session<'a> {
    pub archiver: &'a Archiver,
    /// The id that the replicas know.
    pub group: HistoryId,
    /// The id in the archive. It differs after a rollback.
    pub id: HistoryId,
    pub parent: Option<HistoryId>,
    /// Says so if this history has been replaced by a restore.
    pub warning: RefCell<Option<String>>,
    pub progress: Cell<Progress>,
    pub findings: RefCell<Findings>,
    pub tail: RefCell<Tail>,
    /// The last one in the archive.
    pub heartbeat: Cell<Option<Heartbeat>>,
    /// Wakes the task that uploads bases.
    pub needs_base: Notify,
    /// Wakes the checker.
    pub needs_check: Notify,
    /// Set when a rollback has ended this history.
    pub is_over: SetOnce<()>,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Progress {
    /// The next segment begins after this revision. The log is copied even while its base is still on its way.
    pub copied: Revision,
    /// Whether a base and its segments lead to `copied`.
    pub is_whole: bool,
    /// `None` before the first check.
    pub recoverable: Option<Revision>,
    pub wants_base: bool,
    /// Counts the bases and the skipped entries, each of which outdates a check in progress.
    pub changes: u64,
    /// When the last full check began.
    pub checked_at: Option<Instant>,
    /// When the last confirmation of the timeline began.
    pub confirmed_at: Option<Instant>,
}

impl Session<'_> {
    /// Changes the progress, and has it and the findings reported to the replicas.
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
            self.archiver.log.warn("deletion", warning);
            findings.warning.get_or_insert_with(|| warning.to_owned());
        }
        self.archiver.replicas.report(Report { group: self.group, recoverable, findings, checked_at, confirmed_at });
    }

    /// Deletes a heartbeat that a later one has replaced. One that stays does no harm.
    pub async fn delete_heartbeat(&self, heartbeat: Heartbeat) {
        let archiver = self.archiver;
        if archiver.deletion_refused_at.get().is_none_or(|at| at.elapsed() >= DELETION_PAUSE) {
            let deleted = archiver.store.delete(&Note::Heartbeat(heartbeat).key(self.id)).await;
            archiver.note_deletion(deleted.err().as_ref());
            self.update(|_| ());
        }
    }

    /// Whether no replica has been connected to since the timeline was confirmed.
    pub fn is_confirmed(&self) -> bool {
        self.progress.get().confirmed_at >= self.archiver.replicas.connected_at()
    }
}
