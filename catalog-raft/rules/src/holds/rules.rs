//! The rules of holds: units that are kept for a customer who is about to pay.

use std::{io, sync::Arc};

use catalog_model::{
    Buyer, Line, MAX_HOLD_SECONDS, MAX_NUMBER, OrderId,
    v2::{Absence, HoldState, MAX_GRACE_SECONDS, NewHold, Outcome},
};

use super::set::SLACK_MS;
use crate::{
    context::{Context, Stop},
    currencies::inherited_mark,
    idempotency::body::Body,
    level::Feature,
    orders::{rules as orders, supply::Supply},
    rows::{Claim, OrderExtras, OrderSource, StoredHold},
    sale::Sale,
    stock::Account::{Free, Held},
    waiting::rules::join,
};

/// The most holds that end in one entry, so that none takes long. The next entry goes on.
const DUE_HOLDS: usize = 1_000;
/// How much sooner an ended hold is forgotten below level 6, where its grace period is an hour, in milliseconds.
const SOONER_BELOW_SIX_MS: u64 = (MAX_GRACE_SECONDS as u64 - 60 * 60) * 1000;

/// Makes a hold, and releases the one that it replaces.
pub(crate) fn hold(context: &mut Context<'_>, id: OrderId, new: &NewHold, body: &Body) -> Result<Outcome, Stop> {
    let NewHold { ref purchase, seconds, replaces, grace_seconds, .. } = *new;
    if !is_duration(seconds)
        || purchase.ahead
        || purchase.shipped
        || grace_seconds.is_some_and(|grace| grace > MAX_GRACE_SECONDS)
    {
        return Err(Outcome::Invalid.into());
    }
    if let Some(wait) = new.wait
        && let Some(place) = join(context, id, new, wait, body)?
    {
        return Ok(place);
    }
    if let Some(order) = replaces
        && context.selling.holds.get(order).is_none()
        && context.order_of_hold(order)?.is_some_and(|details| !details.cancelled)
    {
        return Err(Outcome::OrderStands { order }.into());
    }
    let holds = &context.selling.holds;
    let replaced = replaces.and_then(|old| holds.get(old)).filter(|old| !old.has_ended);
    let supply = Supply::Stock { replaced };
    let mut sale = Sale::checked(context, purchase, supply)?;
    sale.allocate(context, purchase.sourcing.as_deref(), supply, false)?;
    // Otherwise a hold from a list could outlast its claim by replacing itself, while others wait.
    let awaited = sale.units.iter().find(|line| context.selling.waiting.count(line.item_number) > 0);
    let mut claim = replaced
        .and_then(|old| old.claim.clone())
        .filter(|_| awaited.is_some() && context.has(Feature::ShrinkingHolds));
    if let Some(line) = awaited.filter(|_| claim.is_some() && sale.units.len() > 1) {
        return Err(context.out_of_stock(line.item_number, line.quantity, 0).into());
    }
    // No stock bounds the held units of an untracked item.
    let is_too_many = |line: &Line| {
        holds.held(line.item_number) + line.quantity > MAX_NUMBER && !context.view.is_tracked(line.item_number)
    };
    if sale.units.iter().any(is_too_many) {
        return Err(Outcome::TooLarge.into());
    }
    let is_full = holds.len() as u64 >= context.selling.max_holds;
    if is_full && replaced.is_none() && holds.next_to_forget().is_none() {
        return Err(Outcome::TooManyHolds.into());
    }
    if let Some(old) = replaces {
        context.release_hold(old)?;
        context.leave(old);
    }
    context.forget_hold_if_full();
    sale.count_for_limits(context, purchase.buyer.customer.as_deref(), Supply::FREE)?;
    let ends_ms = context.end_within(seconds, claim.as_deref_mut());
    let hold = StoredHold {
        version: context.changes.version,
        time_ms: context.changes.time_ms,
        skus: context.skus_of(&sale.units).into(),
        options: context.options_of(&sale.units).into(),
        currency_era: None,
        from: sale.from.into(),
        sourcing: purchase.sourcing.clone(),
        terms: sale.terms,
        lines: sale.rows,
        buyer: purchase.buyer.clone(),
        ends_ms,
        has_ended: false,
        fingerprint: body.fingerprint(),
        released: false,
        grace_seconds,
        claim,
        erased: false,
        by: context.holder(),
    };
    context.put_hold(id, Some(hold));
    Ok(context.held(id).expect("it was just made"))
}

/// Makes an order of a hold. Sending it again gives the same order. One that has ended takes its units from `supply`.
pub(crate) fn buy(
    context: &mut Context<'_>,
    id: OrderId,
    supply: Supply<'_>,
    is_shipped: bool,
) -> Result<Outcome, Stop> {
    let Some(hold) = context.selling.holds.get(id).filter(|hold| !hold.released).cloned() else {
        return match context.order_of_hold(id)? {
            Some(order) => Ok(Outcome::Placed(order)),
            None => Err(context.no_such_hold(id)?.into()),
        };
    };
    let mut sale = Sale::priced(hold.lines.clone(), hold.terms.clone());
    sale.from = hold.from.to_vec();
    context.check_commitment(&sale.units)?;
    if hold.has_ended {
        let customer = hold.buyer.customer.as_deref();
        sale.check_again(context, hold.sourcing.as_deref(), supply)?;
        if !hold.erased {
            sale.check_limits(context, customer, supply)?;
        }
        sale.allocate(context, hold.sourcing.as_deref(), supply, is_shipped)?;
        sale.count_for_limits(context, customer, supply)?;
    } else if context.has(Feature::Journal) {
        if is_shipped {
            context.check_held_on_shelf(&hold)?;
        }
        context.add_missed_units(&hold)?;
        // The units on hand fall, although no item changes.
        for line in sale.units.iter() {
            context.ensure_opening(line.item_number);
        }
    }
    context.remove_bought_hold(id);
    let extras = OrderExtras {
        source: if hold.has_ended { OrderSource::EndedHold } else { OrderSource::Hold },
        sources: sale.take(context, if hold.has_ended { Free } else { Held }, is_shipped),
        buyer: hold.buyer,
        terms: hold.terms,
        skus: hold.skus.into(),
        erased: hold.erased,
        options: hold.options.into(),
        currency_era: inherited_mark(&context.selling.shop, hold.version, hold.currency_era),
        ..OrderExtras::default()
    };
    Ok(Outcome::Placed(orders::record(context, id, hold.lines, extras)))
}

/// Has a hold end `seconds` after now. One from a waiting list lasts at most as long as its place asked for.
pub(crate) fn extend(context: &mut Context<'_>, id: OrderId, seconds: u32) -> Result<Outcome, Stop> {
    if !is_duration(seconds) {
        return Err(Outcome::Invalid.into());
    }
    let Some(mut hold) = context.selling.holds.get(id).filter(|hold| !hold.has_ended).cloned() else {
        return Err(context.no_such_hold(id)?.into());
    };
    let ends_ms = context.end_within(seconds, hold.claim.as_deref_mut());
    context.put_hold(id, Some(StoredHold { ends_ms, ..hold }));
    Ok(context.held(id).expect("it was just extended"))
}

/// Ends a hold or a place for good.
pub(crate) fn release(context: &mut Context<'_>, id: OrderId) -> Result<Outcome, Stop> {
    if context.leave(id) {
        return Ok(Outcome::Released);
    }
    if context.selling.holds.get(id).is_none_or(|hold| hold.released) {
        return Err(context.no_such_hold(id)?.into());
    }
    context.release_hold(id)?;
    Ok(Outcome::Released)
}

/// Ends the holds that are due, and forgets those that ended long ago.
pub(crate) fn end_due(context: &mut Context<'_>) -> io::Result<()> {
    let now_ms = context.selling.clock.now_ms;
    for _ in 0..DUE_HOLDS {
        let Some(id) = context.selling.holds.next_due(context.selling.due_ms()) else { break };
        context.stop_counting_hold(id)?;
        let hold = context.selling.holds.get(id).cloned();
        // The grace period begins now if a skip has ended the hold without its slack.
        let ended = hold.map(|hold| StoredHold { has_ended: true, ends_ms: hold.ends_ms.min(now_ms), ..hold });
        context.put_hold(id, ended);
        context.changes.ended_holds += 1;
    }
    context.settle_stock();
    let sooner_ms = if context.has(Feature::EndedHolds) { 0 } else { SOONER_BELOW_SIX_MS };
    for _ in 0..DUE_HOLDS {
        let Some((grace_ends_ms, id)) = context.selling.holds.next_to_forget() else { break };
        if grace_ends_ms > now_ms + sooner_ms {
            break;
        }
        context.put_hold(id, None);
    }
    Ok(())
}

fn is_duration(seconds: u32) -> bool {
    (1..=MAX_HOLD_SECONDS).contains(&seconds)
}

impl Context<'_> {
    /// The token's name to store with a new hold or place.
    pub fn holder(&self) -> Option<Arc<str>> {
        self.changes.by.clone().filter(|_| self.has(Feature::HolderNames))
    }

    /// The hold or place as it is now.
    pub fn held(&self, id: OrderId) -> Option<Outcome> {
        Some(self.selling.hold_or_place(id)?.map_or_else(Outcome::NoSuchHold, |hold| Outcome::Held(Arc::new(hold))))
    }

    /// The refusal for a hold that is not there, or has ended.
    pub fn no_such_hold(&self, id: OrderId) -> io::Result<Outcome> {
        if let Some(place) = self.selling.waiting.place(id) {
            return Ok(Outcome::NoSuchHold(match place.state {
                HoldState::Waiting => Absence::Waiting,
                HoldState::Ended => Absence::Released,
                _ => Absence::NotServed,
            }));
        }
        let absence = match self.selling.holds.get(id) {
            Some(hold) if hold.released => Absence::Released,
            Some(_) => Absence::Ended,
            None => match self.order(id)? {
                Some(order) => self.extras(&order)?.source.absence_of_hold(),
                None => Absence::Unknown,
            },
        };
        Ok(match absence {
            Absence::Bought => Outcome::AlreadyBought,
            _ if !self.has(Feature::EndedHolds) => Outcome::NoSuchHold(Absence::Unknown),
            absence => Outcome::NoSuchHold(absence),
        })
    }

    /// Ends a hold so that it cannot be bought, if there is one. Since level 6 that is remembered for its grace period.
    pub fn release_hold(&mut self, id: OrderId) -> io::Result<()> {
        self.stop_counting_hold(id)?;
        let Some(hold) = self.selling.holds.get(id) else { return Ok(()) };
        let ends_ms = hold.ends_ms.min(self.selling.clock.now_ms);
        let mark = StoredHold {
            lines: Vec::new(),
            skus: Box::default(),
            options: Box::default(),
            from: Box::default(),
            sourcing: None,
            terms: None,
            buyer: Buyer::default(),
            ends_ms,
            has_ended: true,
            released: true,
            claim: None,
            by: None,
            ..*hold
        };
        self.put_hold(id, (self.has(Feature::EndedHolds)).then_some(mark));
        Ok(())
    }

    /// Stops counting the units of a hold towards its customer's limits, unless it has ended.
    pub fn stop_counting_hold(&mut self, id: OrderId) -> io::Result<()> {
        let Some(hold) = self.selling.holds.get(id).filter(|hold| !hold.has_ended).cloned() else { return Ok(()) };
        self.remove_held_units(&hold)
    }

    /// Makes room for one more hold, if there is an ended one to forget.
    pub fn forget_hold_if_full(&mut self) {
        let holds = &self.selling.holds;
        if let Some((_, ended)) = holds.next_to_forget().filter(|_| holds.len() as u64 >= self.selling.max_holds) {
            self.put_hold(ended, None);
        }
    }

    /// As [`Context::end_after`], for a hold that may come from a list. Its claim begins to run if it has not.
    fn end_within(&self, seconds: u32, claim: Option<&mut Claim>) -> u64 {
        let latest_ms = claim.map(|claim| *claim.latest_end_ms.get_or_insert(self.end_after(claim.seconds)));
        self.end_after(seconds).min(latest_ms.unwrap_or(u64::MAX))
    }

    /// The store's time at which something ends that lasts `seconds` from now.
    pub fn end_after(&self, seconds: u32) -> u64 {
        self.selling.clock.now_ms + u64::from(seconds) * 1000 + SLACK_MS
    }
}

impl OrderSource {
    /// Why there is no hold with the id of an order from this source.
    pub(crate) fn absence_of_hold(self) -> Absence {
        match self {
            Self::Hold | Self::EndedHold => Absence::Bought,
            Self::Void => Absence::Cancelled,
            Self::Stock | Self::Channel => Absence::Unknown,
        }
    }
}
