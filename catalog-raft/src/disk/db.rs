//! Opens, writes and syncs the RocksDB of a replica. Any failed write ends the process, even one caused by a full disk.
//!
//! RocksDB would recover from a failed write to the WAL by flushing one column family after the other. If that is
//! interrupted, some tables are ahead of the torn WAL file, and the database never opens again. A restart recovers all
//! families in one step.

use std::{
    collections::BTreeSet,
    fmt::Display,
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use catalog_net::shortage::Resource;
use rocksdb::{Cache, ColumnFamily, ColumnFamilyDescriptor, DB, FlushOptions, Options, WriteBatch};

use super::{
    folder::{Anchor, files_with_extension},
    fragments,
    keys::{self, CF_META, FIRST_FORMAT, META_FORMAT, META_INCARNATION, OLDEST_FORMAT},
    lock::{DATABASE_FOLDER, Lock},
    manifest, old_wal,
    open_error::OpenError,
    options,
    space::Space,
    sync_dir,
    syncs::Syncs,
};
use crate::{metrics::Metrics, raft::newest_level};

/// Upper bounds for the overhead of a write batch: per row in addition to the row's value, and per batch.
const ROW_BYTES: usize = 48;
const BATCH_BYTES: usize = 512;

/// RocksDB's message for a full disk.
const NO_SPACE: &str = "No space left on device";
/// RocksDB's message for an exhausted disk quota.
const NO_QUOTA: &str = "Disk quota exceeded";
/// RocksDB's message for a lack of file descriptors.
const NO_FILES: &str = "Too many open files";
/// RocksDB's message when it refuses to start a sync because an earlier write to the file failed.
const NOT_BEGUN: &str = "Writer has previous error";

/// The database of a replica. Cheap to clone; closed when the last clone is dropped.
#[derive(Debug, Clone)]
pub struct Db {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    db: DB,
    dir: PathBuf,
    incarnation: u128,
    space: Arc<Space>,
    syncs: Syncs,
    anchor: OnceLock<Anchor>,
    metrics: Arc<Metrics>,
    /// Must be the last field, so that the folder's lock is released only after the database is closed.
    _lock: Lock,
}

impl Db {
    /// Opens the database in the data folder `dir`. Creates the folder and the database if necessary, and syncs both.
    pub fn open(dir: &Path) -> Result<Self, OpenError> {
        let path = dir.join(DATABASE_FOLDER);
        let unsynced = make_folder(dir).map_err(OpenError::io(dir))?;
        let lock = Lock::take(dir, &path)?;
        manifest::cut_hole(&path)?;
        fragments::expose_damage(&path)?;
        let db = open_database(&path)?;
        let incarnation = check_identity(&db, &path)?;
        // RocksDB syncs only the contents of its own folder. For that folder to survive a power failure, the data
        // folder and any new parent folders must be synced too.
        for folder in unsynced {
            sync_dir(&folder).map_err(OpenError::io(&folder))?;
        }
        let inner = Arc::new(Inner {
            db,
            dir: dir.to_owned(),
            incarnation,
            space: Space::new(dir),
            syncs: Syncs::default(),
            anchor: OnceLock::new(),
            metrics: Arc::default(),
            _lock: lock,
        });
        old_wal::keep_empty(&inner, &path).map_err(OpenError::io(&path))?;
        Ok(Self { inner })
    }

    /// Returns the column family `name`, which must be one of [`keys::all`].
    pub fn cf(&self, name: &str) -> &ColumnFamily {
        self.inner.db.cf_handle(name).expect("all column families are made at open")
    }

    /// The underlying RocksDB handle, for reads and snapshots.
    pub fn raw(&self) -> &DB {
        &self.inner.db
    }

    /// The random id that this database got when it was created. It distinguishes a replaced disk from the original.
    pub fn incarnation(&self) -> u128 {
        self.inner.incarnation
    }

    pub fn dir(&self) -> &Path {
        &self.inner.dir
    }

    /// The monitor of the free space on the database's disk.
    pub fn space(&self) -> &Arc<Space> {
        &self.inner.space
    }

    pub fn syncs(&self) -> &Syncs {
        &self.inner.syncs
    }

    /// Whether this replica's disk is good enough for a leader: it has free space, and no sync is hanging.
    pub fn is_fit_to_lead(&self) -> bool {
        !self.space().is_low() && !self.syncs().is_slow()
    }

    /// Makes every later sync end the process if the data folder has been deleted, moved or replaced.
    pub fn guard_folder(&self) -> io::Result<()> {
        let _ = self.inner.anchor.set(Anchor::of(self.dir())?);
        Ok(())
    }

    /// The replica's metrics. They are kept in `Db` because all code that updates metrics already has the database.
    pub fn metrics(&self) -> &Arc<Metrics> {
        &self.inner.metrics
    }

    /// The total size of the SST files, which excludes write buffers and the WAL.
    pub fn table_bytes(&self) -> u64 {
        let bytes_of = |name: &str| {
            let bytes = self.inner.db.property_int_value_cf(self.cf(name), "rocksdb.total-sst-files-size");
            bytes.ok().flatten().unwrap_or(0)
        };
        keys::all().map(bytes_of).sum()
    }

    /// Flushes the write buffer of a column family. If `wait` is false, only starts the flush.
    ///
    /// # Errors
    /// Fails on a disk error, and if the disk is almost full: a flush starts a new WAL file, and if there is no space
    /// for that file, RocksDB rejects all writes until it is reopened.
    pub fn flush(&self, name: &str, wait: bool) -> io::Result<()> {
        if self.space().is_low_now() {
            return Err(io::Error::new(io::ErrorKind::StorageFull, self.space().to_string()));
        }
        let mut options = FlushOptions::default();
        options.set_wait(wait);
        self.inner.db.flush_cf_opt(self.cf(name), &options).map_err(io::Error::other)
    }

    /// Starts to flush each write buffer that holds at least `bytes` bytes.
    pub fn flush_buffers_from(&self, bytes: usize) {
        for name in keys::all() {
            let buffered = self.inner.db.property_int_value_cf(self.cf(name), "rocksdb.cur-size-active-mem-table");
            if buffered.is_ok_and(|buffered| buffered >= Some(bytes as u64))
                && let Err(error) = self.flush(name, false)
            {
                tracing::warn!("the write buffer of {name} could not be flushed: {error}: check the disk");
            }
        }
    }

    /// Writes a batch atomically, ordered with all other writes. The data is readable at once, and durable after the
    /// next [`Db::sync`]. Blocks while the disk is known to be full. A failure ends the process.
    pub fn write(&self, batch: WriteBatch) {
        self.inner.space.wait_for_some();
        if let Err(error) = self.inner.db.write(batch).and_then(|()| self.inner.db.flush_wal(false)) {
            failed("a write to the database failed", &error, self.dir());
        }
    }

    /// Adds a write to `batch` that sets the database's format version to `format`.
    pub fn put_format(&self, batch: &mut WriteBatch, format: u32) {
        batch.put_cf(self.cf(CF_META), META_FORMAT, format.to_be_bytes());
    }

    /// Makes all earlier writes durable, with one fdatasync. A failure ends the process, because a retry could report
    /// success although the kernel has dropped the pages.
    pub fn sync(&self) {
        let _running = self.syncs().begin();
        if let Err(error) = self.inner.db.flush_wal(true) {
            failed("a sync of the write-ahead log failed", &error, self.dir());
        }
        if self.inner.anchor.get().is_some_and(Anchor::is_lost) {
            let what = format!("the data folder {} was deleted, moved or replaced", self.dir().display());
            fatal(&what, &"put it back if it was only moved, or else replace this replica by one with a new id");
        }
    }
}

/// Ends the process after a RocksDB error. If the replica seems to have run out of something, the message says what to
/// do.
fn failed(what: &str, error: &rocksdb::Error, dir: &Path) -> ! {
    let why = match error.as_ref() {
        message if is_out_of_space(message) => &format!("{}, or its quota is used up", Space::lack_of(dir)),
        message if message.contains(NO_FILES) => {
            fatal(&format!("{what}, since this server {}", Resource::Files), error)
        }
        message if message.contains(NOT_BEGUN) => {
            "the disk has refused a write before, and may be full or out of inodes"
        }
        _ => fatal(what, error),
    };
    fatal(&format!("{what}, since {why}: free space; the next start waits until there is enough"), error)
}

fn is_out_of_space(message: &str) -> bool {
    message.contains(NO_SPACE) || message.contains(NO_QUOTA)
}

/// Allocates a write batch for rows of the given sizes. A batch that has to grow copies its content each time.
pub fn batch_of(rows: impl Iterator<Item = usize>) -> WriteBatch {
    WriteBatch::with_capacity_bytes(BATCH_BYTES + rows.map(|row| row + ROW_BYTES).sum::<usize>())
}

/// Whether `error` was caused by a full disk or an exhausted quota, in which case the operation may be retried.
pub fn is_full_disk_error(error: &anyhow::Error) -> bool {
    // RocksDB's errors are only text. The operating system's errors contain the same text, so one check covers both.
    is_out_of_space(&format!("{error:#}"))
}

/// Ends the process after a disk failure, since the replica can no longer acknowledge writes safely.
///
/// Aborts instead of exiting. `exit` would wait for RocksDB's background threads, which may hang on the failed disk
/// while this process still holds its ports and its leadership.
pub fn fatal(what: &str, error: &dyn Display) -> ! {
    tracing::error!(%error, "{what}: this replica exits");
    server_kit::server::last_words(format!("catalog-raft: {what}: {error}: this replica exits"));
    std::process::abort()
}

/// Creates `dir` and its missing parents. Returns the folders that must be synced to make the new names durable: `dir`,
/// its parents up to the first that already existed, and one more parent, because an interrupted start may have created
/// the existing one without a sync.
fn make_folder(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let missing = std::path::absolute(dir)?.ancestors().skip(1).take_while(|above| !above.is_dir()).count();
    fs::create_dir_all(dir)?;
    Ok(dir.canonicalize()?.ancestors().take(missing + 2).map(Path::to_owned).collect())
}

fn open_database(path: &Path) -> Result<DB, OpenError> {
    let cache = Cache::new_lru_cache(options::BLOCK_CACHE);
    // Unknown column families must be opened too, so that the version check can refuse a newer format.
    let mut names: BTreeSet<String> = keys::all().map(str::to_owned).collect();
    names.insert("default".to_owned());
    let exists = path.join("CURRENT").exists();
    if exists {
        names.extend(DB::list_cf(&Options::default(), path).map_err(|source| refused(path, source))?);
    }
    let families = names.into_iter().map(|name| {
        let options = options::of_family(&name, &cache);
        ColumnFamilyDescriptor::new(name, options)
    });
    // If an earlier start crashed before creating the first WAL file, the database has no WAL file to verify.
    let chained_wals = !exists || !files_with_extension(path, "log").map_err(OpenError::io(path))?.is_empty();
    let mut options = options::of_database(chained_wals).map_err(|source| refused(path, source))?;
    // Manual WAL flushing stops RocksDB from trying to recover from a failed WAL write. That recovery would begin at
    // once, and be interrupted by the process's exit.
    options.set_manual_wal_flush(true);
    DB::open_cf_descriptors(&options, path, families).map_err(|source| refused(path, source))
}

fn refused(path: &Path, source: rocksdb::Error) -> OpenError {
    let message = source.as_ref();
    if message.contains("/LOCK:") || message.contains("lock hold by current process") {
        return OpenError::Locked(path.to_owned());
    }
    match source.kind() {
        rocksdb::ErrorKind::Corruption => OpenError::damaged(path, message),
        _ => OpenError::Database { path: path.to_owned(), source },
    }
}

/// Checks the database's format version and returns its incarnation (random id). In a new database, writes and syncs
/// both.
fn check_identity(db: &DB, path: &Path) -> Result<u128, OpenError> {
    let meta = db.cf_handle(CF_META).expect("all column families are made at open");
    let get = |key| db.get_cf(meta, key).map_err(|source| refused(path, source));
    let integer = |what| OpenError::damaged(path, format!("its {what} is not an integer"));
    match (get(META_FORMAT)?, get(META_INCARNATION)?) {
        (Some(format), incarnation) => {
            let found = u32::from_be_bytes(format.try_into().map_err(|_| integer("format version"))?);
            if !(OLDEST_FORMAT..=newest_level().format()).contains(&found) {
                return Err(OpenError::Format { path: path.to_owned(), found });
            }
            if found < FIRST_FORMAT {
                tracing::info!("upgrading the database {} from format {found} to {FIRST_FORMAT}", path.display());
                let raised = db.put_cf(meta, META_FORMAT, FIRST_FORMAT.to_be_bytes()).and_then(|()| db.flush_wal(true));
                raised.map_err(|source| refused(path, source))?;
            }
            let incarnation = incarnation.ok_or_else(|| OpenError::damaged(path, "its incarnation is missing"))?;
            Ok(u128::from_be_bytes(incarnation.try_into().map_err(|_| integer("incarnation"))?))
        }
        // The very first write stores the format and the incarnation, so a database without a format must be empty.
        (None, _) if is_empty(db, path)? => {
            let incarnation = rand::random::<u128>();
            let mut batch = WriteBatch::default();
            batch.put_cf(meta, META_FORMAT, FIRST_FORMAT.to_be_bytes());
            batch.put_cf(meta, META_INCARNATION, incarnation.to_be_bytes());
            db.write(batch).and_then(|()| db.flush_wal(true)).map_err(|source| refused(path, source))?;
            Ok(incarnation)
        }
        (None, _) => Err(OpenError::damaged(path, "its format version is missing")),
    }
}

fn is_empty(db: &DB, path: &Path) -> Result<bool, OpenError> {
    for name in keys::all() {
        let mut keys = db.raw_iterator_cf(db.cf_handle(name).expect("all column families are made at open"));
        keys.seek_to_first();
        keys.status().map_err(|source| refused(path, source))?;
        if keys.valid() {
            return Ok(false);
        }
    }
    Ok(true)
}

#[cfg(test)]
#[path = "db_tests.rs"]
mod tests;
