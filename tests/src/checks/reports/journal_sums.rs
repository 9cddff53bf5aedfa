//! Each item begins with its one `opening` or `added` entry. If it is tracked, its changes add up to its available and
//! held units.

use std::collections::BTreeMap;

use anyhow::ensure;
use catalog_model::v2::EntryKind;

use crate::history::reports::{OfficeHistory, Reports};

pub(super) fn check(_: &OfficeHistory, reports: &Reports) -> anyhow::Result<usize> {
    let mut sums = BTreeMap::new();
    for entry in &reports.journal {
        let begins = matches!(entry.kind, EntryKind::Opening | EntryKind::Added);
        for line in &entry.lines {
            let item = line.item_number;
            ensure!(begins != sums.contains_key(&item), "item {item} has no beginning, or a second one: {entry:?}");
            *sums.entry(item).or_insert(0) += line.on_hand_change;
        }
    }
    for (item, on_hand) in &reports.on_hand {
        let sum = sums.get(item);
        ensure!(
            sum == Some(&on_hand.cast_signed()),
            "item {item} has {on_hand} on hand, but its entries add up to {sum:?}"
        );
    }
    Ok(reports.on_hand.len())
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_a_missing_or_repeated_movement() {
        rejects("journal_sums", |_, reports| drop(reports.journal.remove(4)));
        rejects("journal_sums", |_, reports| reports.journal.push(reports.journal[4].clone()));
    }

    #[test]
    fn rejects_an_opening_that_is_late_or_missing() {
        rejects("journal_sums", |_, reports| reports.journal.swap(0, 1));
        rejects("journal_sums", |_, reports| _ = reports.on_hand.insert(2, 0));
    }
}
