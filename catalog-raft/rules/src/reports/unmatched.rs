//! The money in channel orders that no item's sales show, because its lines match no item.
//!
//! A later version can match such a line, so the amounts are read from the orders, and not summed in advance. Releases
//! up to 1.5.0 did not index these orders. In the revisions that they may have indexed, every channel order is read.

use catalog_model::{
    Revision,
    v2::{EntryKind, SALES_STEP_MS, SalesQuery, is_channel_order_id},
};

use super::{
    Reports,
    channels::{ChannelTerm, channel_of},
    postings::Term,
    scan::Span,
};
use crate::{
    channels::money::unmatched_amount,
    currencies::Era,
    level::Feature,
    rows::{RowWrite, Table},
};

/// The key in [`Table::Postings`] that stores the first revision from which the index of these orders is complete. No
/// index term has this prefix.
const SINCE_KEY: [u8; 14] = [0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// The unmatched amount of one order.
pub(super) struct Unmatched {
    /// The index of the query's period in which the order counts.
    pub period: usize,
    pub era: Era,
    pub amount: i128,
}

impl Reports<'_> {
    fn unmatched_since(&self) -> Option<Revision> {
        self.get(Table::Postings, &SINCE_KEY)
    }

    /// The row that marks the next batch as the first with a complete index, once no earlier release can return.
    pub(super) fn index_unmatched(&self) -> Option<RowWrite> {
        let is_first = self.meta.level.has(Feature::UnmatchedAmounts) && self.unmatched_since().is_none();
        is_first.then(|| RowWrite::put(Table::Postings, &SINCE_KEY, &self.progress.watermark, 24))
    }

    pub(super) fn unmatched_in(&self, query: &SalesQuery) -> Vec<Unmatched> {
        let bounds = &query.bounds_ms;
        let time = bounds[0]..bounds[bounds.len() - 1];
        let all = Span::of_revisions(0..self.revision + 1);
        let older = Span::of_revisions(0..self.unmatched_since().unwrap_or(self.progress.watermark));
        let indexed = all.seek_any([
            self.seek_term(Term::kind(EntryKind::ChannelOrder), older),
            self.seek_channel_term(ChannelTerm::UnmatchedAmount, all),
        ]);
        let quarters = time.start / SALES_STEP_MS..time.end / SALES_STEP_MS;
        let in_time = [self.orders_in_time(quarters.clone()), self.dated_orders_in_time(quarters)];
        let in_time = all.seek_any(in_time.map(|range| all.seek_range(range)));
        let seeks = Vec::from([in_time, indexed].map(|seek| self.or_changed(all, &[EntryKind::ChannelOrder], seek)));
        let mut found = Vec::new();
        for (version, order) in self.candidates(all, seeks, |span| self.orders(span)) {
            if !is_channel_order_id(order.id) {
                continue;
            }
            let extras = self.extras(version);
            let amount = unmatched_amount(&extras);
            let time_ms = extras.report.as_ref().and_then(|report| report.order.counts_at_ms).unwrap_or(order.time_ms);
            let is_of_channel = query.channel.is_none() || channel_of(&extras) == query.channel.as_ref();
            if amount != 0 && is_of_channel && time.contains(&time_ms) {
                let period = bounds.partition_point(|bound| *bound <= time_ms) - 1;
                found.push(Unmatched { period, era: extras.currency_era.unwrap_or_default(), amount });
            }
        }
        found
    }
}
