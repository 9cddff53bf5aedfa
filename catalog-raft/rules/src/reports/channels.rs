//! The indexes of orders by channel, and by the fields that a later version of a channel order can change: items,
//! customer and unmatched lines.
//!
//! The index rows are stored in the customer index table, under separately seeded hashes. A row is not deleted when a
//! later version makes it obsolete, so queries must verify each candidate.

use std::sync::Arc;

use catalog_model::{ItemNumber, OrderId, Version, v2::EntryKind};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{Reports, postings::key_of, scan::Span, seek::Seek};
use crate::{
    channels::{lines::units_of, money::unmatched_amount},
    level::Feature,
    rows::{JournalRow, OrderExtras, RowWrite, Table, id_key},
    units::kits_in,
};

#[derive(Clone, Copy)]
pub(super) enum ChannelTerm<'a> {
    Channel(&'a str),
    /// An item in an order. Indexed only for kits and for channel orders, because the ledger's order lines contain
    /// neither.
    Item(ItemNumber),
    Unmatched,
    /// An order with an unmatched amount. Unlike `Unmatched`, that includes lines which can never match, such as fees.
    UnmatchedAmount,
    /// The key prefix of one channel's sales totals.
    Sales(&'a str),
}

impl ChannelTerm<'_> {
    pub fn hash(self) -> [u8; 8] {
        let hash = match self {
            Self::Channel(code) => xxh3_64_with_seed(code.as_bytes(), 3),
            Self::Item(item_number) => xxh3_64_with_seed(&item_number.to_be_bytes(), 4),
            Self::Unmatched => xxh3_64_with_seed(&[], 5),
            Self::Sales(code) => xxh3_64_with_seed(code.as_bytes(), 6),
            Self::UnmatchedAmount => xxh3_64_with_seed(&[], 7),
        };
        hash.to_be_bytes()
    }
}

pub(super) fn channel_of(extras: &OrderExtras) -> Option<&Arc<str>> {
    extras.terms.as_ref()?.channel.as_ref()
}

/// The items on the lines of a channel order, with its kits expanded into their parts.
pub(super) fn reported_items(extras: &OrderExtras) -> impl Iterator<Item = ItemNumber> {
    let lines = extras.report.iter().flat_map(|report| report.order.all_lines());
    lines.flat_map(|line| units_of(line, 0)).map(|line| line.item_number)
}

/// The channel index rows for the current state of an order.
pub(super) fn channel_rows(extras: &OrderExtras, order: Version) -> impl Iterator<Item = RowWrite> {
    let reported = extras.report.as_ref().map(|report| &report.order);
    let terms = channel_of(extras).map(|code| ChannelTerm::Channel(code)).into_iter();
    let terms = terms.chain(reported_items(extras).map(ChannelTerm::Item));
    let terms = terms.chain(kits_in(extras.terms.as_deref()).map(|kit| ChannelTerm::Item(kit.item_number)));
    let terms =
        terms.chain(reported.filter(|order| order.awaits_item(extras.cancelled)).map(|_| ChannelTerm::Unmatched));
    let terms = terms.chain((unmatched_amount(extras) != 0).then_some(ChannelTerm::UnmatchedAmount));
    terms.map(move |term| RowWrite::put(Table::CustomerOrders, &key_of(term.hash(), order), &(), 24))
}

impl Reports<'_> {
    /// The ledger versions of the channel orders whose reports the journal `row` records.
    pub(super) fn reported_orders(&self, row: &JournalRow) -> impl Iterator<Item = Version> {
        let reports = row.entries.iter().filter(|entry| entry.kind == EntryKind::ChannelOrder);
        reports.filter_map(|entry| self.get(Table::OrderIds, &id_key(entry.order?)))
    }

    pub(super) fn channel_of_id(&self, order: OrderId) -> Option<Arc<str>> {
        let version = self.meta.level.has(Feature::Channels).then(|| self.get(Table::OrderIds, &id_key(order)))??;
        channel_of(&self.extras(version)).cloned()
    }

    pub(super) fn seek_channel_term(&self, term: ChannelTerm<'_>, span: Span) -> Seek<'_> {
        self.seek_hash(term.hash(), span)
    }
}
