//! [`Table::Sales`]: sales totals by quarter hour, rolled up into longer periods so that a long range reads few rows.
//! The same totals are kept for each channel's orders, in [`Table::CustomerOrders`].
//!
//! The same periods also say where in the ledger and in the journal their orders and entries are.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use catalog_model::{
    ItemNumber, Version,
    v2::{SALES_STEP_MS, Totals},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{Reports, channels::ChannelTerm, figures::Column, postings::bucket_of, scan::Span};
use crate::{
    currencies::Era,
    rows::{RowWrite, Table, read_value},
};

/// The lengths of the periods for which sales are summed, in quarter hours: one quarter hour, a day, and 16 days. Each
/// length divides the next.
const LENGTHS: [u64; 3] = [1, 96, 16 * 96];

/// A time range, in quarter hours since the Unix epoch.
pub(super) type Quarters = Range<u64>;
/// Sales totals for each item, sorted by item number.
pub(super) type ItemTotals = Vec<(ItemNumber, Totals)>;
type Key = (Table, Vec<u8>);

/// Identifies a series of sales totals: one currency, one column, and either one channel or all orders.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Book {
    era: Era,
    channel: Option<[u8; 8]>,
    column: Column,
}

impl Book {
    /// The series that are not divided by currency, channel or column, such as [`Part::Entries`].
    const JOURNAL: Self = Self { era: 0, channel: None, column: Column::Goods };

    pub fn new(era: Era, channel: Option<&str>, column: Column) -> Self {
        Self { era, column, channel: channel.map(|code| ChannelTerm::Sales(code).hash()) }
    }
}

#[derive(Clone, Copy)]
enum Part {
    /// The rows that hold one [`Summary`] for each period.
    Summary = 0,
    /// The rows that hold [`ItemTotals`] for each period and each bucket of items.
    Items = 1,
    /// The rows that hold one [`Summary`] without totals for each period, with the versions of its first and last
    /// stored journal entry. The number is above those of all columns' parts.
    Entries = 128,
    /// The rows that hold, for each period, the totals of its sales that were reported after its end. They are listed
    /// like [`ItemTotals`], but by the quarter hour of the report.
    Late = 129,
    /// The rows that hold one [`Summary`] without totals for each period, with the first and last of the orders with an
    /// unmatched amount that their channel has dated in it.
    DatedOrders = 130,
}

/// The table and key of a row of sales totals. A period's number needs fewer than six bytes, so the currency era is
/// stored in the top two of its eight bytes.
fn key(part: Part, tier: usize, Book { era, channel, column }: Book, quarter: u64, bucket: u8) -> Key {
    let mut key = [0; 11];
    key[0] = 2 * column as u8 + part as u8;
    key[1] = tier as u8;
    key[10] = bucket;
    key[2..10].copy_from_slice(&(quarter / LENGTHS[tier]).to_be_bytes());
    key[2..4].copy_from_slice(&era.to_be_bytes());
    channel
        .map_or_else(|| (Table::Sales, key.to_vec()), |hash| (Table::CustomerOrders, [&hash[..], &key, &[0]].concat()))
}

/// Splits a time range into runs of whole periods, using the longest periods possible. Returns each run with its index
/// in [`LENGTHS`].
fn cover(mut rest: Quarters) -> Vec<(usize, Quarters)> {
    let mut runs = Vec::new();
    let mut tier = 0;
    for length in &LENGTHS[1..] {
        let inner = rest.start.next_multiple_of(*length)..rest.end / length * length;
        if inner.is_empty() {
            break;
        }
        runs.extend([(tier, rest.start..inner.start), (tier, inner.end..rest.end)]);
        rest = inner;
        tier += 1;
    }
    runs.push((tier, rest));
    runs.retain(|(_, run)| !run.is_empty());
    runs
}

/// The contribution of one order line or journal line to the sales totals.
pub(super) struct Sale {
    pub time_ms: u64,
    /// Identifies the order's currency.
    pub era: Era,
    pub column: Column,
    pub item: ItemNumber,
    pub totals: Totals,
    /// The version of the order in the ledger. `None` for anything but an order's own line, such as a return.
    pub placed: Option<Version>,
    pub channel: Option<Arc<str>>,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Summary {
    pub totals: Totals,
    /// The versions of the period's first and last order. Timestamps can go backwards, so orders of other periods may
    /// lie between them.
    pub orders: Option<(Version, Version)>,
}

impl Summary {
    pub fn versions(self) -> Span {
        self.orders.map_or(Span::of_revisions(0..0), |(first, last)| Span::inclusive(first, last))
    }

    fn plus(mut self, other: Self) -> Self {
        self.totals += other.totals;
        self.orders = self.orders.into_iter().chain(other.orders).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
        self
    }
}

/// The sales of one index batch, keyed by series of totals (`Book`), quarter hour and item bucket.
#[derive(Default)]
pub(super) struct NewSales(BTreeMap<(Book, u64, u8), (Summary, ItemTotals)>);

impl NewSales {
    pub fn add(&mut self, Sale { time_ms, era, column, item, totals, placed, channel }: Sale) {
        for channel in std::iter::once(None).chain(channel.as_deref().map(Some)) {
            let (summary, items) =
                self.0.entry((Book::new(era, channel, column), time_ms / SALES_STEP_MS, bucket_of(item))).or_default();
            *summary = summary.plus(Summary { totals, orders: placed.zip(placed) });
            match items.last_mut() {
                Some((last, sum)) if *last == item => *sum += totals,
                _ => items.push((item, totals)),
            }
        }
    }

    /// Records an order that has no lines in the ledger, so that a search by time finds it.
    pub fn add_order(&mut self, time_ms: u64, order: Version) {
        let (summary, _) = self.0.entry((Book::new(0, None, Column::Goods), time_ms / SALES_STEP_MS, 0)).or_default();
        *summary = summary.plus(Summary { totals: Totals::default(), orders: Some((order, order)) });
    }

    /// The index rows that result from adding these sales to the stored totals.
    pub fn into_rows(self, reports: &Reports<'_>) -> Vec<RowWrite> {
        let mut summaries = BTreeMap::<Key, Summary>::new();
        let mut lists = BTreeMap::<Key, ItemTotals>::new();
        for ((book, quarter, bucket), (summary, mut items)) in self.0 {
            sum_by_item(&mut items);
            for tier in 0..LENGTHS.len() {
                let sum = summaries.entry(key(Part::Summary, tier, book, quarter, 0)).or_default();
                *sum = sum.plus(summary);
                lists.entry(key(Part::Items, tier, book, quarter, bucket)).or_default().extend(&items);
            }
        }
        summary_rows(reports, summaries).chain(list_rows(reports, lists)).collect()
    }
}

/// The sales of one index batch that were reported after their quarter hour.
#[derive(Default)]
pub(super) struct NewLateSales(BTreeMap<Key, ItemTotals>);

impl NewLateSales {
    pub fn add(&mut self, sale: &Sale, reported: u64) {
        let sold = sale.time_ms / SALES_STEP_MS;
        for channel in std::iter::once(None).chain(sale.channel.as_deref().map(Some)) {
            let book = Book::new(sale.era, channel, Column::Goods);
            for tier in (0..LENGTHS.len()).filter(|tier| sold / LENGTHS[*tier] < reported / LENGTHS[*tier]) {
                self.0.entry(key(Part::Late, tier, book, sold, 0)).or_default().push((reported, sale.totals));
            }
        }
    }

    pub fn into_rows(self, reports: &Reports<'_>) -> Vec<RowWrite> {
        list_rows(reports, self.0).collect()
    }
}

/// The versions of one index batch, by the quarter hour in which they are looked up.
#[derive(Default)]
pub(super) struct NewTimes(BTreeMap<Key, Summary>);

impl NewTimes {
    pub fn add_entry(&mut self, time_ms: u64, entry: Version) {
        self.add(Part::Entries, time_ms, entry);
    }

    pub fn add_dated_order(&mut self, time_ms: u64, order: Version) {
        self.add(Part::DatedOrders, time_ms, order);
    }

    fn add(&mut self, part: Part, time_ms: u64, version: Version) {
        for tier in 0..LENGTHS.len() {
            let summary = self.0.entry(key(part, tier, Book::JOURNAL, time_ms / SALES_STEP_MS, 0)).or_default();
            *summary = summary.plus(Summary { totals: Totals::default(), orders: Some((version, version)) });
        }
    }

    pub fn into_rows(self, reports: &Reports<'_>) -> Vec<RowWrite> {
        summary_rows(reports, self.0).collect()
    }
}

/// The index rows that result from adding `summaries` to the stored ones.
fn summary_rows(reports: &Reports<'_>, summaries: BTreeMap<Key, Summary>) -> impl Iterator<Item = RowWrite> {
    summaries.into_iter().map(|((table, key), summary)| {
        RowWrite::put(table, &key, &summary.plus(reports.get(table, &key).unwrap_or_default()), 64)
    })
}

/// The index rows that result from adding `lists` to the stored ones.
fn list_rows(reports: &Reports<'_>, lists: BTreeMap<Key, ItemTotals>) -> impl Iterator<Item = RowWrite> {
    lists.into_iter().map(|((table, key), mut items)| {
        items.extend(reports.get::<ItemTotals>(table, &key).unwrap_or_default());
        sum_by_item(&mut items);
        RowWrite::put(table, &key, &items, 16 * (1 + items.len()))
    })
}

fn sum_by_item(items: &mut ItemTotals) {
    // Use the stable sort, which is fast on runs that are already sorted.
    items.sort_by_key(|(item, _)| *item);
    items.dedup_by(|next, kept| {
        if next.0 == kept.0 {
            kept.1 += next.1;
        }
        next.0 == kept.0
    });
}

impl Reports<'_> {
    /// The total indexed sales in the time range `quarters`, in the currencies identified by `eras`.
    pub(super) fn summary(&self, eras: &[Era], channel: Option<&str>, column: Column, quarters: Quarters) -> Summary {
        let periods =
            eras.iter().flat_map(|era| self.periods(Part::Summary, Book::new(*era, channel, column), quarters.clone()));
        periods.fold(Summary::default(), Summary::plus)
    }

    /// A range of versions that contains the stored journal entries of the time range `quarters`, as far as their
    /// revisions have [marks](super::marks).
    pub(super) fn entries_in_time(&self, quarters: Quarters) -> Span {
        self.periods(Part::Entries, Book::JOURNAL, quarters).fold(Summary::default(), Summary::plus).versions()
    }

    /// A range of versions that contains the indexed orders with an unmatched amount that count in `quarters` because
    /// of their `sold_at`.
    pub(super) fn dated_orders_in_time(&self, quarters: Quarters) -> Span {
        self.periods(Part::DatedOrders, Book::JOURNAL, quarters).fold(Summary::default(), Summary::plus).versions()
    }

    /// Indexed sales of the time range `quarters`, each with the quarter hour of its report. They include all that were
    /// reported after the range.
    pub(super) fn late_totals(&self, book: Book, quarters: Quarters) -> impl Iterator<Item = (u64, Totals)> {
        self.periods::<ItemTotals>(Part::Late, book, quarters).flatten()
    }

    /// The indexed sales in the time range `quarters`, by item. An item may appear several times.
    pub(super) fn item_totals(&self, book: Book, quarters: Quarters) -> impl Iterator<Item = (ItemNumber, Totals)> {
        self.periods::<ItemTotals>(Part::Items, book, quarters).flatten()
    }

    fn periods<T: DeserializeOwned>(&self, part: Part, book: Book, quarters: Quarters) -> impl Iterator<Item = T> {
        cover(quarters).into_iter().flat_map(move |(tier, run)| {
            let [(table, start), (_, end)] = [run.start, run.end].map(|quarter| key(part, tier, book, quarter, 0));
            self.tables.scan(table, &start, false).map_while(move |row| {
                let (_, value) = self.ok(row).filter(|(key, _)| key[..] < end[..])?;
                self.ok(read_value(&value))
            })
        })
    }
}
