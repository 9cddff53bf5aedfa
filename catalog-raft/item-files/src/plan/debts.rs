//! Leaves out the units that an exported store keeps for its debts. Like committed units, they belong to its orders.
//!
//! The columns of the locations include these units, so that the export remains a true count for its own store.

use crate::{Entry, StoredItem, entries::Debt, notes::Notes};

const LEFT_OUT: &str = "rows with units that the exported store keeps for orders at another location, which are left \
    out (if those orders will not get them, add them to the stock)";
const OFFERED: &str = "rows that offer units which the exported store may have kept for orders at another location \
    (if those orders still need them, remove them from the stock)";

pub(super) fn settle(entry: &mut Entry, before: Option<&StoredItem>, sets_stock: bool, notes: &mut Notes) {
    let Some(Debt { pooled, units, shares }) = entry.debt.take() else { return };
    // A store that has the debt keeps the units off sale by itself.
    if entry.on_hand.is_none() || before.is_some_and(|item| item.owed >= units) {
        return;
    }
    let rest = pooled - units;
    // A second import of the file must not add what the first has left out.
    let applies = |reduced: &Entry| before.is_none_or(|item| has_stock_of(item, reduced));
    if let Some(reduced) = shares.map(|shares| without(entry, &shares)).filter(applies) {
        *entry = reduced;
        let figures = format!("{units} of {pooled} left out, which leaves {rest} to sell");
        notes.warn_with(LEFT_OUT, entry.line, entry.label(), &figures);
    } else if before.is_none() || sets_stock {
        let figures = format!("{pooled} to sell, but only {rest} after the {units} owed");
        notes.warn_with(OFFERED, entry.line, entry.label(), &figures);
    }
}

fn without(entry: &Entry, shares: &[u64]) -> Entry {
    let mut entry = entry.clone();
    entry.on_hand = entry.on_hand.map(|units| units - shares.iter().sum::<u64>());
    match &mut entry.locations[..] {
        // The file's locations may have been added up into this one.
        [(_, units)] => *units = entry.on_hand,
        locations => {
            for ((_, units), share) in locations.iter_mut().zip(shares) {
                *units = units.map(|units| units - share);
            }
        }
    }
    entry
}

fn has_stock_of(item: &StoredItem, entry: &Entry) -> bool {
    if entry.locations.is_empty() {
        return entry.on_hand == Some(item.units(None, false));
    }
    entry.locations.iter().all(|(code, units)| *units == Some(item.units(Some(code), false)))
}
