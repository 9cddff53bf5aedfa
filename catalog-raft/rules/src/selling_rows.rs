//! Buffers the current log entry's changes to the rows of holds, purchase limits, order extras and similar tables.
//!
//! Several commands of a log entry may change the same row. The row is written and hashed once, at the end of the
//! entry.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    io,
};

use serde::{Serialize, de::DeserializeOwned};
use smallvec::SmallVec;

use crate::{
    ledger::Ledger,
    rows::{RowWrite, Table, read_value},
};

/// The typical size of a buffered row in bytes, for reserving capacity.
const ROW_BYTES: usize = 160;

/// The rows that the current log entry has changed so far, by table and key.
#[derive(Debug, Default)]
pub(super) struct SellingRows(BTreeMap<(Table, Key), RowChange>);

/// A row key. Most keys are short enough to be stored without an allocation.
type Key = SmallVec<[u8; 24]>;

#[derive(Debug)]
struct RowChange {
    /// The row's hash before the current log entry, or `None` if the row did not exist.
    before: Option<u128>,
    now: RowWrite,
}

impl SellingRows {
    /// Reads a row, including the changes made by earlier commands of the current log entry.
    pub fn read<T: DeserializeOwned>(&self, table: Table, key: &[u8], ledger: &dyn Ledger) -> io::Result<Option<T>> {
        match self.0.get(&(table, Key::from_slice(key))) {
            Some(change) => change.now.value().map(read_value).transpose(),
            None => ledger.selling(table, key)?.as_deref().map(read_value).transpose(),
        }
    }

    /// Replaces a row's current value `before` with `now`. `None` means that the row does not exist.
    pub fn change<T: Serialize>(&mut self, table: Table, key: &[u8], before: Option<&T>, now: Option<&T>) {
        let put = |value| RowWrite::put(table, key, value, ROW_BYTES);
        let now = now.map_or_else(|| RowWrite::delete(table, key), put);
        match self.0.entry((table, Key::from_slice(key))) {
            Entry::Occupied(change) => change.into_mut().now = now,
            Entry::Vacant(change) => _ = change.insert(RowChange { before: before.map(|row| put(row).hash()), now }),
        }
    }

    /// Returns the rows that really changed, and updates `hash`, the hash of their tables.
    pub fn finish(self, hash: &mut u128) -> Vec<RowWrite> {
        let mut writes = Vec::with_capacity(self.0.len());
        for RowChange { before, now } in self.0.into_values() {
            let after = now.value().map(|_| now.hash());
            if before != after {
                *hash = hash.wrapping_sub(before.unwrap_or(0)).wrapping_add(after.unwrap_or(0));
                writes.push(now);
            }
        }
        writes
    }
}
