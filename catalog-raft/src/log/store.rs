//! Stores the Raft log and vote in RocksDB, and orders their writes. The sibling modules sync, recover and read them.
//!
//! openraft calls the writing methods one after the other. Each writes a single batch, so a crash never leaves a hole
//! in the log. Between calls, `Memory` matches what a reader of the database sees.

use std::{
    io,
    ops::Range,
    sync::{
        Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

use openraft::{
    EntryPayload, OptionalSend,
    storage::{IOFlushed, LogState, RaftLogStorage},
};
use rocksdb::WriteBatch;
use tokio::time::Instant;

use super::{
    flusher::{Flush, FlushStats, Flusher},
    recovery::{Found, recover},
    tail::Tail,
};
use crate::{
    disk::{
        OpenError,
        codec::{StoredLogId, StoredVote, encode_entry, to_bytes},
        db::{Db, fatal},
        keys::{CF_LOG, CF_META, META_COMMITTED, META_PURGED, META_VOTE, log_key},
    },
    metrics::Point,
    raft::{Entry, LogId, TypeConfig, Vote},
};

/// The fatal error for a leader's request to truncate committed entries, which cannot happen unless replicas have lost
/// synced data.
const LOST_BY_OTHERS: &str = "the leader lacks committed entries that this replica has: other replicas have lost them, most likely because a \
    folder was restored from an older copy; keep this folder, stop all servers, and see \"Outdated or swapped data folders\" in docs/operator/recovery.md";

/// The log store of a replica. Clones share the same log. Dropping the last clone waits for pending syncs.
#[derive(Debug, Clone)]
pub struct LogStore {
    pub(super) inner: Arc<Inner>,
}

#[derive(Debug)]
pub(super) struct Inner {
    pub(super) db: Db,
    flusher: Flusher,
    memory: RwLock<Memory>,
    bytes_appended: AtomicU64,
}

/// The log's bounds, vote and newest entries, cached in memory. Its lock is held during a write that removes entries,
/// so that a reader sees either all of those entries or none.
#[derive(Debug)]
pub(super) struct Memory {
    vote: Option<Vote>,
    last_vote: Option<(Instant, u32)>,
    /// The last entry known to be committed. Only a hint, so it is stored with the next entries and needs no write of
    /// its own: the state machine stores its applied log id with every write.
    committed: Option<LogId>,
    pub(super) purged: Option<LogId>,
    /// The last log entry, or the last purged entry if the log is empty.
    last: Option<LogId>,
    /// The range of indexes that the log contains.
    pub(super) present: Range<u64>,
    pub(super) tail: Tail,
}

impl LogStore {
    /// Opens the log in `db`, and keeps up to `tail_bytes` of its newest entries in memory.
    ///
    /// # Errors
    /// The disk is damaged, or has lost something that it had synced.
    pub fn open(db: Db, tail_bytes: usize) -> Result<Self, OpenError> {
        let Found { vote, committed, purged, last, present, mark } = recover(&db)?;
        let flusher = Flusher::start(db.clone(), mark).map_err(OpenError::io(db.dir()))?;
        let memory = Memory { vote, last_vote: None, committed, purged, last, present, tail: Tail::new(tail_bytes) };
        let inner = Inner { db, flusher, memory: RwLock::new(memory), bytes_appended: AtomicU64::new(0) };
        Ok(Self { inner: Arc::new(inner) })
    }

    /// When this process last saved a vote, and how many votes it has saved since it last knew a leader.
    pub fn last_vote(&self) -> Option<(Instant, u32)> {
        self.inner.read_memory().last_vote
    }

    /// Whether this disk has neither voted nor logged anything.
    pub fn is_empty(&self) -> bool {
        let memory = self.inner.read_memory();
        memory.vote.is_none() && memory.last.is_none()
    }

    /// The index of the last log entry, or else of the last purged entry, or else 0.
    pub fn last_index(&self) -> u64 {
        self.inner.read_memory().last.map_or(0, |last| last.index)
    }

    /// The index of the last purged entry, or 0. Unlike Raft's metrics, this changes only once the purge is written.
    pub fn purged_index(&self) -> u64 {
        self.inner.read_memory().purged.map_or(0, |purged| purged.index)
    }

    /// The bytes of commands that were appended to the log since startup.
    pub fn bytes_appended(&self) -> u64 {
        self.inner.bytes_appended.load(Relaxed)
    }

    /// Clears the in-memory cache of entries if it holds at least `bytes` bytes. The entries are then read from disk.
    pub fn clear_cache_from(&self, bytes: usize) {
        self.inner.write_memory().tail.clear_from(bytes);
    }

    /// Statistics of the disk syncs.
    pub fn flush_stats(&self) -> Arc<FlushStats> {
        Arc::clone(self.inner.flusher.stats())
    }

    /// The term of the last synced vote. This replica has never sent a response with a later term.
    pub fn term_voted(&self) -> u64 {
        self.vote().map_or(0, |vote| StoredVote::from(vote).term)
    }

    pub(super) fn vote(&self) -> Option<Vote> {
        self.inner.read_memory().vote
    }

    /// Waits until everything that was written to the database before is durable.
    pub async fn synced(&self) {
        self.inner.flusher.wait(|done| Flush::Barrier { done }).await;
    }
}

impl Inner {
    /// Locks the in-memory state for reading. Poisoning is ignored, because a panic ends the process, and the data
    /// stays valid until then.
    pub(super) fn read_memory(&self) -> RwLockReadGuard<'_, Memory> {
        self.memory.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write_memory(&self) -> RwLockWriteGuard<'_, Memory> {
        self.memory.write().unwrap_or_else(PoisonError::into_inner)
    }

    fn append(&self, entries: Vec<Entry>, callback: IOFlushed<TypeConfig>) -> io::Result<()> {
        let Some(last) = entries.last().map(|entry| entry.log_id) else {
            callback.io_completed(Ok(()));
            return Ok(());
        };
        let committed = self.check_append(&entries)?;
        let encoded: Vec<_> = entries.iter().map(encode_entry).collect();
        let mut batch = crate::disk::db::batch_of(encoded.iter().map(Vec::len));
        let mut bytes = 0;
        for (entry, encoded) in entries.iter().zip(encoded) {
            batch.put_cf(self.db.cf(CF_LOG), log_key(entry.log_id.index), encoded);
            if let EntryPayload::Normal(commands) = &entry.payload {
                bytes += commands.0.len() as u64;
            }
        }
        self.put_committed(&mut batch, committed);
        self.db.write(batch);
        self.bytes_appended.fetch_add(bytes, Relaxed);
        self.db.metrics().stages.reached(Point::Appended, last.index);

        let mut memory = self.write_memory();
        if memory.present.is_empty() {
            memory.present.start = entries[0].log_id.index;
        }
        memory.present.end = last.index + 1;
        memory.last = Some(last);
        memory.tail.append(entries);
        drop(memory);
        self.flusher.send(Flush::Append { last, callback });
        Ok(())
    }

    /// Checks that the entries continue the log without a gap. Returns the last entry known to be committed.
    fn check_append(&self, entries: &[Entry]) -> io::Result<Option<LogId>> {
        let memory = self.read_memory();
        let first = entries[0].log_id.index;
        // An empty log may start at any index.
        let follows = memory.last.is_none() || first == memory.present.end;
        if !follows || entries.windows(2).any(|pair| pair[0].log_id.index + 1 != pair[1].log_id.index) {
            let why =
                format!("entries from {first} on would leave a hole in the log {:?}: report this bug", memory.present);
            return Err(io::Error::new(io::ErrorKind::InvalidInput, why));
        }
        Ok(memory.committed)
    }

    fn truncate_after(&self, after: Option<LogId>) {
        let mut memory = self.write_memory();
        let start = after.map_or(0, |after| after.index + 1).max(memory.present.start);
        if start >= memory.present.end {
            return;
        }
        let mut batch = WriteBatch::default();
        batch.delete_range_cf(self.db.cf(CF_LOG), log_key(start), log_key(memory.present.end));
        self.db.write(batch);
        memory.tail.truncate(start);
        memory.present.end = start;
        memory.last = if memory.present.is_empty() { memory.purged } else { after };
    }

    fn purge(&self, upto: LogId) {
        let mut memory = self.write_memory();
        if memory.purged.is_some_and(|purged| purged.index >= upto.index) {
            return;
        }
        let start = upto.index + 1;
        let mut batch = WriteBatch::default();
        batch.put_cf(self.db.cf(CF_META), META_PURGED, to_bytes(&StoredLogId::from(upto)));
        if !memory.present.is_empty() && memory.present.start < start {
            let end = start.min(memory.present.end);
            batch.delete_range_cf(self.db.cf(CF_LOG), log_key(memory.present.start), log_key(end));
        }
        self.put_committed(&mut batch, memory.committed);
        self.db.write(batch);
        memory.tail.purge(start);
        memory.purged = Some(upto);
        memory.present = memory.present.start.max(start)..memory.present.end.max(start);
        if memory.present.is_empty() {
            memory.last = Some(upto);
        }
    }

    fn put_committed(&self, batch: &mut WriteBatch, committed: Option<LogId>) {
        if let Some(committed) = committed {
            batch.put_cf(self.db.cf(CF_META), META_COMMITTED, to_bytes(&StoredLogId::from(committed)));
        }
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let memory = self.inner.read_memory();
        Ok(LogState { last_purged_log_id: memory.purged, last_log_id: memory.last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        let mut batch = WriteBatch::default();
        batch.put_cf(self.inner.db.cf(CF_META), META_VOTE, to_bytes(&StoredVote::from(*vote)));
        self.inner.db.write(batch);
        // Skip the sync if this only marks an already durable vote as committed: that is no new promise, and the sync
        // of the leader's first entry covers it. This saves two of an election's five syncs.
        let as_cast = StoredVote { committed: false, ..(*vote).into() };
        if self.last_vote().is_none() || self.vote().map(StoredVote::from) != Some(as_cast) {
            self.inner.flusher.wait(|done| Flush::Vote { vote: *vote, done }).await;
        }
        self.inner.write_memory().vote = Some(*vote);
        let before = self.last_vote().map_or(0, |(_, undecided)| undecided);
        let undecided = if StoredVote::from(*vote).committed { 0 } else { before.saturating_add(1) };
        self.inner.write_memory().last_vote = Some((Instant::now(), undecided));
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        self.inner.write_memory().committed = committed;
        if let Some(committed) = committed {
            self.inner.db.metrics().stages.reached(Point::Committed, committed.index);
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        Ok(self.inner.read_memory().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.inner.append(entries.into_iter().collect(), callback)
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> Result<(), io::Error> {
        let committed = self.inner.read_memory().committed;
        if committed > last_log_id {
            let committed = committed.map_or(0, |id| id.index);
            let last = last_log_id.map_or(0, |id| id.index);
            let what = format!("it has none after {last}, and up to {committed} all were committed and applied here");
            fatal(LOST_BY_OTHERS, &what);
        }
        // Lower the mark through the flusher's queue, after all pending appends, so that no append raises the mark
        // again.
        self.inner.flusher.wait(|done| Flush::Lower { after: last_log_id, done }).await;
        self.inner.truncate_after(last_log_id);
        Ok(())
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), io::Error> {
        self.inner.purge(log_id);
        Ok(())
    }
}
