//! Builds snapshots. The view is frozen at once, and written to a file while the replica goes on.
//!
//! The file holds the whole ledger. A thread of low priority writes it, and syncs it in pieces: each sync of the log would wait for
//! all that is not yet written.

use std::{
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard},
};

use catalog_rules::rows::Table;
use openraft::RaftSnapshotBuilder;
use rocksdb::ReadOptions;
use tokio::sync::oneshot;

use super::snapshot::{self, Header, SnapshotFile, SnapshotWriter};
use crate::{
    disk::{Db, fatal},
    raft::TypeConfig,
    state::{Snapshot, State, column_family, fatal_read, read_applied},
    threads,
};

/// Bytes of tables that RocksDB reads ahead: tables are read from end to end.
const READ_AHEAD: usize = 1 << 20;

/// A complete snapshot file and its header.
pub(super) type SavedSnapshot = (Header, SnapshotFile);

/// The newest snapshot of a replica, if there is one.
#[derive(Debug, Clone)]
pub(super) struct CurrentSnapshot(Arc<Mutex<Option<SavedSnapshot>>>);

impl CurrentSnapshot {
    pub fn new(newest: Option<SavedSnapshot>) -> Self {
        Self(Arc::new(Mutex::new(newest)))
    }

    pub fn get(&self) -> Option<SavedSnapshot> {
        self.lock().clone()
    }

    pub fn replace(&self, saved: SavedSnapshot) {
        *self.lock() = Some(saved);
    }

    /// Keeps the newer one of the two and returns its file.
    fn advance(&self, (header, file): SavedSnapshot) -> SnapshotFile {
        let mut current = self.lock();
        // One installed in the meantime may be newer, and the log is purged up to there.
        match &*current {
            Some((newer, its_file)) if newer.last_log_id > header.last_log_id => its_file.clone(),
            _ => {
                *current = Some((header, file.clone()));
                file
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<SavedSnapshot>> {
        self.0.lock().expect("no holder of this lock can panic")
    }
}

/// Returns one snapshot, of the moment at which this was created.
#[derive(Debug)]
pub struct SnapshotBuilder {
    source: Option<Source>,
    state: Arc<State>,
    folder: PathBuf,
    current: CurrentSnapshot,
}

/// Where the file comes from.
#[derive(Debug)]
pub(super) enum Source {
    Saved(Box<SavedSnapshot>),
    Writing(oneshot::Receiver<io::Result<SavedSnapshot>>),
}

impl SnapshotBuilder {
    pub(super) fn new(source: Source, state: Arc<State>, folder: PathBuf, current: CurrentSnapshot) -> Self {
        Self { source: Some(source), state, folder, current }
    }
}

/// Starts to write a snapshot, and returns once its view is frozen. Nothing may be applied before that. The file is written by a
/// thread of its own, because the iterators borrow the database.
pub(super) async fn start(db: &Db, folder: &Path) -> oneshot::Receiver<io::Result<SavedSnapshot>> {
    let (db, target) = (db.clone(), folder.to_owned());
    let write = move |frozen: &dyn Fn()| write_snapshot(&db, &target, frozen);
    threads::spawn_until_ready("snapshot", write)
        .await
        .unwrap_or_else(|error| fatal("no thread for a snapshot", &error))
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        let (header, file) = match self.source.take() {
            Some(Source::Saved(saved)) => *saved,
            Some(Source::Writing(result)) => result.await.map_err(io::Error::other)??,
            None => return Err(io::Error::other("a builder builds one snapshot")),
        };
        tracing::info!("snapshot of {} bytes up to {:?}", file.len(), header.last_log_id);
        let newest = self.current.advance((header.clone(), file.clone()));
        self.state.set_snapshot_bytes(newest.len());
        // Only now is this one durable under its name, so that the older ones can go.
        let folder = self.folder.clone();
        threads::run_blocking(move || snapshot::remove_older(&folder, &newest)).await??;
        Ok(Snapshot { meta: snapshot::meta_of(&header), snapshot: file })
    }
}

/// Writes a snapshot. All iterators are opened before `frozen` is called. Nothing is applied until then, so they all show the same
/// moment. A snapshot of RocksDB's own would do too, but when it is released, RocksDB rewrites all files of the last level that were
/// moved there without a compaction, which is most of the ledger.
fn write_snapshot(db: &Db, folder: &Path, frozen: impl FnOnce()) -> io::Result<(Header, SnapshotFile)> {
    let open = |table| {
        let mut options = ReadOptions::default();
        // The rows are read once, and must not displace in the cache what orders look up.
        options.fill_cache(false);
        options.set_readahead_size(READ_AHEAD);
        (table, db.raw().raw_iterator_cf_opt(db.cf(column_family(table)), options))
    };
    // Opening the items' iterator copies their write buffer under RocksDB's lock, and the state machine waits for it. So this thread
    // still has its normal priority here.
    let tables: Vec<_> = Table::in_snapshots().map(open).collect();
    let applied = read_applied(db)?;
    frozen();
    let header = snapshot::header_of(&applied);
    let mut writer = SnapshotWriter::begin(folder, header.clone())?;
    for (table, mut rows) in tables {
        rows.seek_to_first();
        while let Some((key, value)) = rows.item() {
            writer.row(table, key, value)?;
            rows.next();
        }
        rows.status().map_err(io::Error::other)?;
    }
    Ok((header, writer.finish()?))
}

/// Verifies a snapshot in the background, so that a start does not take longer the more orders there are. Damage ends the process. A
/// follower that receives the file before that would notice the damage too.
pub(super) fn verify_in_background(file: &SnapshotFile) {
    let path = file.path().to_owned();
    let verify = move || match snapshot::verify(&path) {
        Ok(_) => tracing::info!("verified the snapshot {}", path.display()),
        // A newer snapshot has replaced it.
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => fatal_read(&format!("the snapshot {}", path.display()), &error),
    };
    threads::spawn_low_priority("verify", verify)
        .unwrap_or_else(|error| fatal("no thread to verify a snapshot", &error));
}

#[cfg(test)]
mod tests {
    use catalog_rules::rows::version_key;

    use super::*;

    /// Puts orders, which need no valid values here.
    fn put(db: &Db, revisions: std::ops::Range<u64>) {
        for revision in revisions {
            let key = version_key(catalog_model::Version { revision, n: 0 });
            db.raw().put_cf(db.cf(column_family(Table::Orders)), key, [0]).unwrap();
        }
    }

    /// Moves all orders to the last level.
    fn move_down(db: &Db) {
        let orders = db.cf(column_family(Table::Orders));
        db.raw().flush_cf(orders).unwrap();
        db.raw().compact_range_cf(orders, None::<&[u8]>, None::<&[u8]>);
    }

    /// The files of the database. A rewritten file has a new name.
    fn files(db: &Db) -> Vec<String> {
        db.raw().live_files().unwrap().into_iter().map(|file| file.name).collect()
    }

    /// With a snapshot of RocksDB's own, 41 files of six million orders were rewritten on each replica, and the rate of buys fell from
    /// 22,000 to 7,000 a second for four seconds.
    #[test]
    fn a_snapshot_shows_one_moment_and_makes_rocksdb_rewrite_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        std::fs::create_dir(dir.path().join("snapshots")).unwrap();
        put(&db, 0..100);
        let mut before = Vec::new();
        let (_, file) = write_snapshot(&db, &dir.path().join("snapshots"), || {
            put(&db, 100..200);
            move_down(&db);
            before = files(&db);
            put(&db, 200..201);
        })
        .unwrap();
        let mut rows = 0;
        let mut reader = file.read().unwrap();
        while let Some(some) = reader.next_rows().unwrap() {
            rows += some.count();
        }
        assert_eq!(rows, 100, "nothing that was written later");

        db.raw().wait_for_compact(&rocksdb::WaitForCompactOptions::default()).unwrap();
        assert_eq!(files(&db), before);
    }
}
