//! Determines which orders wait for missing units. The units on a shelf go to the oldest orders first, so a shortage
//! falls on the newest orders.
//!
//! This is computed on each read, because a stored flag would make each delivery rewrite any number of orders. It costs
//! nothing unless an order needs a shelf that is short but not empty, and then takes one pass over the newer orders
//! that wait. If those are many, [`WaitingQueues`](super::WaitingQueues) remembers them for later reads.

use std::{cell::RefCell, collections::BTreeMap, io, rc::Rc};

use catalog_model::{
    ItemNumber, Version,
    v2::{Allocation, EntryKind, LocationCode, OrderDetails},
};

use super::{Reports, marks::Mark, scan::Span, seek::Seek};
use crate::warehouse::shortages::ShelfId;

/// With more short shelves than this, reading every unshipped order is preferred to asking each item's index at every
/// step.
const MAX_SOUGHT_SHELVES: usize = 64;

#[derive(Clone, Copy)]
enum Shortage {
    /// This many missing `units` are left after the `orders` that have been counted so far.
    Open { units: u64, orders: usize },
    /// The oldest order that waits for this shelf, and how many units it lacks. Newer orders lack all their units.
    EndsAt(Version, u64),
    /// The shelf is empty, so every order lacks all its units.
    Total,
}

pub(super) struct WaitingOrders<'a> {
    reports: &'a Reports<'a>,
    shelves: BTreeMap<&'a ShelfId, Shortage>,
    /// The versions that the pass has not reached yet, newest first.
    unread: Span,
    unshipped: Seek<'a>,
    /// For each shelf with an open shortage, the orders that may need it. Filled in when the pass begins.
    seeks: Option<Vec<(&'a ShelfId, Seek<'a>)>>,
}

impl<'a> WaitingOrders<'a> {
    pub fn new(reports: &'a Reports<'a>) -> Self {
        let shelves = reports.shortages.shelves.iter().map(|(shelf, short)| match short.is_empty {
            true => (shelf, Shortage::Total),
            false => (shelf, Shortage::Open { units: short.missing, orders: 0 }),
        });
        let unread = Span { backwards: true, ..Span::of_revisions(0..reports.shortages.revision + 1) };
        Self { reports, shelves: shelves.collect(), unread, unshipped: reports.seek_unshipped(unread), seeks: None }
    }

    /// Fills in `waiting_for`: the units that the order cannot ship yet because a shelf is short.
    pub fn mark(&mut self, details: &mut OrderDetails) {
        let Some(shipping) = &mut details.shipping else { return };
        let order = details.order.version;
        for units in &shipping.to_ship {
            let quantity = match self.shortage_from(order, &(units.item_number, units.location.clone())) {
                None => 0,
                Some(Shortage::EndsAt(oldest, _)) if order < oldest => 0,
                Some(Shortage::EndsAt(oldest, missing)) if order == oldest => units.quantity.min(missing),
                Some(_) => units.quantity,
            };
            shipping.waiting_for.extend((quantity > 0).then(|| Allocation { quantity, ..units.clone() }));
        }
    }

    /// The shortage of `shelf`, once it has been attributed to the orders from `oldest` on.
    fn shortage_from(&mut self, oldest: Version, shelf: &ShelfId) -> Option<Shortage> {
        // Exclude these reads from the page's read budget, or each page would end after its first order.
        let bytes_read = self.reports.bytes_read.get();
        let queues = self.reports.queues.filter(|_| self.reports.knows_shortages());
        while let Some(shortage) = self.shelves.get_mut(shelf)
            && let Shortage::Open { orders, .. } = *shortage
        {
            if let Some((order, units)) = queues.and_then(|queues| queues.oldest_waiting(self.reports, shelf, orders)) {
                *shortage = Shortage::EndsAt(order, units);
            } else if let Some(version) = self.next_order_from(oldest) {
                self.attribute_to(version);
            } else {
                break;
            }
        }
        self.reports.bytes_read.set(bytes_read);
        self.shelves.get(shelf).copied()
    }

    /// The next-newest unshipped order that may need a shelf with an open shortage. `None` if there is none from
    /// `oldest` on.
    fn next_order_from(&mut self, oldest: Version) -> Option<Version> {
        let Self { reports, shelves, unread, unshipped, seeks } = self;
        let is_open = |shelf: &ShelfId| matches!(shelves[shelf], Shortage::Open { .. });
        let seeks = seeks.get_or_insert_with(|| {
            let open = Vec::from_iter(shelves.keys().copied().filter(|shelf| is_open(shelf)));
            let is_indexed = open.len() <= MAX_SOUGHT_SHELVES && reports.knows_shortages();
            let sought = open.into_iter().filter(|_| is_indexed);
            sought.map(|shelf| (shelf, reports.seek_units(shelf.0, *unread))).collect()
        });
        loop {
            let order = unshipped(unread.first()?).filter(|order| *order >= oldest)?;
            let is_unfiltered = seeks.is_empty();
            let found = seeks.iter_mut().filter(|(shelf, _)| is_open(shelf)).filter_map(|(_, seek)| seek(order));
            let next = if is_unfiltered { Some(order) } else { unread.nearest(order, found) };
            *unread = match next {
                Some(next) if next != order => unread.starting_at(next),
                Some(_) => unread.after(order),
                None => Span::of_revisions(0..0),
            };
            if next == Some(order) {
                return next;
            }
        }
    }

    fn attribute_to(&mut self, order: Version) {
        for source in self.reports.extras(order).sources {
            if let Some(shortage) = self.shelves.get_mut(&(source.item_number, source.location))
                && let Shortage::Open { units, orders } = *shortage
            {
                *shortage = match units.saturating_sub(source.committed) {
                    0 => Shortage::EndsAt(order, units),
                    rest => Shortage::Open { units: rest, orders: orders + 1 },
                };
            }
        }
    }
}

impl Reports<'_> {
    /// Fills in the missing units that `order` waits for, from the [shortages](Reports::with_shortages).
    ///
    /// # Errors
    /// If reading from the disk fails, or a row is corrupt.
    pub fn mark_waiting(&self, mut order: OrderDetails) -> io::Result<OrderDetails> {
        WaitingOrders::new(self).mark(&mut order);
        self.finish(order)
    }

    /// Finds the orders that may wait for a shelf at `location`, or at any location.
    pub(super) fn seek_waiting<'s>(
        &'s self,
        waiting: &Rc<RefCell<WaitingOrders<'s>>>,
        location: Option<&LocationCode>,
        span: Span,
    ) -> Seek<'s> {
        let shelves = self.shortages.shelves.keys().filter(|(_, code)| location.is_none_or(|wanted| wanted == code));
        if shelves.clone().count() > MAX_SOUGHT_SHELVES {
            return Box::new(Some);
        }
        span.seek_any(shelves.map(|shelf| -> Seek<'s> {
            let mut of_item = self.seek_units(shelf.0, span);
            let waiting = waiting.clone();
            Box::new(move |from| {
                let found = of_item(from)?;
                let mut waiting = waiting.borrow_mut();
                // Attributing the shortage is expensive, so that is put off until a candidate has the item.
                if found == from {
                    waiting.shortage_from(from, shelf);
                }
                match waiting.shelves.get(shelf).copied() {
                    Some(Shortage::EndsAt(oldest, _)) if found < oldest => (!span.backwards).then_some(oldest),
                    _ => Some(found),
                }
            })
        }))
    }

    /// Whether this read has reached the revision of the shortages. A read of an earlier revision knows nothing about
    /// the items of the later orders.
    fn knows_shortages(&self) -> bool {
        self.shortages.revision <= self.revision
    }

    /// Finds the orders that may have units of `item` to ship.
    pub(super) fn seek_units(&self, item: ItemNumber, span: Span) -> Seek<'_> {
        let unlisted = self.seek_mark(Mark::UnlistedUnits, span);
        let unlisted = self.or_changed(span, &[EntryKind::ShipmentCancel], unlisted);
        span.seek_any([self.seek_orders_of_item(item, span), unlisted])
    }
}
