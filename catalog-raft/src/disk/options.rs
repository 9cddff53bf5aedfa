//! RocksDB's options: write buffers, levels, filters, threads.

use catalog_rules::rows::{Access, Table};
use rocksdb::{BlockBasedOptions, Cache, DBCompressionType, DBRecoveryMode, Env, LogLevel, MemtableFactory, Options};

use super::keys::CF_LOG;

/// The size of a write buffer in bytes. Column families that are rarely written are flushed earlier, at [`MAX_WAL`].
const WRITE_BUFFER: usize = 16 << 20;
/// The write buffer size for the items, the journal and the journal's index, which an import fills along with the log.
const SMALL_WRITE_BUFFER: usize = 4 << 20;
/// The number of write buffers per column family: one is filled while two are flushed. When a family has no free
/// buffer, RocksDB stalls the writes of all families, which also stalls Raft and its heartbeats.
const WRITE_BUFFERS: i32 = 3;
/// The number of write buffers for the column families that an import fills quickly while leaving little CPU for
/// flushes. Unused buffers take no memory, so many small buffers need less than a few large ones.
const IMPORT_WRITE_BUFFERS: i32 = 24;
/// Makes each WAL file record where the previous file ended, so that recovery ignores everything after a missing or
/// truncated file. Without this, a power failure could keep a newer file but lose the end of the previous one.
///
/// RocksDB calls the option experimental, and the crate has no setter for it. The alternative, recording the lengths of
/// finished files in the manifest, syncs the manifest in the writing thread for each new file.
const CHAINED_WALS: &str = "track_and_verify_wals=true";
/// The limit on the total size of the WAL files. A rarely written column family (`meta`, `items`) would keep WAL files
/// alive forever, so RocksDB flushes those families at this limit. A restart replays at most this much, which takes
/// less than a second.
const MAX_WAL: u64 = 128 << 20;
/// The age in seconds at which RocksDB itself deletes obsolete WAL files. Ten years, because `old_wal.rs` frees them
/// earlier and in pieces.
const OLD_WAL_TTL: u64 = 10 * 365 * 24 * 3600;
/// The number of level-0 files (16 MB each) of the Raft log that triggers a compaction. The value is high because most
/// entries are purged before a compaction would rewrite them, and reads of the log start from a known key and gain
/// nothing from compaction.
const LOG_COMPACTION_TRIGGER: i32 = 16;
/// The numbers of level-0 files of the Raft log at which RocksDB slows and then stops writes. Both are far above
/// [`LOG_COMPACTION_TRIGGER`].
const LOG_SLOWDOWN: i32 = 64;
const LOG_STOP: i32 = 96;
/// Bytes of the block cache that all column families share.
pub(super) const BLOCK_CACHE: usize = 64 << 20;
/// Bits per key in the Bloom filters of tables that are looked up by id. This gives 1% false positives.
const FILTER_BITS: f64 = 10.0;
/// The fraction of a write buffer that its Bloom filter takes, in tables that are looked up by id: about 10 bits per
/// key.
const BUFFER_FILTER: f64 = 0.02;
/// Threads for flushes and compactions: few, because Raft needs the cores.
const BACKGROUND_JOBS: i32 = 2;
/// Write-back of an SST file starts after this many bytes, so that a WAL sync does not have to wait for the whole file.
const BYTES_PER_SYNC: u64 = 1 << 20;
const MAX_OPEN_FILES: i32 = 512;
/// The maximum size and number of RocksDB's diagnostic log files.
const INFO_LOG_BYTES: usize = 4 << 20;
const INFO_LOGS: usize = 2;

/// The options for the whole database. `chained_wals` must be false for an existing database that has no WAL file.
pub(super) fn of_database(chained_wals: bool) -> Result<Options, rocksdb::Error> {
    let mut options = Options::default();
    if chained_wals {
        options = options.get_options_from_string(CHAINED_WALS)?;
    }
    options.create_if_missing(true);
    options.create_missing_column_families(true);
    // Recover to the last consistent point before any torn write. Corruption in the middle of the WAL would silently
    // drop synced records too; the mark file (`log/mark.rs`) detects that.
    options.set_wal_recovery_mode(DBRecoveryMode::PointInTime);
    options.set_paranoid_checks(true);
    options.set_max_total_wal_size(MAX_WAL);
    options.set_wal_ttl_seconds(OLD_WAL_TTL);
    // fdatasync is enough on Linux: it writes the size of the file too.
    options.set_use_fsync(false);
    // A recycled WAL file has old records after its end, which makes the end harder to find.
    options.set_recycle_log_file_num(0);
    options.set_bytes_per_sync(BYTES_PER_SYNC);
    options.set_avoid_unnecessary_blocking_io(true);
    // There is only one writer at a time, and vector memtables do not support concurrent writes.
    options.set_allow_concurrent_memtable_write(false);
    options.set_max_background_jobs(BACKGROUND_JOBS);
    // Run flushes at low CPU priority. All replicas fill their buffers at the same time, and each buy waits for two
    // replicas. At normal priority, the p99 latency with 64 clients was at least 20% higher.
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

/// The write buffer size in bytes for tables that are used as queues: a few tens of thousands of rows.
const QUEUE_WRITE_BUFFER: usize = 2 << 20;

/// Options of a column family.
pub(super) fn of_family(name: &str, cache: &Cache) -> Options {
    let mut blocks = BlockBasedOptions::default();
    blocks.set_block_cache(cache);
    let table = Table::ALL.iter().copied().find(|table| table.spec().name == name);
    let access = table.map(|table| table.spec().access);
    let is_looked_up_by_id = access == Some(Access::Lookup);
    if is_looked_up_by_id {
        // Most ids that are looked up do not exist. The Bloom filter shows that without reading the table.
        blocks.set_bloom_filter(FILTER_BITS, false);
    }
    let mut options = Options::default();
    options.set_block_based_table_factory(&blocks);
    let is_small = matches!(table, Some(Table::Items | Table::Journal | Table::Postings));
    let is_filled_by_imports = is_small || name == CF_LOG;
    options.set_write_buffer_size(if is_small { SMALL_WRITE_BUFFER } else { WRITE_BUFFER });
    options.set_max_write_buffer_number(if is_filled_by_imports { IMPORT_WRITE_BUFFERS } else { WRITE_BUFFERS });
    // Do not compress the first levels, where flushed files stay only briefly. The CPU cost would raise the p99 latency
    // of buys.
    options.set_compression_type(DBCompressionType::Lz4);
    options.set_compression_per_level(&[DBCompressionType::None, DBCompressionType::None, DBCompressionType::Lz4]);
    if name == CF_LOG {
        options.set_compression_per_level(&[DBCompressionType::None]);
        options.set_level_zero_file_num_compaction_trigger(LOG_COMPACTION_TRIGGER);
        options.set_level_zero_slowdown_writes_trigger(LOG_SLOWDOWN);
        options.set_level_zero_stop_writes_trigger(LOG_STOP);
    }
    if is_looked_up_by_id {
        // Client-chosen ids are spread over the whole write buffer, so each step of a search misses the CPU cache. A
        // Bloom filter avoids most searches.
        options.set_memtable_whole_key_filtering(true);
        options.set_memtable_prefix_bloom_ratio(BUFFER_FILTER);
    }
    if access == Some(Access::InMemory) {
        // Tables that are kept in memory are read from RocksDB only in full, at startup and for snapshots, so their
        // write buffer need not be sorted. Sorting was the most expensive part of buying random items.
        options.set_memtable_factory(MemtableFactory::Vector);
    }
    if access == Some(Access::Queue) {
        // Scans of a queue have to skip deleted rows until a compaction drops them, so flush and compact early.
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
