//! Reads the Raft log: the newest entries from memory, and older entries from disk. A missing or damaged entry is an
//! error, which ends the process.

use std::{
    collections::VecDeque,
    fmt::Debug,
    io,
    ops::{Bound, Range, RangeBounds},
    sync::Arc,
};

use futures::{Stream, stream};
use openraft::{OptionalSend, RaftLogReader};
use rocksdb::{DBRawIterator, ReadOptions};

use crate::{
    disk::{
        codec::decode_entry,
        keys::{CF_LOG, log_index, log_key},
    },
    log::{
        store::{Inner, LogStore, Memory},
        tail::entry_bytes,
    },
    raft::{Entry, TypeConfig, Vote},
    threads,
};

/// The maximum bytes of log entries per read, for replication and for applying. Larger reads would not be faster, and
/// many readers may be active at once. An entry that exceeds the limit is read alone.
pub const CHUNK_BYTES: usize = 2 << 20;

impl LogStore {
    /// The existing entries of `range`, as many as fit into `max_bytes` but at least one.
    async fn read(&self, range: Range<u64>, max_bytes: usize) -> io::Result<Vec<Entry>> {
        {
            let memory = self.inner.read_memory();
            let present = memory.present_in(&range);
            if present.is_empty() {
                return Ok(Vec::new());
            }
            if let Some(entries) = memory.tail.get(present, max_bytes) {
                return Ok(entries);
            }
        }
        let inner = Arc::clone(&self.inner);
        threads::run_blocking(move || inner.read_disk(&range, max_bytes)).await?
    }

    /// Whether all entries after `index` can be read, and fit into `max_bytes`.
    pub async fn ends_within(&self, index: u64, max_bytes: usize) -> bool {
        let last = self.last_index().max(index);
        self.read(index + 1..last + 1, max_bytes).await.is_ok_and(|entries| {
            entries.len() as u64 == last - index && entries.iter().map(entry_bytes).sum::<usize>() <= max_bytes
        })
    }

    /// The first entries of `range`, or `None` if its start is purged.
    async fn read_chunk(&self, range: Range<u64>) -> io::Result<Option<Vec<Entry>>> {
        let entries = self.read(range.clone(), CHUNK_BYTES).await?;
        // Check after the read, since a purge may happen at any moment before the read.
        let is_purged = match entries.first() {
            Some(first) => first.log_id.index != range.start,
            None => {
                !range.is_empty() && self.inner.read_memory().purged.is_some_and(|purged| range.start <= purged.index)
            }
        };
        Ok((!is_purged).then_some(entries))
    }
}

impl Memory {
    /// The part of `range` for which the log has entries.
    fn present_in(&self, range: &Range<u64>) -> Range<u64> {
        range.start.max(self.present.start)..range.end.min(self.present.end)
    }
}

impl Inner {
    fn read_disk(&self, range: &Range<u64>, max_bytes: usize) -> io::Result<Vec<Entry>> {
        let (present, mut rows) = {
            // An iterator sees the database as it was when the iterator was created. Creating it under the lock makes
            // it match `present`, despite later truncations or purges.
            let memory = self.read_memory();
            let present = memory.present_in(range);
            if present.is_empty() {
                return Ok(Vec::new());
            }
            let rows = self.iterate(&present);
            (present, rows)
        };
        rows.seek(log_key(present.start));
        let mut entries = Vec::new();
        let mut bytes = 0;
        for index in present {
            let Some((_, value)) = rows.item().filter(|(key, _)| log_index(key) == Some(index)) else {
                rows.status().map_err(io::Error::other)?;
                return Err(damaged(index, "it is missing"));
            };
            bytes += value.len();
            if bytes > max_bytes && !entries.is_empty() {
                break;
            }
            let entry = decode_entry(value).map_err(|error| damaged(index, &error.to_string()))?;
            if entry.log_id.index != index {
                return Err(damaged(index, "it holds another index"));
            }
            entries.push(entry);
            rows.next();
        }
        Ok(entries)
    }

    fn iterate(&self, range: &Range<u64>) -> DBRawIterator<'_> {
        let mut options = ReadOptions::default();
        options.set_iterate_lower_bound(log_key(range.start));
        options.set_iterate_upper_bound(log_key(range.end));
        // A follower that is catching up reads each entry once, and must not evict other data from the block cache.
        options.fill_cache(false);
        self.db.raw().raw_iterator_cf_opt(self.db.cf(CF_LOG), options)
    }
}

fn damaged(index: u64, what: &str) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("log entry {index} on disk is damaged: {what}; replace this replica by one with a new id"),
    )
}

fn half_open(range: &impl RangeBounds<u64>) -> Range<u64> {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(last) => last.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    start..end
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        self.read(half_open(&range), usize::MAX).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.vote())
    }

    /// Returns no entries for a purged range. openraft then sends none, whereas an error would end the process.
    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, io::Error> {
        Ok(self.read_chunk(start..end).await?.unwrap_or_default())
    }

    /// Streams the entries of `range` in chunks, because a restart may have to apply a long log in one call.
    async fn entries_stream<RB>(&mut self, range: RB) -> impl Stream<Item = Result<Entry, io::Error>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let store = self.clone();
        stream::try_unfold((VecDeque::new(), half_open(&range)), move |(mut chunk, mut rest)| {
            let store = store.clone();
            async move {
                if chunk.is_empty() {
                    let purged = || io::Error::other(format!("entries {rest:?} are needed, but the first is purged"));
                    chunk = VecDeque::from(store.read_chunk(rest.clone()).await?.ok_or_else(purged)?);
                }
                let next: Option<Entry> = chunk.pop_front();
                Ok(next.map(|entry| {
                    rest.start = entry.log_id.index + 1;
                    (entry, (chunk, rest))
                }))
            }
        })
    }
}
