//! Removes obsolete WAL files, whose rows have all been flushed to tables.
//!
//! Several files become obsolete together, on all replicas at the same moment, and RocksDB would delete them at once.
//! On file systems that discard freed blocks, that delayed other writes by up to 74 ms. So RocksDB moves the files to a
//! subfolder, and this module frees them in small pieces.

use std::{
    fs, io,
    path::Path,
    sync::{Arc, Weak},
    thread,
    time::Duration,
};

use super::removal;
use crate::threads;

/// The subfolder of the database to which RocksDB moves obsolete WAL files. RocksDB chooses the name.
const FOLDER: &str = "archive";
/// The interval between checks for obsolete WAL files.
const CHECK: Duration = Duration::from_secs(1);

/// Starts a thread that removes the obsolete WAL files of the database in `folder`, until `database` is dropped.
pub(super) fn keep_empty<T: Send + Sync + 'static>(database: &Arc<T>, folder: &Path) -> io::Result<()> {
    let database = Arc::downgrade(database);
    let old_wal = folder.join(FOLDER);
    // With a strong reference, the background thread could become the last owner and close the database.
    let exists = move || Weak::strong_count(&database) > 0;
    let keep_empty = move || {
        while exists() {
            if let Err(error) = empty(&old_wal) {
                tracing::warn!("cannot remove the old WAL files in {}: {error}: will be retried", old_wal.display());
            }
            thread::sleep(CHECK);
        }
    };
    threads::spawn("old-wal", keep_empty)
}

/// Removes the old WAL files of the database in `folder` durably, without waiting for the next check.
pub(super) fn empty_now(folder: &Path) -> io::Result<()> {
    let old_wal = folder.join(FOLDER);
    empty(&old_wal)?;
    super::sync_dir(&old_wal)
}

fn empty(old_wal: &Path) -> io::Result<()> {
    for entry in fs::read_dir(old_wal)? {
        removal::remove(&entry?.path())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use rocksdb::WriteBatch;

    use super::*;
    use crate::disk::{
        db::Db,
        keys::{self, CF_META},
    };

    const TIMEOUT: Duration = Duration::from_secs(60);

    #[test]
    fn finished_wal_files_are_moved_and_removed() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        let old_wal = dir.path().join("db").join(super::FOLDER);
        let count = || fs::read_dir(&old_wal).unwrap().count();
        let began = Instant::now();
        let check_time = || assert!(began.elapsed() < TIMEOUT, "{} old WAL files are left", count());
        // A file may be removed before it is seen.
        while count() == 0 {
            check_time();
            let mut batch = WriteBatch::default();
            batch.put_cf(db.cf(CF_META), b"test", b"");
            db.write(batch);
            for name in keys::all() {
                db.raw().flush_cf(db.cf(name)).unwrap();
            }
        }
        while count() > 0 {
            check_time();
            thread::yield_now();
        }
    }
}
