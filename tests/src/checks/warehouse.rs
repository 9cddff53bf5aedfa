//! The promises about shipments and locations.

use catalog_model::v2::JournalEntry;

use super::{Findings, finding};
use crate::history::{
    reports::{OfficeHistory, Reports},
    warehouse::Step,
};

mod location_sums;
mod never_negative;
mod one_state;
mod physical_units;
mod shelf_count;
#[cfg(test)]
mod testing;
mod true_shortage;

/// Checks the steps of one clerk and the journal of one replica, and returns how much it has looked at.
type Check = fn(&[Step], &[JournalEntry]) -> anyhow::Result<usize>;

const ALL: [(&str, Check); 5] = [
    ("never_negative", never_negative::check),
    ("location_sums", location_sums::check),
    ("one_state", one_state::check),
    ("shelf_count", shelf_count::check),
    ("true_shortage", true_shortage::check),
];

/// Runs all checks, if the warehouse was open.
pub fn judge(history: &OfficeHistory, replicas: &[Reports]) -> Findings {
    let each = |check: Check| -> anyhow::Result<usize> {
        let of_replica = |reports: &Reports| -> anyhow::Result<usize> {
            history.shifts.values().map(|steps| check(steps, &reports.journal)).sum()
        };
        replicas.iter().try_fold(0, |_, reports| of_replica(reports))
    };
    let physical = || Ok(physical_units::check(&history.chores)? + physical_units::check(&history.trades)?);
    let has_chores = !history.chores.is_empty() || !history.trades.is_empty();
    let physical = has_chores.then(|| finding("physical_units", physical()));
    ALL.into_iter()
        .filter(|_| !history.shifts.is_empty())
        .map(|(name, check)| finding(name, each(check)))
        .chain(physical)
        .collect()
}
