//! The state machine that openraft drives: it applies committed entries, and builds and installs snapshots.
//!
//! The changes of a batch of entries, including orders, stored outcomes and `last_applied`, form one write. It goes
//! unsynced into the same WAL as the entries, after them, so the state on disk is never ahead of the log. The answers
//! are sent before that write, since a majority already has the entries in its log.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, atomic::Ordering},
};

use catalog_rules::Level;
use futures::{Stream, StreamExt};
use openraft::{
    EntryPayload,
    storage::{EntryResponder, RaftStateMachine},
};
use server_kit::failed_entry::FailedEntry;
use tokio::sync::oneshot;

use super::{
    build::{self, SnapshotBuilder, Source},
    current_snapshot::{CurrentSnapshot, SavedSnapshot},
    guard, index, install,
    lookup::{DiskLedger, Pending},
    snapshot::{self, SnapshotFile},
    way_back,
};
use crate::{
    disk::db::Db,
    metrics::Point,
    raft::{Answers, Commands, Entry, LogId, SnapshotMeta, StoredMembership, TypeConfig},
    state::{Applied, Snapshot, State, Unwritten, encode_applied, read_applied},
    threads,
};

/// The name of the subfolder for snapshots in a replica's data folder.
pub const SNAPSHOTS: &str = "snapshots";
/// The maximum number of entries whose changes are written in one batch.
const MAX_ENTRIES_PER_WRITE: usize = 64;
/// The size up to which an entry counts as short: a few orders. A follower applies a short entry without yielding,
/// which saves context switches.
const SHORT_ENTRY_BYTES: usize = 400;

type EntryToApply = EntryResponder<TypeConfig>;

/// Applies entries to the state.
#[derive(Debug)]
pub struct StateMachine {
    state: Arc<State>,
    applied: Applied,
    folder: PathBuf,
    /// The result of the snapshot that is being written, if any. The file is written before openraft learns of it,
    /// because openraft shuts down if a snapshot fails.
    next: Option<oneshot::Receiver<io::Result<SavedSnapshot>>>,
    /// Called with the data folder after a panic in the rules, to end the process. If `None`, applying returns an error
    /// instead.
    pub on_failed_entry: Option<fn(&Path, &FailedEntry) -> !>,
    /// Whether the state from before a rise of the feature level is kept as a backup. The recovery tools need none.
    pub keeps_way_back: bool,
}

impl StateMachine {
    /// Completes an interrupted snapshot installation, if any, and loads the state from disk.
    pub fn open(db: Db) -> io::Result<Self> {
        let folder = db.dir().join(SNAPSHOTS);
        fs::create_dir_all(&folder)?;
        crate::disk::sync_dir(db.dir())?;
        let current = CurrentSnapshot::open(&folder, read_applied(&db)?.revision())?;
        install::resume(&db, current.get().as_ref().map(|(_, file)| file))?;
        let (state, applied) = State::open(db, current)?;
        let state = Arc::new(state);
        index::build_in_background(&state);
        Ok(Self { state, applied, folder, next: None, on_failed_entry: None, keeps_way_back: false })
    }

    pub fn state(&self) -> Arc<State> {
        self.state.clone()
    }

    fn end_if_entry_failed(&self, error: &io::Error) {
        if let (Some(failed), Some(end)) = (guard::failed_entry(error), self.on_failed_entry) {
            end(self.state.dir(), failed);
        }
    }

    /// The feature level to which `entry` raises the state, if it does.
    fn rise_in(&self, (entry, _): &EntryToApply) -> Option<Level> {
        let EntryPayload::Normal(batch) = &entry.payload else { return None };
        batch.level().ok().filter(|level| *level > self.applied.state.level)
    }

    /// Applies `entries`, sends their answers, and writes their rows.
    async fn apply_and_write(&mut self, entries: Vec<EntryToApply>) -> io::Result<()> {
        let has_clients = entries.iter().any(|(_, responder)| responder.is_some());
        let is_long = entries.len() > 1 || entries.iter().any(|(entry, _)| is_long(entry));
        if is_long && !has_clients {
            // No client waits for these entries on a follower, so let other threads go first.
            let_others_run();
        }
        self.apply_together(entries)?;
        if is_long || has_clients {
            // Let the answers be sent before the rows are written.
            tokio::task::yield_now().await;
            let_others_run();
        }
        self.state.write_deferred();
        Ok(())
    }

    fn apply_together(&mut self, entries: Vec<EntryToApply>) -> io::Result<()> {
        let db = self.state.db();
        let level_before = self.applied.state.level;
        let mut rows = Vec::new();
        let mut pending = Pending::default();
        let mut events = Vec::new();
        let mut responses = Vec::with_capacity(entries.len());
        let decoded = entries.into_iter().map(decode).collect::<io::Result<Vec<_>>>()?;

        let mut catalog = self.state.write_lock();
        let mut decoded = decoded.into_iter();
        while let Some((entry, commands, responder)) = decoded.next() {
            let index = entry.log_id.index;
            let (level, commands) = commands.unwrap_or((catalog.level(), Commands::new(0, Vec::new())));
            let ledger = DiskLedger { db, pending: &pending };
            let applied = guard::apply(&mut catalog, entry.log_id.into(), level, &commands, &ledger);
            // End the process while still holding the lock, so that nothing reads the half-changed state.
            let applied = applied.inspect_err(|error| self.end_if_entry_failed(error))?;
            self.state.commands.fetch_add(commands.commands.len() as u64, Ordering::Relaxed);
            self.state.hash_samples().record(index, || catalog.hash());
            if decoded.len() > 0 {
                pending.add(&applied);
            }
            db.metrics().ended_holds.inc_by(applied.ended_holds);
            db.metrics().waiting.add(applied.waiting);
            if !applied.paused.is_empty() {
                let items = plain_text::first_of(&applied.paused);
                tracing::warn!("after the restore, the sales of these items are paused: {items}");
            }
            rows.extend(applied.rows);
            rows.extend(catalog_rules::reports::erased_rows(&applied.erased));
            events.extend(applied.event);
            if let Some(event) = applied.stock {
                self.state.watch_buffer().stock.push(event);
            }
            let mut answers = applied.answers;
            if responder.is_some() {
                applied.notes.into_iter().for_each(|(at, notes)| answers[at].outcome.annotate(notes));
            }
            responses.push((responder, Answers(answers)));
            self.applied.last_log_id = Some(entry.log_id.into());
            if let EntryPayload::Membership(membership) = &entry.payload {
                self.applied.membership_log_id = Some(entry.log_id.into());
                self.applied.membership = membership.into();
            }
        }
        self.applied.state = catalog.meta();
        let level = self.applied.state.level;
        self.state.set_level(level);
        let format = (level.format() != level_before.format()).then(|| level.format());
        self.state.defer(Unwritten { rows, applied: encode_applied(&self.applied), format });
        drop(catalog);

        self.state.watch_buffer().publish(events, self.applied.revision());
        self.state.db().metrics().stages.reached(Point::Applied, self.applied.revision());
        for (responder, answers) in responses {
            if let Some(responder) = responder {
                responder.send(answers);
            }
        }
        Ok(())
    }
}

/// Yields the core to the threads that this thread has just woken. Linux often queues them on the same core although
/// another is idle, which delayed clients by 0.1 to 0.4 ms.
fn let_others_run() {
    std::thread::yield_now();
}

fn is_long(entry: &Entry) -> bool {
    matches!(&entry.payload, EntryPayload::Normal(batch) if batch.0.len() > SHORT_ENTRY_BYTES)
}

type Decoded = (Entry, Option<(Level, Commands)>, Option<openraft::storage::ApplyResponder<TypeConfig>>);

fn decode((entry, responder): EntryToApply) -> io::Result<Decoded> {
    let commands = match &entry.payload {
        EntryPayload::Normal(batch) => {
            let named =
                |error: io::Error| io::Error::new(error.kind(), format!("entry {} {error}", entry.log_id.index));
            Some(batch.decode().map_err(named)?)
        }
        EntryPayload::Blank | EntryPayload::Membership(_) => None,
    };
    Ok((entry, commands, responder))
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        let membership = self.applied.membership.clone().into();
        let stored = StoredMembership::new(self.applied.membership_log_id.map(Into::into), membership);
        Ok((self.applied.last_log_id.map(Into::into), stored))
    }

    async fn apply<S>(&mut self, entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryToApply, io::Error>> + Unpin + Send,
    {
        let mut chunks = entries.ready_chunks(MAX_ENTRIES_PER_WRITE);
        while let Some(chunk) = chunks.next().await {
            let mut entries = chunk.into_iter().collect::<Result<Vec<_>, _>>()?;
            while let Some((first, later)) = entries.split_first() {
                // An entry that raises the feature level begins a batch, so that the state before it can be kept.
                let length = 1 + later.iter().take_while(|entry| self.rise_in(entry).is_none()).count();
                if let Some(level) = self.rise_in(first).filter(|_| self.keeps_way_back) {
                    way_back::keep(&self.state, &self.folder, level).await;
                }
                let rest = entries.split_off(length);
                self.apply_and_write(std::mem::replace(&mut entries, rest)).await?;
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        let saved = build::start(&self.state, &self.folder).await;
        self.builder(Source::Writing(saved))
    }

    /// Starts to write a snapshot, and returns a builder in a later call, once the file is complete. openraft shuts
    /// down when a builder fails, whereas a failure here is only logged, and the snapshot is retried later.
    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<SnapshotBuilder> {
        if force {
            return Some(self.get_snapshot_builder().await);
        }
        let failures = self.state.snapshot_failures();
        let (next, builder) = match self.next.take() {
            None if failures.may_retry() => (self.start_next().await, None),
            None => (None, None),
            Some(mut result) => match result.try_recv() {
                Ok(Ok(saved)) => {
                    failures.clear();
                    (None, Some(self.builder(Source::Saved(Box::new(saved)))))
                }
                Ok(Err(error)) => {
                    failures.add_error(&error);
                    (None, None)
                }
                Err(oneshot::error::TryRecvError::Empty) => (Some(result), None),
                Err(oneshot::error::TryRecvError::Closed) => {
                    crate::disk::db::fatal("a snapshot's thread is gone", &"it panicked; report this bug")
                }
            },
        };
        self.next = next;
        builder
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, file: SnapshotFile) -> Result<(), io::Error> {
        tracing::info!("installing the snapshot {} up to {:?}", file.path().display(), meta.last_log_id);
        let state = self.state.clone();
        let installed = file.clone();
        let header = threads::run_blocking(move || install::install(&state, &installed)).await??;
        self.applied = snapshot::applied_of(&header);
        self.state.set_level(self.applied.state.level);
        self.state.hash_samples().clear();
        // Abandon any snapshot that is being written, since it is older than the installed snapshot.
        self.next = None;
        self.state.snapshot_failures().clear();
        self.state.current_snapshot().replace((header, file.clone()));
        self.remove_older_in_background(file);
        tracing::info!("installed: at revision {}", self.applied.revision());
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        let saved = self.state.current_snapshot().get();
        Ok(saved.map(|(header, file)| Snapshot { meta: snapshot::meta_of(&header), snapshot: file }))
    }
}

impl StateMachine {
    fn builder(&self, source: Source) -> SnapshotBuilder {
        SnapshotBuilder::new(source, self.state.clone(), self.folder.clone())
    }

    /// Removes the snapshots older than `newest` in the background, because large files are freed slowly.
    fn remove_older_in_background(&self, newest: SnapshotFile) {
        let folder = self.folder.clone();
        tokio::spawn(async move {
            let removed = threads::run_blocking(move || snapshot::remove_older(&folder, &newest)).await;
            if let Err(error) = removed.and_then(|removed| removed) {
                tracing::error!("an old snapshot could not be removed, the next start tries again: {error}");
            }
        });
    }

    async fn start_next(&self) -> Option<oneshot::Receiver<io::Result<SavedSnapshot>>> {
        if self.state.has_room_for_snapshot() {
            Some(build::start(&self.state, &self.folder).await)
        } else {
            self.state.snapshot_failures().add(format!("there is no room for it: {}", self.state.db().space()));
            None
        }
    }
}
