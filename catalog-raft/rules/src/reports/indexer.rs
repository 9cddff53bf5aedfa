//! Builds the index rows for the oldest revisions that are not indexed yet.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::Arc,
};

use catalog_model::{Revision, Version, v2::EntryKind};
use serde::{Deserialize, Serialize};

use super::{
    Reports,
    channels::{channel_of, channel_rows},
    discounts::first_discounts,
    marks::NewMarks,
    order_plan::RETURNS,
    periods::{NewLateSales, NewSales, Sale},
    postings::{ItemPosting, PROGRESS_KEY, Term, bucket_of, customer_key, reference_row},
    scan::Span,
};
use crate::{
    level::Feature,
    rows::{JournalRow, OrderExtras, RowWrite, Table, id_key},
};

/// A row of an inverted index is closed once it has this many entries, because each seek decodes a whole row.
const ROW_POSTINGS: usize = 256;

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Progress {
    /// The first revision that is not indexed.
    pub watermark: Revision,
    /// The number of indexed orders.
    pub orders: u64,
}

/// The index rows for a range of consecutive revisions.
#[derive(Debug)]
pub struct IndexBatch {
    /// The customer index rows. Write these first, in any number of writes: queries ignore them until the watermark has
    /// passed them. After an erasure, skip the rows for which [`is_erased`](super::is_erased) is true.
    pub customers: Vec<RowWrite>,
    /// The remaining index rows, including the new watermark. They must be written atomically.
    pub rows: Vec<RowWrite>,
    /// The last revision that is indexed once this batch is written.
    pub revision: Revision,
}

impl Reports<'_> {
    /// Builds the next batch of index rows, or returns `None` if there is nothing to index. Nothing is indexed below
    /// feature level 6, where a return leaves no journal entry, so an old store is indexed once it has been raised.
    pub fn next_batch(self) -> io::Result<Option<IndexBatch>> {
        let tails =
            [(Table::Orders, self.tail()), (Table::Journal, self.tail()), (Table::Journal, self.shipment_tail())];
        let has_rows = |(table, tail)| self.rows(table, &[], tail).next().is_some();
        let is_due =
            self.meta.level.has(Feature::Journal) && (tails.into_iter().any(has_rows) || self.has_older_gaps());
        self.finish(is_due.then(|| self.index(self.batch_within(self.tail(), self.bounds.batch))))
    }

    fn index(&self, span: Span) -> IndexBatch {
        let mut progress = Progress { watermark: span.end.revision, ..self.progress };
        let mut postings = NewPostings::default();
        let mut sales = NewSales::default();
        let mut late_sales = NewLateSales::default();
        let mut marks = NewMarks::default();
        let mut returned = BTreeSet::new();
        let mut customers = Vec::new();
        let mut references = Vec::new();
        let mut with_returns = Vec::new();
        let mut add_extras = |(version, extras): &(Version, OrderExtras)| {
            let reference = extras.terms.as_ref().and_then(|terms| terms.reference.as_ref());
            references.extend(channel_rows(extras, *version));
            references.extend(reference.map(|reference| reference_row(reference, *version)));
            customers.extend(extras.buyer.customer.as_ref().map(|customer| customer_key(customer, *version)));
            with_returns.extend((!extras.returned.is_empty()).then_some(*version));
        };
        // Order extras are large, so index them while streaming instead of collecting them.
        let mut all_extras = self.values::<OrderExtras>(Table::OrderExtras, span).inspect(&mut add_extras).peekable();
        let mut reported = BTreeSet::new();
        let mut has_discounts = false;
        for (version, row, order) in span.join(self.journal_rows(span), self.orders(span)) {
            if let Some(row) = row {
                for entry in &row.entries {
                    postings.add_kind(version, entry.kind);
                    for line in &entry.lines {
                        postings.add_item(ItemPosting { version, item: line.item_number, kind: entry.kind });
                    }
                }
                marks.add_journal_row(self, version, &row);
                has_discounts |= !row.discounts.is_empty();
                self.sales_in(&row).for_each(|sale| sales.add(sale));
                self.late_sales_in(&row).for_each(|late| late_sales.add(&late.sale, late.reported));
                returned.extend(self.returned_orders(&row));
                reported.extend(self.reported_orders(&row));
            }
            let Some(order) = order else { continue };
            while all_extras.peek().is_some_and(|(at, _)| *at < version) {
                all_extras.next();
            }
            let extras = all_extras.peek().filter(|(at, _)| *at == version).map(|(_, extras)| extras);
            marks.add_order(version, extras);
            if extras.is_some_and(|extras| extras.report.is_some()) {
                progress.orders += 1;
                sales.add_order(order.time_ms, version);
            }
            progress.orders += u64::from(!order.lines.is_empty());
            for sale in self.sales_of(&order, extras) {
                postings.add_item(ItemPosting { version, item: sale.item, kind: EntryKind::Order });
                sales.add(Sale { channel: extras.and_then(channel_of).cloned(), ..sale });
            }
            if let Some(extras) = extras {
                has_discounts |= !first_discounts(extras).is_empty();
                self.kit_sales_of(&order, extras).into_iter().for_each(|sale| sales.add(sale));
            }
        }
        all_extras.for_each(drop);
        for order in reported.into_iter().filter(|order| !span.contains(*order)) {
            add_extras(&(order, self.extras(order)));
        }
        returned.extend(with_returns);
        // Sort the keys, because the database's write buffer inserts sorted keys faster.
        customers.sort_unstable();
        let customers = customers.iter().map(|key| RowWrite::put(Table::CustomerOrders, key, &(), 24)).collect();

        let discounts = self.index_discounts(&mut sales, span, has_discounts);
        let mut rows = sales.into_rows(self);
        rows.extend(late_sales.into_rows(self));
        rows.extend(discounts);
        rows.extend(self.index_unmatched());
        rows.extend(postings.into_rows());
        rows.extend(references);
        rows.extend(marks.into_rows(self, progress.watermark));
        for order in returned.into_iter().filter_map(self.order_finder()) {
            let version = order.version;
            let state = self.extras(version).into_details(Arc::new(order), &self.shop).state();
            rows.push(Term::state(state).row(version, &[version]));
        }
        rows.push(RowWrite::put(Table::Postings, &PROGRESS_KEY, &progress, 40));
        let (shipments, watermark) = self.index_shipments();
        rows.extend(shipments);
        IndexBatch { customers, rows, revision: progress.watermark.min(watermark) - 1 }
    }

    /// The ledger versions of the orders whose state the journal `row` may have changed.
    fn returned_orders(&self, row: &JournalRow) -> impl Iterator<Item = Version> {
        let returns = row.entries.iter().filter(|entry| RETURNS.contains(&entry.kind));
        returns.filter_map(|entry| self.get(Table::OrderIds, &id_key(entry.order?)))
    }
}

/// Collects the inverted index entries (postings) of one batch. They must be added in ascending order of version.
#[derive(Default)]
struct NewPostings {
    buckets: BTreeMap<u8, Vec<ItemPosting>>,
    kinds: BTreeMap<EntryKind, Vec<Version>>,
}

impl NewPostings {
    fn add_item(&mut self, posting: ItemPosting) {
        self.buckets.entry(bucket_of(posting.item)).or_default().push(posting);
    }

    fn add_kind(&mut self, version: Version, kind: EntryKind) {
        let versions = self.kinds.entry(kind).or_default();
        if versions.last() != Some(&version) {
            versions.push(version);
        }
    }

    fn into_rows(self) -> Vec<RowWrite> {
        let buckets =
            self.buckets.iter().flat_map(|(bucket, list)| rows_of(Term::bucket(*bucket), list, |it| it.version));
        buckets.chain(self.kinds.iter().flat_map(|(kind, list)| rows_of(Term::kind(*kind), list, |it| *it))).collect()
    }
}

/// Splits a term's postings into rows. The postings of one version stay together, because a row's key is a version.
fn rows_of<T: Serialize>(term: Term, list: &[T], version_of: fn(&T) -> Version) -> impl Iterator<Item = RowWrite> {
    let mut count = 0;
    let fits = move |last: &T, next: &T| {
        count += 1;
        let fits = count < ROW_POSTINGS || version_of(last) == version_of(next);
        count = if fits { count } else { 0 };
        fits
    };
    list.chunk_by(fits).map(move |row| term.row(version_of(&row[0]), row))
}
