//! Sales by period and by item equal the sums of a full scan. A return counts at its own time. A channel's order counts
//! at its first price, which only the journal has.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
};

use anyhow::{Context, ensure};
use catalog_model::{
    ItemNumber,
    v2::{EntryKind, OrderDetails, Sum, Totals},
};

use super::same;
use crate::history::reports::{OfficeHistory, Reports};

pub(super) fn check(_: &OfficeHistory, reports: &Reports) -> anyhow::Result<usize> {
    let mut periods = vec![Totals::default(); reports.bounds_ms.len().saturating_sub(1)];
    let mut items = BTreeMap::<_, Totals>::new();
    let mut add = |time_ms: u64, item, cost: u64, sold: u64, returned: u64| {
        let sum = |units: u64| Sum { units: units.into(), amount: u128::from(units) * u128::from(cost) };
        let totals = Totals { sold: sum(sold), returned: sum(returned) };
        periods[reports.bounds_ms.partition_point(|bound| *bound <= time_ms) - 1] += totals;
        *items.entry(item).or_default() += totals;
    };
    let mut dated = HashMap::new();
    for entry in reports.journal.iter().filter(|entry| matches!(entry.kind, EntryKind::Return | EntryKind::Cancel)) {
        for line in &entry.lines {
            add(entry.time_ms, line.item_number, line.unit_cost, 0, line.quantity);
            *dated.entry((entry.order, line.item_number)).or_insert(0) += line.quantity;
        }
    }
    let placed = reports.journal.iter().filter(|entry| entry.kind == EntryKind::Order);
    let placed: HashMap<_, _> = placed.map(|entry| (entry.order, entry)).collect();
    for details in reports.orders.iter().filter(|details| details.reported.is_some()) {
        let id = Some(details.order.id);
        for line in &placed.get(&id).with_context(|| format!("the journal lacks {details:?}"))?.lines {
            add(details.order.time_ms, line.item_number, line.unit_cost, line.quantity, 0);
            let units = dated.get(&(id, line.item_number)).copied().unwrap_or(0);
            ensure!(units == paid_back(details, line.item_number), "the journal takes back {units} of {details:?}");
        }
    }
    for details in reports.orders.iter().filter(|details| details.reported.is_none()) {
        for line in &details.order.lines {
            add(details.order.time_ms, line.item_number, line.unit_cost, line.quantity, 0);
        }
        for item in details.order.lines.iter().map(|line| line.item_number) {
            let returned =
                details.returned.iter().find(|back| back.item_number == item).map_or(0, |back| back.quantity);
            let units = dated.get(&(Some(details.order.id), item)).copied().unwrap_or(0);
            ensure!(units == returned, "the journal takes back {units} of {details:?}");
        }
    }
    check_refunds(reports)?;
    check_corrections(reports)?;
    let mut items: Vec<_> = items.into_iter().collect();
    items.sort_by_key(|(_, totals)| Reverse(totals.sold.units.cast_signed() - totals.returned.units.cast_signed()));
    let reported: Vec<_> = reports.sales.items.iter().map(|row| (row.item_number, row.totals)).collect();
    Ok(same(&reports.sales.periods, &periods).context("by period")? + same(&reported, &items).context("by item")?)
}

/// The units for which a channel has paid money back. A cancellation also pays for those that stay with the customer.
fn paid_back(details: &OrderDetails, item: ItemNumber) -> u64 {
    let lines = details.reported.iter().flat_map(|order| order.all_lines());
    let lines = lines.filter(|line| line.item.as_ref().is_some_and(|matched| matched.item_number == item));
    let lines = lines.map(|line| &line.reported);
    lines.map(|line| if details.cancelled { line.quantity } else { line.returned + line.taken_back }).sum()
}

fn check_corrections(reports: &Reports) -> anyhow::Result<()> {
    let mut periods = vec![0; reports.sales.periods.len()];
    let mut items = HashMap::new();
    for entry in reports.journal.iter().filter(|entry| entry.kind == EntryKind::Correction) {
        let period = reports.bounds_ms.partition_point(|bound| *bound <= entry.time_ms) - 1;
        for line in &entry.lines {
            periods[period] += i128::from(line.corrected);
            *items.entry(line.item_number).or_insert(0) += i128::from(line.corrected);
        }
    }
    if periods.iter().chain(items.values()).all(|amount| *amount == 0) {
        periods.clear();
    }
    same(&reports.sales.corrected, &periods).context("corrections by period")?;
    for row in &reports.sales.items {
        let corrected = items.get(&row.item_number).copied().unwrap_or(0);
        ensure!(row.corrected == corrected, "the journal has corrections of {corrected} for {row:?}");
    }
    Ok(())
}

fn check_refunds(reports: &Reports) -> anyhow::Result<()> {
    let mut periods = Vec::new();
    let mut items = HashMap::new();
    for entry in reports.journal.iter().filter(|entry| entry.kind == EntryKind::Refund) {
        // A report without refunds has no periods for them.
        periods.resize(reports.bounds_ms.len() - 1, 0);
        let period = reports.bounds_ms.partition_point(|bound| *bound <= entry.time_ms) - 1;
        for line in &entry.lines {
            periods[period] += u128::from(line.refunded);
            *items.entry(line.item_number).or_insert(0) += u128::from(line.refunded);
        }
    }
    same(&reports.sales.refunded, &periods).context("refunds by period")?;
    for row in &reports.sales.items {
        let refunded = items.get(&row.item_number).copied().unwrap_or(0);
        ensure!(row.refunded == refunded, "the journal has refunds of {refunded} for {row:?}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_other_sums_and_a_return_in_another_period() {
        rejects("sales", |_, reports| reports.sales.periods[0].sold.amount += 1);
        rejects("sales", |_, reports| reports.sales.items[0].totals.returned.units -= 1);
        rejects("sales", |_, reports| reports.sales.items.clear());
        rejects("sales", |_, reports| reports.orders[0].returned[0].quantity += 1);
        rejects("sales", |_, reports| reports.sales.items[0].refunded = 1);
        rejects("sales", |_, reports| reports.sales.refunded = vec![0, 1]);
        rejects("sales", |_, reports| reports.sales.items[0].corrected = 0);
        rejects("sales", |_, reports| reports.sales.corrected.reverse());
        rejects("sales", |_, reports| reports.journal[4].time_ms = reports.journal[3].time_ms);
    }
}
