//! [`Table::Sales`]: sums by quarter hour, rolled up into longer periods so that a long range reads few rows.

use std::{collections::BTreeMap, ops::Range};

use catalog_model::{
    ItemNumber, Version,
    v2::{SALES_STEP_MS, Totals},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{Reports, postings::bucket_of};
use crate::{
    currencies::Era,
    rows::{RowWrite, Table, read_value},
};

/// The lengths of periods in quarter hours: one, a day, 16 days. Each divides the next.
const LENGTHS: [u64; 3] = [1, 96, 16 * 96];

/// Quarter hours since the Unix epoch.
pub(super) type Quarters = Range<u64>;
/// Sorted by item.
pub(super) type ItemTotals = Vec<(ItemNumber, Totals)>;
type Key = [u8; 11];

#[derive(Clone, Copy)]
enum Part {
    /// One [`Summary`] for each period.
    Summary = 0,
    /// [`ItemTotals`] for each period and bucket.
    Items = 1,
}

/// The number of a period takes less than six bytes, so the era of its currency has the two before it.
fn key(part: Part, tier: usize, era: Era, quarter: u64, bucket: u8) -> Key {
    let mut key = [0; 11];
    (key[0], key[1], key[10]) = (part as u8, tier as u8, bucket);
    key[2..10].copy_from_slice(&(quarter / LENGTHS[tier]).to_be_bytes());
    key[2..4].copy_from_slice(&era.to_be_bytes());
    key
}

/// Splits a range into runs of whole periods, as long ones as possible, each with its position in [`LENGTHS`].
fn cover(mut rest: Quarters) -> Vec<(usize, Quarters)> {
    let (mut runs, mut tier) = (Vec::new(), 0);
    for length in &LENGTHS[1..] {
        let inner = rest.start.next_multiple_of(*length)..rest.end / length * length;
        if inner.is_empty() {
            break;
        }
        runs.extend([(tier, rest.start..inner.start), (tier, inner.end..rest.end)]);
        (rest, tier) = (inner, tier + 1);
    }
    runs.push((tier, rest));
    runs.retain(|(_, run)| !run.is_empty());
    runs
}

/// What one line adds to the sales.
pub(super) struct Sale {
    pub time_ms: u64,
    /// Of the order's currency.
    pub era: Era,
    pub item: ItemNumber,
    pub totals: Totals,
    /// The order, unless this is a return.
    pub placed: Option<Version>,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Summary {
    pub totals: Totals,
    /// The first and the last order. Times can go backwards, so orders of other periods may lie between them.
    pub orders: Option<(Version, Version)>,
}

impl Summary {
    fn plus(mut self, other: Self) -> Self {
        self.totals += other.totals;
        self.orders = self.orders.into_iter().chain(other.orders).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
        self
    }
}

/// The sales of a batch, by era, quarter hour and bucket.
#[derive(Default)]
pub(super) struct NewSales(BTreeMap<(Era, u64, u8), (Summary, ItemTotals)>);

impl NewSales {
    pub fn add(&mut self, Sale { time_ms, era, item, totals, placed }: Sale) {
        let (summary, items) = self.0.entry((era, time_ms / SALES_STEP_MS, bucket_of(item))).or_default();
        *summary = summary.plus(Summary { totals, orders: placed.zip(placed) });
        match items.last_mut() {
            Some((last, sum)) if *last == item => *sum += totals,
            _ => items.push((item, totals)),
        }
    }

    /// The stored rows with these sales added.
    pub fn into_rows(self, reports: &Reports<'_>) -> Vec<RowWrite> {
        let (mut summaries, mut lists) = (BTreeMap::<Key, Summary>::new(), BTreeMap::<Key, ItemTotals>::new());
        for ((era, quarter, bucket), (summary, mut items)) in self.0 {
            sum_by_item(&mut items);
            for tier in 0..LENGTHS.len() {
                let sum = summaries.entry(key(Part::Summary, tier, era, quarter, 0)).or_default();
                *sum = sum.plus(summary);
                lists.entry(key(Part::Items, tier, era, quarter, bucket)).or_default().extend(&items);
            }
        }
        let summaries = summaries.into_iter().map(|(key, summary)| {
            RowWrite::put(Table::Sales, &key, &summary.plus(reports.get(Table::Sales, &key).unwrap_or_default()), 64)
        });
        let lists = lists.into_iter().map(|(key, mut items)| {
            items.extend(reports.get::<ItemTotals>(Table::Sales, &key).unwrap_or_default());
            sum_by_item(&mut items);
            RowWrite::put(Table::Sales, &key, &items, 16 * (1 + items.len()))
        });
        summaries.chain(lists).collect()
    }
}

fn sum_by_item(items: &mut ItemTotals) {
    // The stable sort merges runs that are sorted already.
    items.sort_by_key(|(item, _)| *item);
    items.dedup_by(|next, kept| {
        if next.0 == kept.0 {
            kept.1 += next.1;
        }
        next.0 == kept.0
    });
}

impl Reports<'_> {
    /// The indexed sales of a range, in the currencies of `eras`.
    pub(super) fn summary(&self, eras: &[Era], quarters: Quarters) -> Summary {
        let periods = eras.iter().flat_map(|era| self.periods(Part::Summary, *era, quarters.clone()));
        periods.fold(Summary::default(), Summary::plus)
    }

    /// The indexed sales of a range by item. An item may come several times.
    pub(super) fn item_totals(&self, era: Era, quarters: Quarters) -> impl Iterator<Item = (ItemNumber, Totals)> {
        self.periods::<ItemTotals>(Part::Items, era, quarters).flatten()
    }

    fn periods<T: DeserializeOwned>(&self, part: Part, era: Era, quarters: Quarters) -> impl Iterator<Item = T> {
        cover(quarters).into_iter().flat_map(move |(tier, run)| {
            let end = key(part, tier, era, run.end, 0);
            self.tables.scan(Table::Sales, &key(part, tier, era, run.start, 0), false).map_while(move |row| {
                let (_, value) = self.ok(row).filter(|(key, _)| key[..] < end[..])?;
                self.ok(read_value(&value))
            })
        })
    }
}
