//! The indexes that narrow a query of the journal: one for each filter that has any.
//!
//! The journal consists of the stored entries and the ledger's orders, so most filters need an index of each.

use catalog_model::v2::{EntryKind, JournalQuery, MAIN};

use super::{
    Reports, channels::ChannelTerm, marks::Mark, order_plan::quarters, postings::Term, scan::Span, seek::Seek,
};

pub(super) fn wants(query: &JournalQuery, kind: EntryKind) -> bool {
    query.kinds.is_empty() || query.kinds.contains(&kind)
}

impl Reports<'_> {
    /// The seeks for the filters of `query`. Each finds all matching entries, however far the indexer has come.
    pub(super) fn journal_seeks<'s>(&'s self, query: &'s JournalQuery, span: Span) -> Vec<Seek<'s>> {
        let wants_orders = wants(query, EntryKind::Order);
        let either = |stored, orders| span.seek_any([stored].into_iter().chain(wants_orders.then_some(orders)));
        let marked = |mark| self.seek_mark(mark, span);
        let of_period = quarters(query.from_ms, query.to_ms).map(|period| {
            let stored = [self.entries_in_time(period.clone()), self.unmarked()].map(|range| span.seek_range(range));
            either(span.seek_any(stored), span.seek_range(self.orders_in_time(period)))
        });
        let of_kinds = (!query.kinds.is_empty()).then(|| {
            let kinds = EntryKind::ALL.iter().filter(|kind| wants(query, **kind));
            let stored = span.seek_any(kinds.map(|kind| self.seek_term(Term::kind(*kind), span)));
            either(stored, self.seek_in(span, |span| self.orders(span)))
        });
        let of_channel = query.channel.as_deref().map(|code| {
            either(marked(Mark::EntryOfChannel(code)), self.seek_channel_term(ChannelTerm::Channel(code), span))
        });
        let location = query.location.as_deref().filter(|code| *code != MAIN);
        let of_location = location.map(|code| either(marked(Mark::EntryAt(code)), marked(Mark::OrderAt(code))));
        let of_item = query.item.map(|item| self.seek_item(item, &query.kinds, span));
        let seeks = [of_period, of_channel, of_location, of_kinds, of_item];
        seeks.into_iter().flatten().map(|seek| self.or_unindexed(span, seek)).collect()
    }
}
