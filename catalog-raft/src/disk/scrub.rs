//! Rewrites the database's files after an erasure, so that no file contains deleted or overwritten values.
//!
//! The manifest and RocksDB's diagnostic log need no rewrite: they contain only keys, and no key contains a customer's
//! name.

use std::{
    collections::BTreeSet,
    io,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

use catalog_model::Revision;
use catalog_rules::rows::Table;
use rocksdb::{BottommostLevelCompaction, CompactOptions, LiveFile};

use super::{
    Db, files_with_extension,
    keys::{self, META_SCRUBBED},
    lock::DATABASE_FOLDER,
    old_wal, start, sync_dir,
};

/// Large tables that an erasure never changes. All other tables are rewritten, so a new table is covered by default.
const SKIPPED: &[Table] = &[
    Table::Items,
    Table::Profiles,
    Table::Orders,
    Table::OrderIds,
    Table::IdempotencyKeyIds,
    Table::CustomerUnits,
    Table::Journal,
    Table::Postings,
    Table::Sales,
    Table::Shelves,
    Table::Unshipped,
];
/// How long a scrub waits for readers to release old data before it fails.
const READER_TIMEOUT: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_millis(50);

/// The revision of the last erasure whose data has been physically removed from this disk, or 0.
pub fn scrubbed(db: &Db) -> Revision {
    // Treat an unreadable record as 0, which only causes another scrub.
    start::read(db, META_SCRUBBED).ok().flatten().unwrap_or(0)
}

/// Records that erasures up to `revision` are scrubbed. Not synced: if the record is lost, the scrub is repeated.
pub fn set_scrubbed(db: &Db, revision: Revision) {
    start::write(db, META_SCRUBBED, &revision);
}

/// Blocks until no WAL or table file has a value that was deleted or overwritten before the call. Writes continue
/// meanwhile.
///
/// # Errors
/// Fails if the disk is full or faulty, or if a reader keeps an old file open. The call can be retried.
pub fn rewrite(db: &Db) -> io::Result<()> {
    let folder = db.dir().join(DATABASE_FOLDER);
    wait_for_readers(db)?;
    let mut old = files_with_extension(&folder, "log")?;
    // Write something first, because RocksDB starts a new WAL file only if there is something to flush.
    set_scrubbed(db, scrubbed(db));
    for family in keys::all() {
        db.flush(family, true)?;
    }
    for family in keys::all().filter(|family| SKIPPED.iter().all(|table| table.spec().name != *family)) {
        compact(db, family)?;
    }
    old.extend(files_with_extension(&folder, "sst")?);
    wait_for_deletion(db, &folder, old)?;
    old_wal::empty_now(&folder)?;
    sync_dir(&folder)
}

fn compact(db: &Db, family: &str) -> io::Result<()> {
    let mut before = live_files(db)?;
    before.retain(|file| file.column_family_name == family);
    // A compaction begins with a flush, which must not run on an almost full disk.
    if db.space().is_low_now() || !db.space().has_room_for(before.iter().map(|file| file.size as u64).sum()) {
        return Err(io::Error::other(format!("no room for a copy of the table {family}: {}", db.space())));
    }
    let mut options = CompactOptions::default();
    options.set_exclusive_manual_compaction(false);
    // Without `Force`, a file may move to the last level without being rewritten. `ForceOptimized` would avoid writing
    // a file twice, but it stops at the first new file between old ones.
    options.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
    db.raw().compact_range_cf_opt(db.cf(family), None::<&[u8]>, None::<&[u8]>, &options);
    // RocksDB's C interface does not return a compaction's status, so check that the old files are gone.
    if live_files(db)?.iter().any(|file| before.iter().any(|old| old.name == file.name)) {
        return Err(io::Error::other(format!("the table {family} was not compacted: see {DATABASE_FOLDER}/LOG")));
    }
    Ok(())
}

/// Waits until each of `files` is either still part of the database or deleted. RocksDB deletes a replaced file when
/// the last iterator over it is closed.
fn wait_for_deletion(db: &Db, folder: &Path, mut files: BTreeSet<PathBuf>) -> io::Result<()> {
    wait_while(|| {
        for live in live_files(db)? {
            files.remove(&folder.join(live.name.trim_start_matches('/')));
        }
        files.retain(|path| path.try_exists().unwrap_or(true));
        Ok(files.first().map(|path| path.display().to_string()))
    })
}

/// Waits until all existing RocksDB snapshots are released, because a compaction keeps every value that a snapshot can
/// see.
fn wait_for_readers(db: &Db) -> io::Result<()> {
    let now = db.raw().latest_sequence_number();
    wait_while(|| {
        let oldest = db.raw().property_int_value("rocksdb.oldest-snapshot-sequence").map_err(io::Error::other)?;
        Ok(oldest.filter(|oldest| (1..now).contains(oldest)).map(|_| "an older view of the database".to_owned()))
    })
}

/// Polls `in_use` until it returns `None`. After [`READER_TIMEOUT`], fails with the name that `in_use` returned.
fn wait_while(mut in_use: impl FnMut() -> io::Result<Option<String>>) -> io::Result<()> {
    let deadline = Instant::now() + READER_TIMEOUT;
    loop {
        let Some(what) = in_use()? else { return Ok(()) };
        if Instant::now() >= deadline {
            return Err(io::Error::other(format!("{what} is still in use")));
        }
        thread::sleep(POLL);
    }
}

fn live_files(db: &Db) -> io::Result<Vec<LiveFile>> {
    db.raw().live_files().map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const NAME: &str = "Zq7xKw9vJb3Y";

    fn is_in_tables(db: &Db) -> bool {
        let tables = files_with_extension(&db.dir().join(DATABASE_FOLDER), "sst").unwrap();
        tables.iter().any(|path| String::from_utf8_lossy(&fs::read(path).unwrap()).contains(NAME))
    }

    #[test]
    fn a_rewrite_outlasts_readers_that_see_the_old_value() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        let extras = db.cf(Table::OrderExtras.spec().name);
        for by_snapshot in [true, false] {
            db.raw().put_cf(extras, b"order", NAME).unwrap();
            rewrite(&db).unwrap();
            let reader =
                (by_snapshot.then(|| db.raw().snapshot()), (!by_snapshot).then(|| db.raw().raw_iterator_cf(extras)));
            db.raw().put_cf(extras, b"order", b"erased").unwrap();
            assert!(is_in_tables(&db));
            thread::scope(|scope| {
                scope.spawn(|| {
                    rewrite(&db).unwrap();
                    assert!(!is_in_tables(&db));
                });
                // Time for a rewrite that does not wait to finish too early.
                thread::sleep(Duration::from_millis(500));
                drop(reader);
            });
        }
    }

    #[test]
    fn a_rewrite_covers_the_files_on_both_sides_of_a_changed_one() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        let extras = db.cf(Table::OrderExtras.spec().name);
        for (key, value) in [("a", "other"), ("m", NAME), ("z", "other")] {
            db.raw().put_cf(extras, key, value).unwrap();
            db.raw().compact_range_cf(extras, Some(key), Some(key));
        }
        assert_eq!(live_files(&db).unwrap().iter().filter(|file| file.level > 0).count(), 3);
        db.raw().put_cf(extras, "m", "erased").unwrap();
        rewrite(&db).unwrap();
        assert!(!is_in_tables(&db));
    }

    /// A flush that finds no space for its new WAL file stops RocksDB for good.
    #[test]
    fn nothing_is_flushed_on_a_disk_that_has_filled_up() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        db.space().pretend_low();
        assert_eq!(rewrite(&db).unwrap_err().kind(), io::ErrorKind::StorageFull);
        assert_eq!(db.table_bytes(), 0);
    }
}
