//! For each item and location, the journal adds up to what is on hand. Transfers keep the total.

use std::collections::BTreeMap;

use anyhow::ensure;
use catalog_model::v2::{EntryKind, JournalEntry};

use crate::history::warehouse::Step;

pub(super) fn check(steps: &[Step], journal: &[JournalEntry]) -> anyhow::Result<usize> {
    let Some(Step { after: stocks, .. }) = steps.last() else { return Ok(0) };
    let (mut sums, mut lines) = (BTreeMap::new(), 0);
    for entry in journal {
        for line in entry.lines.iter().filter(|line| stocks.keys().any(|(item, _)| *item == line.item_number)) {
            let total: i64 = line.locations.iter().map(|(_, change)| change).sum();
            ensure!(total == line.on_hand_change, "the locations do not add up to the total: {entry:?}");
            ensure!(total == 0 || entry.kind != EntryKind::Transfer, "a transfer changes the total: {entry:?}");
            for (code, change) in &line.locations {
                *sums.entry((line.item_number, code.to_string())).or_insert(0) += change;
            }
            lines += 1;
        }
    }
    for (place, shelf) in stocks {
        let sum = sums.get(place).copied().unwrap_or(0);
        ensure!(sum == shelf.available + shelf.held, "{place:?} is {shelf:?}, but its entries add up to {sum}");
    }
    Ok(lines)
}
