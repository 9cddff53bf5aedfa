//! Counts how often a replica has started with its data folder, and stores the records that the integrity checks need.
//!
//! Callers hold locks that are needed to process each report from another replica. So most writes here are skipped on a
//! full disk: behind a write that waited for space, blocked threads would pile up.

use std::io;

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use server_kit::examination::BuildInUse;

use super::{
    codec::{from_bytes, to_bytes},
    db::Db,
    keys::{CF_META, META_ARCHIVED, META_BUILD, META_FAULT, META_PROGRAM, META_START},
};

/// Identifies one start of a replica with its data folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Start {
    /// How often a replica has started with this data folder.
    pub count: u64,
    /// A random number for this start, because two copies of a data folder may have the same start count.
    pub number: u64,
}

/// Records and returns a new start. The record is synced, because it is reported to other replicas. On a full disk,
/// where the write would block, returns the previous start instead.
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

/// Returns, and records, since when this disk has been used by programs whose newest feature level is `newest`, in
/// milliseconds since the Unix epoch. Returns 0 for an empty disk, which no other program has used.
pub fn program_since(db: &Db, newest: u8, now_ms: u64, is_empty: bool) -> io::Result<u64> {
    match read::<(u8, u64)>(db, META_PROGRAM)? {
        Some((known, since_ms)) if known == newest => Ok(since_ms),
        _ => {
            let since_ms = if is_empty { 0 } else { now_ms };
            write_if_room(db, META_PROGRAM, &(newest, since_ms));
            Ok(since_ms)
        }
    }
}

/// Whether this disk has never been used by a program with an older feature level.
pub fn is_first_program(db: &Db) -> io::Result<bool> {
    Ok(matches!(read::<(u8, u64)>(db, META_PROGRAM)?, Some((_, 0))))
}

/// Records that the build `starting` uses this disk. If the last start had the same build, its "since" values are kept.
/// Call [`begin`] next: it counts this start, and syncs the record before any entry is applied.
pub fn record_build(db: &Db, starting: BuildInUse) -> io::Result<()> {
    let recorded = read_build(db)?;
    // The record of another build must go even if space is low, because a rescue relies on it to drop an entry.
    let is_outdated = recorded.as_ref().is_some_and(|in_use| in_use.build != starting.build);
    let unchanged = if is_outdated { None } else { recorded };
    let BuildInUse { build, since_index, since_ms } = unchanged.unwrap_or(starting);
    if is_outdated || !db.space().is_low_now() {
        write(db, META_BUILD, &(build, since_index, since_ms, count_of_starts(db)? + 1));
    }
    Ok(())
}

/// The build that last started with this disk. `None` if that was a release which counts starts but does not record its
/// build.
pub fn read_build(db: &Db) -> io::Result<Option<BuildInUse>> {
    let Some((build, since_index, since_ms, start)) = read::<(String, u64, u64, u64)>(db, META_BUILD)? else {
        return Ok(None);
    };
    // The build record is ahead of the start count if a start crashed before it was counted.
    Ok((start >= count_of_starts(db)?).then_some(BuildInUse { build, since_index, since_ms }))
}

fn count_of_starts(db: &Db) -> io::Result<u64> {
    Ok(read::<Start>(db, META_START)?.unwrap_or_default().count)
}

/// Reads the archive's URL and a revision that the archive has reached. `None` if this store has never been archived.
pub fn read_archived(db: &Db) -> io::Result<Option<(String, u64)>> {
    read(db, META_ARCHIVED)
}

/// Stores the archive's URL and a revision that the archive has reached. Not synced, and skipped on a full disk.
pub fn write_archived(db: &Db, archived: &(String, u64)) {
    write_if_room(db, META_ARCHIVED, archived);
}

/// Reads why this replica has permanently stopped serving, in this or an earlier process. `None` if it has not.
pub fn read_fault(db: &Db) -> io::Result<Option<String>> {
    read(db, META_FAULT)
}

/// Stores why this replica has stopped serving, so that it stays stopped after a restart.
pub fn write_fault(db: &Db, why: &String) {
    write(db, META_FAULT, why);
}

/// Reads the record with this key from the `meta` column family. Returns `None` if the record was never written.
pub fn read<T: DeserializeOwned>(db: &Db, key: &[u8]) -> io::Result<Option<T>> {
    let bytes = db.raw().get_pinned_cf(db.cf(CF_META), key).map_err(io::Error::other)?;
    bytes.map(|bytes| from_bytes(&bytes)).transpose()
}

/// Writes a record to the `meta` column family without a sync. Does nothing if the disk is full.
pub fn write_if_room<T: Serialize>(db: &Db, key: &[u8], value: &T) {
    if !db.space().is_low_now() {
        write(db, key, value);
    }
}

/// Writes a record to the `meta` column family without a sync. Waits for space if the disk is full.
pub(super) fn write<T: Serialize>(db: &Db, key: &[u8], value: &T) {
    let mut batch = rocksdb::WriteBatch::default();
    batch.put_cf(db.cf(CF_META), key, to_bytes(value));
    db.write(batch);
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A rescue would otherwise conclude that only the earlier build has run, and drop an entry that the later build
    /// has acknowledged.
    #[test]
    fn another_build_is_recorded_on_an_almost_full_disk_too() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        let start = |build: &str, since_index| {
            record_build(&db, BuildInUse { build: build.to_owned(), since_index, since_ms: 0 }).unwrap();
            begin(&db).unwrap();
            read_build(&db).unwrap().map(|in_use| (in_use.build, in_use.since_index))
        };
        assert_eq!(start("faulty", 1), Some(("faulty".to_owned(), 1)));
        db.space().pretend_low();
        assert_eq!(start("faulty", 2), Some(("faulty".to_owned(), 1)));
        assert_eq!(start("fixed", 3), Some(("fixed".to_owned(), 3)));
        assert_eq!(start("faulty", 4), Some(("faulty".to_owned(), 4)));
    }
}
