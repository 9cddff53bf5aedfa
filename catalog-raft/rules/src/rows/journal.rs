//! The stored entries of the journal. Orders are not among them: the ledger has those.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, OrderId, Revision, record,
    v2::{EntryKind, JournalLine, NamedTexts},
};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct JournalStart {
    /// The first revision of level 6, or 0 before it. Earlier orders are not entries.
    pub since: Revision,
    /// Items above this number lack their opening entry if they have not changed since. `None` when all have it.
    pub opened_to: Option<ItemNumber>,
}

record! {
    /// The entries of one change, in [`Table::Journal`](super::Table::Journal). If it placed an order, that entry follows them.
    pub struct JournalRow: Row {
        /// When it was proposed, in milliseconds since the Unix epoch.
        time_ms: u64,
        /// At least one. The position of each is the `step` of its cursor.
        entries: Vec<StoredEntry>,
    }
    optional {
        /// Who sent the command. It does not apply to opening entries, nor does the reason.
        by: Option<Arc<str>> = (tag 1, level 6),
        /// The reason that the command gave.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// The last title and options of the item that the command withdrew.
        withdrawn: Option<(Arc<str>, NamedTexts)> = (tag 3, level 7),
        /// The reference of a shipment.
        reference: Option<Arc<str>> = (tag 4, level 7),
        /// Its id.
        shipment: Option<u64> = (tag 5, level 8),
    }
}

/// An entry in a [`JournalRow`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredEntry {
    pub kind: EntryKind,
    /// The order of a return or a cancellation.
    pub order: Option<OrderId>,
    /// Sorted by item. Below level 8, the cancellation of an order that was returned in full has none.
    pub lines: Vec<JournalLine>,
}
