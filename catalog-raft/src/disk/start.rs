//! Counts the starts of a replica's folder, and stores what the integrity checks must remember.
//!
//! Callers hold locks that each report of another replica needs. So the free space is measured first: behind a write that waited for
//! space, blocked threads would pile up.

use std::io;

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use server_kit::examination::BuildInUse;

use super::{
    codec::{from_bytes, to_bytes},
    db::Db,
    keys::{CF_META, META_ARCHIVED, META_BUILD, META_FAULT, META_KNOWN_REPLICAS, META_NOTES, META_PROGRAM, META_START},
};

/// One start of a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Start {
    /// How often the folder has been opened.
    pub count: u64,
    /// Random, because two copies of a folder may have been opened equally often.
    pub number: u64,
}

/// Counts a new start, durably, because other replicas are told of it. On a full disk, where a write would wait, it counts as part of
/// the last one.
pub fn begin(db: &Db) -> io::Result<Start> {
    let before: Start = read(db, META_START)?.unwrap_or_default();
    if db.space().is_low_now() {
        return Ok(before);
    }
    let start = Start { count: before.count + 1, number: rand::random() };
    write(db, META_START, &start);
    db.sync();
    Ok(start)
}

/// Since when programs that know the level `newest` use this disk, in milliseconds since the Unix epoch. A disk that is still empty
/// has had no other program, so that is 0.
pub fn program_since(db: &Db, newest: u8, now_ms: u64, is_empty: bool) -> io::Result<u64> {
    match read::<(u8, u64)>(db, META_PROGRAM)? {
        Some((known, since_ms)) if known == newest => Ok(since_ms),
        _ => {
            let since_ms = if is_empty { 0 } else { now_ms };
            if !db.space().is_low_now() {
                write(db, META_PROGRAM, &(newest, since_ms));
            }
            Ok(since_ms)
        }
    }
}

/// Whether no program of an earlier level has used this disk.
pub fn is_first_program(db: &Db) -> io::Result<bool> {
    Ok(matches!(read::<(u8, u64)>(db, META_PROGRAM)?, Some((_, 0))))
}

/// Records that `starting` uses this disk, unless the same build did at the last start. [`begin`] must follow: it counts
/// this start, and syncs the record before any entry is applied.
pub fn record_build(db: &Db, starting: BuildInUse) -> io::Result<()> {
    let unchanged = read_build(db)?.filter(|in_use| in_use.build == starting.build);
    let BuildInUse { build, since_index, since_ms } = unchanged.unwrap_or(starting);
    if !db.space().is_low_now() {
        write(db, META_BUILD, &(build, since_index, since_ms, count_of_starts(db)? + 1));
    }
    Ok(())
}

/// The build of the last start. `None` if that was a release which counts its starts but keeps no such record.
pub fn read_build(db: &Db) -> io::Result<Option<BuildInUse>> {
    let Some((build, since_index, since_ms, start)) = read::<(String, u64, u64, u64)>(db, META_BUILD)? else {
        return Ok(None);
    };
    // The record is ahead of the count if a start has ended before it was counted.
    Ok((start >= count_of_starts(db)?).then_some(BuildInUse { build, since_index, since_ms }))
}

fn count_of_starts(db: &Db) -> io::Result<u64> {
    Ok(read::<Start>(db, META_START)?.unwrap_or_default().count)
}

/// What the group remembers of its operators.
pub fn read_notes<T: DeserializeOwned + Default>(db: &Db) -> io::Result<T> {
    Ok(read(db, META_NOTES)?.unwrap_or_default())
}

/// Stores that. On a full disk it is only in memory, here and on the other replicas.
pub fn write_notes<T: Serialize>(db: &Db, notes: &T) {
    if !db.space().is_low_now() {
        write(db, META_NOTES, notes);
    }
}

/// What this replica remembers of the others.
pub fn read_known_replicas<T: DeserializeOwned + Default>(db: &Db) -> io::Result<T> {
    Ok(read(db, META_KNOWN_REPLICAS)?.unwrap_or_default())
}

/// Stores that. It is not synced, and skipped on a full disk: what is lost leaves older knowledge, but nothing wrong.
pub fn write_known_replicas<T: Serialize>(db: &Db, known: &T) {
    if !db.space().is_low_now() {
        write(db, META_KNOWN_REPLICAS, known);
    }
}

/// The URL of the archive and a revision that it had, if this store has been archived.
pub fn read_archived(db: &Db) -> io::Result<Option<(String, u64)>> {
    read(db, META_ARCHIVED)
}

/// Stores that, as [`write_known_replicas`] does.
pub fn write_archived(db: &Db, archived: &(String, u64)) {
    if !db.space().is_low_now() {
        write(db, META_ARCHIVED, archived);
    }
}

/// Why this replica has stopped serving, if it has in this or an earlier process.
pub fn read_fault(db: &Db) -> io::Result<Option<String>> {
    read(db, META_FAULT)
}

/// Stores the reason for all later starts.
pub fn write_fault(db: &Db, why: &String) {
    write(db, META_FAULT, why);
}

fn read<T: DeserializeOwned>(db: &Db, key: &[u8]) -> io::Result<Option<T>> {
    let bytes = db.raw().get_pinned_cf(db.cf(CF_META), key).map_err(io::Error::other)?;
    bytes.map(|bytes| from_bytes(&bytes)).transpose()
}

fn write<T: Serialize>(db: &Db, key: &[u8], value: &T) {
    let mut batch = rocksdb::WriteBatch::default();
    batch.put_cf(db.cf(CF_META), key, to_bytes(value));
    db.write(batch);
}
