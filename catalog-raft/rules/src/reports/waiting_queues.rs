//! Remembers the long queues of orders that wait for a shelf, so that a read need not count the newer orders again.
//!
//! A queue is derived data in one replica's memory. The journal names every order whose units change, so a queue is
//! brought up to date by reading only the orders that were placed or changed since its last use.

use std::{
    collections::BTreeMap,
    iter,
    sync::{Mutex, PoisonError},
};

use catalog_model::{Revision, Version};

use super::{
    Reports,
    scan::{Scan, Span},
};
use crate::{
    rows::{OrderExtras, Table, id_key},
    warehouse::shortages::ShelfId,
};

/// The maximum number of queues that are remembered. Each has an entry for every order that waits.
const MAX_QUEUES: usize = 64;
/// Counting fewer orders than this takes no longer than updating a queue.
const MIN_ORDERS: usize = 100;

/// The queues of the shelves for which many orders wait.
#[derive(Debug)]
pub struct WaitingQueues {
    min_orders: usize,
    /// The queues by Raft group and shelf. A restore starts a new group, whose revisions have another meaning.
    queues: Mutex<BTreeMap<(u128, ShelfId), Queue>>,
}

/// The newest orders that have units to ship from one shelf.
#[derive(Debug)]
struct Queue {
    /// The queue includes all changes up to this revision.
    revision: Revision,
    /// The older orders, which the queue does not include, newest first.
    unread: Span,
    units: BTreeMap<Version, u64>,
    /// The sum of `units`.
    total: u128,
}

impl Default for WaitingQueues {
    fn default() -> Self {
        Self::of_at_least(MIN_ORDERS)
    }
}

impl WaitingQueues {
    /// Remembers a queue once a read has counted `min_orders` of its orders.
    pub(crate) fn of_at_least(min_orders: usize) -> Self {
        Self { min_orders, queues: Mutex::default() }
    }

    /// The oldest order that waits for `shelf`, and the units that it lacks. `counted` is how many orders the caller
    /// has counted itself. Returns `None` if the caller should go on counting.
    pub(super) fn oldest_waiting(&self, reports: &Reports, shelf: &ShelfId, counted: usize) -> Option<(Version, u64)> {
        let mut queues = self.queues.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (reports.meta.group, shelf.clone());
        let updated = queues.remove(&key).and_then(|queue| queue.updated(reports, shelf));
        let mut queue = updated.or_else(|| (counted >= self.min_orders).then(|| Queue::new(reports.revision)))?;
        let oldest = queue.oldest_waiting(reports, shelf);
        if queues.len() >= MAX_QUEUES {
            let least_recent = queues.iter().min_by_key(|(_, queue)| queue.revision).map(|(key, _)| key.clone());
            queues.retain(|key, _| Some(key) != least_recent.as_ref());
        }
        queues.insert(key, queue);
        Some(oldest)
    }
}

impl Queue {
    fn new(revision: Revision) -> Self {
        let unread = Span { backwards: true, ..Span::of_revisions(0..revision + 1) };
        Self { revision, unread, units: BTreeMap::new(), total: 0 }
    }

    /// Returns `None` if so much has changed that counting again is faster.
    fn updated(mut self, reports: &Reports, shelf: &ShelfId) -> Option<Self> {
        let since = Span::of_revisions(self.revision + 1..reports.revision + 1);
        if !reports.is_short_journal(since) {
            return None;
        }
        let changed = reports.journal_rows(since).flat_map(|(_, row)| row.entries).filter_map(|entry| entry.order);
        for order in changed.filter_map(|id| reports.get(Table::OrderIds, &id_key(id))) {
            self.set(order, committed(&reports.extras(order), shelf));
        }
        for (order, units) in reports.committed_units(shelf, since) {
            self.set(order, units);
        }
        // This lowers the revision if another reader had newer tables. Its changes are then merely read again.
        self.revision = reports.revision;
        Some(self)
    }

    fn set(&mut self, order: Version, units: u64) {
        if self.unread.contains(order) {
            return;
        }
        let former = if units == 0 { self.units.remove(&order) } else { self.units.insert(order, units) };
        self.total = self.total + u128::from(units) - u128::from(former.unwrap_or(0));
    }

    /// Moves the old end of the queue to the oldest order that waits, and returns that order with the units that it
    /// lacks.
    fn oldest_waiting(&mut self, reports: &Reports, shelf: &ShelfId) -> (Version, u64) {
        // The shortage does not include the orders that were placed after it was measured.
        let later = self.units.range(Version { revision: reports.shortages.revision + 1, n: 0 }..);
        let later_units: u128 = later.map(|(_, units)| u128::from(*units)).sum();
        let missing = u128::from(reports.shortages.shelves[shelf].missing) + later_units;

        let mut older = iter::once(self.unread).flat_map(|unread| reports.committed_units(shelf, unread));
        while self.total < missing {
            let Some((order, units)) = older.next() else {
                self.unread.end = self.unread.start;
                return (self.unread.start, u64::MAX);
            };
            self.unread.end = order;
            self.set(order, units);
        }
        loop {
            let (&order, &units) = self.units.first_key_value().expect("the queue has the missing units");
            let spare = self.total - missing;
            if spare < units.into() {
                return (order, units - spare as u64);
            }
            self.set(order, 0);
            self.unread.end = Span::inclusive(order, order).end;
        }
    }
}

fn committed(extras: &OrderExtras, (item, location): &ShelfId) -> u64 {
    let sources = extras.sources.iter().filter(|source| source.item_number == *item && source.location == *location);
    sources.map(|source| source.committed).sum()
}

impl Reports<'_> {
    /// The orders in `span` that have units to ship from `shelf`, with those units.
    fn committed_units(&self, shelf: &ShelfId, span: Span) -> impl Iterator<Item = (Version, u64)> {
        let seeks = span.first().map(|_| vec![self.seek_unshipped(span), self.seek_units(shelf.0, span)]);
        let extras = move |span| -> Scan<'_, _> { Box::new(self.values(Table::OrderExtras, span)) };
        let orders = self.candidates(span, seeks.unwrap_or_default(), extras);
        orders.map(|(order, extras)| (order, committed(&extras, shelf))).filter(|(_, units)| *units > 0)
    }
}
