//! Names of column families, and encodings of keys. Integers are big-endian, so that RocksDB sorts them by value. Any change here needs
//! a new [`FORMAT`].

use catalog_rules::rows::Table;

/// The newest version of what is on disk, checked at open. A disk is of the version that belongs to the group's level: see
/// [`Level::format`](catalog_rules::Level::format).
pub const FORMAT: u32 = 12;
/// The version of a new disk, and of an older one once it is opened: that of [`Level::LOWEST_WRITTEN`](catalog_rules::Level).
pub const FIRST_FORMAT: u32 = 5;
/// The oldest version that can be opened. In version 2 all rows of items are up to date, and up to version 3 nothing is remembered for a
/// day. Up to version 4 there are no holds, and nothing is known of orders but their lines. Up to version 5 the group has no id. Up to
/// version 6 no row has optional fields.
pub const OLDEST_FORMAT: u32 = 2;

/// Single values: [`META_FORMAT`], [`META_INCARNATION`], [`META_VOTE`], [`META_PURGED`], [`META_COMMITTED`], and others.
pub const CF_META: &str = "meta";
/// The Raft log: index to entry.
pub const CF_LOG: &str = "log";
/// Single values of the state machine: [`STATE_APPLIED`], [`STATE_INSTALLING`].
pub const CF_STATE: &str = "state";

pub fn all() -> impl Iterator<Item = &'static str> {
    [CF_META, CF_LOG, CF_STATE].into_iter().chain(Table::ALL.iter().map(|table| table.spec().name))
}

/// The format version, u32.
pub const META_FORMAT: &[u8] = b"format";
/// The disk's incarnation, u128.
pub const META_INCARNATION: &[u8] = b"incarnation";
pub const META_VOTE: &[u8] = b"vote";
/// The log id up to which the log is purged.
pub const META_PURGED: &[u8] = b"purged";
/// The last log id known to be committed. Only a hint, so it is never synced for its own sake.
pub const META_COMMITTED: &[u8] = b"committed";
/// The last start of the folder.
pub const META_START: &[u8] = b"start";
/// What this replica remembers of the others.
pub const META_KNOWN_REPLICAS: &[u8] = b"fellows";
/// Since when programs that know the newest level use this disk.
pub const META_PROGRAM: &[u8] = b"program";
/// The build that uses this disk, and since when. Earlier releases ignore it, so it needs no format of its own.
pub const META_BUILD: &[u8] = b"build";
/// What the operators of the group have said and done: see `group::notes`.
pub const META_NOTES: &[u8] = b"notes";
/// The backup that the group was founded with; absent in others.
pub const META_RESTORED: &[u8] = b"restored";
/// The revision of the last erasure whose data has left this disk.
pub const META_SCRUBBED: &[u8] = b"scrubbed";
/// The URL of the archive, and a revision that it had.
pub const META_ARCHIVED: &[u8] = b"archived";
/// Why this replica has stopped serving; absent otherwise.
pub const META_FAULT: &[u8] = b"fault";
/// Applied log id, membership, state hash and counts: written with every batch of changes.
pub const STATE_APPLIED: &[u8] = b"applied";

/// The name of the snapshot file that is being installed; absent otherwise.
pub const STATE_INSTALLING: &[u8] = b"installing";

/// The key of a log entry.
pub fn log_key(index: u64) -> [u8; 8] {
    index.to_be_bytes()
}

/// The index in a log key; `None` when the key is not 8 bytes long.
pub fn log_index(key: &[u8]) -> Option<u64> {
    key.try_into().ok().map(u64::from_be_bytes)
}
