//! RocksDB's options: write buffers, levels, filters, threads.

use catalog_rules::rows::{Access, Table};
use rocksdb::{BlockBasedOptions, Cache, DBCompressionType, DBRecoveryMode, Env, LogLevel, MemtableFactory, Options};

use super::keys::CF_LOG;

/// Bytes of a write buffer. Families that are rarely written are flushed earlier, by [`MAX_WAL`].
const WRITE_BUFFER: usize = 16 << 20;
/// The same for the items, the journal and its index, which an import fills beside the log.
const SMALL_WRITE_BUFFER: usize = 4 << 20;
/// Write buffers of each column family: one is filled while two are flushed. When a family has none left, RocksDB stops the writes of
/// all families, and so Raft with its heartbeats.
const WRITE_BUFFERS: i32 = 3;
/// The same for the families that an import fills quickly, while it keeps the cores from flushing them. Spare buffers take no memory,
/// so many small ones need less than a few large ones.
const IMPORT_WRITE_BUFFERS: i32 = 24;
/// Each WAL file records where the one before it ended, and a start ignores everything after a file that is missing or too short.
/// Only syncs order the files: after a power failure a file may exist while the end of the one before is lost. RocksDB calls this
/// option experimental, and the crate has no setter for it. The alternative, recording the lengths of finished files in the manifest,
/// syncs the manifest at each new file, in the writing thread.
const CHAINED_WALS: &str = "track_and_verify_wals=true";
/// Total bytes of the WAL files. A rarely written family (`meta`, `items`) would keep them forever; beyond this limit RocksDB flushes
/// such families. It is also the most that a restart replays, which takes less than a second.
const MAX_WAL: u64 = 128 << 20;
/// The age in seconds at which RocksDB frees old WAL files at once and whole. Ten years, because `old_wal.rs` frees them earlier
/// and in pieces.
const OLD_WAL_TTL: u64 = 10 * 365 * 24 * 3600;
/// Files of the log that start a compaction: 16 of 16 MB. Most purged entries are never written, and compacting the others gains
/// nothing, because reads of the log start from a known key.
const LOG_COMPACTION_TRIGGER: i32 = 16;
/// Files of the log at which writes are slowed, then stopped: far above the trigger.
const LOG_SLOWDOWN: i32 = 64;
const LOG_STOP: i32 = 96;
/// Bytes of the block cache that all column families share.
const BLOCK_CACHE: usize = 64 << 20;
/// Bits per key of the filters on ids: one wrong "maybe" in a hundred.
const FILTER_BITS: f64 = 10.0;
/// The part of an id table's write buffer that its filter takes: about 10 bits per key.
const BUFFER_FILTER: f64 = 0.02;
/// Threads for flushes and compactions: few, because Raft needs the cores.
const BACKGROUND_JOBS: i32 = 2;
/// Bytes of a table file after which its write-back starts, so that a sync of the WAL does not wait for all of it.
const BYTES_PER_SYNC: u64 = 1 << 20;
const MAX_OPEN_FILES: i32 = 512;
/// Bytes and number of RocksDB's own log files.
const INFO_LOG_BYTES: usize = 4 << 20;
const INFO_LOGS: usize = 2;

/// A block cache for all column families of a database.
pub(super) fn block_cache() -> Cache {
    Cache::new_lru_cache(BLOCK_CACHE)
}

/// Options of the whole database. An existing one without a WAL file cannot be opened with `chained_wals`.
pub(super) fn of_database(chained_wals: bool) -> Result<Options, rocksdb::Error> {
    let mut options = Options::default();
    if chained_wals {
        options = options.get_options_from_string(CHAINED_WALS)?;
    }
    options.create_if_missing(true);
    options.create_missing_column_families(true);
    // Recovers to the last consistent point before whatever a crash has left. Damage in the middle of the WAL would silently drop
    // synced records too; the mark (`mark.rs`) reveals that.
    options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    options.set_paranoid_checks(true);
    options.set_max_total_wal_size(MAX_WAL);
    options.set_wal_ttl_seconds(OLD_WAL_TTL);
    // fdatasync is enough on Linux: it writes the size of the file too.
    options.set_use_fsync(false);
    // A recycled WAL file has old records behind its end, so that the end is harder to find.
    options.set_recycle_log_file_num(0);
    options.set_bytes_per_sync(BYTES_PER_SYNC);
    options.set_avoid_unnecessary_blocking_io(true);
    // There is one writer at a time, and vectors as write buffers require this.
    options.set_allow_concurrent_memtable_write(false);
    options.set_max_background_jobs(BACKGROUND_JOBS);
    // Flushing threads yield to all others. All replicas fill their buffers at the same time, and buys wait for two of them: one in a
    // hundred, of 64 clients, took at least a fifth longer.
    let mut environment = Env::new()?;
    environment.lower_high_priority_thread_pool_cpu_priority();
    options.set_env(&environment);
    options.set_max_open_files(MAX_OPEN_FILES);
    options.set_log_level(LogLevel::Info);
    options.set_max_log_file_size(INFO_LOG_BYTES);
    options.set_keep_log_file_num(INFO_LOGS);
    options.set_stats_dump_period_sec(0);
    Ok(options)
}

/// The write buffer of a queue, in bytes: some ten thousand rows.
const QUEUE_WRITE_BUFFER: usize = 2 << 20;

/// Options of a column family.
pub(super) fn of_family(name: &str, cache: &Cache) -> Options {
    let mut blocks = BlockBasedOptions::default();
    blocks.set_block_cache(cache);
    let table = Table::ALL.iter().copied().find(|table| table.spec().name == name);
    let access = table.map(|table| table.spec().access);
    let is_looked_up_by_id = access == Some(Access::Lookup);
    if is_looked_up_by_id {
        // Most that are looked up are not there. The filter answers without a read.
        blocks.set_bloom_filter(FILTER_BITS, false);
    }
    let mut options = Options::default();
    options.set_block_based_table_factory(&blocks);
    let is_small = matches!(table, Some(Table::Items | Table::Journal | Table::Postings));
    let is_filled_by_imports = is_small || name == CF_LOG;
    options.set_write_buffer_size(if is_small { SMALL_WRITE_BUFFER } else { WRITE_BUFFER });
    options.set_max_write_buffer_number(if is_filled_by_imports { IMPORT_WRITE_BUFFERS } else { WRITE_BUFFERS });
    // Flushed files stay at level 0 only for a while. Compressing them would take the cores for so long that one buy in a hundred
    // would notice.
    options.set_compression_type(DBCompressionType::Lz4);
    options.set_compression_per_level(&[DBCompressionType::None, DBCompressionType::None, DBCompressionType::Lz4]);
    if name == CF_LOG {
        options.set_compression_per_level(&[DBCompressionType::None]);
        options.set_level_zero_file_num_compaction_trigger(LOG_COMPACTION_TRIGGER);
        options.set_level_zero_slowdown_writes_trigger(LOG_SLOWDOWN);
        options.set_level_zero_stop_writes_trigger(LOG_STOP);
    }
    if is_looked_up_by_id {
        // Ids chosen by clients are spread over the whole buffer, so each step of a search misses the CPU's cache.
        options.set_memtable_whole_key_filtering(true);
        options.set_memtable_prefix_bloom_ratio(BUFFER_FILTER);
    }
    if access == Some(Access::InMemory) {
        // These rows are read only from end to end, at a start and for a snapshot, so they need no order in the buffer. Keeping them
        // in order was the most expensive part of a buy of random items.
        options.set_memtable_factory(MemtableFactory::Vector);
    }
    if access == Some(Access::Queue) {
        // A scan steps over deleted rows until a compaction drops them.
        options.set_write_buffer_size(QUEUE_WRITE_BUFFER);
        options.add_compact_on_deletion_collector_factory(1024, 256, 0.0);
    }
    options
}

#[cfg(test)]
mod tests {
    use std::fs;

    use catalog_rules::rows::Table;

    use crate::disk::{Db, keys::CF_LOG};

    /// The nice values of this process's flushing threads.
    fn nice_of_flushing_threads() -> Vec<i32> {
        let tasks = fs::read_dir("/proc/self/task").unwrap().map(|task| task.unwrap().path());
        let stat = |task: std::path::PathBuf| fs::read_to_string(task.join("stat")).ok();
        // `id (name) state ppid …`, nice as the 19th of all.
        let nice = |stat: String| {
            let (_, rest) = stat.split_once("(rocksdb:high) ")?;
            rest.split(' ').nth(16)?.parse().ok()
        };
        tasks.filter_map(stat).filter_map(nice).collect()
    }

    #[test]
    fn flushing_threads_have_the_lowest_priority() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        db.raw().put_cf(db.cf(CF_LOG), b"key", b"value").unwrap();
        db.raw().flush_cf(db.cf(CF_LOG)).unwrap();
        let nice = nice_of_flushing_threads();
        // Threads of other tests' databases may not have flushed yet.
        assert!(nice.contains(&19), "{nice:?}");
    }

    /// If one family stops, RocksDB stops the writes of all of them, and so the log.
    #[test]
    fn two_full_write_buffers_do_not_stop_writes() {
        let dir = tempfile::tempdir().unwrap();
        let db = Db::open(dir.path()).unwrap();
        // From now on nothing is flushed.
        db.raw().cancel_all_background_work(true);
        let full = || {
            db.raw().property_int_value_cf(db.cf(Table::Orders.spec().name), "rocksdb.num-immutable-mem-table").unwrap()
        };
        let value = vec![0; 1 << 20];
        for key in 0_u64.. {
            if full() == Some(2) {
                break;
            }
            db.raw().put_cf(db.cf(Table::Orders.spec().name), key.to_be_bytes(), &value).unwrap();
        }
        assert_eq!(db.raw().property_int_value("rocksdb.is-write-stopped").unwrap(), Some(0));
    }
}
