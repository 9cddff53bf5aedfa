//! Recovers the bounds of the log and the vote at startup, and checks them against the mark (`mark.rs`). If a power
//! failure left a gap in the log, removes the entries after the gap.

use std::ops::Range;

use rocksdb::WriteBatch;
use serde::de::DeserializeOwned;

use super::mark::{MarkFile, Recovered};
use crate::{
    disk::{
        OpenError,
        codec::{StoredLogId, StoredVote, decode_entry},
        db::Db,
        keys::{CF_LOG, CF_META, META_COMMITTED, META_PURGED, META_VOTE, log_index, log_key},
    },
    raft::{LogId, Vote},
    state::read_applied,
};

#[derive(Debug)]
pub struct Found {
    pub vote: Option<Vote>,
    /// The last entry known to be committed.
    pub committed: Option<LogId>,
    pub purged: Option<LogId>,
    /// The last log entry, or the last purged entry if the log is empty.
    pub last: Option<LogId>,
    /// The range of indexes that the log contains.
    pub present: Range<u64>,
    /// The file that records the last synced entry and vote. Both have been verified to be in the database.
    pub mark: MarkFile,
}

/// Reads the log's bounds and the vote from `db`, and verifies that nothing synced is missing.
///
/// # Errors
/// The disk is damaged, or has lost data that it had synced.
pub fn recover(db: &Db) -> Result<Found, OpenError> {
    let vote: Option<StoredVote> = read_meta(db, META_VOTE)?;
    let purged: Option<StoredLogId> = read_meta(db, META_PURGED)?;
    let (mut last, mut present) = find_log(db, purged)?;

    let mark = MarkFile::open(db.dir(), vote.is_none() && last.is_none())?;
    let at_mark = match mark.mark().log {
        Some(synced) if present.contains(&synced.index) => read_log_id(db, synced.index)?,
        _ => None,
    };
    mark.mark()
        .verify(&Recovered { last, purged, at_mark, vote })
        .map_err(|what| OpenError::damaged(db.dir(), what))?;
    if let Some(gap) = find_gap(db, &present, mark.mark().log)? {
        remove_behind_gap(db, gap..present.end)?;
        present.end = gap;
        last = read_log_id(db, gap - 1)?;
    }
    let committed: Option<StoredLogId> = read_meta(db, META_COMMITTED)?;
    Ok(Found {
        vote: vote.map(Into::into),
        committed: committed.map(Into::into),
        purged: purged.map(Into::into),
        last: last.map(Into::into),
        present,
        mark,
    })
}

/// Returns the last log id, and the range of indexes that the log contains.
fn find_log(db: &Db, purged: Option<StoredLogId>) -> Result<(Option<StoredLogId>, Range<u64>), OpenError> {
    let start = purged.map_or(0, |purged| purged.index + 1);
    let mut entries = db.raw().raw_iterator_cf(db.cf(CF_LOG));
    let damaged = |what: String| OpenError::damaged(db.dir(), what);
    // Do not seek to the first key: RocksDB would have to skip over all purged entries.
    entries.seek(log_key(start));
    entries.status().map_err(|error| damaged(error.to_string()))?;
    let Some(key) = entries.key() else {
        return Ok((purged, start..start));
    };
    let first = log_index(key).ok_or_else(|| damaged("a key of the log is not an index".to_owned()))?;
    if purged.is_some() && first != start {
        return Err(damaged(format!("the log starts at {first}, but was purged up to {}", start - 1)));
    }
    entries.seek_for_prev(log_key(u64::MAX));
    entries.status().map_err(|error| damaged(error.to_string()))?;
    let last =
        entries.key().and_then(log_index).ok_or_else(|| damaged("a key of the log is not an index".to_owned()))?;
    let last = read_log_id(db, last)?.ok_or_else(|| damaged(format!("log entry {last} cannot be read")))?;
    Ok((Some(last), first..last.index + 1))
}

/// Returns the first index after the `synced` entry that is missing from the log.
///
/// RocksDB itself detects a truncated WAL file that is followed by another (`options.rs`), but not in files that
/// earlier releases wrote without chaining them.
fn find_gap(db: &Db, present: &Range<u64>, synced: Option<StoredLogId>) -> Result<Option<u64>, OpenError> {
    let start = synced.map_or(present.start, |synced| synced.index.max(present.start));
    let mut entries = db.raw().raw_iterator_cf(db.cf(CF_LOG));
    entries.seek(log_key(start));
    for index in start..present.end {
        if entries.key().and_then(log_index) != Some(index) {
            entries.status().map_err(|error| OpenError::damaged(db.dir(), error))?;
            return Ok(Some(index));
        }
        entries.next();
    }
    Ok(None)
}

/// Durably removes the entries `behind`, which follow a gap in the log. They were never synced, so this replica has not
/// acknowledged them. The commit hint is deleted too, as it may refer to them.
fn remove_behind_gap(db: &Db, behind: Range<u64>) -> Result<(), OpenError> {
    let applied = read_applied(db).map_err(|error| OpenError::damaged(db.dir(), error))?.revision();
    let last = behind.start - 1;
    if applied > last {
        let what = format!("a power failure has left the log up to {last}, but the state of entry {applied}");
        return Err(OpenError::damaged(db.dir(), what));
    }
    let mut batch = WriteBatch::default();
    batch.delete_range_cf(db.cf(CF_LOG), log_key(behind.start), log_key(behind.end));
    batch.delete_cf(db.cf(CF_META), META_COMMITTED);
    db.write(batch);
    db.sync();
    tracing::warn!(
        "power failed before entry {} was written: removed {behind:?}, nothing depends on them",
        behind.start
    );
    Ok(())
}

/// The log id of the entry at `index`.
fn read_log_id(db: &Db, index: u64) -> Result<Option<StoredLogId>, OpenError> {
    let damaged = |what: String| OpenError::damaged(db.dir(), format!("log entry {index}: {what}"));
    let bytes = db.raw().get_pinned_cf(db.cf(CF_LOG), log_key(index)).map_err(|error| damaged(error.to_string()))?;
    let Some(bytes) = bytes else { return Ok(None) };
    let entry = decode_entry(&bytes).map_err(|error| damaged(error.to_string()))?;
    if entry.log_id.index != index {
        return Err(damaged(format!("holds entry {}", entry.log_id.index)));
    }
    Ok(Some(entry.log_id.into()))
}

fn read_meta<T: DeserializeOwned>(db: &Db, key: &[u8]) -> Result<Option<T>, OpenError> {
    let name = String::from_utf8_lossy(key);
    crate::disk::start::read(db, key)
        .map_err(|why| OpenError::damaged(db.dir(), format!("its record of {name}: {why}")))
}

#[cfg(test)]
#[path = "recovery_tests.rs"]
mod tests;
