//! Decides when this replica takes a snapshot: when the log has grown enough since the last snapshot, when that
//! snapshot is old or damaged, or on request.

use std::{sync::Arc, time::Duration};

use catalog_model::{
    Revision,
    protocol::{Refusal, SnapshotAsked},
};
use catalog_net::next_tick;
use cluster_layout::Layout;
use openraft::{Instant as _, async_runtime::watch::WatchReceiver};
use server_kit::server::SnapshotSignal;
use tokio::{sync::Notify, time::sleep};

use crate::{
    disk::Space,
    log::LogStore,
    state::{Raft, Snapshot, SnapshotFile, State},
};

/// A snapshot is taken for the number of entries only if the log since the last snapshot is at least that snapshot's
/// size divided by this. Otherwise a large state would be rewritten for a few small entries.
const ENTRIES_PROPORTION: u64 = 8;
/// A follower that has answered within this time is up, and may be receiving a snapshot.
const FOLLOWER_TIMEOUT: Duration = Duration::from_secs(3);
/// A due snapshot is postponed for a lagging follower until the log reaches this many times the size that triggers a
/// snapshot, and only while the disk has room for this many times the snapshot and the log.
const SPARE: u64 = 4;
/// How often this replica checks whether a snapshot is due.
const CHECK: Duration = Duration::from_secs(1);
/// How often a backup checks whether its snapshot is complete.
const POLL: Duration = Duration::from_millis(100);

/// Takes this replica's snapshots. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Snapshots {
    name: Arc<str>,
    raft: Raft,
    state: Arc<State>,
    space: Arc<Space>,
    requested: Arc<Notify>,
}

impl Snapshots {
    pub fn new(name: &str, raft: Raft, state: Arc<State>, space: Arc<Space>) -> Self {
        Self { name: name.into(), raft, state, space, requested: Arc::default() }
    }

    /// Requests a snapshot of the applied state, unless the last snapshot is up to date.
    pub fn request(&self) -> Result<SnapshotAsked, Refusal> {
        let asked = SnapshotAsked { snapshot: self.last(), applied: self.state.applied() };
        if asked.is_there() {
            return Ok(asked);
        }
        if let Some(why) = self.disk_trouble() {
            return Err(Refusal::Unavailable(format!("{}: {why}", self.name)));
        }
        self.state.snapshot_failures().clear();
        self.requested.notify_one();
        Ok(asked)
    }

    /// Like [`Snapshots::request`], but also rewrites an up-to-date snapshot, which verifies the database.
    pub fn request_fresh(&self) -> Result<SnapshotAsked, Refusal> {
        let asked = self.request()?;
        if asked.is_there() && self.disk_trouble().is_none() {
            self.state.snapshot_failures().clear();
            self.state.current_snapshot().make_due();
            self.requested.notify_one();
        }
        Ok(asked)
    }

    /// Waits for a snapshot that includes the revision `applied`. Returns its revision and file, or why it cannot be
    /// taken.
    pub async fn reaches(&self, applied: Revision) -> Result<(Revision, SnapshotFile), String> {
        loop {
            // If the snapshot is due to be rewritten but that is impossible, the existing file will do, unless it is
            // damaged.
            let current = self.state.current_snapshot();
            let will_do = !current.is_due() || !current.is_damaged() && self.trouble().is_some();
            if self.last() >= applied && will_do {
                let snapshot = self.raft.get_snapshot().await.map_err(|error| error.to_string())?;
                if let Some(Snapshot { meta, snapshot: file }) = snapshot {
                    return Ok((meta.last_log_id.map_or(0, |id| id.index), file));
                }
            }
            if let Some(why) = self.trouble() {
                return Err(format!("{}: {why}", self.name));
            }
            sleep(POLL).await;
        }
    }

    /// Why a requested snapshot cannot be taken: the disk is stalled or full, or the last attempt failed.
    pub fn trouble(&self) -> Option<String> {
        self.disk_trouble().or_else(|| self.state.snapshot_failures().last())
    }

    fn disk_trouble(&self) -> Option<String> {
        let stall = self.state.db().syncs().stall().map(|stall| stall.to_string());
        stall.or_else(|| self.space.is_low().then(|| self.space.to_string()))
    }

    /// Takes a snapshot when one is requested, or when the log since the last snapshot has enough entries or bytes. A
    /// snapshot holds all orders, so the threshold grows with its size, which keeps the cost of snapshots proportional
    /// to that of the log. Returns when Raft stops.
    pub async fn run(self, log: LogStore, layout: Layout) {
        let raft = &self.raft;
        let state = &self.state;
        let mut signal = SnapshotSignal::listen();
        let mut requested_at = None;
        let mut bytes_before = 0;
        let mut last = None;
        loop {
            state.current_snapshot().verify_if_suspect();
            let is_requested = tokio::select! {
                () = next_tick(CHECK) => false,
                () = signal.arrives() => true,
                () = self.requested.notified() => true,
            };
            if is_requested {
                tracing::info!("asked for a snapshot");
                requested_at = Some(state.applied());
            }
            let snapshot = self.last();
            if last != Some(snapshot) {
                last = Some(snapshot);
                bytes_before = log.bytes_appended();
            }
            requested_at = requested_at.filter(|requested| *requested > snapshot);
            let applied = raft.metrics().borrow_watched().last_applied.as_ref().map_or(0, |id| id.index);
            let bytes = log.bytes_appended() - bytes_before;
            let enough = layout.raft.snapshot_bytes.max(state.snapshot_bytes());
            let due = requested_at.is_some()
                || applied.saturating_sub(snapshot) >= layout.raft.snapshot_entries
                    && bytes >= state.snapshot_bytes() / ENTRIES_PROPORTION
                || bytes >= enough;
            let waits =
                requested_at.is_none() && bytes < enough.saturating_mul(SPARE) && self.is_follower_behind(bytes);
            let current = state.current_snapshot();
            let must_renew = applied > 0 && current.is_due() && (current.is_damaged() || applied == snapshot || !waits);
            if (must_renew || due && !waits && applied > snapshot) && raft.trigger().snapshot().await.is_err() {
                return;
            }
        }
    }

    /// Whether the next snapshot should wait for a follower that needs the previous snapshot. A new snapshot makes Raft
    /// purge the log that follows the previous one, so a follower that is receiving it would have to start again, over
    /// and over. `bytes` is the size of the log since the previous snapshot.
    fn is_follower_behind(&self, bytes: u64) -> bool {
        let purged = self.raft.metrics().borrow_watched().purged.as_ref().map_or(0, |id| id.index);
        self.has_follower_before(purged)
            && self.space.has_room_for(self.state.snapshot_bytes().saturating_add(bytes).saturating_mul(SPARE))
    }

    /// Whether this replica leads, and a responsive follower lacks the entry at `revision`.
    pub(super) fn has_follower_before(&self, revision: Revision) -> bool {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let index = |id: &Option<crate::raft::LogId>| id.as_ref().map_or(0, |id| id.index);
        let heard = |id| metrics.heartbeat.as_ref()?.get(id).copied().flatten().map(|at| at.into_inner().elapsed());
        let followers = metrics.replication.iter().flatten().filter(|(id, _)| **id != metrics.id);
        let answering = followers.filter(|(id, _)| heard(id).is_some_and(|ago| ago < FOLLOWER_TIMEOUT));
        needs_snapshot(revision, answering.map(|(_, matched)| index(matched)))
    }

    /// The last log index in the latest snapshot, or 0 if there is no snapshot.
    fn last(&self) -> u64 {
        self.raft.metrics().borrow_watched().snapshot.as_ref().map_or(0, |id| id.index)
    }
}

/// Whether any follower lacks entries up to the index `purged`. `matched` yields the last index that each follower has.
fn needs_snapshot(purged: u64, mut matched: impl Iterator<Item = u64>) -> bool {
    matched.any(|matched| matched < purged)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_follower_behind_the_purged_log_needs_a_snapshot() {
        assert!(needs_snapshot(100, [150, 99].into_iter()));
        assert!(!needs_snapshot(100, [150, 100].into_iter()));
        assert!(!needs_snapshot(0, [0].into_iter()), "nothing is purged");
    }
}
