//! What the tasks of an archiver share. They run on one thread.

use std::cell::{Cell, RefCell};

use archive::{HistoryId, Recipients, Store, Tail, wire::Findings};
use catalog_model::Revision;
use tokio::{
    sync::{Notify, SetOnce},
    time::Instant,
};

use super::{
    log::Log,
    replicas::{Replicas, Report},
};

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
        let findings = self.findings.borrow().clone();
        self.archiver.replicas.report(Report { group: self.group, recoverable, findings, checked_at, confirmed_at });
    }

    /// Whether no replica has been connected to since the timeline was confirmed.
    pub fn is_confirmed(&self) -> bool {
        self.progress.get().confirmed_at >= self.archiver.replicas.connected_at()
    }
}
