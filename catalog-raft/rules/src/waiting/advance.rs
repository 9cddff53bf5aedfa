//! The background work of waiting lists at the end of each log entry: timeouts, the draw, promotions to holds, and
//! ending entries that cannot be served.

use std::{collections::VecDeque, io};

use catalog_model::{ItemNumber, MAX_NUMBER, OrderId, v2::HoldState};
use xxhash_rust::xxh3::xxh3_128_with_seed;

use crate::{
    context::Context,
    currencies::inherited_mark,
    level::Feature,
    orders::supply::Supply,
    rows::{Claim, Draw, StoredHold, StoredList, StoredPlace, Table, Turn, item_key},
    sale::Sale,
};

/// Takes one step in an item's waiting list, and returns whether there was anything to do.
type Step = fn(&mut Context<'_>, ItemNumber) -> io::Result<bool>;

/// Advances the waiting lists by at most `steps` steps of each kind, so that no log entry takes long. The lists take
/// turns, so that a long list does not stall the others. In a closed store, they stand still.
pub(crate) fn advance(context: &mut Context<'_>, steps: usize) -> io::Result<()> {
    if context.selling.waiting.lists.is_empty() {
        return Ok(());
    }
    let steps = if context.selling.is_closed { 0 } else { steps };
    pass_time(context, steps);
    context.changes.rewritten().for_each(|item_number| context.selling.waiting.wake(item_number));
    // Each step marks its list as due again, so a list stays due until a log entry finds nothing to do in it.
    let due = std::mem::take(&mut context.selling.waiting.due);
    for step in [draw as Step, serve_head, end_last] {
        let mut left = steps;
        let mut lists = VecDeque::from_iter(due.iter().copied());
        while left > 0
            && let Some(item_number) = lists.pop_front()
        {
            if step(context, item_number)? {
                left -= 1;
                lists.push_back(item_number);
            }
        }
        context.selling.waiting.due.extend(lists);
    }
    for (item_number, before) in std::mem::take(&mut context.changes.lists) {
        let list = &context.selling.waiting.lists[&item_number];
        let before = Some(&before).filter(|before| **before != StoredList::default());
        context.changes.selling.change(Table::WaitingLists, &item_key(item_number), before, Some(&list.stored));
        // Give the item a new version, which is how front ends learn that its waiting list changed.
        context.touch(item_number);
    }
    Ok(())
}

fn pass_time(context: &mut Context<'_>, steps: usize) {
    let due_ms = context.selling.due_ms();
    let due = |first: Option<&(u64, OrderId)>| first.filter(|(at_ms, _)| *at_ms <= due_ms).map(|(_, id)| *id);
    for _ in 0..steps {
        let Some(id) = due(context.selling.waiting.timeouts.first()) else { break };
        context.end_place(id, HoldState::TimedOut);
        context.changes.waiting.timed_out += 1;
    }
    for _ in 0..steps {
        let Some(id) = due(context.selling.waiting.ended.first()) else { break };
        context.put_place(id, None);
    }
}

/// Gives the next ticket to a random one of the entries that joined before the opening, each with the same chance.
/// Unlike sorting by a hash, this needs no pass over all entries before the first is served.
fn draw(context: &mut Context<'_>, item_number: ItemNumber) -> io::Result<bool> {
    let list = &context.selling.waiting.lists[&item_number];
    let Some(Draw { seed, next_ticket }) = list.stored.draw else { return Ok(false) };
    let lot = xxh3_128_with_seed(&next_ticket.to_be_bytes(), seed) % list.early as u128;
    let (_, id) = list.queue.nth(list.queue.len() - list.early + lot as usize).expect("early places come last");
    let place = context.selling.waiting.place(id).expect("it is in a list").clone();
    context.change_list(item_number).stored.draw = Some(Draw { seed, next_ticket: next_ticket + 1 });
    context.put_place(id, Some(StoredPlace { turn: Turn::Ticket(next_ticket), ..place }));
    Ok(true)
}

/// Turns the first entry of a waiting list into a hold if enough units are free. Ends the entry instead if it can never
/// be served and blocks free units.
fn serve_head(context: &mut Context<'_>, item_number: ItemNumber) -> io::Result<bool> {
    let waiting = &context.selling.waiting;
    let Some((ticket, id)) = waiting.lists[&item_number].head() else { return Ok(false) };
    let wanted = waiting.place(id).expect("it is in a list").line.quantity;
    let (free, ever) = context.units_for_list(item_number);
    if wanted <= free {
        promote(context, id, ticket)?;
    } else if wanted > ever && free > 0 {
        sell_out(context, item_number, id);
    } else {
        return Ok(false);
    }
    Ok(true)
}

/// Ends the last of the waiting-list entries with the largest quantity, if it can never be served. Ending from the back
/// means that units arriving while a long list is being ended go to the earliest entries.
fn end_last(context: &mut Context<'_>, item_number: ItemNumber) -> io::Result<bool> {
    let list = &context.selling.waiting.lists[&item_number];
    let Some(&(wanted, turn)) = list.by_quantity.last() else { return Ok(false) };
    let id = list.queue.id_of(turn);
    if context.view.item(item_number).is_none() {
        context.end_place(id, HoldState::Withdrawn);
        context.changes.waiting.withdrawn += 1;
    } else if context.is_list_paused(item_number) {
        return Ok(false);
    } else if list.early == 0 && wanted > context.units_for_list(item_number).1 {
        sell_out(context, item_number, id);
    } else {
        return Ok(false);
    }
    Ok(true)
}

fn sell_out(context: &mut Context<'_>, item_number: ItemNumber, id: OrderId) {
    context.end_place(id, HoldState::SoldOut);
    context.change_list(item_number).stored.sold_out += 1;
    context.changes.waiting.sold_out += 1;
}

fn promote(context: &mut Context<'_>, id: OrderId, ticket: u64) -> io::Result<()> {
    let place = context.put_place(id, None).expect("it is in a list");
    let item_number = place.line.item_number;
    let skus = place.skus().into();
    let mut sale = Sale::priced(place.rows(), place.terms);
    // Give each hold its own version, so that a stock count that ends the newest holds ends those with the highest
    // tickets.
    context.changes.version.n += 1;
    context.forget_hold_if_full();
    sale.allocate(context, None, Supply::List, false).expect("an order that may be split is never refused");
    sale.count_for_limits(context, place.buyer.customer.as_deref(), Supply::List)?;
    let hold = StoredHold {
        version: context.changes.version,
        time_ms: context.changes.time_ms,
        lines: sale.rows,
        erased: place.buyer.customer.is_none(),
        buyer: place.buyer,
        ends_ms: context.end_after(place.claim_seconds),
        has_ended: false,
        fingerprint: place.fingerprint,
        released: false,
        grace_seconds: place.grace_seconds,
        skus,
        options: place.options,
        by: place.by,
        from: sale.from.into(),
        sourcing: None,
        terms: sale.terms,
        currency_era: inherited_mark(&context.selling.shop, place.version, None),
        claim: Some(Box::new(Claim { ticket, seconds: place.seconds, latest_end_ms: None })),
    };
    context.put_hold(id, Some(hold));
    context.change_list(item_number).stored.served += 1;
    context.changes.waiting.served += 1;
    Ok(())
}

impl Context<'_> {
    /// Returns the units that a waiting-list entry could get now, and the units that it could get if all holds ended.
    pub(super) fn units_for_list(&self, item_number: ItemNumber) -> (u64, u64) {
        let Some(item) = self.view.item(item_number) else { return (0, 0) };
        let mut held = self.selling.held_in_pool(item_number);
        let (available, ever) = if self.view.is_tracked(item_number) {
            if self.has(Feature::PlacesAwaitAllHolds) {
                // Count held units at all locations, because a location may sell again before its holds end.
                held = self.selling.holds.held(item_number);
            }
            let ever = (self.view.pooled_free(item) + held).saturating_sub(self.view.shelves.owed_in_pool(item_number));
            (self.view.sellable(item), ever)
        } else {
            (MAX_NUMBER.saturating_sub(held), MAX_NUMBER.max(held))
        };
        (if self.view.is_paused(item_number) { 0 } else { available }, ever)
    }
}
