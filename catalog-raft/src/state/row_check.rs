//! Verifies the database's rows against the state hash while a snapshot reads them.
//!
//! The state hash is a running sum, so replicas keep agreeing on it even after a bit has flipped in a row. RocksDB's
//! checksums do not cover its write buffers and its cache.

use catalog_model::Revision;
use catalog_rules::{
    View,
    rows::{Hashes, Table},
};

/// The stored rows do not match the state hash at this revision.
#[derive(Debug, Clone, thiserror::Error)]
#[error("its rows at revision {0} do not match their hash, which points to faulty memory or a faulty disk (test both)")]
pub struct Mismatch(Revision);

#[derive(Debug)]
pub(super) struct RowCheck {
    /// The items in memory, at the same revision as the rows that are checked.
    items: View,
    found: Hashes,
}

impl RowCheck {
    pub fn new(items: View) -> Self {
        Self { items, found: Hashes::default() }
    }

    pub fn row(&mut self, table: Table, key: &[u8], value: &[u8]) {
        if table == Table::Items {
            self.found.items = self.found.items.wrapping_add(self.items.checked_hash(key, value).unwrap_or(1));
        } else {
            self.found.add(table, key, value);
        }
    }

    /// Releases the view of the items once their table has been read. While the view is held, each sale has to copy its
    /// item's page.
    pub fn end_of(&mut self, table: Table) {
        if table == Table::Items {
            self.items = View::default();
        }
    }

    pub fn finish(self, revision: Revision, claimed: Hashes) -> Result<(), Mismatch> {
        if self.found == claimed { Ok(()) } else { Err(Mismatch(revision)) }
    }
}
