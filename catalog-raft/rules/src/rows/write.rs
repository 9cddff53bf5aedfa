//! The encoded rows that a log entry writes or deletes, and their hashes.

use std::{io, sync::Arc};

use catalog_model::{CommandId, ItemNumber, Order, Revision};
use serde::Serialize;
use xxhash_rust::xxh3::xxh3_128;

use super::{
    encoding::{FORMAT, encode_onto},
    keys::{id_key, item_key, read_revision_key, revision_key, version_key},
    table::Table,
    values::{DedupRecord, IdempotencyKeyRecords, OrderExtras, Row, read_idempotency_keys, read_orders, read_value},
};

/// The typical size of an item row in bytes, for reserving capacity.
const ITEM_BYTES: usize = 128;

/// The variant tag of [`Row::Live`], which follows the format byte in an encoded row.
const LIVE: u8 = 0;

/// A row of orders is closed once it has this many order lines, because looking up one order decodes the whole row.
const ROW_LINES: usize = 256;

/// One row to put or to delete.
#[derive(Clone, PartialEq, Eq)]
pub struct RowWrite {
    table: Table,
    // The table tag, the key and the value in one buffer, which is also the input of the row's hash.
    bytes: Vec<u8>,
    delete: bool,
}

impl RowWrite {
    pub fn table(&self) -> Table {
        self.table
    }

    pub fn key(&self) -> &[u8] {
        &self.bytes[1..=self.table.spec().key_length]
    }

    /// The value to put, or `None` to delete the row.
    pub fn value(&self) -> Option<&[u8]> {
        (!self.delete).then(|| &self.bytes[1 + self.table.spec().key_length..])
    }

    /// The size of table, key and value in bytes.
    pub fn size(&self) -> usize {
        self.bytes.len()
    }

    /// The row's contribution to the state hash. Must not be called for a deletion.
    pub(crate) fn hash(&self) -> u128 {
        debug_assert!(!self.delete, "a deleted row was hashed when it was put");
        xxh3_128(&self.bytes)
    }

    /// Encodes a row to write. `capacity` is the buffer size to reserve, in bytes.
    pub(crate) fn put<T: Serialize>(table: Table, key: &[u8], value: &T, capacity: usize) -> Self {
        let mut row = Self { table, bytes: Vec::with_capacity(capacity), delete: false };
        row.put_instead(key, value);
        row
    }

    /// An empty buffer for item rows, to be filled with [`RowWrite::put_instead`].
    pub(crate) fn of_items() -> Self {
        Self { table: Table::Items, bytes: Vec::with_capacity(ITEM_BYTES), delete: false }
    }

    /// The encoded item, if this is the row of a live item.
    pub(crate) fn item(&self) -> Option<&[u8]> {
        self.value()?.strip_prefix(&[FORMAT, LIVE])
    }

    /// Replaces the key and the value, reusing the buffer. Most item rows are only hashed and never written, so one
    /// buffer serves them all.
    pub(crate) fn put_instead<T: Serialize>(&mut self, key: &[u8], value: &T) {
        debug_assert_eq!(key.len(), self.table.spec().key_length);
        self.bytes.clear();
        self.bytes.push(self.table as u8);
        self.bytes.extend_from_slice(key);
        encode_onto(&mut self.bytes, value);
    }

    pub(crate) fn delete(table: Table, key: &[u8]) -> Self {
        debug_assert_eq!(key.len(), table.spec().key_length);
        Self { table, bytes: [&[table as u8], key].concat(), delete: true }
    }
}

impl std::fmt::Debug for RowWrite {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?} {:02x?} = {:02x?}", self.table, self.key(), self.value())
    }
}

/// The hash of a row as it is on disk.
pub fn row_hash(table: Table, key: &[u8], value: &[u8]) -> u128 {
    xxh3_128(&[&[table as u8], key, value].concat())
}

/// The row of an item.
pub fn put_item(item_number: ItemNumber, row: &Row) -> RowWrite {
    let mut write = RowWrite::of_items();
    write.put_instead(&item_key(item_number), row);
    write
}

/// Encodes the orders that one log entry placed, several to a row.
pub(crate) fn put_orders(orders: &[Arc<Order>]) -> impl Iterator<Item = RowWrite> {
    let mut lines = 0;
    let fits = move |order: &Arc<Order>, _: &Arc<Order>| {
        lines += order.lines.len();
        let fits = lines < ROW_LINES;
        lines = if fits { lines } else { 0 };
        fits
    };
    orders.chunk_by(fits).map(|row| RowWrite::put(Table::Orders, &version_key(row[0].version), &row, row.len() * 96))
}

/// The row of [`Table::OrderIds`] for an order.
pub fn put_order_id(order: &Order) -> RowWrite {
    RowWrite::put(Table::OrderIds, &id_key(order.id), &order.version, 32)
}

pub(crate) fn put_dedup(revision: Revision, records: &[(u32, DedupRecord)]) -> RowWrite {
    RowWrite::put(Table::Dedup, &revision_key(revision), &records, records.len() * 64)
}

pub(crate) fn delete_dedup(revision: Revision) -> RowWrite {
    RowWrite::delete(Table::Dedup, &revision_key(revision))
}

pub(crate) fn put_idempotency_keys(revision: Revision, row: &IdempotencyKeyRecords) -> RowWrite {
    RowWrite::put(Table::IdempotencyKeys, &revision_key(revision), row, row.records.len() * 128)
}

pub(crate) fn delete_idempotency_keys(revision: Revision) -> RowWrite {
    RowWrite::delete(Table::IdempotencyKeys, &revision_key(revision))
}

/// The row of [`Table::IdempotencyKeyIds`] for a record of `revision`.
pub fn put_idempotency_key_id(id: CommandId, revision: Revision) -> RowWrite {
    RowWrite::put(Table::IdempotencyKeyIds, &id_key(id), &revision, 32)
}

pub(crate) fn delete_idempotency_key_id(id: CommandId) -> RowWrite {
    RowWrite::delete(Table::IdempotencyKeyIds, &id_key(id))
}

pub(crate) fn put_unshipped(key: &[u8]) -> RowWrite {
    RowWrite::put(Table::Unshipped, key, &(), 16)
}

/// The index rows that must be rebuilt from one row of a snapshot, since snapshots contain no indexes.
pub fn derived_rows(table: Table, key: &[u8], value: &[u8]) -> io::Result<Vec<RowWrite>> {
    Ok(match table {
        Table::Orders => read_orders(value)?.iter().map(put_order_id).collect(),
        Table::IdempotencyKeys => {
            let revision = read_revision_key(key)?;
            let records = read_idempotency_keys(value)?.records;
            records.iter().map(|(_, record)| put_idempotency_key_id(record.id, revision)).collect()
        }
        Table::OrderExtras => {
            Vec::from_iter(read_value::<OrderExtras>(value)?.is_left_to_ship().then(|| put_unshipped(key)))
        }
        Table::Items
        | Table::Shelves
        | Table::Webhooks
        | Table::RemovedTokens
        | Table::Surpluses
        | Table::PermanentKeys
        | Table::Unshipped
        | Table::Profiles
        | Table::Shop
        | Table::OrderIds
        | Table::Dedup
        | Table::IdempotencyKeyIds
        | Table::Holds
        | Table::Journal
        | Table::WaitingLists
        | Table::Places
        | Table::CustomerOrders
        | Table::Postings
        | Table::Sales
        | Table::CustomerLimits
        | Table::CustomerUnits => Vec::new(),
    })
}
