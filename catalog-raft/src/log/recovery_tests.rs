//! Logs after a power failure that has left a gap, or lost a part of what was synced.

use std::{
    fs,
    path::{Path, PathBuf},
};

use catalog_rules::rows::Table;
use openraft::storage::RaftLogStorage;
use rand::{RngExt, SeedableRng, rngs::StdRng};
use rocksdb::WriteBatch;
use tempfile::TempDir;

use super::*;
use crate::{
    disk::{
        codec::{encode_entry, to_bytes},
        keys::{self, CF_STATE, STATE_APPLIED},
    },
    log::{
        LogStore,
        testing::{append, copy, entry, id, ids},
    },
    raft::Entry,
    state::{Applied, encode_applied},
};

fn open(dir: &Path) -> Result<LogStore, OpenError> {
    LogStore::open(Db::open(dir)?, 0)
}

/// Writes an entry as the log store does, without syncing or marking it.
fn put(db: &Db, entry: &Entry) {
    let mut batch = WriteBatch::default();
    batch.put_cf(db.cf(CF_LOG), log_key(entry.log_id.index), encode_entry(entry));
    batch.put_cf(db.cf(CF_META), META_COMMITTED, to_bytes(&StoredLogId::from(entry.log_id)));
    db.write(batch);
}

/// Makes RocksDB start a new WAL file while the last one is still needed.
fn next_wal(db: &Db) {
    db.raw().put_cf(db.cf(Table::Dedup.spec().name), b"key", b"value").unwrap();
    db.raw().flush_cf(db.cf(Table::Dedup.spec().name)).unwrap();
}

/// The WAL files that are not empty, the oldest first.
fn wals(dir: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(dir.join("db")).unwrap().map(|file| file.unwrap().path());
    let is_wal = |path: &PathBuf| path.extension().is_some_and(|extension| extension == "log");
    let mut wals: Vec<_> = files.filter(|path| is_wal(path) && fs::metadata(path).unwrap().len() > 0).collect();
    wals.sort();
    wals
}

fn cut(file: &Path, length: u64) {
    fs::File::options().write(true).open(file).unwrap().set_len(length).unwrap();
}

/// The kernel writes files in any order, so the end of one WAL file may be lost while the next one exists.
#[tokio::test]
async fn a_wal_behind_one_with_a_lost_end_is_ignored() {
    let (dir, lost) = (TempDir::new().unwrap(), TempDir::new().unwrap());
    let mut store = open(dir.path()).unwrap();
    append(&mut store, 1, 0..3).await;
    let db = store.inner.db.clone();
    put(&db, &entry(1, 3, 10));
    let old = wals(dir.path()).pop().unwrap();
    let kept = fs::metadata(&old).unwrap().len();
    put(&db, &entry(1, 4, 10));
    // Only the new WAL file has reached the disk.
    copy(dir.path(), lost.path());
    next_wal(&db);
    put(&db, &entry(1, 5, 10));
    let new = wals(dir.path()).pop().unwrap();
    assert_ne!(old, new);
    fs::copy(&new, lost.path().join("db").join(new.file_name().unwrap())).unwrap();
    cut(&lost.path().join("db").join(old.file_name().unwrap()), kept);

    for _ in 0..2 {
        let mut store = open(lost.path()).unwrap();
        assert_eq!(ids(&mut store, 0..9).await, (0..4).map(|index| id(1, index)).collect::<Vec<_>>());
        assert_eq!(store.read_committed().await.unwrap(), Some(id(1, 3)));
    }
    append(&mut open(lost.path()).unwrap(), 2, 4..6).await;
    assert_eq!(ids(&mut open(lost.path()).unwrap(), 0..9).await.len(), 6);
}

/// The next WAL file or the mark notices every missing part of a synced one.
#[tokio::test]
async fn a_missing_or_shortened_wal_is_refused() {
    let dir = TempDir::new().unwrap();
    let mut store = open(dir.path()).unwrap();
    let db = store.inner.db.clone();
    for first in [0, 3, 6] {
        append(&mut store, 1, first..first + 3).await;
        next_wal(&db);
    }
    append(&mut store, 1, 9..12).await;
    drop((store, db));
    let wals = wals(dir.path());
    assert_eq!(wals.len(), 4);
    for wal in &wals {
        let length = fs::metadata(wal).unwrap().len();
        for left in [None, Some(0), Some(length / 2), Some(length - 1)] {
            let damaged = TempDir::new().unwrap();
            copy(dir.path(), damaged.path());
            let wal = damaged.path().join("db").join(wal.file_name().unwrap());
            match left {
                Some(left) => cut(&wal, left),
                None => fs::remove_file(&wal).unwrap(),
            }
            for _ in 0..2 {
                let found = open(damaged.path());
                assert!(matches!(found, Err(OpenError::Damaged { .. })), "{left:?} of {}: {found:?}", wal.display());
            }
        }
    }
    assert_eq!(ids(&mut open(dir.path()).unwrap(), 0..20).await.len(), 12);
}

/// A log with the loss of the first test, written by a release whose WAL files are not chained.
async fn log_with_a_gap(dir: &Path) -> Db {
    let mut store = open(dir).unwrap();
    append(&mut store, 1, 0..3).await;
    let db = store.inner.db.clone();
    [3, 4, 6, 7].into_iter().for_each(|index| put(&db, &entry(1, index, 10)));
    db
}

#[tokio::test]
async fn a_log_ends_at_its_first_gap() {
    let dir = TempDir::new().unwrap();
    drop(log_with_a_gap(dir.path()).await);
    for _ in 0..2 {
        let mut store = open(dir.path()).unwrap();
        assert_eq!(ids(&mut store, 0..9).await, (0..5).map(|index| id(1, index)).collect::<Vec<_>>());
        assert_eq!(store.get_log_state().await.unwrap().last_log_id, Some(id(1, 4)));
        assert_eq!(store.read_committed().await.unwrap(), None, "it was behind the gap");
    }
    append(&mut open(dir.path()).unwrap(), 2, 5..6).await;
    assert_eq!(ids(&mut open(dir.path()).unwrap(), 0..9).await.len(), 6, "nothing comes back from behind the gap");
}

#[tokio::test]
async fn a_state_beyond_a_gap_is_refused() {
    for (applied, is_refused) in [(4, false), (6, true)] {
        let dir = TempDir::new().unwrap();
        let db = log_with_a_gap(dir.path()).await;
        let applied = Applied { last_log_id: Some(id(1, applied).into()), ..Applied::default() };
        db.raw().put_cf(db.cf(CF_STATE), STATE_APPLIED, encode_applied(&applied)).unwrap();
        drop(db);
        for _ in 0..2 {
            match open(dir.path()) {
                Err(OpenError::Damaged { what, .. }) if is_refused => assert!(what.contains("up to 4"), "{what}"),
                found => assert!(found.is_ok() && !is_refused, "{found:?}"),
            }
        }
    }
}

/// Flushes create and remove WAL files all the time, and each names the one before. None may be reported missing by
/// mistake.
#[tokio::test]
async fn a_kill_between_flushes_loses_nothing() {
    const CHILD: &str = "CATALOG_TEST_KILLED";
    const LIFE_MS: std::ops::Range<u64> = 50..400;
    let mut random = StdRng::seed_from_u64(1);
    if let Some(dir) = std::env::var_os(CHILD) {
        let mut store = open(Path::new(&dir)).unwrap();
        let db = store.inner.db.clone();
        let next = store.get_log_state().await.unwrap().last_log_id.map_or(0, |last| last.index + 1);
        for index in next.. {
            append(&mut store, 1, index..index + 1).await;
            println!("{index}");
            let name = keys::all().nth(random.random_range(0..keys::all().count())).unwrap();
            match random.random_range(0..10) {
                0 => db.raw().flush_cf(db.cf(name)).unwrap(),
                1..5 if name != CF_LOG => db.raw().put_cf(db.cf(name), b"key", b"value").unwrap(),
                _ => {}
            }
        }
    }
    let dir = TempDir::new().unwrap();
    let name = std::thread::current().name().unwrap().to_owned();
    for round in 0..8 {
        let mut child = std::process::Command::new(std::env::current_exe().unwrap())
            .args([&name, "--exact", "--nocapture"])
            .env(CHILD, dir.path())
            .stdout(std::process::Stdio::piped())
            .spawn()
            .unwrap();
        std::thread::sleep(std::time::Duration::from_millis(random.random_range(LIFE_MS)));
        child.kill().unwrap();
        let said = String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap();
        let last = said.lines().filter_map(|line| line.parse::<usize>().ok()).next_back();
        let there = ids(&mut open(dir.path()).unwrap(), 0..u64::MAX).await.len();
        assert!(last.is_none_or(|last| there > last), "round {round}: {last:?} was acknowledged, {there} are there");
    }
}
