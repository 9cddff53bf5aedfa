//! A consumer that resumes from its cursor sees each entry once, in order.

use anyhow::{Context, ensure};

use super::same;
use crate::history::reports::{Consumed, OfficeHistory, Reports};

pub(super) fn check(history: &OfficeHistory, reports: &Reports) -> anyhow::Result<usize> {
    for pair in reports.journal.windows(2) {
        ensure!(pair[0].cursor < pair[1].cursor, "cursors do not ascend: {pair:?}");
    }
    let journal: Vec<_> = reports.journal.iter().map(Consumed::from).collect();
    same(&history.consumed, &journal).context("the consumer has other entries")
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_an_entry_that_is_missed_repeated_or_changed() {
        rejects("journal_once", |history, _| drop(history.consumed.remove(1)));
        rejects("journal_once", |history, _| drop(history.consumed.pop()));
        rejects("journal_once", |history, _| history.consumed.insert(1, history.consumed[1].clone()));
        rejects("journal_once", |_, reports| reports.journal[0].lines[0].on_hand_change += 1);
        rejects("journal_once", |_, reports| reports.journal[6].lines[0].corrected += 1);
    }
}
