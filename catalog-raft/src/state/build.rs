//! Builds snapshots. A consistent view of the state is captured at once, and written to a file while the replica keeps
//! working.
//!
//! The file holds all orders, so it can be large. A low-priority thread writes it and syncs it in pieces, because each
//! sync of the log would otherwise wait for all of the file's unwritten data.

use std::{
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use catalog_net::shortage::Resource;
use catalog_rules::{View, rows::Table};
use openraft::RaftSnapshotBuilder;
use rocksdb::ReadOptions;
use tokio::sync::oneshot;

use super::{
    current_snapshot::SavedSnapshot,
    row_check::RowCheck,
    snapshot::{self, Header, SnapshotFile, SnapshotWriter},
};
use crate::{
    disk::Db,
    raft::TypeConfig,
    state::{Snapshot, State, column_family, read_applied},
    threads,
};

/// RocksDB's read-ahead size while a snapshot reads whole tables.
const READ_AHEAD: usize = 1 << 20;

/// Returns one snapshot, of the state at the time when the builder was created.
#[derive(Debug)]
pub struct SnapshotBuilder {
    source: Option<Source>,
    state: Arc<State>,
    folder: PathBuf,
}

/// A builder's snapshot file: already saved, or still being written.
#[derive(Debug)]
pub(super) enum Source {
    Saved(Box<SavedSnapshot>),
    Writing(oneshot::Receiver<io::Result<SavedSnapshot>>),
}

impl SnapshotBuilder {
    pub(super) fn new(source: Source, state: Arc<State>, folder: PathBuf) -> Self {
        Self { source: Some(source), state, folder }
    }
}

/// Starts to write a snapshot, and returns once the state has been captured. No entry may be applied before then. The
/// file is written by a dedicated thread, because the iterators borrow the database.
pub(super) async fn start(state: &State, folder: &Path) -> oneshot::Receiver<io::Result<SavedSnapshot>> {
    state.write_deferred();
    let db = state.db().clone();
    let items = state.read_lock().view();
    let target = folder.to_owned();
    let write = move |frozen: &dyn Fn()| write_snapshot(&db, items, &target, frozen);
    threads::spawn_until_ready("snapshot", write).await.unwrap_or_else(|error| {
        let (failed, result) = oneshot::channel();
        let _ = failed.send(Err(io::Error::new(error.kind(), format!("this server {}", Resource::Threads))));
        result
    })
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
        let newest = self.state.current_snapshot().advance((header.clone(), file.clone()));
        // The older snapshots can be removed only now that the new snapshot is durable under its final name.
        let folder = self.folder.clone();
        threads::run_blocking(move || snapshot::remove_older(&folder, &newest)).await??;
        Ok(Snapshot { meta: snapshot::meta_of(&header), snapshot: file })
    }
}

fn write_snapshot(db: &Db, items: View, folder: &Path, frozen: impl FnOnce()) -> io::Result<SavedSnapshot> {
    let (header, writer) = write_rows(db, items, folder, frozen)?;
    Ok((header, writer.finish()?))
}

/// Writes and verifies the rows of a snapshot file, which the caller finishes. All iterators are opened before `frozen`
/// is called, and nothing is applied until then, so they all see the same state.
///
/// A RocksDB snapshot would do too, but on its release RocksDB rewrites all files that were moved to the last level
/// without a compaction, which is most of the orders.
pub(super) fn write_rows(
    db: &Db,
    items: View,
    folder: &Path,
    frozen: impl FnOnce(),
) -> io::Result<(Header, SnapshotWriter)> {
    let open = |table| {
        let mut options = ReadOptions::default();
        // The rows are read only once, and must not evict the data that orders need from the block cache.
        options.fill_cache(false);
        options.set_readahead_size(READ_AHEAD);
        (table, db.raw().raw_iterator_cf_opt(db.cf(column_family(table)), options))
    };
    // Opening the items' iterator copies their write buffer under RocksDB's lock, while the state machine waits. So
    // this thread keeps its normal priority until `frozen` is called.
    let tables: Vec<_> = Table::in_snapshots().map(open).collect();
    let applied = read_applied(db)?;
    frozen();
    let header = snapshot::header_of(&applied);
    let mut writer = SnapshotWriter::begin(folder, header.clone())?;
    let mut check = RowCheck::new(items);
    for (table, mut rows) in tables {
        rows.seek_to_first();
        while let Some((key, value)) = rows.item() {
            check.row(table, key, value);
            writer.row(table, key, value)?;
            rows.next();
        }
        rows.status().map_err(io::Error::other)?;
        check.end_of(table);
    }
    // Verify the rows before the file gets its final name, so that a corrupt snapshot never replaces a good snapshot.
    check.finish(applied.revision(), applied.state.hashes).map_err(io::Error::other)?;
    Ok((header, writer))
}

#[cfg(test)]
mod tests {
    use catalog_rules::rows::version_key;

    use super::*;
    use crate::{
        disk::keys::{CF_STATE, STATE_APPLIED},
        state::encode_applied,
    };

    /// Puts orders, which need no valid values here.
    fn put(db: &Db, revisions: std::ops::Range<u64>) {
        let mut applied = read_applied(db).unwrap();
        for revision in revisions {
            let key = version_key(catalog_model::Version { revision, n: 0 });
            db.raw().put_cf(db.cf(column_family(Table::Orders)), key, [0]).unwrap();
            applied.state.hashes.add(Table::Orders, &key, &[0]);
        }
        db.raw().put_cf(db.cf(CF_STATE), STATE_APPLIED, encode_applied(&applied)).unwrap();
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

    /// With a snapshot of RocksDB's own, 41 files of six million orders were rewritten on each replica, and the rate of
    /// buys fell from 22,000 to 7,000 a second for four seconds.
    #[test]
    fn a_snapshot_shows_one_moment_and_makes_rocksdb_rewrite_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        std::fs::create_dir(dir.path().join("snapshots")).unwrap();
        put(&db, 0..100);
        let mut before = Vec::new();
        let (_, file) = write_snapshot(&db, View::default(), &dir.path().join("snapshots"), || {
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
