//! The rules of holds, which reserve units for a customer who is about to pay.

use std::{io, sync::Arc};

use catalog_model::{
    Buyer, Line, MAX_HOLD_SECONDS, MAX_NUMBER, OrderId,
    v2::{Absence, HoldState, MAX_GRACE_SECONDS, NewHold, Outcome},
};

use super::set::SLACK_MS;
use crate::{
    context::{Context, Stop},
    idempotency::body::Body,
    level::Feature,
    orders::supply::Supply,
    rows::{Claim, OrderSource, StoredHold},
    sale::Sale,
    waiting::rules::join,
};

/// The maximum number of holds that expire in one log entry, so that no entry takes long. The next entry continues.
const DUE_HOLDS: usize = 1_000;
/// How many milliseconds earlier an ended hold is deleted below feature level 6, where the grace period is one hour.
const SOONER_BELOW_SIX_MS: u64 = (MAX_GRACE_SECONDS as u64 - 60 * 60) * 1000;

/// Creates a hold, and releases the hold that `new` replaces, if any.
pub(crate) fn hold(context: &mut Context<'_>, id: OrderId, new: &NewHold, body: &Body) -> Result<Outcome, Stop> {
    let NewHold { ref purchase, seconds, replaces, grace_seconds, .. } = *new;
    let is_grace_too_long = grace_seconds.is_some_and(|grace| grace > MAX_GRACE_SECONDS);
    if !is_duration(seconds) || purchase.ahead || purchase.shipped || is_grace_too_long {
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
    // While others are waiting, the new hold inherits the replaced hold's claim (its time limit from the waiting list).
    // Otherwise a customer could outlast that limit by replacing the hold.
    let awaited = sale.units.iter().find(|line| context.selling.waiting.count(line.item_number) > 0);
    let inherits_claim = awaited.is_some() && context.has(Feature::ShrinkingHolds);
    let mut claim = if inherits_claim { replaced.and_then(|old| old.claim.clone()) } else { None };
    if claim.is_some()
        && sale.units.len() > 1
        && !context.has(Feature::GrowingClaims)
        && let Some(line) = awaited
    {
        return Err(context.out_of_stock(line.item_number, line.quantity, 0).into());
    }
    // An untracked item has no stock that would limit its held units, so check them against `MAX_NUMBER`.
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

/// Sets a hold to end `seconds` from now. A hold from a waiting list lasts at most the duration that was requested when
/// joining the list.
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

/// Permanently ends a hold or a waiting-list entry.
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

/// Ends the holds that have expired, and deletes the ended holds whose grace period is over.
pub(crate) fn end_due(context: &mut Context<'_>) -> io::Result<()> {
    let now_ms = context.selling.clock.now_ms;
    for _ in 0..DUE_HOLDS {
        let Some(id) = context.selling.holds.next_due(context.selling.due_ms()) else { break };
        context.stop_counting_hold(id)?;
        let hold = context.selling.holds.get(id).cloned();
        // A time skip can end a hold before `ends_ms`, by ignoring the slack. The grace period then starts now.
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
    /// The name of the current command's token, to store with a new hold or waiting-list entry. `None` at feature
    /// levels that do not store it.
    pub fn holder(&self) -> Option<Arc<str>> {
        if self.has(Feature::HolderNames) { self.changes.by.clone() } else { None }
    }

    /// The outcome that describes the current state of the hold or waiting-list entry with this id, if there is one.
    pub fn held(&self, id: OrderId) -> Option<Outcome> {
        Some(self.selling.hold_or_place(id)?.map_or_else(Outcome::NoSuchHold, |hold| Outcome::Held(Arc::new(hold))))
    }

    /// The refusal for an id that has no live hold. It includes the reason, such as ended, released or already bought.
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

    /// Ends the hold with this id, if any, so that it cannot be bought. From feature level 6, a marker of the release
    /// is kept for the hold's grace period.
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
        self.put_hold(id, self.has(Feature::EndedHolds).then_some(mark));
        Ok(())
    }

    /// Removes a live hold's units from its customer's purchase limits. Does nothing for a hold that has ended.
    pub fn stop_counting_hold(&mut self, id: OrderId) -> io::Result<()> {
        let Some(hold) = self.selling.holds.get(id).filter(|hold| !hold.has_ended).cloned() else { return Ok(()) };
        self.remove_held_units(&hold)
    }

    /// If the number of holds is at its limit, deletes the ended hold whose grace period ends first.
    pub fn forget_hold_if_full(&mut self) {
        let holds = &self.selling.holds;
        if holds.len() as u64 >= self.selling.max_holds
            && let Some((_, ended)) = holds.next_to_forget()
        {
            self.put_hold(ended, None);
        }
    }

    /// Like [`Context::end_after`], but no later than `claim` allows, which is the time limit of a hold from a waiting
    /// list. Starts the claim's time if it has not started yet.
    fn end_within(&self, seconds: u32, claim: Option<&mut Claim>) -> u64 {
        let latest_ms = claim.map(|claim| *claim.latest_end_ms.get_or_insert(self.end_after(claim.seconds)));
        self.end_after(seconds).min(latest_ms.unwrap_or(u64::MAX))
    }

    /// The store's time `seconds` from now, plus `SLACK_MS`.
    pub fn end_after(&self, seconds: u32) -> u64 {
        self.selling.clock.now_ms + u64::from(seconds) * 1000 + SLACK_MS
    }
}

impl OrderSource {
    /// The reason to report when no hold has the requested id, but an order from this source has it.
    pub(crate) fn absence_of_hold(self) -> Absence {
        match self {
            Self::Hold | Self::EndedHold => Absence::Bought,
            Self::Void => Absence::Cancelled,
            Self::Stock | Self::Channel => Absence::Unknown,
        }
    }
}
