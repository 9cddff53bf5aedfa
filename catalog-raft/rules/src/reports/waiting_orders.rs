//! Determines which orders wait for missing units. The units on a shelf go to the oldest orders first, so a shortage
//! falls on the newest orders.
//!
//! This is computed on each read, because a stored flag would make each delivery rewrite any number of orders. It costs
//! nothing unless an order needs a shelf that is short, and then takes one pass over the newer unshipped orders.

use std::{collections::BTreeMap, io, iter::Peekable};

use catalog_model::{
    ItemNumber, Version,
    v2::{Allocation, LocationCode, OrderDetails},
};

use super::{
    Reports,
    scan::{Scan, Span},
};
use crate::rows::Table;

enum Shortage {
    /// This many missing units are not yet attributed to any of the orders read so far.
    Open(u64),
    /// The oldest order that waits for this shelf, and how many units it lacks. Newer orders lack all their units.
    EndsAt(Version, u64),
}

pub(super) struct WaitingOrders<'a> {
    reports: &'a Reports<'a>,
    shelves: BTreeMap<(ItemNumber, LocationCode), Shortage>,
    /// The unshipped orders that have not been read yet, newest first.
    unread: Option<Peekable<Scan<'a, Version>>>,
}

impl<'a> WaitingOrders<'a> {
    pub fn new(reports: &'a Reports<'a>) -> Self {
        let shelves = reports.shortages.units.iter().map(|(shelf, units)| (shelf.clone(), Shortage::Open(*units)));
        Self { reports, shelves: shelves.collect(), unread: None }
    }

    /// Fills in `waiting_for`: the units that the order cannot ship yet because a shelf is short.
    pub fn mark(&mut self, details: &mut OrderDetails) {
        let Some(shipping) = &mut details.shipping else { return };
        // Exclude these reads from the page's read budget, or each page would end after its first order.
        let bytes_read = self.reports.bytes_read.get();
        for units in &shipping.to_ship {
            let quantity = self.missing(details.order.version, units);
            shipping.waiting_for.extend((quantity > 0).then(|| Allocation { quantity, ..units.clone() }));
        }
        self.reports.bytes_read.set(bytes_read);
    }

    fn missing(&mut self, order: Version, units: &Allocation) -> u64 {
        let shelf = (units.item_number, units.location.clone());
        while matches!(self.shelves.get(&shelf), Some(Shortage::Open(_))) && self.read_next_from(order) {}
        match self.shelves.get(&shelf) {
            None => 0,
            Some(Shortage::EndsAt(oldest, _)) if order < *oldest => 0,
            Some(Shortage::EndsAt(oldest, missing)) if order == *oldest => units.quantity.min(*missing),
            Some(_) => units.quantity,
        }
    }

    /// Attributes shortages to the next-newest unshipped order. Returns false if there is none, or if it is older than
    /// `oldest`.
    fn read_next_from(&mut self, oldest: Version) -> bool {
        let reports = self.reports;
        let unread = self.unread.get_or_insert_with(|| {
            let span = Span { backwards: true, ..Span::of_revisions(0..reports.shortages.revision + 1) };
            let versions: Scan<'_, _> = Box::new(reports.rows(Table::Unshipped, &[], span).map(|(version, _)| version));
            versions.peekable()
        });
        let Some(version) = unread.next_if(|version| *version >= oldest) else { return false };
        for source in reports.extras(version).sources {
            if let Some(shortage) = self.shelves.get_mut(&(source.item_number, source.location))
                && let Shortage::Open(units) = *shortage
            {
                *shortage = match units.saturating_sub(source.committed) {
                    0 => Shortage::EndsAt(version, units),
                    rest => Shortage::Open(rest),
                };
            }
        }
        true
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
}
