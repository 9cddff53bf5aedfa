//! A filter finds the orders that a full scan finds, in the same order.

use anyhow::Context;
use catalog_model::v2::{OrderDetails, OrderQuery};

use super::same;
use crate::history::reports::{OfficeHistory, Reports};

pub(super) fn check(_: &OfficeHistory, reports: &Reports) -> anyhow::Result<usize> {
    let mut count = 0;
    for (query, found) in &reports.filtered {
        let mut scanned: Vec<_> =
            reports.orders.iter().filter(|details| matches(query, details)).map(|details| details.order.id).collect();
        if query.newest_first {
            scanned.reverse();
        }
        count += same(found, &scanned).with_context(|| format!("{query:?}"))?;
    }
    Ok(count)
}

fn matches(query: &OrderQuery, details: &OrderDetails) -> bool {
    let order = &details.order;
    let has_kit = |item| details.basket().is_some_and(|basket| basket.kits().any(|kit| kit.item_number == item));
    let unshipped = details.shipping.as_ref().filter(|shipping| !shipping.to_ship.is_empty());
    query.customer.as_deref().is_none_or(|name| details.buyer.customer.as_deref() == Some(name))
        && query.item.is_none_or(|item| has_kit(item) || order.lines.iter().any(|line| line.item_number == item))
        && query.state.is_none_or(|state| details.state() == state)
        && query.ready.is_none_or(|ready| unshipped.is_some_and(|shipping| shipping.waiting_for.is_empty() == ready))
        && (!query.unmatched || details.reported.as_ref().is_some_and(|order| order.awaits_item(details.cancelled)))
        && (query.from_ms.unwrap_or(0)..query.to_ms.unwrap_or(u64::MAX)).contains(&order.time_ms)
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_too_few_orders_too_many_and_another_order() {
        rejects("filters", |_, reports| reports.filtered[0].1.truncate(1));
        rejects("filters", |_, reports| reports.filtered[0].0.customer = Some("ada".to_owned()));
        rejects("filters", |_, reports| reports.filtered[0].0.item = Some(2));
        rejects("filters", |_, reports| reports.filtered[0].0.ready = Some(false));
        rejects("filters", |_, reports| reports.filtered[0].0.unmatched = true);
        rejects("filters", |_, reports| reports.filtered[0].0.to_ms = Some(reports.orders[1].order.time_ms));
        rejects("filters", |_, reports| reports.filtered[0].0.newest_first = true);
    }
}
