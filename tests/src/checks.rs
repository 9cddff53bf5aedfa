//! The promises of the store as properties of a history and the final state. Each file has one property as a pure
//! function.

use std::{fmt::Display, time::Duration};

use crate::history::{Final, History, Read, Revision};

pub mod all_or_none;
pub mod catches_up;
pub mod channels;
pub mod conservation;
pub mod freshness;
pub mod integration;
pub mod kits;
pub mod linearizable;
pub mod liveness;
pub mod no_double;
pub mod no_false_refusal;
pub mod no_lost_ack;
pub mod no_oversell;
pub mod real_time;
pub mod replay;
pub mod replicas_agree;
pub mod reports;
pub mod selling;
pub mod serves_during;
pub mod session;
pub mod skus;
#[cfg(test)]
mod testing;
pub mod waiting;
pub mod warehouse;
pub mod watch;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, serde::Serialize)]
#[error("{property}: {what}")]
pub struct Violation {
    /// Which property.
    /// Name of the property.
    pub property: &'static str,
    /// The evidence, in one sentence.
    pub what: String,
}

/// The result of a check.
pub type CheckResult = Result<(), Violation>;

/// For each of some properties, how much its check has looked at, or the violation.
pub type Findings = Vec<(&'static str, Result<u64, Violation>)>;

pub(crate) fn finding(property: &'static str, result: anyhow::Result<usize>) -> (&'static str, Result<u64, Violation>) {
    (property, result.map(|count| count as u64).or_else(|error| broken(property, format_args!("{error:#}"))))
}

type Check = fn(&History, &Final) -> CheckResult;

const ALL: [Check; 15] = [
    liveness::check,
    serves_during::check,
    catches_up::check,
    no_lost_ack::check,
    no_double::check,
    all_or_none::check,
    replicas_agree::check,
    conservation::check,
    no_oversell::check,
    no_false_refusal::check,
    real_time::check,
    session::check,
    freshness::check,
    watch::check,
    linearizable::check,
];

/// Checks all properties and returns the violations.
pub fn violations(history: &History, end: &Final) -> Vec<Violation> {
    ALL.iter().filter_map(|check| check(history, end).err()).collect()
}

/// Number of reads that a check could compare with something. `linearizable` compares linearizable reads. `session`
/// needs an earlier answer about the item from the same front end. `freshness` needs a write that was acknowledged
/// earlier than its bound. A list counts once.
pub fn reads_judged(history: &History) -> u64 {
    let (known, acknowledged) = (session::Known::of(history), freshness::Acknowledged::of(history));
    let is_judged = |read: &Read| read.linearizable || known.before(read).is_some() || acknowledged.due(read).is_some();
    let reads = history.reads.iter().filter(|read| is_judged(read)).count();
    let listings = history.listings.iter().filter(|listing| listing.looks().any(|read| is_judged(&read))).count();
    (reads + listings) as u64
}

/// Sorts the moments by time and gives each the greatest revision known by then.
fn greatest_by_then(moments: &mut [(Duration, Revision)]) {
    moments.sort_unstable();
    let mut greatest = 0;
    for (_, revision) in moments {
        greatest = greatest.max(*revision);
        *revision = greatest;
    }
}

fn broken<T>(property: &'static str, what: impl Display) -> Result<T, Violation> {
    Err(Violation { property, what: what.to_string() })
}

/// All ledgers with their owners.
fn ledgers(end: &Final) -> impl Iterator<Item = (&str, &[crate::history::LedgerOrder])> {
    let of_replicas = end.replicas.iter().map(|replica| (replica.name.as_str(), replica.ledger.as_slice()));
    std::iter::once(("the front end", end.ledger.as_slice())).chain(of_replicas)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{reads_judged, testing::correct_history, violations};

    #[test]
    fn a_correct_history_has_no_violations() {
        let (history, end) = correct_history();
        assert_eq!(violations(&history, &end), []);
    }

    #[test]
    fn only_reads_with_something_to_compare_are_counted() {
        let (mut history, _) = correct_history();
        // Five reads and a list, all linearizable.
        assert_eq!(reads_judged(&history), 6);
        history.reads.iter_mut().for_each(|read| read.linearizable = false);
        history.listings[0].linearizable = false;
        assert_eq!(reads_judged(&history), 6, "all after a write through the same front end");
        history.reads[3].front = 1;
        assert_eq!(reads_judged(&history), 5, "of another front end nothing is known, and a second has not gone by");
        history.reads[3].start = Duration::from_millis(1100);
        assert_eq!(reads_judged(&history), 6);
    }
}
