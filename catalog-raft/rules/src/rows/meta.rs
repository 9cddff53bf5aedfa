//! The metadata that is stored once beside the tables: counters, and a hash of each table.

use std::io;

use catalog_model::{Revision, Version, record};
use serde::{Deserialize, Serialize};

use crate::level::{Feature, Level};

use super::{
    encoding::{decode, encode_onto},
    journal::JournalStart,
    retention::Retention,
    table::{HashPart, Table},
    write::row_hash,
};

record! {
    /// The counters and hashes of the state. They are written together with the rows of each log entry.
    #[derive(Copy, Default)]
    pub struct Meta: Row {
        /// The start of the deduplication window: commands executed below this revision are no longer in the window.
        horizon: u64,
        /// The number of orders in the ledger.
        orders: u64,
        /// The hashes of the tables.
        hashes: Hashes,
        /// The number of commands in the deduplication window.
        remembered: u64,
        /// The counters of the idempotency records that are stored for a day.
        idempotency_keys: IdempotencyKeys,
        /// The store's own clock, by which holds expire.
        clock: Clock,
        /// The feature level at which the last log entry was applied.
        level: Level,
        /// The id of the Raft group. Replicas with a different id hold different data, for example from before a
        /// restore. 0 before the first entry of [`Level::Five`].
        group: u128,
    }
    optional {
        journal: JournalStart = (tag 1, level 6),
        /// The revision of the last erasure of personal data, or 0. Files with older data must be rewritten.
        erased_at: Revision = (tag 2, level 6),
        /// Whether the state was restored from a backup, and no log entry has paused its webhooks yet.
        is_just_restored: bool = (tag 3, level 7),
        /// The id of the Raft group whose backup this store was restored from, or 0.
        parent_group: u128 = (tag 4, level 7),
        /// The progress of erasure by age. `None` until the shop has set an age.
        retention: Option<Retention> = (tag 5, level 10),
        /// The first revision from which the journal records shelf changes, or 0 if it does not yet.
        shelves_since: Revision = (tag 6, level 11),
        /// The version of the last change that turned shipments on. Recorded from feature level 11.
        shipments_since: Option<Version> = (tag 7, level 11),
        /// The time from which the journal records shelf changes, in milliseconds since the Unix epoch. 0 if the store
        /// had no items before.
        shelves_since_ms: Option<u64> = (tag 8, level 11),
        /// Whether the store was restored and has not been reopened yet.
        is_closed: bool = (tag 9, level 12),
    }
}

impl Meta {
    /// The metadata for restoring this state as the start of a new Raft `group`, whose members all support `level`.
    #[must_use]
    pub fn restored(self, level: Level, group: u128) -> Self {
        let is_marked = level.has(Feature::PauseAfterRestore);
        Self {
            level,
            group,
            is_just_restored: is_marked,
            is_closed: level.has(Feature::ClosedAfterRestore),
            parent_group: if is_marked { self.group } else { 0 },
            ..self
        }
    }
}

/// The store's own clock, by which holds expire. It advances with the timestamps of log entries, by at most 2 seconds
/// per entry, and never goes back. So it stops while there is no leader, and a single jump of a leader's clock ends no
/// hold early. Longer idle periods count only if the leader reports them: see
/// [`Catalogue::idle`](crate::Catalogue::idle).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Clock {
    /// The store's time: the milliseconds counted since its first log entry.
    pub now_ms: u64,
    /// When the last log entry with a timestamp was proposed, in milliseconds since the Unix epoch.
    pub time_ms: u64,
}

/// The counters of [`Table::IdempotencyKeys`], which stores the outcomes of commands with client-chosen keys for a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct IdempotencyKeys {
    /// The number of stored idempotency records.
    pub keys: u64,
    /// The store's age in milliseconds, accumulated from the timestamps of log entries.
    pub age_ms: u64,
    /// When the last entry with commands was proposed, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// The revision of the oldest row of idempotency records, and the store's age at that revision. Scans of the table
    /// start here, to avoid stepping over the tombstones of all deleted rows.
    pub oldest: Option<(Revision, u64)>,
}

impl IdempotencyKeys {
    /// The age of the oldest idempotency record in milliseconds, measured by the store's age.
    pub fn reach_ms(&self) -> u64 {
        self.oldest.map_or(0, |(_, age_ms)| self.age_ms.saturating_sub(age_ms))
    }
}

/// The hash of each table as a multiset: the wrapping sum of its rows' hashes. The order of rows does not matter, and a
/// row's hash can be subtracted when the row is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Hashes {
    pub items: u128,
    pub orders: u128,
    pub dedup: u128,
    pub idempotency_keys: u128,
    /// The hash of all remaining tables, except indexes.
    pub selling: u128,
}

impl Hashes {
    pub fn sum(&self) -> u128 {
        [self.orders, self.dedup, self.idempotency_keys, self.selling].into_iter().fold(self.items, u128::wrapping_add)
    }

    /// The state hash as 32 hexadecimal digits.
    pub fn state_hash(&self) -> String {
        format!("{:032x}", self.sum())
    }

    /// Adds the hash of a row, given as stored on disk. Rows of indexes are ignored.
    pub fn add(&mut self, table: Table, key: &[u8], value: &[u8]) {
        let sum = match table.spec().hash {
            Some(HashPart::Items) => &mut self.items,
            Some(HashPart::Orders) => &mut self.orders,
            Some(HashPart::Dedup) => &mut self.dedup,
            Some(HashPart::IdempotencyKeys) => &mut self.idempotency_keys,
            Some(HashPart::Selling) => &mut self.selling,
            None => return,
        };
        *sum = sum.wrapping_add(row_hash(table, key, value));
    }
}

/// Encodes a [`Meta`] for storage.
pub fn meta_value(meta: &Meta) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(80);
    encode_onto(&mut bytes, meta);
    bytes
}

pub fn read_meta(value: &[u8]) -> io::Result<Meta> {
    decode(value)
}
