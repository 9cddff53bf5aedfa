//! Leaves out of an import the units that the exported store needs to cover its owed units. Like sold units, they
//! belong to that store's orders.
//!
//! The location columns include these units, so that the export remains a correct stock count for its own store.

use crate::{Entry, StoredItem, entries::Debt, messages::notes::Notes};

const LEFT_OUT: &str = "rows with units that the exported store keeps for orders at another location, which are left \
    out (if those orders will not get them, add them to the stock)";
const OFFERED: &str = "rows that offer units which the exported store may have kept for orders at another location \
    (if those orders still need them, remove them from the stock)";

pub(super) fn settle(entry: &mut Entry, before: Option<&StoredItem>, sets_stock: bool, notes: &mut Notes) {
    let Some(Debt { pooled, units, shares }) = entry.debt.take() else { return };
    // If the store already owes these units, it keeps them off sale by itself.
    if entry.on_hand.is_none() || before.is_some_and(|item| item.owed >= units) {
        return;
    }
    let rest = pooled - units;
    // Reduce the stock of a new item, or of an item that already has the reduced stock: a second import must not add
    // what the first left out.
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
        // A single location may hold the sum of the file's locations, so it gets the reduced total.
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
