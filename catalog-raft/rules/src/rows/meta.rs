//! What is stored once, beside the tables: counts, and a hash of each table.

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
    /// The counts and hashes of the state. They are written together with the rows of each entry.
    #[derive(Copy, Default)]
    pub struct Meta: Row {
        /// Commands executed below this revision are forgotten.
        horizon: u64,
        /// The number of orders in the ledger.
        orders: u64,
        /// The hashes of the tables.
        hashes: Hashes,
        /// The number of commands in the dedup window.
        remembered: u64,
        /// The counts of the records that are kept for a day.
        idempotency_keys: IdempotencyKeys,
        /// The store's time.
        clock: Clock,
        /// The level by whose rules the last entry was applied.
        level: Level,
        /// The id of the group: replicas with other ids hold other data, such as that of before a restore. 0 before the first
        /// entry of [`Level::Five`].
        group: u128,
    }
    optional {
        journal: JournalStart = (tag 1, level 6),
        /// The revision of the last erasure, or 0. Files with older data must be rewritten.
        erased_at: Revision = (tag 2, level 6),
        /// Whether the state comes from a backup, and no entry has paused its sales yet.
        must_pause_sales: bool = (tag 3, level 7),
        /// The group whose backup this one began with, or 0.
        parent_group: u128 = (tag 4, level 7),
        /// Once the shop has set an age at which orders are erased.
        retention: Option<Retention> = (tag 5, level 10),
        /// The first revision from which the journal has the changes of shelves, or 0 before it.
        shelves_since: Revision = (tag 6, level 11),
        /// The last change that switched shipments on, from level 11 on.
        shipments_since: Option<Version> = (tag 7, level 11),
    }
}

impl Meta {
    /// The same state as the first of a new `group`, whose members all know `level`.
    #[must_use]
    pub fn restored(self, level: Level, group: u128) -> Self {
        let is_marked = level.has(Feature::PauseAfterRestore);
        Self { level, group, must_pause_sales: is_marked, parent_group: if is_marked { self.group } else { 0 }, ..self }
    }
}

/// The store's own time, by which holds end. It goes on by what the times of entries say, by 2 seconds at most from one to the
/// next, and never back. So it stands still while no leader is there, and one jump of a leader's clock ends no hold early.
/// Longer pauses count only where the leader reports them: [`Catalogue::idle`](crate::Catalogue::idle).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Clock {
    /// Milliseconds since the store's first entry, as far as entries told them.
    pub now_ms: u64,
    /// When the last entry with a time was proposed, in milliseconds since the Unix epoch.
    pub time_ms: u64,
}

/// The counts of [`Table::IdempotencyKeys`]: outcomes of commands with client-chosen keys, kept for a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct IdempotencyKeys {
    /// The number of commands.
    pub keys: u64,
    /// The store's age in milliseconds, as the entries' times tell it.
    pub age_ms: u64,
    /// When the last entry with commands was proposed, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// The revision of the oldest row, and the store's age then. Searches of the table start here. From the first key,
    /// they would step over the tombstones of all deleted rows.
    pub oldest: Option<(Revision, u64)>,
}

impl IdempotencyKeys {
    /// The age of the oldest record, in milliseconds of the store's age.
    pub fn reach_ms(&self) -> u64 {
        self.oldest.map_or(0, |(_, age_ms)| self.age_ms.saturating_sub(age_ms))
    }
}

/// A hash of each table as a multiset: the wrapping sum of its rows' hashes. The order of rows does not matter, and a row's
/// hash can be subtracted when the row is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Hashes {
    pub items: u128,
    pub orders: u128,
    pub dedup: u128,
    pub idempotency_keys: u128,
    /// Of all other tables but indexes.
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

    /// Adds a row as it is on disk. Rows of indexes do not count.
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

/// The bytes of a [`Meta`].
pub fn meta_value(meta: &Meta) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(80);
    encode_onto(&mut bytes, meta);
    bytes
}

pub fn read_meta(value: &[u8]) -> io::Result<Meta> {
    decode(value)
}
