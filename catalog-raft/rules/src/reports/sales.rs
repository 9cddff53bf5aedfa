//! Sales by period and by item.

use std::{cmp::Reverse, collections::BTreeSet};

use catalog_model::{
    ItemNumber, Order, OrderId, Version,
    protocol::{CHUNK, MAX_REPORT_PAGE},
    v2::{EntryKind, ItemSales, JournalLine, SALES_STEP_MS, Sales, SalesQuery, Sum, Totals},
};
use foldhash::HashMap;

use super::{
    Reports,
    channels::channel_of,
    figures::{Column, Figures, bookings},
    periods::{Book, Sale},
    unmatched::Unmatched,
};
use crate::{
    baskets::rows::label_rows,
    currencies::{Era, all_eras, code_of, era_at, present_era},
    items::view::View,
    rows::{JournalRow, OrderExtras, Table, id_key},
};

/// Validates the period boundaries of a sales query.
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

impl Reports<'_> {
    /// The era (currency) of the order at version `order`. Only an order placed after a change of currency can store
    /// its own era, so only those need a lookup.
    pub(super) fn era_of(&self, order: Version) -> Era {
        match era_at(&self.shop, order) {
            0 => 0,
            era => self.extras(order).currency_era.unwrap_or(era),
        }
    }

    /// The era (currency) of the order with this id.
    pub(super) fn era_of_id(&self, order: OrderId) -> Era {
        if present_era(&self.shop) == 0 && self.shop.foreign_currencies.is_empty() {
            return 0;
        }
        let version = self.get(Table::OrderIds, &id_key(order));
        version.map_or(0, |version| self.extras(version).currency_era.unwrap_or_else(|| era_at(&self.shop, version)))
    }

    /// The contributions of a journal row to the sales totals: its returns, refunds, corrections, and sales of channel
    /// orders.
    pub(super) fn sales_in(&self, row: &JournalRow) -> impl Iterator<Item = Sale> {
        let kinds = [EntryKind::Order, EntryKind::Return, EntryKind::Cancel, EntryKind::Refund, EntryKind::Correction];
        let entries = row.entries.iter().filter(move |entry| kinds.contains(&entry.kind));
        entries.flat_map(move |entry| {
            let era = entry.order.map_or(0, |order| self.era_of_id(order));
            let channel = entry.order.and_then(|order| self.channel_of_id(order));
            let bookings = entry.lines.iter().flat_map(|line| bookings(entry.kind, line));
            bookings.map(move |(column, item, totals)| Sale {
                time_ms: row.counts_at_ms(),
                era,
                column,
                item,
                totals,
                placed: None,
                channel: channel.clone(),
            })
        })
    }

    /// The contributions of a ledger order to the sales columns for kits.
    pub(super) fn kit_sales_of(&self, order: &Order, extras: &OrderExtras) -> Vec<Sale> {
        let Some(basket) = extras.basket() else { return Vec::new() };
        let mut rows: Vec<_> =
            order.lines.iter().map(|row| JournalLine::new(row.item_number, row.quantity, 0, row.unit_cost)).collect();
        label_rows(basket, &mut rows);
        let era = self.era_of(order.version);
        let sale = |(column, item, totals)| Sale {
            time_ms: order.time_ms,
            era,
            column,
            item,
            totals,
            placed: None,
            channel: channel_of(extras).cloned(),
        };
        let sales = rows.iter().flat_map(|row| bookings(EntryKind::Order, row)).map(sale);
        sales.filter(|sale| sale.column != Column::Goods).collect()
    }

    /// The contributions of a ledger order to the sales totals. Returns that predate the journal have no time of their
    /// own, so they are included here. The caller must fill in the channel.
    pub(super) fn sales_of(&self, order: &Order, extras: Option<&OrderExtras>) -> impl Iterator<Item = Sale> {
        let before_journal = extras.filter(|_| order.version.revision < self.meta.journal.since);
        let undated = before_journal.map_or(&[][..], |old| old.undated_returns.as_ref().unwrap_or(&old.returned));
        let basket = extras.and_then(OrderExtras::basket);
        let era = self.era_of(order.version);
        order.lines.iter().enumerate().map(move |(at, line)| {
            let returned =
                undated.iter().find(|back| back.item_number == line.item_number).map_or(0, |back| back.quantity);
            let mut sold = sum(line.quantity, line.unit_cost);
            if basket.and_then(|basket| basket.line_of(at)).is_some_and(|line| line.fee) {
                sold.units = 0;
            }
            let totals = Totals { sold, returned: sum(returned, line.unit_cost) };
            Sale {
                time_ms: order.time_ms,
                era,
                column: Column::Goods,
                item: line.item_number,
                totals,
                placed: Some(order.version),
                channel: None,
            }
        })
    }

    pub(super) fn sales(&self, query: &SalesQuery, items: Option<&View>) -> Sales {
        let bounds: Vec<_> = query.bounds_ms.iter().map(|bound| bound / SALES_STEP_MS).collect();
        let whole = bounds[0]..bounds[bounds.len() - 1];
        let mut tail = Vec::new();
        let channel = query.channel.as_deref();
        let all_extras = self.values::<OrderExtras>(Table::OrderExtras, self.tail());
        for (_, order, extras) in self.tail().join(self.orders(self.tail()), all_extras) {
            let is_wanted = channel.is_none() || extras.as_ref().and_then(channel_of) == query.channel.as_ref();
            let Some(order) = order.filter(|_| is_wanted) else { continue };
            tail.extend(self.sales_of(&order, extras.as_ref()));
            if let Some(extras) = extras.filter(|_| query.whole_kits) {
                tail.extend(self.kit_sales_of(&order, &extras));
            }
        }
        let is_of_channel = |sale: &Sale| channel.is_none() || sale.channel == query.channel;
        let mut late_tail = Vec::new();
        for (_, row) in self.journal_rows(self.tail()) {
            tail.extend(self.sales_in(&row).filter(is_of_channel));
            late_tail.extend(self.late_sales_in(&row).filter(|late| is_of_channel(&late.sale)));
        }
        tail.extend(self.discounts_in(self.unindexed_discounts(self.revision + 1)).into_iter().filter(is_of_channel));
        tail.retain(|sale| whole.contains(&(sale.time_ms / SALES_STEP_MS)));

        let is_indexed =
            |eras: &[Era], column| self.summary(eras, channel, column, whole.clone()).totals != Totals::default();
        let has_sales = |era: &Era| {
            tail.iter().any(|sale| sale.era == *era)
                || Column::of_report(false).iter().any(|column| is_indexed(&[*era], *column))
        };
        let code = |era: &Era| code_of(&self.shop, *era);
        let mut eras: Vec<_> = all_eras(&self.shop).filter(has_sales).collect();
        let latest = if eras.iter().any(|era| code(era) == self.shop.currency) { None } else { eras.last() };
        let currency = query.currency.clone().or_else(|| latest.map_or_else(|| self.shop.currency.clone(), code));
        let mut others: BTreeSet<_> =
            eras.extract_if(.., |era| code(era) != currency).filter_map(|era| code(&era)).collect();

        let mut periods = vec![Figures::default(); bounds.len() - 1];
        let mut by_item = HashMap::<ItemNumber, Figures>::default();
        let lists_items = query.item_limit > 0;
        let itemised_eras = if lists_items { &eras[..] } else { &[] };
        let columns = Column::of_report(query.whole_kits);
        for &column in columns.iter().filter(|column| is_indexed(&eras, **column)) {
            for (period, ends) in periods.iter_mut().zip(bounds.windows(2)) {
                period.book(column, self.summary(&eras, channel, column, ends[0]..ends[1]).totals);
            }
            for era in itemised_eras {
                self.item_totals(Book::new(*era, channel, column), whole.clone())
                    .for_each(|(item, totals)| by_item.entry(item).or_default().book(column, totals));
            }
        }
        for sale in tail.iter().filter(|sale| eras.contains(&sale.era) && columns.contains(&sale.column)) {
            periods[query.bounds_ms.partition_point(|bound| *bound <= sale.time_ms) - 1].book(sale.column, sale.totals);
            if lists_items {
                by_item.entry(sale.item).or_default().book(sale.column, sale.totals);
            }
        }
        by_item.retain(|_, figures| *figures != Figures::default());

        let offset = query.item_offset as usize;
        let count = offset + query.item_limit.min(MAX_REPORT_PAGE) as usize;
        let more = by_item.len() > count;
        let listed = best(by_item.into_iter().collect(), count).into_iter().skip(offset);
        let listed = listed.map(|(item, figures)| {
            let mut row = ItemSales::new(item, figures.totals);
            row.refunded = figures.refunded;
            row.corrected = figures.corrected;
            row.discounted = figures.discounted;
            row
        });
        let mut sales = Sales::new(periods.iter().map(|period| period.totals).collect(), listed.collect(), more);
        if periods.iter().any(|period| period.refunded > 0) {
            sales.refunded = periods.iter().map(|period| period.refunded).collect();
        }
        if periods.iter().any(|period| period.corrected != 0) || sales.items.iter().any(|row| row.corrected != 0) {
            sales.corrected = periods.iter().map(|period| period.corrected).collect();
        }
        if periods.iter().any(|period| period.discounted != 0) || sales.items.iter().any(|row| row.discounted != 0) {
            sales.discounted = periods.iter().map(|period| period.discounted).collect();
        }
        for Unmatched { period, era, amount } in self.unmatched_in(query) {
            if code(&era) == currency {
                sales.unmatched.resize(periods.len(), 0);
                sales.unmatched[period] += amount;
            } else {
                others.extend(code(&era));
            }
        }
        sales.late = self.late_amounts(query, &eras, &late_tail);
        sales.discounts_known = true;
        self.name_items(&mut sales.items, items);
        sales.currency = currency;
        sales.other_currencies = others.into_iter().collect();
        sales
    }
}

/// The `count` items with the most net units sold, in descending order.
fn best(mut items: Vec<(ItemNumber, Figures)>, count: usize) -> Vec<(ItemNumber, Figures)> {
    let rank = |(item, Figures { totals, .. }): &(ItemNumber, Figures)| {
        (Reverse(totals.sold.units.cast_signed() - totals.returned.units.cast_signed()), *item)
    };
    if count < items.len() {
        items.select_nth_unstable_by_key(count, rank);
        items.truncate(count);
    }
    items.sort_unstable_by_key(rank);
    items
}
