//! The commands of waiting lists: join, leave and open.

use std::io;

use catalog_model::{
    Buyer, ItemNumber, Line, MAX_HOLD_SECONDS, OrderId, OrderLine,
    v2::{HoldState, MAX_GRACE_SECONDS, MAX_WAIT_SECONDS, MAX_WAITING_FEE_UNITS, NewHold, Opening, Outcome, Wait},
};

use super::set::List;
use crate::{
    context::{Context, Stop},
    idempotency::body::Body,
    level::Feature,
    orders::supply::Supply,
    rows::{Draw, StoredPlace, Table, Turn, id_key},
    sale::Sale,
};

/// Adds an entry to an item's waiting list, or returns `None` if there is no need to wait.
///
/// The customer's purchase limit is checked here, but the units are only counted when the entry becomes a hold. In
/// between, the customer cannot get other units: each customer has at most one entry, and only an order that bypasses
/// the list can take the item.
pub(crate) fn join(
    context: &mut Context<'_>,
    id: OrderId,
    new: &NewHold,
    wait: Wait,
    body: &Body,
) -> Result<Option<Outcome>, Stop> {
    let is_valid = new.replaces.is_none()
        && new.purchase.sourcing.is_none()
        && (1..=MAX_HOLD_SECONDS).contains(&wait.claim_seconds)
        && wait.wait_seconds.is_none_or(|seconds| (1..=MAX_WAIT_SECONDS).contains(&seconds));
    if !is_valid {
        return Err(Outcome::Invalid.into());
    }
    let customer = new.purchase.buyer.customer.as_ref().ok_or(Outcome::Invalid)?;
    let Sale { rows, terms, units, .. } = Sale::checked(context, &new.purchase, Supply::List)?;
    let Line { item_number, quantity } = awaited(context, &units).ok_or(Outcome::Invalid)?;
    let row = rows.into_iter().find(|row| row.item_number == item_number).expect("the units are those of the rows");
    let line = OrderLine { quantity, ..row };
    let sku = context.view.profiles.get(item_number).and_then(|profile| profile.sku.clone());
    let options = context.options_of(&units).into();
    let waiting = &context.selling.waiting;
    if waiting.lists.get(&item_number).is_some_and(|list| list.customers.contains_key(customer)) {
        return Err(Outcome::AlreadyWaiting { item_number }.into());
    }
    let is_early = context.view.opens_at_ms(item_number).is_some();
    if !is_early {
        let (free, ever) = context.units_for_list(item_number);
        let left = if waiting.count(item_number) == 0 { free } else { 0 };
        if line.quantity <= left {
            return Ok(None);
        }
        if line.quantity > ever {
            return Err(context.out_of_stock(item_number, line.quantity, left).into());
        }
    }
    make_room(context)?;

    let deadline_ms = wait.wait_seconds.map(|seconds| context.end_after(seconds));
    let list = &mut context.change_list(item_number).stored;
    list.joined += 1;
    list.last_ticket += u64::from(!is_early);
    let place = StoredPlace {
        turn: if is_early { Turn::Early(list.joined) } else { Turn::Ticket(list.last_ticket) },
        version: context.changes.version,
        time_ms: context.changes.time_ms,
        line,
        sku,
        buyer: new.purchase.buyer.clone(),
        fingerprint: body.fingerprint(),
        state: HoldState::Waiting,
        deadline_ms,
        seconds: new.seconds,
        claim_seconds: wait.claim_seconds.min(new.seconds),
        grace_seconds: new.grace_seconds,
        options,
        erased: false,
        by: context.holder(),
        terms,
    };
    context.put_place(id, Some(place));
    context.changes.waiting.joined += 1;
    Ok(context.held(id))
}

/// The one item that a waiting-list entry waits for. `None` if anything but fees accompanies that item.
fn awaited(context: &Context<'_>, units: &[Line]) -> Option<Line> {
    let (fees, goods): (Vec<Line>, Vec<Line>) = units.iter().partition(|line| context.view.is_fee(line.item_number));
    match (units, &goods[..]) {
        ([line], _) => Some(*line),
        (_, [line]) if fees.iter().all(|fee| fee.quantity <= MAX_WAITING_FEE_UNITS) => Some(*line),
        _ => None,
    }
}

fn make_room(context: &mut Context<'_>) -> Result<(), Outcome> {
    let selling = &context.selling;
    // Check the limit on holds when joining, because turning a waiting-list entry into a hold is never refused.
    if selling.holds.live() as u64 >= selling.max_holds {
        return Err(Outcome::TooManyHolds);
    }
    if selling.waiting.len() as u64 >= selling.max_places {
        let &(_, ended) = selling.waiting.ended.first().ok_or(Outcome::TooManyPlaces)?;
        context.put_place(ended, None);
    }
    Ok(())
}

/// Opens a sale and starts its draw. The opening time is removed in the same step, which prevents a second draw.
pub(crate) fn open(context: &mut Context<'_>, opening: &Opening) -> Result<Outcome, Stop> {
    let item_number = opening.item_number;
    let time_ms = context.changes.time_ms;
    let is_due = |at_ms| at_ms <= time_ms && !context.selling.is_closed && !context.is_list_paused(item_number);
    if let Some(profile) = context.view.profiles.get(item_number)
        && profile.opens_at_ms().is_some_and(|at_ms| !opening.if_due || is_due(at_ms))
    {
        let mut profile = profile.unpack();
        profile.opens_at_ms = None;
        let List { stored, early, .. } = context.change_list(item_number);
        stored.opened_at_ms = Some(time_ms);
        stored.draw = (*early > 0).then_some(Draw { seed: opening.seed, next_ticket: stored.last_ticket + 1 });
        stored.last_ticket += *early as u64;
        context.set_profile(item_number, profile);
        context.renew_version(item_number);
        context.changes.waiting.openings += 1;
    }
    let progress = context.selling.waiting.progress(context.view, item_number);
    let mut progress = progress.ok_or(Outcome::NoSuchItem { item_number })?;
    progress.paused = context.is_list_paused(item_number);
    Ok(Outcome::Opened(progress))
}

impl Context<'_> {
    /// Whether a pause freezes the item's waiting list. Below feature level 7, a pause only stops entries from becoming
    /// holds.
    pub(super) fn is_list_paused(&self, item_number: ItemNumber) -> bool {
        self.has(Feature::PausedLists) && self.view.is_paused(item_number)
    }

    /// Ends a waiting-list entry at its customer's request. Returns whether there was such an entry.
    pub fn leave(&mut self, id: OrderId) -> bool {
        let place = self.selling.waiting.place(id).filter(|place| place.state != HoldState::Ended);
        let Some(place) = place else { return false };
        self.changes.waiting.left += u64::from(place.state == HoldState::Waiting);
        self.end_place(id, HoldState::Ended);
        true
    }

    /// Updates the waiting lists after a sale that bypassed them. Ends the customer's own entry if it would now exceed
    /// the purchase limit, which is otherwise only checked when joining.
    pub fn note_overtaking(&mut self, customer: Option<&str>, lines: &[Line]) -> io::Result<()> {
        for &Line { item_number, .. } in lines {
            let waiting = &mut self.selling.waiting;
            waiting.wake(item_number);
            let own = customer.and_then(|customer| waiting.lists.get(&item_number)?.customers.get(customer).copied());
            let Some(id) = own else { continue };
            let quantity = waiting.place(id).expect("it is in a list").line.quantity;
            match self.check_limits(customer, &[Line { item_number, quantity }], None) {
                Ok(()) => {}
                Err(Stop::Refused(_)) => _ = self.leave(id),
                Err(Stop::Disk(error)) => return Err(error),
            }
        }
        Ok(())
    }

    /// Removes an entry from its waiting list, and keeps it with `state` as the reason for its grace period.
    pub(super) fn end_place(&mut self, id: OrderId, state: HoldState) {
        let place = self.selling.waiting.place(id).expect("the caller has found it").clone();
        let deadline_ms = Some(self.end_after(place.grace_seconds.unwrap_or(MAX_GRACE_SECONDS)));
        let buyer = if state == HoldState::Ended { Buyer::default() } else { place.buyer };
        self.put_place(id, Some(StoredPlace { state, deadline_ms, buyer, ..place }));
    }

    /// Adds, replaces or removes a waiting-list entry, in memory and on disk. Returns the previous entry.
    pub fn put_place(&mut self, id: OrderId, place: Option<StoredPlace>) -> Option<StoredPlace> {
        let before = self.selling.waiting.remove(id);
        self.changes.selling.change(Table::Places, &id_key(id), before.as_ref(), place.as_ref());
        let item_number = place.as_ref().or(before.as_ref()).map(|place| place.line.item_number);
        self.changes.reserved.extend(item_number);
        if let Some(place) = place {
            self.selling.waiting.insert(id, place);
        }
        match item_number.map(|item_number| (item_number, self.selling.waiting.count(item_number))) {
            Some((item_number, 0)) => drop(self.view.awaited.remove(&item_number)),
            Some((item_number, 1)) => drop(self.view.awaited.insert(item_number)),
            _ => {}
        }
        if let Some(before) = before.as_ref().filter(|before| before.state == HoldState::Waiting) {
            let list = self.change_list(before.line.item_number);
            // The draw is complete when no entry from before the opening is left without a ticket.
            list.stored.draw.take_if(|_| list.early == 0);
        }
        before
    }

    /// An item's waiting list, for changing. At the end of the log entry, the list is stored and watchers are notified.
    pub(super) fn change_list(&mut self, item_number: ItemNumber) -> &mut List {
        let list = self.selling.waiting.lists.entry(item_number).or_default();
        self.changes.lists.entry(item_number).or_insert(list.stored);
        list
    }
}
