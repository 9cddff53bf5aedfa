//! The applied state: the catalogue in memory, its rows on disk, and its latest changes.
//!
//! Entries change the memory under a lock. Their rows are written to disk a moment later, or earlier by a reader that
//! needs the disk. So a reader that holds the lock sees the same revision in memory and on disk.

mod applied;
mod build;
mod current_snapshot;
mod guard;
mod hash_samples;
mod index;
mod install;
mod items;
mod lookup;
mod machine;
mod offline;
mod reads;
mod reports;
mod restored;
mod row_check;
mod snapshot;
mod snapshot_failures;
mod status;
mod stock_buffer;
pub mod watch_buffer;
mod way_back;

#[cfg(test)]
pub mod golden_tests;
#[cfg(test)]
mod released_tests;
#[cfg(test)]
mod tests;

use std::{
    io,
    path::Path,
    sync::{
        Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard,
        atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering},
    },
};

use catalog_model::{Revision, v2::Command};
use catalog_rules::{
    Catalogue, IdempotencyKeys, Level, Restore,
    reports::WaitingQueues,
    rows::{RowWrite, Table},
};
use rocksdb::{Direction, IteratorMode, WriteBatch};

pub use applied::{Applied, decode_applied, encode_applied, read_applied};
pub use current_snapshot::CurrentSnapshot;
pub use guard::describe_panics_in_rules;
pub use machine::{SNAPSHOTS, StateMachine};
pub use offline::apply_until_failure;
pub use reports::Indexer;
pub use restored::{Restored, bootstrap_from_backup};
pub use snapshot::{
    SET_ASIDE as DAMAGED_SNAPSHOT, SnapshotFile, SnapshotReceiver, UNFINISHED as UNFINISHED_SNAPSHOT,
    remove_older as remove_older_snapshots,
};
pub use snapshot_failures::SnapshotFailures;

use crate::{
    disk::{
        db::{Db, batch_of},
        keys::{CF_STATE, STATE_APPLIED},
        lock_beside_writes,
    },
    raft::TypeConfig,
    state::{hash_samples::HashSamples, watch_buffer::WatchBuffer},
    threads,
};

/// This replica's handle of openraft.
pub type Raft = openraft::Raft<TypeConfig, StateMachine>;
/// A snapshot file with its metadata.
pub type Snapshot = openraft::type_config::alias::SnapshotOf<TypeConfig, SnapshotFile>;

/// The state, shared by the state machine and all readers.
#[derive(Debug)]
pub struct State {
    db: Db,
    catalog: RwLock<Catalogue>,
    unwritten: Mutex<Option<Unwritten>>,
    watch_buffer: WatchBuffer,
    hash_samples: HashSamples,
    installing: AtomicBool,
    /// Incremented when a snapshot installation begins or ends, so that a reader without the lock can detect one.
    generation: AtomicU64,
    current_snapshot: CurrentSnapshot,
    snapshot_failures: SnapshotFailures,
    /// A copy of the feature level of `catalog`, for readers that must not wait for its lock.
    level: AtomicU8,
    commands: AtomicU64,
    waiting_queues: WaitingQueues,
}

/// Changes that have been applied in memory but not yet written to disk.
#[derive(Debug)]
pub(super) struct Unwritten {
    pub rows: Vec<RowWrite>,
    pub applied: Vec<u8>,
    /// The disk's new format version, if the group's feature level has been raised.
    pub format: Option<u32>,
}

/// A snapshot is being installed, so there is no state to read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a snapshot is being installed")]
pub struct Installing;

impl State {
    /// Reads the state from disk.
    fn open(db: Db, current_snapshot: CurrentSnapshot) -> io::Result<(Self, Applied)> {
        let applied = read_applied(&db)?;
        let catalog = restore(&db, &applied, threads::parallelism())?;
        let watch_buffer = WatchBuffer::new(applied.revision());
        let state = Self {
            db,
            catalog: RwLock::new(catalog),
            unwritten: Mutex::default(),
            watch_buffer,
            hash_samples: HashSamples::default(),
            installing: AtomicBool::new(false),
            generation: AtomicU64::new(0),
            current_snapshot,
            snapshot_failures: SnapshotFailures::default(),
            level: AtomicU8::new(applied.state.level as u8),
            commands: AtomicU64::new(0),
            waiting_queues: WaitingQueues::default(),
        };
        Ok((state, applied))
    }

    pub fn db(&self) -> &Db {
        &self.db
    }

    /// This replica's data folder.
    pub fn dir(&self) -> &Path {
        self.db.dir()
    }

    pub fn watch_buffer(&self) -> &WatchBuffer {
        &self.watch_buffer
    }

    pub fn applied(&self) -> Revision {
        self.read_lock().applied()
    }

    /// The number of commands that this process has applied. Takes no lock.
    pub fn commands(&self) -> u64 {
        self.commands.load(Ordering::Relaxed)
    }

    /// The feature level of the applied state.
    pub fn level(&self) -> Level {
        Level::of(self.level.load(Ordering::Relaxed)).unwrap_or_default()
    }

    /// Whether the state has a feature level that may be served. A new store lacks one until its first entry, and the
    /// store of an old release until its leader has raised it.
    pub fn is_live(&self) -> bool {
        self.level() >= Level::OLDEST_LIVE
    }

    /// Whether the group is new: it has no id yet, and has never had an item.
    pub fn is_unused(&self) -> bool {
        let catalog = self.read_lock();
        catalog.group() == 0 && !catalog.items().was_ever_filled()
    }

    pub(super) fn set_level(&self, level: Level) {
        self.level.store(level as u8, Ordering::Relaxed);
    }

    /// The group's id, or 0 if the group has no id yet.
    pub fn group(&self) -> u128 {
        self.read_lock().group()
    }

    /// The id of the group from whose backup this group was restored, or 0.
    pub fn parent_group(&self) -> u128 {
        self.read_lock().meta().parent_group
    }

    /// The revision of the last erasure, or 0.
    pub fn erased_at(&self) -> Revision {
        self.read_lock().meta().erased_at
    }

    /// See [`Catalogue::scrub_to`].
    pub fn scrub_to(&self) -> Revision {
        self.read_lock().scrub_to()
    }

    /// See [`Catalogue::is_erasure_due`].
    pub fn is_erasure_due(&self, time_ms: u64) -> bool {
        self.read_lock().is_erasure_due(time_ms)
    }

    /// The applied revision and its state hash.
    pub fn hash(&self) -> (Revision, u128) {
        let catalog = self.read_lock();
        (catalog.applied(), catalog.hash())
    }

    /// Recent state hashes, at revisions that all replicas sample.
    pub fn hash_samples(&self) -> &HashSamples {
        &self.hash_samples
    }

    /// The revision, its state hash, and the numbers of items and orders.
    pub fn summary(&self) -> (Revision, String, u64, u64) {
        let catalog = self.read_lock();
        (catalog.applied(), catalog.state_hash(), catalog.items().len(), catalog.orders())
    }

    /// The numbers of items, of orders and of commands kept to detect retries, and the statistics of the idempotency
    /// keys that are kept for a day.
    pub fn sizes(&self) -> (u64, u64, usize, IdempotencyKeys) {
        let catalog = self.read_lock();
        (catalog.items().len(), catalog.orders(), catalog.remembered(), catalog.idempotency_keys())
    }

    /// The total number of entries in all waiting lists.
    pub fn waiting_places(&self) -> u64 {
        self.read_lock().waiting_places() as u64
    }

    /// The total owed units (sold but missing) and promised units (not yet arrived) of all items.
    pub fn absent_units(&self) -> [u64; 2] {
        <[u128; 2]>::from(self.read_lock().absent_units()).map(|units| units.try_into().unwrap_or(u64::MAX))
    }

    pub fn orders_placed(&self) -> u64 {
        self.read_lock().orders()
    }

    /// The applied revision and, if there are active holds, their number and the milliseconds until the next hold
    /// expires.
    pub fn next_end(&self) -> (Revision, Option<(usize, u64)>) {
        let catalog = self.read_lock();
        (catalog.applied(), catalog.next_end())
    }

    /// The estimated work of each command: see [`Catalogue::work_of`].
    pub fn work_of(&self, commands: &[Command]) -> Vec<usize> {
        let catalog = self.read_lock();
        commands.iter().map(|command| catalog.work_of(&command.action)).collect()
    }

    /// Whether the store was restored and has not been reopened yet.
    pub fn is_closed(&self) -> bool {
        self.read_lock().meta().is_closed
    }

    pub fn has_backlog(&self) -> bool {
        self.read_lock().has_backlog()
    }

    /// At most `limit` items whose sale should have opened by `time_ms`.
    pub fn due_to_open(&self, time_ms: u64, limit: usize) -> Vec<catalog_model::ItemNumber> {
        self.read_lock().due_to_open(time_ms).take(limit).collect()
    }

    /// See [`Catalogue::longest_skip`].
    pub fn longest_skip(&self, time_ms: u64) -> Option<u64> {
        self.read_lock().longest_skip(time_ms)
    }

    pub fn next_grace_end(&self) -> Option<u64> {
        self.read_lock().next_grace_end()
    }

    /// The length of the last snapshot in bytes; 0 before the first.
    pub fn snapshot_bytes(&self) -> u64 {
        self.current_snapshot.bytes()
    }

    /// Whether the disk has room for another snapshot. Orders accumulate, so it may be larger than the last, and twice
    /// that size is a generous estimate.
    pub fn has_room_for_snapshot(&self) -> bool {
        self.db.space().has_room_for(self.snapshot_bytes().saturating_mul(2))
    }

    /// The record of failed attempts to write a snapshot.
    pub fn snapshot_failures(&self) -> &SnapshotFailures {
        &self.snapshot_failures
    }

    pub fn current_snapshot(&self) -> &CurrentSnapshot {
        &self.current_snapshot
    }

    pub(super) fn write_lock(&self) -> RwLockWriteGuard<'_, Catalogue> {
        self.catalog.write().expect(NOT_POISONED)
    }

    /// Queues applied changes for [`State::write_deferred`], which must run before the next call of this function. The
    /// caller must hold the write lock.
    pub(super) fn defer(&self, unwritten: Unwritten) {
        let before = self.unwritten.lock().expect(NOT_POISONED).replace(unwritten);
        debug_assert!(before.is_none(), "the rows applied before are lost");
    }

    /// Writes the queued rows and the record of the last applied entry to disk, as one batch.
    pub(super) fn write_deferred(&self) {
        // Hold the lock during the write, so that another reader of the disk waits until the rows are there.
        let mut unwritten = lock_beside_writes(&self.unwritten).expect(NOT_POISONED);
        if let Some(Unwritten { rows, applied, format }) = unwritten.take() {
            let mut batch = batch_of(rows.iter().map(RowWrite::size));
            put_rows(&self.db, &mut batch, &rows);
            batch.put_cf(self.db.cf(CF_STATE), STATE_APPLIED, applied);
            if let Some(format) = format {
                self.db.put_format(&mut batch, format);
            }
            self.db.write(batch);
        }
    }

    /// Marks the start or end of a snapshot installation. Readers are refused while `installing` is true.
    pub(super) fn set_installing(&self, installing: bool) {
        self.installing.store(installing, Ordering::SeqCst);
        self.generation.fetch_add(1, Ordering::SeqCst);
    }

    fn read_lock(&self) -> RwLockReadGuard<'_, Catalogue> {
        self.catalog.read().expect(NOT_POISONED)
    }

    fn readable(&self) -> Result<RwLockReadGuard<'_, Catalogue>, Installing> {
        // Check the flag under the lock: an installation sets the flag, then takes the lock once to wait for readers.
        let catalog = self.read_lock();
        if self.installing.load(Ordering::SeqCst) { Err(Installing) } else { Ok(catalog) }
    }
}

/// The message for a poisoned lock, which cannot occur because a panic while applying or writing ends the process.
const NOT_POISONED: &str = "nothing panics while it holds this lock";

/// The column family of a table.
pub(super) fn column_family(table: Table) -> &'static str {
    table.spec().name
}

/// Adds rows to a write batch. Looking up a column family by name is costly, so it is done once per run of rows of the
/// same table.
pub(super) fn put_rows<'a>(db: &Db, batch: &mut WriteBatch, rows: impl IntoIterator<Item = &'a RowWrite>) {
    let mut run = None;
    for row in rows {
        run.take_if(|(table, _)| *table != row.table());
        let (_, cf) = *run.get_or_insert_with(|| (row.table(), db.cf(column_family(row.table()))));
        match row.value() {
            Some(value) => batch.put_cf(cf, row.key(), value),
            None => batch.delete_cf(cf, row.key()),
        }
    }
}

/// Loads the catalogue from disk, using `threads` threads to read the items.
pub(super) fn restore(db: &Db, applied: &Applied, threads: usize) -> io::Result<Catalogue> {
    let horizon = applied.state.horizon;
    let mut restore = Restore::new(horizon);
    for items in items::read(db, threads)? {
        restore.items(items)?;
    }
    for &table in Table::ALL.iter().filter(|table| **table != Table::Items) {
        let Some(from) = table.load_from(horizon) else { continue };
        for row in rows(db, column_family(table), &from) {
            let (key, value) = row?;
            restore.row(table, &key, &value)?;
        }
    }
    restore.trusting(applied.revision(), &applied.state)
}

/// Ends the process because stored data cannot be read. The message distinguishes corrupt data from an I/O error.
pub(super) fn fatal_read(what: &str, error: &io::Error) -> ! {
    let is_damage = error.kind() == io::ErrorKind::InvalidData || error.to_string().starts_with("Corruption");
    let advice = if is_damage {
        "the data on this disk is damaged; replace this replica by one with a new id"
    } else {
        "find out why the disk or the system refuses, then start this replica again"
    };
    crate::disk::db::fatal(&format!("{what} cannot be read ({advice})"), error)
}

/// A row's key and value.
pub(super) type KeyValue = (Box<[u8]>, Box<[u8]>);

/// The rows of a column family from a key onward.
pub(super) fn rows<'a>(
    db: &'a Db,
    column_family: &str,
    from: &[u8],
) -> impl Iterator<Item = io::Result<KeyValue>> + use<'a> {
    let mode = IteratorMode::From(from, Direction::Forward);
    db.raw().iterator_cf(db.cf(column_family), mode).map(|row| row.map_err(io::Error::other))
}
