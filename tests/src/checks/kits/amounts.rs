//! The store's amounts equal the shop's own to the cent.

use std::collections::{BTreeMap, HashMap, VecDeque};

use anyhow::{Context, ensure};

use crate::history::{
    Item,
    kits::{AskedLine, Claim, KITS, KitShop, PARTS, PRICES, Receipt, Units, units_of},
    reports::Reports,
};

/// An order and its rows cost what was asked. Each line has its units, and its share of the discount.
pub(super) fn totals(shop: &KitShop) -> anyhow::Result<usize> {
    for receipt in &shop.receipts {
        let sum: u64 = receipt.asked.iter().map(|line| line.total).sum();
        let total = sum - receipt.discount;
        let of_rows: u64 = receipt.placed.rows.iter().map(|row| row.quantity * row.unit_cost).sum();
        ensure!(receipt.placed.total == total && of_rows == total, "the total should be {total}: {receipt:?}");
        for (line, asked) in receipt.asked.iter().enumerate() {
            let is_within_a_cent = (receipt.paid(line) * sum).abs_diff(asked.total * total) < sum.max(1);
            ensure!(is_within_a_cent, "line {line} does not have its share: {receipt:?}");
            let mut units = Units::new();
            receipt.rows(line).for_each(|row| *units.entry(row.item_number).or_default() += row.quantity);
            ensure!(units == asked.units(), "line {line} has other units: {receipt:?}");
        }
    }
    Ok(shop.receipts.len())
}

/// Each stored order, and both views of the sales, have what is left in the till.
pub(super) fn net_sales(shop: &KitShop, reports: &Reports) -> anyhow::Result<usize> {
    let orders: HashMap<_, _> = reports.orders.iter().map(|details| (details.order.id.0, details)).collect();
    let mut till = 0;
    for receipt in &shop.receipts {
        let left = left_in_till(receipt).with_context(|| format!("{receipt:?}"))?;
        let stored = orders.get(&receipt.placed.id.as_u128()).with_context(|| format!("no order for {receipt:?}"))?;
        ensure!(
            stored.order.total() == left + stored.returned_total() + stored.refunded(),
            "{left} is left of {receipt:?}, but the store has {stored:?}"
        );
        till += u128::from(left);
    }
    for (view, sales) in [("parts", &reports.sales), ("whole kits", &reports.whole_kit_sales)] {
        let rows = || sales.items.iter().filter(|row| [PARTS, KITS].as_flattened().contains(&row.item_number));
        let sold: u128 = rows().map(|row| row.totals.sold.amount).sum();
        let back: u128 = rows().map(|row| row.totals.returned.amount + row.refunded).sum();
        ensure!(sold == till + back, "the till has {till}, but the sales by {view} are {sold} less {back}");
    }
    Ok(shop.receipts.len())
}

/// Whole prices that add up to `total`, the dearer first.
fn divide(total: u64, count: u64) -> impl Iterator<Item = u64> {
    (0..count).map(move |at| total / count + u64::from(at < total % count))
}

/// The prices of each part's units, in the order of their return: kit by kit, so that a whole kit is worth its price.
fn unit_prices(asked: &AskedLine, paid: u64) -> BTreeMap<Item, VecDeque<u64>> {
    let parts = units_of(asked.item, 1);
    let list_costs = BTreeMap::from(PRICES);
    let mut prices = BTreeMap::<_, VecDeque<_>>::new();
    for mut left in divide(paid, asked.quantity) {
        let mut weight_left: u64 = parts.iter().map(|(part, units)| list_costs[part] * units).sum();
        for (part, units) in &parts {
            let weight = list_costs[part] * units;
            // For two parts, rounding gives the same as the largest remainder.
            let share = (left * weight + weight_left / 2) / weight_left;
            prices.entry(*part).or_default().extend(divide(share, *units));
            left -= share;
            weight_left -= weight;
        }
    }
    prices
}

/// Values each claim by the prices of the sale, but never above what is left.
fn left_in_till(receipt: &Receipt) -> anyhow::Result<u64> {
    let mut of_order = receipt.placed.total;
    let mut of_lines: Vec<_> = (0..receipt.asked.len()).map(|line| receipt.paid(line)).collect();
    let mut prices: Vec<_> =
        receipt.asked.iter().zip(&of_lines).map(|(asked, paid)| unit_prices(asked, *paid)).collect();
    for claim in &receipt.claims {
        let (line, amount) = match *claim {
            Claim::Return { line, ref units, .. } => {
                let each_unit = units.iter().flat_map(|(part, count)| (0..*count).map(|_| *part));
                let worth: u64 = each_unit.filter_map(|part| prices[line].get_mut(&part)?.pop_front()).sum();
                (Some(line), worth.min(of_lines[line]).min(of_order))
            }
            Claim::Refund { line, amount, is_granted } => {
                let left = line.map_or(of_order, |line| of_lines[line].min(of_order));
                ensure!(is_granted == (amount <= left), "{left} was left for {claim:?}");
                (line, if is_granted { amount } else { 0 })
            }
        };
        of_order -= amount;
        if let Some(line) = line {
            of_lines[line] -= amount;
        }
    }
    Ok(of_order)
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;
    use crate::history::kits::{Claim, GLASS};

    #[test]
    fn rejects_a_lost_remainder_an_unfair_share_and_other_units() {
        rejects("exact_totals", |shop, _| shop.receipts[0].placed.total -= 1);
        rejects("exact_totals", |shop, _| shop.receipts[0].placed.rows[0].unit_cost -= 1);
        rejects("exact_totals", |shop, _| shop.receipts[0].placed.rows[0].item_number = GLASS);
        rejects("exact_totals", |shop, _| {
            shop.receipts[0].placed.rows[0].unit_cost -= 1;
            shop.receipts[0].placed.rows[2].unit_cost += 1;
        });
    }

    #[test]
    fn rejects_a_cent_of_difference_and_a_refund_that_is_wrongly_decided() {
        rejects("net_sales", |_, reports| reports.sales.items[0].refunded += 1);
        rejects("net_sales", |_, reports| reports.whole_kit_sales.items[0].totals.returned.amount -= 1);
        rejects("net_sales", |_, reports| reports.orders[0].credits = None);
        rejects("net_sales", |_, reports| reports.orders.clear());
        for (amount, is_granted) in [(666, false), (667, true)] {
            let refund = Claim::Refund { line: None, amount, is_granted };
            rejects("net_sales", |shop, _| shop.receipts[0].claims.push(refund));
        }
    }
}
