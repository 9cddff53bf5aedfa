//! Tells how an order or a stored journal line has changed the shelves.

use catalog_model::{
    ItemNumber,
    v2::{EntryKind, JournalLine, ShelfChange},
};

use crate::{rows::OrderExtras, warehouse::locations::main};

/// How placing an order changed the shelves of an item of which it has `quantity` units. Sorted by location.
pub(super) fn shelves_of_sale(extras: &OrderExtras, item_number: ItemNumber, quantity: u64) -> Vec<ShelfChange> {
    if extras.unstocked.contains(&item_number) {
        let stored = extras.shelf_changes.iter().filter(|(number, _)| *number == item_number);
        return stored.map(|(_, change)| change.clone()).collect();
    }
    let change = |code, units: u64| match extras.committed_items.contains(&item_number) {
        true => ShelfChange::new(code, 0, units.cast_signed()),
        false => ShelfChange::new(code, -units.cast_signed(), 0),
    };
    let sources = extras.sources.iter().filter(|source| source.item_number == item_number && source.ordered > 0);
    let mut changes = Vec::from_iter(sources.map(|source| change(source.location.clone(), source.ordered)));
    if changes.is_empty() {
        changes.push(change(main().clone(), quantity));
    }
    changes.sort_unstable_by(|one, other| one.location.cmp(&other.location));
    changes
}

/// Estimates the shelf changes of a journal line from below feature level 11. Such a line gives no location for its
/// committed units, and below level 9 it lacks them altogether.
pub(super) fn estimate_shelves(kind: EntryKind, line: &JournalLine) -> Vec<ShelfChange> {
    let at_main = line.locations.is_empty().then(|| (main().clone(), line.on_hand_change));
    let mut unplaced = line.committed_change;
    let mut changes = Vec::new();
    for (code, on_hand) in line.locations.iter().cloned().chain(at_main) {
        let shipped = line.quantities.iter().find(|(other, _)| *other == code).map_or(0, |(_, units)| *units);
        let most = shipped.max(on_hand.unsigned_abs()).cast_signed();
        let committed = if kind == EntryKind::Reallocation { -on_hand } else { unplaced.clamp(-most, most) };
        unplaced -= committed;
        changes.push(ShelfChange::new(code, on_hand + committed, committed));
    }
    changes[0].committed_change += unplaced;
    changes[0].shelf_change += unplaced - line.owed_change - line.promised_change;
    changes
}
