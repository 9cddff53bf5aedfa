//! Queries of the ledger and the journal, and the indexes that serve them.
//!
//! An order serves as its own journal entry: a page of the journal merges the ledger's orders with the stored entries
//! of other kinds. The indexes are built in the background. Writing a journal row and index rows in `apply` would be
//! simpler, but would slow every sale.
//!
//! The indexes cover all revisions below a stored watermark. The revisions from the watermark on are the "tail". A
//! query takes the candidates on which the indexes of all its filters agree, scans the tail, and checks each candidate
//! against its filters. If the tail is too long, the query waits for the indexer. A query of unshipped orders never
//! waits, because `apply` itself writes the list of those orders.
//!
//! # Invariants
//!
//! - The result for a revision does not depend on the indexer's progress.
//! - The indexes are derived data: they are not hashed, are in no snapshot, and are never read by `apply`.

mod aged_orders;
mod channels;
mod discounts;
mod figures;
mod indexer;
mod journal;
mod journal_plan;
mod late_sales;
mod late_shipments;
mod later_changes;
mod marks;
mod names;
mod order_plan;
mod orders;
mod past_stock;
mod periods;
mod postings;
mod sales;
mod scan;
mod seek;
mod shelf_changes;
mod shipments;
mod unmatched;
mod waiting_orders;
mod waiting_queues;

use std::{
    cell::{Cell, OnceCell},
    io,
};

use catalog_model::{
    Revision,
    v2::{Data, ReadScope, Shop},
};

#[cfg(test)]
pub(crate) use self::postings::bucket_of;
pub use self::{
    aged_orders::new_survey,
    indexer::IndexBatch,
    later_changes::LaterChanges,
    postings::{erased_rows, is_erased},
    sales::check_sales_query,
    waiting_queues::WaitingQueues,
};
use self::{indexer::Progress, order_plan::RecentChange, scan::Span};
pub use crate::stock::PresentShelves;
use crate::{
    items::view::View,
    rows::{Meta, Table},
    warehouse::shortages::Shortages,
};

/// An iterator over the keys and values of a table scan.
pub type Rows<'a> = Box<dyn Iterator<Item = io::Result<(Box<[u8]>, Box<[u8]>)>> + 'a>;

/// Read access to a consistent snapshot of the stored tables.
pub trait Tables {
    /// The value of a row.
    fn get(&self, table: Table, key: &[u8]) -> io::Result<Option<Vec<u8>>>;

    /// Scans `table` from `key` on (inclusive), in ascending order of key, or descending if `backwards`.
    fn scan(&self, table: Table, key: &[u8], backwards: bool) -> Rows<'_>;
}

/// Limits on the work of one query or indexer step, in bytes of rows read.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    /// The maximum bytes read for one page of results. This also keeps the page within one network frame.
    pub page: usize,
    /// The maximum bytes of unindexed rows that a query scans, in each of the ledger and the journal.
    pub tail: usize,
    /// The maximum bytes that one batch indexes, in each of the ledger and the journal. A large batch rewrites an
    /// item's sums only once for many orders.
    pub batch: usize,
}

impl Default for Bounds {
    fn default() -> Self {
        Self { page: 4 << 20, tail: 512 << 10, batch: 2 << 20 }
    }
}

/// The state of one query or one indexer step over the stored orders and journal.
pub struct Reports<'a> {
    tables: &'a dyn Tables,
    revision: Revision,
    meta: Meta,
    shop: Shop,
    shortages: Shortages,
    queues: Option<&'a WaitingQueues>,
    progress: Progress,
    pub(crate) bounds: Bounds,
    bytes_read: Cell<usize>,
    /// The tail's journal entries about orders, once a filter has needed them. `None` if there are too many.
    recent_changes: OnceCell<Option<Vec<RecentChange>>>,
    /// The first read error. It ends the scan in which it occurred, and [`Reports::finish`] returns it instead of the
    /// result.
    error: Cell<Option<io::Error>>,
}

impl<'a> Reports<'a> {
    /// Starts a query or an indexer step. `revision` and `meta` must describe the state in `tables`.
    pub fn new(tables: &'a dyn Tables, revision: Revision, meta: Meta) -> Self {
        let mut reports = Self {
            tables,
            revision,
            meta,
            shop: Shop::default(),
            shortages: Shortages::default(),
            queues: None,
            progress: Progress::default(),
            bounds: Bounds::default(),
            bytes_read: Cell::new(0),
            recent_changes: OnceCell::new(),
            error: Cell::new(None),
        };
        reports.progress = reports.get(Table::Postings, &postings::PROGRESS_KEY).unwrap_or_default();
        reports.shop = reports.get(Table::Shop, &[]).unwrap_or_default();
        reports
    }

    /// Supplies the shelves' shortages, so that returned orders list the units that they wait for. `shortages` must not
    /// be newer than the tables.
    pub fn with_shortages(self, shortages: Shortages) -> Self {
        Self { shortages, ..self }
    }

    /// Lets the read use and update the queues that earlier reads of the same tables have counted.
    pub fn with_queues(self, queues: &'a WaitingQueues) -> Self {
        Self { queues: Some(queues), ..self }
    }

    /// Reads orders, the journal or sales, and returns the result with its revision. If too many revisions are
    /// unindexed, the read uses the last indexed revision, provided that is `at_least` or later, so that a reader that
    /// has waited for the indexer need not also wait for later writes. An order's returns may then be newer than the
    /// result's revision. Sales by item take their titles from `items`.
    ///
    /// # Errors
    /// If reading from the disk fails. `InvalidData` if a row is corrupt. `InvalidInput` for any other kind of `scope`.
    pub fn read(mut self, scope: &ReadScope, at_least: Revision, items: Option<&View>) -> io::Result<(Revision, Data)> {
        let data = match scope {
            ReadScope::Orders(query) if !orders::is_filtered(query) || orders::wants_unshipped(query) => {
                self.order_page(query)
            }
            ReadScope::ErasurePreview(query) => Data::ErasurePreview(Box::new(self.preview_erasure(query))),
            ReadScope::Orders(query) if query.shipment_reference.is_some() => self.orders_by_shipment(query, at_least),
            ReadScope::Orders(query) => self.with_index(at_least, |reports| reports.order_page(query)),
            ReadScope::Journal(query) => self.journal(query, at_least),
            ReadScope::Sales(query) => self.with_index(at_least, |reports| {
                reports.wait_for_discounts().unwrap_or_else(|| Data::Sales(reports.sales(query, items)))
            }),
            _ => return Err(io::ErrorKind::InvalidInput.into()),
        };
        self.finish((self.revision, data))
    }

    /// Whether queries have to wait for the indexer.
    pub fn is_far_behind(&self) -> bool {
        self.batch_within(self.tail(), self.bounds.tail) != self.tail()
    }

    /// Whether some revisions that an older release has indexed still lack their marks or their discounts.
    pub fn has_older_gaps(&self) -> bool {
        [self.unmarked(), self.unindexed_discounts(self.progress.watermark)].iter().any(|gap| gap.first().is_some())
    }

    fn with_index(&mut self, at_least: Revision, read: impl FnOnce(&Self) -> Data) -> Data {
        if self.is_far_behind() {
            if self.progress.watermark <= at_least {
                return Data::IndexNotReady { percent: (self.progress.orders * 100 / (self.meta.orders + 1)) as u8 };
            }
            self.revision = self.progress.watermark - 1;
        }
        read(self)
    }

    fn indexed(&self) -> Span {
        Span::of_revisions(0..self.progress.watermark)
    }

    fn tail(&self) -> Span {
        Span::of_revisions(self.progress.watermark..self.revision + 1)
    }

    fn is_page_spent(&self) -> bool {
        self.bytes_read.get() >= self.bounds.page
    }

    fn ok<T>(&self, result: io::Result<T>) -> Option<T> {
        result.map_err(|error| self.error.set(self.error.take().or(Some(error)))).ok()
    }

    fn finish<T>(&self, result: T) -> io::Result<T> {
        self.error.take().map_or(Ok(result), Err)
    }
}
