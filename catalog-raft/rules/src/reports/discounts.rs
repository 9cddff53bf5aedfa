//! The discounts in the sales totals.
//!
//! They have their own watermark, because releases up to 1.4.0 indexed orders without their discounts. They are indexed
//! only from feature level 11 on, because until then a channel can change a discount without a trace in the journal.

use std::borrow::Cow;

use catalog_model::{Revision, v2::Data};

use super::{
    Reports,
    channels::channel_of,
    figures::discount_bookings,
    periods::{NewSales, Sale},
    scan::Span,
};
use crate::{
    baskets::discounts::discounts_of,
    level::Feature,
    rows::{DiscountShare, OrderExtras, RowWrite, Table, id_key},
};

/// The key in [`Table::Postings`] that stores the first revision whose discounts are not indexed. No index term has
/// this prefix.
const WATERMARK_KEY: [u8; 14] = [0, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// The discounts that count at the time of the order. Later changes by its channel are in the journal.
pub(super) fn first_discounts(extras: &OrderExtras) -> Cow<'_, [DiscountShare]> {
    let stored = extras.report.as_ref().and_then(|report| report.first_discounts.as_deref());
    stored.map_or_else(|| discounts_of(extras).into(), Cow::Borrowed)
}

impl Reports<'_> {
    /// The revisions below `end` whose discounts are not indexed.
    pub(super) fn unindexed_discounts(&self, end: Revision) -> Span {
        let is_due = self.meta.level.has(Feature::DiscountsInSales);
        let watermark = if is_due { self.get(Table::Postings, &WATERMARK_KEY).unwrap_or(0) } else { end };
        Span::of_revisions(watermark..end)
    }

    /// The response for a sales report that has to wait, because too many older discounts are not indexed yet.
    pub(super) fn wait_for_discounts(&self) -> Option<Data> {
        let older = self.unindexed_discounts(self.progress.watermark);
        let percent = || (older.start.revision * 100 / older.end.revision) as u8;
        (self.batch_within(older, self.bounds.tail) != older).then(|| Data::IndexNotReady { percent: percent() })
    }

    /// Adds the next batch of discounts to `sales`, and returns the row of the new watermark. `batch` is what the other
    /// indexes add now. It is read again only if it `has_discounts`.
    pub(super) fn index_discounts(&self, sales: &mut NewSales, batch: Span, has_discounts: bool) -> Option<RowWrite> {
        let mut due = self.unindexed_discounts(batch.end.revision);
        due.first()?;
        if due != batch || has_discounts {
            due = self.batch_within(due, self.bounds.batch);
            self.discounts_in(due).into_iter().for_each(|sale| sales.add(sale));
        }
        Some(RowWrite::put(Table::Postings, &WATERMARK_KEY, &due.end.revision, 24))
    }

    /// The contributions of the orders and journal rows in `span` to the discounts.
    pub(super) fn discounts_in(&self, span: Span) -> Vec<Sale> {
        let mut sales = Vec::new();
        let mut add = |order, extras: &OrderExtras, time_ms, shares: &[DiscountShare]| {
            let era = extras.currency_era.unwrap_or_else(|| self.era_of(order));
            sales.extend(shares.iter().flat_map(discount_bookings).map(|(column, item, totals)| Sale {
                time_ms,
                era,
                column,
                item,
                totals,
                placed: None,
                channel: channel_of(extras).cloned(),
            }));
        };
        let mut find_order = self.order_finder();
        for (version, extras) in self.values::<OrderExtras>(Table::OrderExtras, span) {
            let shares = first_discounts(&extras);
            if !shares.is_empty()
                && let Some(order) = find_order(version)
            {
                add(version, &extras, order.time_ms, &shares);
            }
        }
        for (_, row) in self.journal_rows(span).filter(|(_, row)| !row.discounts.is_empty()) {
            let id = row.entries.iter().find_map(|entry| entry.order);
            if let Some(order) = id.and_then(|id| self.get(Table::OrderIds, &id_key(id))) {
                add(order, &self.extras(order), row.counts_at_ms(), &row.discounts);
            }
        }
        sales
    }
}
