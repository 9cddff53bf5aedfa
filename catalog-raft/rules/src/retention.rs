//! Erasure by age: about once a day, a run erases the personal data of orders older than the shop's `erase_after_days`.
//!
//! While [`Catalogue::is_erasure_due`] is true, the leader proposes one step after another. It finds the orders outside
//! of `apply` (`reports/aged_orders.rs`), so no sale waits for a scan or pays for an index. Each run reads the whole
//! ledger, as the snapshot of its scrub (the rewrite of a replica's files) does anyway. So a run also finds an order
//! that has been shipped since the last run, or to which a channel has added a customer.
//!
//! # Invariants
//!
//! - All progress is in the replicated state. A new leader or a restored store continues with the next step.
//! - A step does nothing if another step, or a change of the setting, was applied after the step was computed.
//! - The cut-off uses the earlier of two times: the log entry's timestamp, and the last trusted date plus the time that
//!   the store has counted since. So the cut-off does not jump even if all clocks do.
//! - A run causes one scrub, at its end. It never postpones the scrub of another erasure.

use std::io;

use catalog_model::{
    OrderId, Revision, Version,
    v2::{
        ErasureRun, ErasureStep, ErasureSurvey, HoldState, MAX_ERASED_IDS, MAX_GRACE_SECONDS, Outcome, RetentionStatus,
    },
};

use crate::{
    catalogue::Catalogue,
    context::{Context, Stop},
    erasure::{erase_extras, erase_hold_or_place},
    rows::{OrderExtras, Retention, Stage, Table, version_key},
    selling::Selling,
};

pub(crate) const DAY_MS: u64 = 86_400_000;
/// The largest difference between the leader's clock and the store's own count for which the next erasure run trusts
/// the clock. Some difference is normal, because the store counts no time during an outage.
const TOLERATED_MS: u64 = DAY_MS;

impl Catalogue {
    /// Whether erasure by age has a step to run at the log time `time_ms`. False once the current day's run has
    /// finished.
    pub fn is_erasure_due(&self, time_ms: u64) -> bool {
        is_due(&self.selling, time_ms)
    }

    /// The revision up to which a replica must rewrite its files, so that they no longer contain erased data.
    pub fn scrub_to(&self) -> Revision {
        self.selling.retention.and_then(|retention| retention.scrub_to).unwrap_or(self.selling.erased_at)
    }

    /// The progress of erasure by age.
    pub fn retention(&self) -> RetentionStatus {
        let retention = self.selling.retention.unwrap_or_default();
        let mut status = RetentionStatus::new();
        status.erase_after_days = self.selling.shop.erase_after_days;
        status.run = retention.run;
        status.next_run_ms = finished_run(&self.selling).map(|run| run.started_ms.saturating_add(DAY_MS));
        status.behind_ms = retention.behind_ms;
        status
    }
}

fn finished_run(selling: &Selling) -> Option<ErasureRun> {
    selling.retention?.run.filter(|run| run.finished_ms.is_some())
}

/// Whether an erasure run is unfinished or due. The time since the last run is an absolute difference, so that a run
/// with a future date does not block the next.
fn is_due(selling: &Selling, time_ms: u64) -> bool {
    selling.shop.erase_after_days.is_some()
        && finished_run(selling).is_none_or(|run| run.started_ms.abs_diff(time_ms) >= DAY_MS)
}

impl Context<'_> {
    /// Abandons the current erasure run, and trusts the current clock, because the operator who sets the age has seen
    /// the cut-off date in the preview.
    pub fn reset_retention(&mut self) {
        let sequence = self.selling.retention.map_or(0, |retention| retention.sequence + 1);
        self.selling.retention = Some(Retention::new(sequence, self.changes.time_ms, self.selling.clock.now_ms));
    }
}

pub(crate) fn take_step(context: &mut Context<'_>, step: &ErasureStep) -> Result<Outcome, Stop> {
    let age_ms = u64::from(context.selling.shop.erase_after_days.ok_or(Outcome::Invalid)?) * DAY_MS;
    let mut retention = context.selling.retention.ok_or(Outcome::Invalid)?;
    let time_ms = context.changes.time_ms;
    if step.sequence != retention.sequence || step.orders.len() > MAX_ERASED_IDS || !is_due(context.selling, time_ms) {
        return Err(Outcome::Invalid.into());
    }
    let mut run = retention.run.unwrap_or(ErasureRun::new(time_ms, 0));
    let mut orders = 0;
    let mut holds = 0;
    retention.stage = match retention.stage {
        Stage::Idle => {
            let counted_ms = check_clock(&mut retention, time_ms, context.selling.clock.now_ms);
            run = ErasureRun::new(time_ms, time_ms.min(counted_ms).saturating_sub(age_ms));
            Stage::Survey(ErasureSurvey::new(run.before_ms, time_ms.max(counted_ms)))
        }
        Stage::Survey(_) => {
            run.due = step.survey.orders;
            run.waiting = step.survey.waiting;
            after_survey(step.survey)
        }
        Stage::Orders { last, .. } => {
            orders = erase_orders(context, &step.orders)?;
            match step.resume {
                Some(_) => Stage::Orders { after: step.resume, last },
                None => Stage::Holds { after: None },
            }
        }
        Stage::Holds { after } => {
            let (ids, after) = aged_holds(context.selling, after, age_ms);
            for id in ids {
                holds += u64::from(erase_hold_or_place(context, id)?);
            }
            if after.is_some() { Stage::Holds { after } } else { Stage::Idle }
        }
    };
    run.orders += orders;
    run.holds += holds;
    // Raise the estimate if needed: an order that was unshipped during the survey may have been shipped since, and then
    // erased.
    run.due = run.due.max(run.orders);
    let revision = context.changes.version.revision;
    if retention.stage == Stage::Idle {
        run.finished_ms = Some(time_ms);
        run.revision = revision;
        // Request a rewrite of the files even if nothing was erased: they also hold customer ids from refused orders
        // and deleted holds.
        retention.scrub_to = None;
        context.selling.erased_at = revision;
    } else if orders + holds > 0 {
        retention.scrub_to.get_or_insert(context.selling.erased_at);
        context.selling.erased_at = revision;
    }
    retention.run = Some(run);
    retention.sequence += 1;
    context.selling.retention = Some(retention);
    Ok(Outcome::Erased { orders, holds })
}

/// Returns the current date by the store's own count. Also records `time_ms` as trusted for the next run if it is close
/// to that date.
fn check_clock(retention: &mut Retention, time_ms: u64, store_ms: u64) -> u64 {
    let counted_ms = retention.trusted_ms.saturating_add(store_ms.saturating_sub(retention.trusted_at_ms));
    retention.trusted_ms = if time_ms.abs_diff(counted_ms) <= TOLERATED_MS { time_ms } else { counted_ms };
    retention.trusted_at_ms = store_ms;
    retention.behind_ms = time_ms.saturating_sub(retention.trusted_ms);
    counted_ms
}

fn after_survey(survey: ErasureSurvey) -> Stage {
    match survey.cursor.last_old {
        _ if !survey.is_complete => Stage::Survey(survey),
        Some(last) if survey.orders > 0 => Stage::Orders { after: None, last },
        _ => Stage::Holds { after: None },
    }
}

/// Erases the personal data of `orders`, and returns how many had any. Skips orders with units left to ship, because a
/// shipment may have been cancelled since the leader selected them.
fn erase_orders(context: &mut Context<'_>, orders: &[(Version, OrderId)]) -> io::Result<u64> {
    let mut erased = 0;
    for &(order, _) in orders {
        let extras = context.changes.selling.read(Table::OrderExtras, &version_key(order), context.ledger)?;
        if let Some(extras) = extras.filter(|extras: &OrderExtras| !extras.is_left_to_ship()) {
            erased += u64::from(erase_extras(context, order, extras));
        }
    }
    Ok(erased)
}

/// Scans the next batch of holds and waiting-list entries. Returns the ids of those that ended at least `age_ms` ago by
/// the store's time, and the id from which to continue.
fn aged_holds(selling: &Selling, after: Option<OrderId>, age_ms: u64) -> (Vec<OrderId>, Option<OrderId>) {
    // Ended holds and waiting-list entries are deleted before they reach this age.
    if age_ms >= u64::from(MAX_GRACE_SECONDS) * 1000 {
        return (Vec::new(), None);
    }
    let is_aged = |ended_ms: u64| selling.clock.now_ms.saturating_sub(ended_ms) >= age_ms;
    let holds = selling.holds.ended_after(after).map(|(id, hold)| (id, is_aged(hold.ends_ms)));
    let places = selling.waiting.after(after).map(|(id, place)| {
        let grace_ms = u64::from(place.grace_seconds.unwrap_or(MAX_GRACE_SECONDS)) * 1000;
        let forgotten_ms = if place.state == HoldState::Waiting { None } else { place.deadline_ms };
        (id, forgotten_ms.is_some_and(|at_ms| is_aged(at_ms.saturating_sub(grace_ms))))
    });
    let mut seen: Vec<_> = holds.take(selling.max_steps).chain(places.take(selling.max_steps)).collect();
    seen.sort_unstable();
    seen.truncate(selling.max_steps);
    let next = seen.last().map(|(id, _)| *id);
    (seen.into_iter().filter_map(|(id, is_aged)| is_aged.then_some(id)).collect(), next)
}
