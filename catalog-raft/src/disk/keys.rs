//! Names of column families, and encodings of keys. Integers are big-endian, so that RocksDB sorts them by value. Any
//! change to these names or encodings needs a new [`FORMAT`].

use catalog_rules::rows::Table;

/// The newest version of the disk format. A database's version is checked when it is opened, and follows the group's
/// feature level: see [`Level::format`](catalog_rules::Level::format).
pub const FORMAT: u32 = 13;
/// The format version of a new database. An older database is raised to this version when it is opened. The first entry
/// of a live feature level raises it further.
pub const FIRST_FORMAT: u32 = 5;
/// The oldest format version that can be opened. In version 2 all item rows are up to date. Up to version 3 there are
/// no records that are kept for a day. Up to version 4 there are no holds, and orders store only their lines. Up to
/// version 5 the group has no id. Up to version 6 no row has optional fields.
pub const OLDEST_FORMAT: u32 = 2;

/// The column family for the replica's metadata: [`META_FORMAT`], [`META_VOTE`] and the other `META_` keys.
pub const CF_META: &str = "meta";
/// The column family for the Raft log, keyed by log index.
pub const CF_LOG: &str = "log";
/// The column family for the state machine's metadata: [`STATE_APPLIED`] and [`STATE_INSTALLING`].
pub const CF_STATE: &str = "state";

pub fn all() -> impl Iterator<Item = &'static str> {
    [CF_META, CF_LOG, CF_STATE].into_iter().chain(Table::ALL.iter().map(|table| table.spec().name))
}

/// Key of the database's format version, a u32.
pub const META_FORMAT: &[u8] = b"format";
/// Key of the database's incarnation, a random u128 that is chosen when the database is created.
pub const META_INCARNATION: &[u8] = b"incarnation";
pub const META_VOTE: &[u8] = b"vote";
/// Key of the last log id that has been purged.
pub const META_PURGED: &[u8] = b"purged";
/// Key of the last log id known to be committed. The value is only a hint, so writing it never triggers a sync.
pub const META_COMMITTED: &[u8] = b"committed";
/// Key of the record that counts how often a replica has started with this data folder.
pub const META_START: &[u8] = b"start";
/// Key of what this replica has recorded about the other replicas, for the integrity checks.
pub const META_KNOWN_REPLICAS: &[u8] = b"fellows";
/// Key of the newest feature level that the program supports, and the time since which that has been so on this disk.
pub const META_PROGRAM: &[u8] = b"program";
/// Key of the build that uses this disk, and since when. Earlier releases ignore the key, so it needs no new format.
pub const META_BUILD: &[u8] = b"build";
/// Key of the operators' notes and the record of their actions: see `group::notes`.
pub const META_NOTES: &[u8] = b"notes";
/// Key of the description of the backup that the group was restored from. Absent if the group was not restored.
pub const META_RESTORED: &[u8] = b"restored";
/// Key of the revision of the last erasure whose data has been physically removed from this disk.
pub const META_SCRUBBED: &[u8] = b"scrubbed";
/// Key of the archive's URL, and of a revision that the archive is known to have reached.
pub const META_ARCHIVED: &[u8] = b"archived";
/// Key of the reason why this replica has permanently stopped serving. Absent in a healthy replica.
pub const META_FAULT: &[u8] = b"fault";
/// Key of the applied log id, membership, state hash and counts. Written with every batch of changes.
pub const STATE_APPLIED: &[u8] = b"applied";

/// Key of the name of the snapshot file that is being installed. Absent if no installation is in progress.
pub const STATE_INSTALLING: &[u8] = b"installing";

/// The key of a log entry.
pub fn log_key(index: u64) -> [u8; 8] {
    index.to_be_bytes()
}

/// The index in a log key; `None` when the key is not 8 bytes long.
pub fn log_index(key: &[u8]) -> Option<u64> {
    key.try_into().ok().map(u64::from_be_bytes)
}
