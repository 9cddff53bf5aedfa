//! No location's available, held or committed units go below zero, and none gives more than it has free.

use std::collections::BTreeMap;

use anyhow::ensure;
use catalog_model::v2::JournalEntry;

use crate::history::warehouse::Step;

pub(super) fn check(steps: &[Step], _: &[JournalEntry]) -> anyhow::Result<usize> {
    for (before, step) in steps.iter().zip(&steps[1..]) {
        let mut taken = BTreeMap::new();
        for (place, units) in &step.taken {
            let free = before.after.get(place).map_or(0, |shelf| shelf.available);
            let sum = taken.entry(place).or_insert(0);
            *sum += units;
            ensure!(*sum <= free, "{place:?} had {free} free units, but {}", step.what);
        }
        for (place, shelf) in &step.after {
            ensure!(shelf.available.min(shelf.held).min(shelf.committed) >= 0, "{place:?} is {shelf:?}: {}", step.what);
        }
    }
    Ok(steps.iter().map(|step| step.taken.len()).sum())
}
