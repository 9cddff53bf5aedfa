//! All replicas have the same journal.

use anyhow::Context;

use super::same;
use crate::history::reports::Reports;

pub(super) fn check(replicas: &[Reports]) -> anyhow::Result<usize> {
    let compare = |pair: &[Reports]| {
        same(&pair[1].journal, &pair[0].journal)
            .with_context(|| format!("{} differs from {}", pair[1].name, pair[0].name))
    };
    replicas.windows(2).map(compare).sum()
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_any_difference() {
        rejects("journal_agrees", |_, reports| reports.journal[3].time_ms += 1);
        rejects("journal_agrees", |_, reports| reports.journal[3].by = Some("till".into()));
        rejects("journal_agrees", |_, reports| drop(reports.journal.pop()));
    }
}
