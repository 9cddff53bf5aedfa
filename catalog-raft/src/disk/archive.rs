//! Removes WAL files whose rows are all in tables.
//!
//! RocksDB finishes several at a time, on all replicas at the same moment, and would free them at once. Where the file system tells the
//! disk what is free, other writes then took up to 74 ms. So RocksDB moves them to its archive, and this removes them in pieces.

use std::{
    fs, io,
    path::Path,
    sync::{Arc, Weak},
    thread,
    time::Duration,
};

use super::removal;
use crate::threads;

/// RocksDB's archive, in the folder of its database.
const FOLDER: &str = "archive";
/// How often the archive is checked.
const CHECK: Duration = Duration::from_secs(1);

/// Keeps the archive of the database in `folder` empty while `database` exists.
pub(super) fn keep_empty<T: Send + Sync + 'static>(database: &Arc<T>, folder: &Path) -> io::Result<()> {
    let (database, archive) = (Arc::downgrade(database), folder.join(FOLDER));
    // A strong reference would make this thread close the database in the end.
    let exists = move || Weak::strong_count(&database) > 0;
    let keep_empty = move || {
        while exists() {
            if let Err(error) = empty(&archive) {
                tracing::warn!("{}: {error}: will be retried", archive.display());
            }
            thread::sleep(CHECK);
        }
    };
    threads::spawn("archive", keep_empty)
}

/// Empties the archive of the database in `folder` durably, without waiting for the next check.
pub(super) fn empty_now(folder: &Path) -> io::Result<()> {
    let archive = folder.join(FOLDER);
    empty(&archive)?;
    super::sync_dir(&archive)
}

fn empty(archive: &Path) -> io::Result<()> {
    for entry in fs::read_dir(archive)? {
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
    fn finished_wal_files_are_archived_and_removed() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        let archive = dir.path().join("db").join(super::FOLDER);
        let archived = || fs::read_dir(&archive).unwrap().count();
        let began = Instant::now();
        let check_time = || assert!(began.elapsed() < TIMEOUT, "{} files are in the archive", archived());
        // A file may be removed before it is seen.
        while archived() == 0 {
            check_time();
            let mut batch = WriteBatch::default();
            batch.put_cf(db.cf(CF_META), b"test", b"");
            db.write(batch);
            for name in keys::all() {
                db.raw().flush_cf(db.cf(name)).unwrap();
            }
        }
        while archived() > 0 {
            check_time();
            thread::yield_now();
        }
    }
}
