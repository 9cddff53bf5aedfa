//! Derives from a log entry's rows which items' stock may have changed, so that no rule has to report that itself.
//!
//! A stock response depends only on rows, and not on the time: ending a hold or opening a sale takes a log entry.

use catalog_model::stock_events::StockEvent;

use crate::{
    entry_changes::EntryChanges,
    items::view::View,
    rows::{RowWrite, Table, read_item_key},
};

/// The event that lists the items whose stock changed although the item itself did not. `rows` are the rows from
/// [`EntryChanges::selling`], of which a plain order writes none.
pub(crate) fn stock_event(view: &View, changes: &mut EntryChanges, rows: &[RowWrite]) -> Option<StockEvent> {
    let revision = changes.version.revision;
    let mut items = std::mem::take(&mut changes.reserved);
    for row in rows {
        match row.table() {
            Table::Shop => return Some(StockEvent::of_all(revision)),
            Table::Items | Table::Profiles | Table::CustomerLimits | Table::WaitingLists | Table::Shelves => {
                items.push(read_item_key(row.key()).expect("these tables have items as keys"));
            }
            // These tables are not keyed by item, so the code that writes them adds the items to `changes.reserved`.
            Table::Holds | Table::Places => {}
            // No stock response depends on these tables.
            Table::OrderExtras
            | Table::Orders
            | Table::OrderIds
            | Table::Dedup
            | Table::IdempotencyKeys
            | Table::IdempotencyKeyIds
            | Table::CustomerUnits
            | Table::Journal
            | Table::CustomerOrders
            | Table::Postings
            | Table::Sales
            | Table::Unshipped
            | Table::Webhooks
            | Table::RemovedTokens
            | Table::PermanentKeys
            | Table::Surpluses => {}
        }
    }
    items.sort_unstable();
    items.dedup();
    // Omit the items that this log entry changed directly, because the event for watchers already has them.
    items.retain(|number| view.item(*number).is_none_or(|item| item.version.revision < revision));
    items.shrink_to_fit();
    (!items.is_empty()).then_some(StockEvent { revision, items: Some(items) })
}
