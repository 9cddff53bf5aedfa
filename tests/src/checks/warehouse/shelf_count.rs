//! After a count of the shelf, no more units leave than were counted or have arrived since, and the store knows how
//! many are left.

use std::collections::BTreeMap;

use anyhow::ensure;
use catalog_model::v2::JournalEntry;

use crate::history::warehouse::Step;

pub(super) fn check(steps: &[Step], _: &[JournalEntry]) -> anyhow::Result<usize> {
    let mut real = BTreeMap::new();
    for step in steps {
        real.extend(step.counted.clone());
        for (place, units) in &step.carried {
            *real.entry(place.clone()).or_insert(0) += units;
        }
        for (place, shelf) in &step.after {
            let (real, shown) = (real.get(place).copied().unwrap_or(0), shelf.available + shelf.held + shelf.committed);
            ensure!(real >= 0 && real == shown, "{place:?} has {real} units, but is {shelf:?}: {}", step.what);
        }
    }
    Ok(steps.iter().filter(|step| step.counted.is_some()).count())
}
