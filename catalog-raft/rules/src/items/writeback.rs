//! Write-back: tracks which items differ from their rows on disk, and decides when those rows are written.
//!
//! A sale does not write the item's row, because the order, which is written to the ledger at the same time, records
//! the sale. So a row on disk may be older than its item. The row lacks exactly the orders after its version. Those
//! orders are all at or above the horizon of the deduplication window ([`crate::idempotency::dedup`]), in the part of
//! the ledger that a restart reads anyway. Two rules ensure this:
//!
//! - Any other change of an item writes its row, including all sales so far.
//! - A row that lacks a sale is written by the log entry that moves the horizon past the revision of that sale.
//!
//! A shop of 100,000 items that all sell writes about an eighth of the rows that it would write otherwise, and the
//! database's cost is per row. This is the redo of ARIES (Mohan et al., 1992): the ledger is the log, an item's row is
//! a page, and its version is the page's LSN.

use std::collections::VecDeque;

use catalog_model::{ItemNumber, Revision};

/// The items whose rows on disk are missing sales, ordered by the revision of the first missing sale.
#[derive(Debug, Default)]
pub(crate) struct WriteBack {
    /// The queue of items with unwritten sales. It may still contain items whose rows have been written since.
    dirty: VecDeque<(Revision, ItemNumber)>,
}

impl WriteBack {
    /// Records that an item whose row on disk was current has been sold at `revision`, which must be the newest
    /// revision.
    pub fn lacks(&mut self, revision: Revision, item_number: ItemNumber) {
        debug_assert!(self.dirty.back().is_none_or(|(last, _)| *last <= revision), "sales come in order");
        self.dirty.push_back((revision, item_number));
    }

    /// Removes and returns the oldest queued item, with the revision of its first unwritten sale, if that revision is
    /// below `horizon`. The caller must write the item's row if the sale is still unwritten.
    pub fn next_before(&mut self, horizon: Revision) -> Option<(Revision, ItemNumber)> {
        let is_before = self.dirty.front().is_some_and(|(since, _)| *since < horizon);
        if is_before { self.dirty.pop_front() } else { None }
    }

    /// Sorts the queue by revision and item number, and returns it. A restart queues items order by order, while
    /// `apply` queues them by number, and both must write the same rows in the same order.
    pub fn sorted(&mut self) -> &[(Revision, ItemNumber)] {
        let dirty = self.dirty.make_contiguous();
        dirty.sort_unstable();
        dirty
    }
}
