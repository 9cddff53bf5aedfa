//! What the tasks of an archiver share. They run on one thread.

use std::{cell::Cell, time::Duration};

use archive::{HistoryId, Recipients, Store};
use catalog_model::Revision;
use tokio::sync::Notify;

use super::{log::Log, replicas::Replicas};

/// The settings and connections of an archiver.
pub(super) struct Archiver {
    pub store: Store,
    pub recipients: Recipients,
    /// For how long each revision stays recoverable.
    pub keep: Duration,
    pub replicas: Replicas,
    pub log: Log,
}

/// The archiving of one history.
pub(super) struct Session<'a> {
    pub archiver: &'a Archiver,
    pub id: HistoryId,
    pub progress: Cell<Progress>,
    /// Wakes the keeper after a gap.
    pub needs_base: Notify,
}

/// The store has all entries after `start` and up to `copied`. They are copied even while their base is still on its way.
#[derive(Debug, Clone, Copy)]
pub(super) struct Progress {
    pub start: Revision,
    pub copied: Revision,
    /// Whether there is a base at `start` or later.
    pub has_base: bool,
    /// What replicas are told: `copied` as it was when there last was such a base.
    pub recoverable: Revision,
}

impl Session<'_> {
    /// Changes the progress, and has it reported to the replicas.
    pub fn update(&self, change: impl FnOnce(&mut Progress)) {
        let mut progress = self.progress.get();
        change(&mut progress);
        if progress.has_base {
            progress.recoverable = progress.copied;
        }
        self.progress.set(progress);
        self.archiver.replicas.report(self.id, progress.recoverable);
    }
}
