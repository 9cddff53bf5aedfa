//! The promises about the journal, order search, sales and erasure.

use super::{Findings, finding};
use crate::history::reports::{OfficeHistory, Reports};

mod erasure;
mod filters;
mod journal_agrees;
mod journal_once;
mod journal_orders;
mod journal_sums;
mod sales;
#[cfg(test)]
pub(super) mod testing;

/// Checks one replica, and returns how much it has looked at.
type Check = fn(&OfficeHistory, &Reports) -> anyhow::Result<usize>;

/// Runs all checks on all replicas.
pub fn judge(history: &OfficeHistory, replicas: &[Reports]) -> Findings {
    let each = |check: Check| -> anyhow::Result<usize> {
        replicas
            .iter()
            .map(|reports| check(history, reports).map_err(|error| error.context(reports.name.clone())))
            .sum()
    };
    let mut findings = vec![
        finding("journal_once", each(journal_once::check)),
        finding("journal_agrees", journal_agrees::check(replicas)),
        finding("journal_orders", each(journal_orders::check)),
        finding("journal_sums", each(journal_sums::check)),
        finding("filters", each(filters::check)),
        finding("sales", each(sales::check)),
    ];
    if !history.erased.is_empty() {
        findings.push(finding("erasure", each(erasure::check)));
    }
    findings
}

/// Fails with the first difference between two long lists. Returns their length.
pub(super) fn same<T: PartialEq + std::fmt::Debug>(found: &[T], expected: &[T]) -> anyhow::Result<usize> {
    match (0..found.len().max(expected.len())).find(|&at| found.get(at) != expected.get(at)) {
        Some(at) => anyhow::bail!("at position {at}: {:?} in place of {:?}", found.get(at), expected.get(at)),
        None => Ok(found.len()),
    }
}
