//! Pages of orders, with or without filters.

use std::{cell::RefCell, rc::Rc, sync::Arc};

use catalog_model::{
    ItemNumber, Order,
    protocol::CHUNK,
    v2::{Allocation, BasketLine, Data, Fulfilment, LineSkus, OrderDetails, OrderQuery, is_channel_order_id},
};

use super::{Reports, scan::Span, shipments::has_reference, waiting_orders::WaitingOrders};
use crate::{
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
        let waiting = Rc::new(RefCell::new(WaitingOrders::new(self)));
        let seeks = self.order_seeks(query, span, &waiting);
        // The tail has a bound of its own. Counting it towards the page could leave no budget for the orders.
        self.bytes_read.set(0);
        for (version, order) in self.candidates(span, seeks, |span| self.orders(span)) {
            if is_filtered && examined.is_some() && self.is_page_spent() {
                return Data::Orders { orders, more: true, resume: examined };
            }
            let mut found = self.matching(order, query);
            found.iter_mut().for_each(|details| waiting.borrow_mut().mark(details));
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
        let may_have_kit = !order.lines.is_empty();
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
}
