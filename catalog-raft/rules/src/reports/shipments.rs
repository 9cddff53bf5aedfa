//! The index of orders by the references (tracking numbers) of their shipments.
//!
//! This index has its own watermark, because a disk that was indexed by release 1.1.0 does not have the index.

use catalog_model::{
    Revision, Version,
    v2::{Data, OrderQuery, Shipping},
};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{Reports, postings::key_of, scan::Span, seek::Seek};
use crate::rows::{JournalRow, RowWrite, Table, id_key};

/// The key in [`Table::Postings`] that stores the first revision missing from the shipment index. No index term has
/// this prefix.
const WATERMARK_KEY: [u8; 14] = [0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// The index key prefix for a shipment reference. These rows are stored in the customer index table, with a different
/// hash seed.
fn hash(reference: &str) -> [u8; 8] {
    xxh3_64_with_seed(reference.as_bytes(), 2).to_be_bytes()
}

pub(super) fn has_reference(shipping: &Shipping, wanted: &str) -> bool {
    let standing = shipping.shipments.iter().filter(|record| !record.cancelled);
    standing.flat_map(|record| &record.reference).chain(&shipping.references).any(|reference| **reference == *wanted)
}

impl Reports<'_> {
    pub(super) fn shipment_tail(&self) -> Span {
        Span::of_revisions(self.get(Table::Postings, &WATERMARK_KEY).unwrap_or(0)..self.revision + 1)
    }

    /// Builds the next batch of rows for the shipment index. Also returns the first revision that is still unindexed
    /// afterwards.
    pub(super) fn index_shipments(&self) -> (Vec<RowWrite>, Revision) {
        let span = self.start_within(self.shipment_tail(), Table::Journal, self.bounds.batch);
        let key = |row: JournalRow| Some(key_of(hash(row.reference.as_ref()?), self.order_of(&row)?));
        let keys = self.journal_rows(span).filter_map(|(_, row)| key(row));
        let mut rows: Vec<_> = keys.map(|key| RowWrite::put(Table::CustomerOrders, &key, &(), 24)).collect();
        rows.push(RowWrite::put(Table::Postings, &WATERMARK_KEY, &span.end.revision, 24));
        (rows, span.end.revision)
    }

    /// Answers a query by shipment reference. Like `with_index`, but checks the progress of the shipment index.
    pub(super) fn orders_by_shipment(&mut self, query: &OrderQuery, at_least: Revision) -> Data {
        let tail = self.shipment_tail();
        if !self.is_short_journal(tail) {
            if tail.start.revision <= at_least {
                return Data::IndexNotReady { percent: (tail.start.revision * 100 / tail.end.revision) as u8 };
            }
            self.revision = tail.start.revision - 1;
        }
        self.order_page(query)
    }

    /// Finds the orders with a shipment that has or had this reference. If this index is far behind, finds every order.
    pub(super) fn seek_shipment(&self, reference: &str, span: Span) -> Seek<'_> {
        let tail = self.shipment_tail();
        if !self.is_short_journal(tail) {
            return Box::new(Some);
        }
        let recent = self.journal_rows(tail).filter(|(_, row)| row.reference.as_deref() == Some(reference));
        let recent = span.seek_set(recent.filter_map(|(_, row)| self.order_of(&row)).collect());
        span.seek_any([recent, self.seek_hash(hash(reference), span)])
    }

    fn order_of(&self, row: &JournalRow) -> Option<Version> {
        self.get(Table::OrderIds, &id_key(row.entries.iter().find_map(|entry| entry.order)?))
    }
}
