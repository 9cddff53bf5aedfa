//! The indexes that narrow a query of orders: one for each filter that has any.

use std::{
    cell::{OnceCell, RefCell},
    rc::Rc,
};

use catalog_model::{
    ItemNumber, OrderId, Version,
    v2::{EntryKind, Fulfilment, MAIN, OrderQuery, OrderState, SALES_STEP_MS},
};

use super::{
    Reports, channels::ChannelTerm, figures::Column, marks::Mark, orders::wants_unshipped, periods::Quarters,
    postings::Term, scan::Span, seek::Seek, waiting_orders::WaitingOrders,
};
use crate::{
    currencies::present_era,
    rows::{Table, id_key},
};

/// The kinds of journal entries that can change an order's state.
pub(super) const RETURNS: &[EntryKind] = &[EntryKind::Return, EntryKind::Cancel, EntryKind::ChannelOrder];
/// The kinds of journal entries that can change an order's customer and items.
const REPORTS: &[EntryKind] = &[EntryKind::ChannelOrder];

/// A journal entry about an order that the indexer has not reached yet.
pub(super) struct RecentChange {
    kind: EntryKind,
    order: OrderId,
    /// The order's version, which is looked up only if a filter depends on this kind of entry.
    version: OnceCell<Option<Version>>,
}

/// The quarter hours that overlap a query's period. `None` if the query has no period.
pub(super) fn quarters(from_ms: Option<u64>, to_ms: Option<u64>) -> Option<Quarters> {
    from_ms.or(to_ms).map(|_| from_ms.unwrap_or(0) / SALES_STEP_MS..to_ms.unwrap_or(u64::MAX).div_ceil(SALES_STEP_MS))
}

impl Reports<'_> {
    /// The seeks for the filters of `query`. Each finds all matching orders, however far the indexer has come.
    pub(super) fn order_seeks<'s>(
        &'s self,
        query: &'s OrderQuery,
        span: Span,
        waiting: &Rc<RefCell<WaitingOrders<'s>>>,
    ) -> Vec<Seek<'s>> {
        let fixed = |seek| self.or_unindexed(span, seek);
        let changing = |kinds, seek| self.or_changed(span, kinds, seek);
        let marked = |mark| changing(EntryKind::ALL, self.seek_mark(mark, span));
        let of_term = |term| self.seek_channel_term(term, span);
        let seeks = [
            query.reference.as_deref().map(|reference| fixed(self.seek_reference(reference, span))),
            query.shipment_reference.as_deref().map(|reference| self.seek_shipment(reference, span)),
            query.customer.as_deref().map(|customer| changing(REPORTS, self.seek_customer(customer, span))),
            query.unmatched.then(|| changing(REPORTS, of_term(ChannelTerm::Unmatched))),
            quarters(query.from_ms, query.to_ms).map(|period| fixed(span.seek_range(self.orders_in_time(period)))),
            wants_unshipped(query).then(|| self.seek_unshipped(span)),
            (query.state.filter(|state| *state != OrderState::Placed))
                .map(|state| changing(RETURNS, self.seek_term(Term::state(state), span))),
            query.fulfilment.filter(|it| *it != Fulfilment::Unshipped).map(|it| marked(Mark::Fulfilment(it))),
            query.location.as_deref().filter(|code| *code != MAIN).map(|code| marked(Mark::OrderAt(code))),
            query.channel.as_deref().map(|channel| fixed(of_term(ChannelTerm::Channel(channel)))),
            query.item.map(|item| self.seek_orders_of_item(item, span)),
            (query.ready == Some(false)).then(|| self.seek_waiting(waiting, query.location.as_ref(), span)),
        ];
        seeks.into_iter().flatten().collect()
    }

    pub(super) fn seek_unshipped(&self, span: Span) -> Seek<'_> {
        self.seek_in(span, |span| self.rows(Table::Unshipped, &[], span))
    }

    pub(super) fn seek_orders_of_item(&self, item: ItemNumber, span: Span) -> Seek<'_> {
        let of_ledger = self.seek_item(item, &[EntryKind::Order], span);
        let of_kits_and_channels = self.seek_channel_term(ChannelTerm::Item(item), span);
        self.or_changed(span, REPORTS, span.seek_any([of_kits_and_channels, of_ledger]))
    }

    /// A range of versions that contains all indexed orders placed in `period`.
    pub(super) fn orders_in_time(&self, period: Quarters) -> Span {
        let eras: Vec<_> = (0..=present_era(&self.shop)).collect();
        self.summary(&eras, None, Column::Goods, period).versions()
    }

    /// Extends the seek of an index by all versions that are not indexed yet.
    pub(super) fn or_unindexed<'s>(&self, span: Span, seek: Seek<'s>) -> Seek<'s> {
        span.seek_any([span.seek_range(self.tail()), seek])
    }

    /// Like [`Reports::or_unindexed`], for a property that journal entries of these `kinds` can change. Also finds the
    /// orders that have such an entry in the tail. If the tail is too long to scan, finds every order.
    pub(super) fn or_changed<'s>(&self, span: Span, kinds: &[EntryKind], seek: Seek<'s>) -> Seek<'s> {
        let Some(changes) = self.recent_changes.get_or_init(|| self.read_recent_changes()) else {
            return Box::new(Some);
        };
        let version =
            |change: &RecentChange| *change.version.get_or_init(|| self.get(Table::OrderIds, &id_key(change.order)));
        let changed = changes.iter().filter(|change| kinds.contains(&change.kind)).filter_map(version);
        self.or_unindexed(span, span.seek_any([span.seek_set(changed.collect()), seek]))
    }

    fn read_recent_changes(&self) -> Option<Vec<RecentChange>> {
        self.is_short_journal(self.tail()).then(|| {
            let entries = self.journal_rows(self.tail()).flat_map(|(_, row)| row.entries);
            let changes = entries.filter_map(|entry| Some((entry.kind, entry.order?)));
            changes.map(|(kind, order)| RecentChange { kind, order, version: OnceCell::new() }).collect()
        })
    }
}
