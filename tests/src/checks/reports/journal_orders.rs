//! The journal has exactly the orders of the ledger. `no_lost_ack` and `holds` show that the ledger has the
//! acknowledged orders of the other clients.
//!
//! A channel's order shows its newest version, whose lines may be split or repriced. So it is compared by item, with
//! its corrections. The merchant never changes how many units were ordered. A correction of any other order only moves
//! the share of a refund.

use std::collections::{BTreeMap, HashMap, HashSet};

use anyhow::{Context, ensure};
use catalog_model::{ItemNumber, v2::EntryKind};

use super::same;
use crate::history::reports::{OfficeHistory, Reports};

pub(super) fn check(history: &OfficeHistory, reports: &Reports) -> anyhow::Result<usize> {
    let entries = || reports.journal.iter().filter(|entry| entry.kind == EntryKind::Order);
    let ids: HashSet<u128> = entries().filter_map(|entry| Some(entry.order?.0)).collect();
    for id in &history.orders {
        ensure!(ids.contains(&id.as_u128()), "the acknowledged order {id} has no entry");
    }
    let reported = reports.orders.iter().filter(|details| details.reported.is_some());
    let mut corrections: HashMap<_, _> = reported.map(|details| (Some(details.order.id), Vec::new())).collect();
    let refunds = reports.journal.iter().filter(|entry| entry.kind == EntryKind::Refund);
    let refunded: HashSet<_> = refunds.map(|entry| entry.order).collect();
    for entry in reports.journal.iter().filter(|entry| entry.kind == EntryKind::Correction) {
        let Some(rows) = corrections.get_mut(&entry.order) else {
            let sum: i64 = entry.lines.iter().map(|line| line.corrected).sum();
            ensure!(sum == 0, "no channel has the order whose amount changes in {entry:?}");
            ensure!(refunded.contains(&entry.order), "no refund has a share to move in {entry:?}");
            continue;
        };
        rows.extend(entry.lines.iter().map(|line| (line.item_number, line.quantity, i128::from(line.corrected))));
    }
    let mut journal = Vec::new();
    for entry in entries() {
        let rows = entry.lines.iter().map(|line| row(line.item_number, line.quantity, line.unit_cost));
        let rows = match corrections.get(&entry.order) {
            Some(corrections) => by_item(rows.chain(corrections.iter().copied())),
            None => rows.collect(),
        };
        journal.push((entry.order, entry.cursor.version, rows));
    }
    let mut ledger = Vec::new();
    for details in &reports.orders {
        let rows = details.order.lines.iter().map(|line| row(line.item_number, line.quantity, line.unit_cost));
        let rows = if details.reported.is_some() { by_item(rows) } else { rows.collect() };
        ledger.push((Some(details.order.id), details.order.version, rows));
    }
    same(&journal, &ledger).context("the journal has other orders than the ledger")
}

/// An item, its units and their amount.
type Row = (ItemNumber, u64, i128);

fn row(item: ItemNumber, units: u64, unit_cost: u64) -> Row {
    (item, units, i128::from(units) * i128::from(unit_cost))
}

fn by_item(rows: impl Iterator<Item = Row>) -> Vec<Row> {
    let mut sums = BTreeMap::new();
    for (item, units, amount) in rows {
        let sum = sums.entry(item).or_insert((item, 0, 0));
        sum.1 += units;
        sum.2 += amount;
    }
    sums.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_an_order_without_exactly_one_true_entry() {
        rejects("journal_orders", |history, _| history.orders.push(uuid::Uuid::max()));
        rejects("journal_orders", |_, reports| drop(reports.journal.remove(3)));
        rejects("journal_orders", |_, reports| reports.journal.push(reports.journal[3].clone()));
        rejects("journal_orders", |_, reports| reports.journal[3].lines[0].unit_cost += 1);
        rejects("journal_orders", |_, reports| reports.journal[6].lines[0].corrected += 1);
        rejects("journal_orders", |_, reports| reports.orders[2].reported = None);
        rejects("journal_orders", |_, reports| {
            let mut without_refund = reports.journal[6].clone();
            without_refund.order = reports.journal[3].order;
            without_refund.lines[0].corrected = 0;
            reports.journal.push(without_refund);
        });
    }
}
