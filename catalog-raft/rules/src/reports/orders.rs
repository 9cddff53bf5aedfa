//! Pages of orders, with or without filters.

use std::{collections::BTreeSet, sync::Arc};

use catalog_model::{
    ItemNumber, Order, Version,
    protocol::CHUNK,
    v2::{
        Allocation, BasketLine, Data, EntryKind, Fulfilment, LineSkus, OrderDetails, OrderQuery, OrderState,
        SALES_STEP_MS, is_channel_order_id,
    },
};

use super::{
    Reports,
    channels::ChannelTerm,
    figures::Column,
    postings::Term,
    scan::{Scan, Span},
    shipments::has_reference,
    waiting_orders::WaitingOrders,
};
use crate::{
    currencies::present_era,
    level::Feature,
    rows::{JournalRow, Table, id_key},
    units::{Units, kits_in},
    warehouse::locations::or_main,
};

pub(super) fn is_filtered(query: &OrderQuery) -> bool {
    *query != OrderQuery::new(query.after, query.limit, query.newest_first)
}

pub(super) fn sku_of(skus: &LineSkus, item: ItemNumber) -> Option<Arc<str>> {
    skus.iter().find(|(number, _)| *number == item).map(|(_, sku)| sku.clone())
}

/// Whether `query` can only match orders that have units left to ship.
pub(super) fn wants_unshipped(query: &OrderQuery) -> bool {
    query.ready.is_some() || query.fulfilment.is_some_and(|wanted| wanted != Fulfilment::Shipped)
}

/// The order's basket line for the kit that `query` filters by, if any.
fn wanted_kit<'a>(details: &'a OrderDetails, query: &OrderQuery) -> Option<&'a BasketLine> {
    kits_in(details.terms.as_deref()).find(|kit| Some(kit.item_number) == query.item)
}

fn fits_warehouse(details: &OrderDetails, query: &OrderQuery) -> bool {
    let parts = wanted_kit(details, query).map_or(&[][..], |kit| &kit.parts);
    let is_part = |item| parts.iter().any(|part| part.item_number == item);
    let is_wanted = |units: &Allocation| {
        query.item.is_none_or(|item| units.item_number == item || is_part(units.item_number))
            && query.location.as_ref().is_none_or(|code| units.location == *code)
    };
    let shipping = details.shipping.as_deref();
    let has_state =
        |wanted| wanted == Fulfilment::Unshipped || shipping.is_some_and(|shipping| shipping.fulfilment() == wanted);
    query.fulfilment.is_none_or(has_state)
        && query.shipment_reference.as_deref().is_none_or(|wanted| shipping.is_some_and(|it| has_reference(it, wanted)))
        && if wants_unshipped(query) {
            shipping.is_some_and(|shipping| shipping.to_ship.iter().any(is_wanted))
        } else {
            query.location.is_none()
                || or_main(&details.from, &Units::of_rows(&details.order.lines)).iter().any(is_wanted)
        }
}

fn fits_readiness(details: &OrderDetails, query: &OrderQuery) -> bool {
    let mut missing = details.shipping.iter().flat_map(|shipping| &shipping.waiting_for);
    let waits = missing.any(|units| query.location.as_ref().is_none_or(|code| units.location == *code));
    query.ready != Some(waits)
}

impl Reports<'_> {
    pub(super) fn order_page(&self, query: &OrderQuery) -> Data {
        let all = Span { backwards: query.newest_first, ..Span::of_revisions(0..self.revision + 1) };
        let span = query.after.map_or(all, |after| all.after(after));
        let limit = CHUNK.min(query.limit as usize);
        let is_filtered = is_filtered(query);
        let mut orders = Vec::new();
        let mut examined = None;
        let mut waiting = WaitingOrders::new(self);
        for (version, order) in self.order_candidates(query, span) {
            if is_filtered && examined.is_some() && self.is_page_spent() {
                return Data::Orders { orders, more: true, resume: examined };
            }
            let mut found = order.and_then(|order| self.matching(order, query));
            found.iter_mut().for_each(|details| waiting.mark(details));
            if let Some(details) = found.filter(|details| fits_readiness(details, query)) {
                // Released clients continue after the last order of a page, so an unfiltered page must contain at least
                // one order.
                if orders.len() == limit || (self.is_page_spent() && !orders.is_empty()) {
                    return Data::Orders { orders, more: true, resume: None };
                }
                orders.push(details);
            }
            examined = Some(version);
        }
        Data::Orders { orders, more: false, resume: None }
    }

    fn matching(&self, order: Order, query: &OrderQuery) -> Option<OrderDetails> {
        // The ledger row has no lines for a void id, nor for a channel order, whose lines are in its extras.
        let has_item =
            |order: &Order| order.lines.iter().any(|line| query.item.is_none_or(|item| line.item_number == item));
        // Released programs expect every order to have a line. So an order with no matched item is listed only if the
        // query filters by channel, unmatched lines, customer or reference.
        let is_asked_for = query.item.is_none()
            && (query.channel.is_some() || query.unmatched || query.customer.is_some() || query.reference.is_some());
        let may_have_kit = self.meta.level.has(Feature::Baskets) && !order.lines.is_empty();
        let fits = (has_item(&order) || may_have_kit || is_channel_order_id(order.id))
            && query.id_suffix.is_none_or(|suffix| order.id.0 as u32 == suffix)
            && query.from_ms.is_none_or(|from_ms| from_ms <= order.time_ms)
            && query.to_ms.is_none_or(|to_ms| order.time_ms < to_ms);
        fits.then(|| self.extras(order.version).into_details(Arc::new(order), &self.shop)).filter(|details| {
            (has_item(&details.order)
                || wanted_kit(details, query).is_some()
                || (is_asked_for && details.reported.is_some()))
                && (query.channel.is_none()
                    || details.terms.as_ref().is_some_and(|terms| terms.channel == query.channel))
                && (!query.unmatched
                    || details.reported.as_ref().is_some_and(|order| order.awaits_item(details.cancelled)))
                && query.customer.as_deref().is_none_or(|customer| details.buyer.customer.as_deref() == Some(customer))
                && query.state.is_none_or(|state| details.state() == state)
                && query.reference.as_deref().is_none_or(|wanted| {
                    details.terms.as_ref().is_some_and(|terms| terms.reference.as_deref() == Some(wanted))
                })
                && fits_warehouse(details, query)
        })
    }

    /// The orders in `span` that may match `query`, from the index that is likely to be the most selective. The caller
    /// must still apply the filters.
    fn order_candidates(&self, query: &OrderQuery, span: Span) -> Scan<'_, (Version, Option<Order>)> {
        let scan = |span| self.orders(span).map(|(version, order)| (version, Some(order)));
        if !is_filtered(query) {
            return Box::new(scan(span));
        }
        if wants_unshipped(query) {
            let mut find = self.order_finder();
            return Box::new(self.rows(Table::Unshipped, &[], span).map(move |(version, _)| (version, find(version))));
        }
        if let Some(reference) = &query.shipment_reference {
            let mut find = self.order_finder();
            return Box::new(self.versions_of_shipment(reference, span).map(move |version| (version, find(version))));
        }
        let indexed = span.within(self.indexed_in_time(query.from_ms, query.to_ms));
        let tail = scan(span.within(self.tail()));
        let of_term = |term| self.versions_of_channel_term(term, indexed);
        let versions = match (&query.reference, &query.customer, query.state, query.item, &query.channel) {
            (Some(reference), ..) => self.versions_of_reference(reference, indexed),
            (_, Some(customer), ..) => self.with_reported(self.versions_of_customer(customer, indexed), indexed),
            _ if query.unmatched => self.with_reported(of_term(ChannelTerm::Unmatched), indexed),
            (_, _, Some(state), ..) if state != OrderState::Placed => self.versions_of_state(state, indexed),
            (.., Some(item), _) => {
                let own = self.versions_of_item(item, &[EntryKind::Order], indexed);
                self.with_reported(indexed.union(own, of_term(ChannelTerm::Item(item))), indexed)
            }
            (.., Some(channel)) => of_term(ChannelTerm::Channel(channel)),
            _ => return span.chain(scan(indexed), tail),
        };
        let mut find = self.order_finder();
        span.chain(versions.map(move |version| (version, find(version))), tail)
    }

    /// A range of versions that contains all indexed orders placed between `from_ms` and `to_ms`.
    pub(super) fn indexed_in_time(&self, from_ms: Option<u64>, to_ms: Option<u64>) -> Span {
        if from_ms.is_none() && to_ms.is_none() {
            return self.indexed();
        }
        let quarters = from_ms.unwrap_or(0) / SALES_STEP_MS..to_ms.unwrap_or(u64::MAX).div_ceil(SALES_STEP_MS);
        let eras: Vec<_> = (0..=present_era(&self.shop)).collect();
        let orders = self.summary(&eras, None, Column::Goods, quarters).orders;
        orders.map_or(Span::of_revisions(0..0), |(first, last)| Span::inclusive(first, last))
    }

    /// The indexed orders in `span` that may have `state`. Includes orders with a return that is not indexed yet, which
    /// may have changed their state.
    fn versions_of_state(&self, state: OrderState, span: Span) -> Scan<'_, Version> {
        let mut changed = BTreeSet::new();
        for (_, row) in self.journal_rows(self.tail()) {
            changed.extend(self.returned_orders(&row).filter(|version| span.contains(*version)));
        }
        let changed = span.directed(changed.into_iter().collect());
        span.union(self.versions_of_term(Term::state(state), span), Box::new(changed.into_iter()))
    }

    pub(super) fn returned_orders(&self, row: &JournalRow) -> impl Iterator<Item = Version> {
        let kinds = [EntryKind::Return, EntryKind::Cancel, EntryKind::ChannelOrder];
        let returns = row.entries.iter().filter(move |entry| kinds.contains(&entry.kind));
        returns.filter_map(|entry| self.get(Table::OrderIds, &id_key(entry.order?)))
    }
}
