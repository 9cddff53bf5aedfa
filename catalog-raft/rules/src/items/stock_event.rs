//! Derives from the rows that an entry writes whose stock it may have changed, so that no rule has to remember to say so.
//!
//! A stock response depends on rows alone. It does not depend on the time: a hold ends, and a sale opens, by an entry.

use catalog_model::stock_events::StockEvent;

use crate::{
    entry_changes::EntryChanges,
    items::view::View,
    rows::{RowWrite, Table, read_item_key},
};

/// `rows`: those of [`EntryChanges::selling`], of which a plain order has none.
pub(crate) fn stock_event(view: &View, changes: &mut EntryChanges, rows: &[RowWrite]) -> Option<StockEvent> {
    let revision = changes.version.revision;
    let mut items = std::mem::take(&mut changes.reserved);
    for row in rows {
        match row.table() {
            Table::Shop => return Some(StockEvent::of_all(revision)),
            Table::Items | Table::Profiles | Table::CustomerLimits | Table::WaitingLists | Table::Shelves => {
                items.push(read_item_key(row.key()).expect("these tables have items as keys"));
            }
            // Their keys name no item, so their only writers fill `reserved`.
            Table::Holds | Table::Places => {}
            // No stock response reads these.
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
            | Table::Surpluses => {}
        }
    }
    items.sort_unstable();
    items.dedup();
    // The entry's event has the others.
    items.retain(|number| view.item(*number).is_none_or(|item| item.version.revision < revision));
    items.shrink_to_fit();
    (!items.is_empty()).then_some(StockEvent { revision, items: Some(items) })
}
