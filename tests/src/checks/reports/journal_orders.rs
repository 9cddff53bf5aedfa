//! From its first entry on, the journal has exactly the orders of the ledger. `no_lost_ack` and `holds` show that the ledger has
//! the acknowledged orders of the other clients.

use std::collections::HashSet;

use anyhow::{Context, ensure};
use catalog_model::v2::EntryKind;

use super::same;
use crate::history::reports::{OfficeHistory, Reports};

pub(super) fn check(history: &OfficeHistory, reports: &Reports) -> anyhow::Result<usize> {
    let since = reports.journal.first().context("the journal is empty")?.cursor.version;
    let entries = || reports.journal.iter().filter(|entry| entry.kind == EntryKind::Order);
    let ids: HashSet<u128> = entries().filter_map(|entry| Some(entry.order?.0)).collect();
    for id in &history.orders {
        ensure!(ids.contains(&id.as_u128()), "the acknowledged order {id} has no entry");
    }
    let mut journal = Vec::new();
    for entry in entries() {
        let lines = entry.lines.iter().map(|line| (line.item_number, line.quantity, line.unit_cost));
        journal.push((entry.order, entry.cursor.version, lines.collect::<Vec<_>>()));
    }
    let mut ledger = Vec::new();
    for order in reports.orders.iter().map(|details| &details.order).filter(|order| order.version >= since) {
        let lines = order.lines.iter().map(|line| (line.item_number, line.quantity, line.unit_cost));
        ledger.push((Some(order.id), order.version, lines.collect()));
    }
    same(&journal, &ledger).context("the journal has other orders than the ledger")
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_an_order_without_exactly_one_true_entry() {
        rejects("journal_orders", |history, _| history.orders.push(uuid::Uuid::max()));
        rejects("journal_orders", |_, reports| drop(reports.journal.remove(1)));
        rejects("journal_orders", |_, reports| reports.journal.push(reports.journal[1].clone()));
        rejects("journal_orders", |_, reports| reports.journal[1].lines[0].unit_cost += 1);
    }
}
