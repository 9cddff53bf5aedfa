//! The waiting lists and their entries ("places") in memory.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound::{Excluded, Unbounded},
    sync::Arc,
};

use catalog_model::{
    Hold, ItemNumber, OrderId,
    v2::{Absence, HoldDetails, HoldState, SaleState, Shop, WaitingList},
};

use super::queue::Queue;
use crate::{
    currencies::currency_of,
    holds::tally::Tally,
    items::view::View,
    rows::{StoredList, StoredPlace, Turn},
};

/// All waiting lists and their entries, including ended entries that are still in their grace period.
#[derive(Debug, Default)]
pub(crate) struct Waiting {
    places: BTreeMap<OrderId, Box<StoredPlace>>,
    pub lists: BTreeMap<ItemNumber, List>,
    /// The waiting entries that have a timeout, ordered by the time of the timeout.
    pub timeouts: BTreeSet<(u64, OrderId)>,
    /// The ended waiting-list entries, ordered by the time at which they are deleted.
    pub ended: BTreeSet<(u64, OrderId)>,
    /// The items whose waiting list may be able to advance. After a restart the set has more items, so checking a list
    /// that cannot advance must have no effect.
    pub due: BTreeSet<ItemNumber>,
    /// The number of waiting entries for each API token.
    pub by_token: Tally,
    /// The number of waiting entries that have each fee. No number is 0.
    pub fees: BTreeMap<ItemNumber, u64>,
}

/// The waiting list of one item.
#[derive(Debug, Default)]
pub(crate) struct List {
    pub stored: StoredList,
    /// The waiting entries: first those with tickets, then those that joined before the opening and await the draw.
    pub queue: Queue,
    /// The number of entries that joined before the opening and have no ticket yet.
    pub early: usize,
    pub by_quantity: BTreeSet<(u64, Turn)>,
    pub customers: BTreeMap<Arc<str>, OrderId>,
}

impl List {
    /// The ticket and id of the entry to serve next. An entry that joined after the opening is not served until the
    /// draw is complete.
    pub fn head(&self) -> Option<(u64, OrderId)> {
        let (Turn::Ticket(ticket), id) = self.queue.nth(0)? else { return None };
        self.stored.draw.is_none_or(|draw| ticket < draw.next_ticket).then_some((ticket, id))
    }

    /// Whether the sale is open and has waiting entries or a draw in progress.
    pub fn is_running(&self) -> bool {
        self.stored.draw.is_some() || self.queue.len() > self.early
    }

    fn position(&self, ticket: u64) -> u64 {
        let is_behind_draw = self.stored.draw.is_some_and(|draw| ticket >= draw.next_ticket);
        (1 + self.queue.rank(Turn::Ticket(ticket)) + if is_behind_draw { self.early } else { 0 }) as u64
    }
}

impl Waiting {
    pub fn place(&self, id: OrderId) -> Option<&StoredPlace> {
        self.places.get(&id).map(Box::as_ref)
    }

    /// The waiting-list entries with ids above `after`, including ended entries.
    pub fn after(&self, after: Option<OrderId>) -> impl Iterator<Item = (OrderId, &StoredPlace)> {
        self.places.range((after.map_or(Unbounded, Excluded), Unbounded)).map(|(id, place)| (*id, &**place))
    }

    /// The number of waiting-list entries, including ended entries.
    pub fn len(&self) -> usize {
        self.places.len()
    }

    /// The number of entries waiting for an item.
    pub fn count(&self, item_number: ItemNumber) -> u64 {
        self.lists.get(&item_number).map_or(0, |list| list.queue.len() as u64)
    }

    /// Marks an item's waiting list as possibly able to advance, if anybody is waiting.
    pub fn wake(&mut self, item_number: ItemNumber) {
        if self.count(item_number) > 0 {
            self.due.insert(item_number);
        }
    }

    /// Adds a waiting-list entry. No entry with this `id` may exist yet.
    pub fn insert(&mut self, id: OrderId, place: StoredPlace) {
        let deadline = place.deadline_ms.map(|at_ms| (at_ms, id));
        if place.state == HoldState::Waiting {
            self.timeouts.extend(deadline);
            self.by_token.add(&place.by, &[]);
            place.fees().into_iter().for_each(|fee| *self.fees.entry(fee).or_default() += 1);
            self.due.insert(place.line.item_number);
            let list = self.lists.entry(place.line.item_number).or_default();
            list.queue.insert(place.turn, id);
            list.early += usize::from(matches!(place.turn, Turn::Early(_)));
            list.by_quantity.insert((place.line.quantity, place.turn));
            list.customers.extend(place.buyer.customer.clone().map(|customer| (customer, id)));
        } else {
            self.ended.extend(deadline);
        }
        self.places.insert(id, Box::new(place));
    }

    pub fn remove(&mut self, id: OrderId) -> Option<StoredPlace> {
        let place = *self.places.remove(&id)?;
        let deadline = (place.deadline_ms.unwrap_or(0), id);
        if place.state != HoldState::Waiting {
            self.ended.remove(&deadline);
            return Some(place);
        }
        self.timeouts.remove(&deadline);
        self.by_token.subtract(&place.by, &[]);
        for fee in place.fees() {
            let others = self.fees.remove(&fee).expect("it was counted") - 1;
            self.fees.extend((others > 0).then_some((fee, others)));
        }
        self.due.insert(place.line.item_number);
        let list = self.lists.get_mut(&place.line.item_number).expect("a waiting place is in a list");
        list.queue.remove(place.turn);
        list.early -= usize::from(matches!(place.turn, Turn::Early(_)));
        list.by_quantity.remove(&(place.line.quantity, place.turn));
        if let Some(customer) = &place.buyer.customer {
            list.customers.remove(customer);
        }
        Some(place)
    }

    /// The waiting-list entry with this id as clients see it, or `Absence::Released` if its customer has left. `None`
    /// if the id is unknown.
    pub fn details(&self, id: OrderId, shop: &Shop) -> Option<Result<HoldDetails, Absence>> {
        let place = self.place(id)?;
        let &StoredPlace { version, time_ms, ref line, ref buyer, turn, state, ref options, .. } = place;
        if state == HoldState::Ended {
            return Some(Err(Absence::Released));
        }
        let hold = Hold { id, version, time_ms, lines: place.rows(), buyer: buyer.clone(), left_ms: 0 };
        let mut details = HoldDetails::new(hold);
        details.skus = place.skus();
        details.options = options.to_vec();
        details.currency = currency_of(shop, version, None);
        details.place = Some(state);
        details.by.clone_from(&place.by);
        details.terms.clone_from(&place.terms);
        if let Turn::Ticket(ticket) = turn {
            details.ticket = Some(ticket);
            details.position = (state == HoldState::Waiting).then(|| self.lists[&line.item_number].position(ticket));
        }
        Some(Ok(details))
    }

    /// The progress of an item's waiting list, or `None` if the item is not live.
    pub fn progress(&self, view: &View, item_number: ItemNumber) -> Option<Box<WaitingList>> {
        view.item(item_number)?;
        let none = List::default();
        let list = self.lists.get(&item_number).unwrap_or(&none);
        let StoredList { joined, served, sold_out, last_ticket, opened_at_ms, draw } = list.stored;
        let mut progress = Box::new(WaitingList::new(item_number));
        progress.opens_at_ms = view.opens_at_ms(item_number);
        progress.opened_at_ms = opened_at_ms;
        progress.state = match (progress.opens_at_ms, draw) {
            (Some(_), _) => SaleState::Scheduled,
            (None, Some(_)) => SaleState::Drawing,
            (None, None) => SaleState::Open,
        };
        let next = list.head().map(|(ticket, _)| ticket).or(draw.map(|draw| draw.next_ticket));
        progress.called = next.map_or(last_ticket, |ticket| ticket - 1);
        progress.paused = view.is_paused(item_number);
        progress.waiting = list.queue.len() as u64;
        progress.max_quantity = list.by_quantity.last().map_or(0, |(quantity, _)| *quantity);
        progress.joined = joined;
        progress.served = served;
        progress.sold_out = sold_out;
        Some(progress)
    }
}
