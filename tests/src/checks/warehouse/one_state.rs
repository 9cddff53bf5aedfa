//! Each sold unit is committed, shipped or taken back, and only one of them. Orders and stock agree about that.

use std::collections::BTreeMap;

use anyhow::ensure;
use catalog_model::v2::JournalEntry;

use crate::history::warehouse::Step;

pub(super) fn check(steps: &[Step], _: &[JournalEntry]) -> anyhow::Result<usize> {
    let (mut lines, mut committed) = (BTreeMap::new(), BTreeMap::new());
    for step in steps {
        for event in &step.lines {
            let change = event.sold - event.shipped - event.cancelled;
            *committed.entry(event.item).or_insert(0) += change;
            let line = lines.entry((event.order, event.item)).or_insert([0, 0]);
            *line = [line[0] + change, line[1] + event.shipped];
            ensure!(
                *line == event.shown,
                "item {} should have {line:?} to ship and shipped: {}",
                event.item,
                step.what
            );
        }
        for (item, expected) in &committed {
            let shelves = step.after.iter().filter(|((other, _), _)| other == item);
            let shown: i64 = shelves.map(|(_, shelf)| shelf.committed).sum();
            ensure!(
                shown == *expected,
                "item {item} has {shown} committed units, its orders {expected}: {}",
                step.what
            );
        }
    }
    Ok(lines.len())
}
