//! The stored entries of the journal. Orders are not stored here, but in the ledger.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, OrderId, Revision, record,
    v2::{EntryKind, JournalLine, NamedTexts},
};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct JournalStart {
    /// The revision at which the journal began (the first at feature level 6), or 0 if it has not begun. Earlier orders
    /// are not journal entries.
    pub since: Revision,
    /// The last item number reached by the sweep that journals opening balances. Higher items lack an opening entry
    /// unless they have changed since the journal began. `None` when the sweep is complete.
    pub opened_to: Option<ItemNumber>,
}

record! {
    /// The journal entries of one command, stored in [`Table::Journal`](super::Table::Journal). If the command placed
    /// an order, the order's entry comes after them.
    pub struct JournalRow: Row {
        /// When the command was proposed, in milliseconds since the Unix epoch.
        time_ms: u64,
        /// The command's journal entries, at least one. An entry's index is the `step` of its cursor.
        entries: Vec<StoredEntry>,
    }
    optional {
        /// The name of the token that sent the command. Neither this nor `reason` applies to opening entries.
        by: Option<Arc<str>> = (tag 1, level 6),
        /// The reason that the command gave.
        reason: Option<Arc<str>> = (tag 2, level 6),
        /// The last title and options of the item that the command withdrew.
        withdrawn: Option<(Arc<str>, NamedTexts)> = (tag 3, level 7),
        /// The reference (such as a tracking number) of the shipment that the command recorded.
        reference: Option<Arc<str>> = (tag 4, level 7),
        /// The id of the shipment that the command recorded or changed.
        shipment: Option<u64> = (tag 5, level 8),
        /// The untracked items that the command began to track, or withdrew.
        were_untracked: Vec<ItemNumber> = (tag 6, level 11),
        /// How the command changed the discount of its channel order.
        discounts: Vec<DiscountShare> = (tag 7, level 11),
        /// When the channel made the sale, if the command reported its order's first sale. At most `time_ms`.
        sold_at_ms: Option<u64> = (tag 8, level 12),
    }
}

impl JournalRow {
    /// The time at which sales reports count the row.
    pub(crate) fn counts_at_ms(&self) -> u64 {
        self.sold_at_ms.unwrap_or(self.time_ms)
    }
}

/// An entry in a [`JournalRow`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredEntry {
    pub kind: EntryKind,
    /// The order that the entry concerns, as for a return or a cancellation.
    pub order: Option<OrderId>,
    /// The entry's lines, sorted by item. Below feature level 8, the cancellation of a fully returned order has no
    /// lines.
    pub lines: Vec<JournalLine>,
}

/// An item's share of an order's discount, or a change of that share.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiscountShare {
    pub item_number: ItemNumber,
    /// The kit in which the item was sold.
    pub kit: Option<ItemNumber>,
    pub amount: i64,
}
