//! Warns if a shipment took units that an older order is waiting for.
//!
//! The replicas only note which items are short at which locations, because searching the orders must not delay the
//! Raft log. The search happens here. The warning names no order: the right to ship does not include the right to list
//! orders, and an order's id is enough to read or cancel that order.

use std::time::Duration;

use catalog_model::{
    Version,
    v2::{Allocation, Data, Fulfilment, OrderQuery, Outcome, ReadScope},
};
use tokio::time::Instant;

use crate::{
    backend::{Backend, Decided, ReadOptions, request::Call},
    json::StockWarning,
    notes::notes_of,
};

/// The maximum number of pages of orders that are read to check one shipment.
const MAX_READS: usize = 32;
/// The maximum time by which the search for older orders delays the response to a shipment.
const MAX_WAIT: Duration = Duration::from_secs(2);

/// Returns a `shipped-ahead` warning for each item and location of a shipment at which an older order is now waiting
/// for units, or for which the check could not be completed.
pub(crate) async fn warnings(call: &Call, decided: &Decided) -> Vec<StockWarning> {
    let (Ok(placed), Some(notes)) = (decided, notes_of(decided)) else { return Vec::new() };
    let Outcome::Shipped(shipped) = placed.answer.outcome.plain() else { return Vec::new() };
    let mut search = Search {
        backend: &*call.backend,
        before: shipped.order.version,
        options: ReadOptions { linearizable: false, min_revision: placed.answer.version.revision },
        deadline: call.deadline().min(Instant::now() + MAX_WAIT),
        reads_left: MAX_READS,
    };
    let mut warnings = Vec::new();
    for shelf in &notes.short_shelves {
        let cause = match search.has_waiting_order(shelf).await {
            Some(false) => continue,
            Some(true) => "this shipment took units that an older order now waits for",
            None => "too few are left for the other orders, and it could not be checked whether one of them is older",
        };
        warnings.push(warning(shelf, cause));
    }
    warnings
}

fn warning(Allocation { item_number, location, .. }: &Allocation, cause: &str) -> StockWarning {
    let detail = format!(
        "item {item_number} at {location}: {cause}; look at the orders that are not ready, and cancel this shipment \
         if one of them should go first"
    );
    StockWarning {
        item_number: Some(*item_number),
        location: Some(location.to_string()),
        ..StockWarning::new("shipped-ahead", detail)
    }
}

/// The state of a search among the orders that were placed before the shipped order, whose version is `before`.
struct Search<'a> {
    backend: &'a dyn Backend,
    before: Version,
    options: ReadOptions,
    deadline: Instant,
    reads_left: usize,
}

impl Search<'_> {
    /// Whether an older order is waiting for the item and location of `shelf`. `None` if a read fails or the limit of
    /// reads is reached. Units go to the oldest orders first, so only the newest of the older orders needs to be
    /// checked.
    async fn has_waiting_order(&mut self, shelf: &Allocation) -> Option<bool> {
        let is_of_shelf =
            |units: &Allocation| units.item_number == shelf.item_number && units.location == shelf.location;
        let mut query = OrderQuery::new(Some(self.before), 1, true);
        query.fulfilment = Some(Fulfilment::Unshipped);
        query.item = Some(shelf.item_number);
        query.location = Some(shelf.location.clone());
        loop {
            self.reads_left = self.reads_left.checked_sub(1)?;
            let read = self.backend.read(ReadScope::Orders(query.clone()), self.options, self.deadline).await.ok()?;
            let Data::Orders { orders, more, resume } = read.data else { return None };
            match orders.first() {
                Some(newest) => return Some(newest.shipping.as_ref()?.waiting_for.iter().any(is_of_shelf)),
                None if more => query.after = Some(resume?),
                None => return Some(false),
            }
        }
    }
}
