//! Write-back: which items differ from their rows on disk, and when their rows are written.
//!
//! A sale does not write the item's row, because the order in the ledger, written at the same time, records it. So a row on
//! disk may be older than its item. It lacks exactly the orders after its version, and those are all at or above the horizon
//! ([`crate::idempotency::dedup`]), in the part of the ledger that a restart reads anyway. Two rules ensure this:
//!
//! * Any other change of an item writes its row, including all sales so far.
//! * A row that lacks a sale is written by the entry that moves the horizon past the revision of that sale.
//!
//! A shop of 100,000 items that all sell writes about an eighth of the rows that it would write otherwise, and a database's
//! cost is per row. This is the redo of ARIES (Mohan et al., 1992): the ledger is the log, an item's row is a page, and its
//! version is the page's LSN.

use std::collections::VecDeque;

use catalog_model::{ItemNumber, Revision};

/// The items whose rows lack sales, by the first revision that the row lacks.
#[derive(Debug, Default)]
pub(crate) struct WriteBack {
    /// May contain items whose rows have been written since.
    dirty: VecDeque<(Revision, ItemNumber)>,
}

impl WriteBack {
    /// Notes that an item was sold at `revision`, the newest one, and that its row lacked nothing before.
    pub fn lacks(&mut self, revision: Revision, item_number: ItemNumber) {
        debug_assert!(self.dirty.back().is_none_or(|(last, _)| *last <= revision), "sales come in order");
        self.dirty.push_back((revision, item_number));
    }

    /// Removes and returns the next item that was noted below the horizon, with the revision of the note. Its row must be
    /// written if it still lacks that revision.
    pub fn next_before(&mut self, horizon: Revision) -> Option<(Revision, ItemNumber)> {
        let is_before = self.dirty.front().is_some_and(|(since, _)| *since < horizon);
        if is_before { self.dirty.pop_front() } else { None }
    }

    /// Sorts the items of each revision by number, and returns all. A restart notes them order by order, while `apply` notes
    /// them by number, and both must write the same rows in the same order.
    pub fn sorted(&mut self) -> &[(Revision, ItemNumber)] {
        let dirty = self.dirty.make_contiguous();
        dirty.sort_unstable();
        dirty
    }
}
