//! Sales by period and by item.

use std::cmp::Reverse;

use catalog_model::{
    ItemNumber, Order,
    protocol::CHUNK,
    v2::{Data, EntryKind, ItemSales, OrderQuery, SALES_STEP_MS, Sales, SalesQuery, Sum, Totals},
};
use foldhash::HashMap;

use super::{
    Reports,
    orders::sku_of,
    periods::{ItemTotals, Sale},
};
use crate::{items::view::View, rows::JournalRow};

/// Checks the bounds of a query.
///
/// # Errors
/// What they must be like.
pub fn check_sales_query(SalesQuery { bounds_ms, .. }: &SalesQuery) -> Result<(), String> {
    let are_steps = bounds_ms.is_sorted() && bounds_ms.iter().all(|bound| bound % SALES_STEP_MS == 0);
    if are_steps && (2..=CHUNK + 1).contains(&bounds_ms.len()) {
        return Ok(());
    }
    Err(format!("sales need 1 to {CHUNK} periods in ascending order, which begin and end on quarter hours"))
}

fn sum(quantity: u64, unit_cost: u64) -> Sum {
    Sum { units: quantity.into(), amount: u128::from(quantity) * u128::from(unit_cost) }
}

pub(super) fn returns_of(row: &JournalRow) -> impl Iterator<Item = Sale> {
    let returns = row.entries.iter().filter(|entry| matches!(entry.kind, EntryKind::Return | EntryKind::Cancel));
    returns.flat_map(|entry| &entry.lines).map(|line| {
        let totals = Totals { returned: sum(line.quantity, line.unit_cost), ..Totals::default() };
        Sale { time_ms: row.time_ms, item: line.item_number, totals, placed: None }
    })
}

impl Reports<'_> {
    /// Includes the returns from before the journal, which have no time of their own.
    pub(super) fn sales_of(&self, order: &Order) -> impl Iterator<Item = Sale> {
        let extras = (order.version.revision < self.meta.journal.since).then(|| self.extras(order.version));
        let undated = extras.map(|extras| extras.undated_returns.unwrap_or(extras.returned)).unwrap_or_default();
        order.lines.iter().map(move |line| {
            let returned =
                undated.iter().find(|back| back.item_number == line.item_number).map_or(0, |back| back.quantity);
            let totals = Totals { sold: sum(line.quantity, line.unit_cost), returned: sum(returned, line.unit_cost) };
            Sale { time_ms: order.time_ms, item: line.item_number, totals, placed: Some(order.version) }
        })
    }

    pub(super) fn sales(&self, query: &SalesQuery, items: Option<&View>) -> Sales {
        let bounds: Vec<_> = query.bounds_ms.iter().map(|bound| bound / SALES_STEP_MS).collect();
        let mut periods: Vec<_> = bounds.windows(2).map(|period| self.summary(period[0]..period[1]).totals).collect();
        let mut by_item = HashMap::<ItemNumber, Totals>::default();
        let lists_items = query.item_limit > 0;
        if lists_items && let [start, .., end] = bounds[..] {
            self.item_totals(start..end).for_each(|(item, totals)| *by_item.entry(item).or_default() += totals);
        }
        let mut add = |sale: Sale| {
            let period = query.bounds_ms.partition_point(|bound| *bound <= sale.time_ms).checked_sub(1);
            let Some(totals) = period.and_then(|period| periods.get_mut(period)) else { return };
            *totals += sale.totals;
            if lists_items {
                *by_item.entry(sale.item).or_default() += sale.totals;
            }
        };
        self.orders(self.tail()).for_each(|(_, order)| self.sales_of(&order).for_each(&mut add));
        self.journal_rows(self.tail()).for_each(|(_, row)| returns_of(&row).for_each(&mut add));

        let offset = query.item_offset as usize;
        let count = offset + CHUNK.min(query.item_limit as usize);
        let more = by_item.len() > count;
        self.bytes_read.set(0);
        let listed = best(by_item.into_iter().collect(), count).into_iter().skip(offset);
        Sales::new(periods, listed.map(|(item, totals)| self.named(item, totals, items)).collect(), more)
    }

    /// A withdrawn item is named as in its first order, as far as the bound of a page allows.
    fn named(&self, item: ItemNumber, totals: Totals, items: Option<&View>) -> ItemSales {
        let mut sales = ItemSales::new(item, totals);
        if let Some(details) = items.and_then(|items| items.details(item)) {
            sales.sku = details.profile.and_then(|profile| profile.sku.clone());
            sales.title = Some(details.item.title);
        } else if !self.is_page_spent() {
            let mut query = OrderQuery::new(None, 1, false);
            query.item = Some(item);
            if let Data::Orders { orders, .. } = self.order_page(&query)
                && let Some(first) = orders.first()
            {
                sales.title =
                    first.order.lines.iter().find(|line| line.item_number == item).map(|line| line.title.clone());
                sales.sku = sku_of(&first.skus, item);
            }
        }
        sales
    }
}

/// The first `count` items by net units.
fn best(mut items: ItemTotals, count: usize) -> ItemTotals {
    let rank = |(item, totals): &(ItemNumber, Totals)| {
        (Reverse(totals.sold.units.cast_signed() - totals.returned.units.cast_signed()), *item)
    };
    if count < items.len() {
        items.select_nth_unstable_by_key(count, rank);
        items.truncate(count);
    }
    items.sort_unstable_by_key(rank);
    items
}
