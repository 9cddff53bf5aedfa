//! The inverted indexes, which find the changes for an item, a kind of journal entry, an order state, a customer or a
//! reference.

use std::{io, sync::Arc};

use catalog_model::{
    ItemNumber, Version,
    v2::{EntryKind, Fulfilment, OrderState},
};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::{
    Reports, Tables,
    scan::{Scan, Span},
    seek::{Seek, SeekingScan},
};
use crate::rows::{OrderExtras, RowWrite, Table, read_value, version_key};

/// The key under which the indexer's progress is stored. No index term has this prefix.
pub(super) const PROGRESS_KEY: [u8; 14] = [0; 14];
const HASH_BYTES: usize = 8;
/// The number of item buckets in the index. It is prime, so that item numbers in round steps also spread evenly.
const BUCKETS: u64 = 251;

/// An index term: the prefix of a key in [`Table::Postings`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Term([u8; 2]);

impl Term {
    /// The index term for [`Mark::UnlistedUnits`](super::marks::Mark::UnlistedUnits).
    pub const UNLISTED_UNITS: Self = Self([5, 0]);

    /// The index term for a bucket of items. Its rows list [`ItemPosting`]s.
    pub fn bucket(bucket: u8) -> Self {
        Self([1, bucket])
    }

    /// The index term for a kind of journal entry. Its rows list the versions of the stored entries of that kind.
    pub fn kind(kind: EntryKind) -> Self {
        Self([2, kind as u8])
    }

    /// The index term for an order state. Each of its rows holds the version of one order that has or had this state.
    pub fn state(state: OrderState) -> Self {
        Self([3, state as u8])
    }

    /// The index term for the marks of a fulfilment. Its rows are empty.
    pub fn fulfilment(fulfilment: Fulfilment) -> Self {
        Self([4, fulfilment as u8])
    }

    /// The index term for the marks of a location or a channel. Its rows are empty. Two codes can share a term, which
    /// only adds candidates. The top bit keeps these terms apart from all others.
    pub fn hashed(hash: u64) -> Self {
        Self((hash as u16 | 0x8000).to_be_bytes())
    }

    pub fn prefix(&self) -> &[u8] {
        &self.0
    }

    pub fn row<T: Serialize>(self, first: Version, list: &[T]) -> RowWrite {
        RowWrite::put(Table::Postings, &[&self.0[..], &version_key(first)].concat(), &list, 16 * (2 + list.len()))
    }
}

/// An index entry that points to the order or stored journal entry in which an item occurs.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct ItemPosting {
    pub version: Version,
    pub item: ItemNumber,
    pub kind: EntryKind,
}

/// The index bucket of an item. Items share buckets, so that the number of rows per batch does not grow with the number
/// of items.
pub(crate) fn bucket_of(item: ItemNumber) -> u8 {
    (item % BUCKETS) as u8
}

fn customer_hash(customer: &str) -> [u8; HASH_BYTES] {
    xxh3_64(customer.as_bytes()).to_be_bytes()
}

/// The index key prefix for an order reference. References are stored in the customer index table, with a different
/// hash seed.
fn reference_hash(reference: &str) -> [u8; HASH_BYTES] {
    xxh3_64_with_seed(reference.as_bytes(), 1).to_be_bytes()
}

pub(super) fn customer_key(customer: &str, order: Version) -> [u8; 20] {
    key_of(customer_hash(customer), order)
}

pub(super) fn reference_row(reference: &str, order: Version) -> RowWrite {
    RowWrite::put(Table::CustomerOrders, &key_of(reference_hash(reference), order), &(), 24)
}

pub(super) fn key_of(hash: [u8; HASH_BYTES], order: Version) -> [u8; 20] {
    let mut key = [0; 20];
    key[..HASH_BYTES].copy_from_slice(&hash);
    key[HASH_BYTES..].copy_from_slice(&version_key(order));
    key
}

/// The customer index rows to delete for a log entry's [`Applied::erased`](crate::Applied::erased). Delete them
/// together with that entry's rows.
pub fn erased_rows(erased: &[(Arc<str>, Version)]) -> impl Iterator<Item = RowWrite> {
    erased.iter().map(|(customer, order)| RowWrite::delete(Table::CustomerOrders, &customer_key(customer, *order)))
}

/// Whether a row of [`IndexBatch::customers`](super::IndexBatch::customers) belongs to an order that was erased after
/// the batch was built.
pub fn is_erased(tables: &dyn Tables, row: &RowWrite) -> io::Result<bool> {
    let extras = tables.get(Table::OrderExtras, &row.key()[HASH_BYTES..])?;
    extras.map_or(Ok(true), |value| Ok(read_value::<OrderExtras>(&value)?.buyer.customer.is_none()))
}

impl Reports<'_> {
    pub(super) fn seek_term(&self, term: Term, span: Span) -> Seek<'_> {
        self.seek_in(span, move |span| {
            Box::new(self.elements(Table::Postings, &term.0, span, |version| *version).map(|version| (version, ())))
        })
    }

    /// Finds the orders that have a row under `hash` in the customer index table.
    pub(super) fn seek_hash(&self, hash: [u8; HASH_BYTES], span: Span) -> Seek<'_> {
        self.seek_in(span, move |span| self.rows(Table::CustomerOrders, &hash, span))
    }

    pub(super) fn seek_customer(&self, customer: &str, span: Span) -> Seek<'_> {
        self.seek_hash(customer_hash(customer), span)
    }

    pub(super) fn seek_reference(&self, reference: &str, span: Span) -> Seek<'_> {
        self.seek_hash(reference_hash(reference), span)
    }

    pub(super) fn postings_of_bucket(&self, bucket: u8, span: Span) -> Scan<'_, ItemPosting> {
        self.elements(Table::Postings, &Term::bucket(bucket).0, span, |posting: &ItemPosting| posting.version)
    }

    /// Finds the indexed changes that concern `item` and have one of `kinds` (any kind if empty). The seek advances by
    /// only one change of another item in the bucket, so that a narrower index can skip the rest.
    pub(super) fn seek_item<'s>(&'s self, item: ItemNumber, kinds: &'s [EntryKind], span: Span) -> Seek<'s> {
        let is_wanted = move |it: ItemPosting| it.item == item && (kinds.is_empty() || kinds.contains(&it.kind));
        let mut scan = SeekingScan::new(self, span, move |span| {
            Box::new(self.postings_of_bucket(bucket_of(item), span).map(move |it| (it.version, is_wanted(it))))
        });
        Box::new(move |from| {
            let postings = scan.starting_at(from);
            while postings.next_if_eq(&(from, false)).is_some() {}
            postings.peek().map(|(version, _)| *version)
        })
    }
}
