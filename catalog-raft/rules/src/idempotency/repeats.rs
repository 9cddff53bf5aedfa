//! Answers a command that was executed before, or whose id belongs to a hold or an order.
//!
//! A hold, or an order with returns, may have changed since the first answer. A duplicate command gets the current
//! state.

use std::{io, sync::Arc};

use catalog_model::{
    Buyer, Order, Version,
    v2::{Action, Answer, Cancellation, Command, Outcome, Return, channel_order_id},
};

use crate::{
    context::Context,
    idempotency::body::Body,
    rows::{self, DedupRecord, OrderSource, Remembered},
};

/// The outcome of a command whose id belongs to a hold or a waiting-list entry, or was cancelled before any order used
/// it. `None` for other ids.
pub(crate) fn of_hold_or_void(context: &Context<'_>, command: &Command, body: &Body) -> Option<Outcome> {
    if context.selling.voided.contains(command.id) && command.action.takes_units() {
        return Some(Outcome::Cancelled);
    }
    let of_hold = context.selling.holds.get(command.id).map(|hold| hold.fingerprint);
    let fingerprint = of_hold.or_else(|| Some(context.selling.waiting.place(command.id)?.fingerprint))?;
    let is_copy = matches!(command.action, Action::Hold(_)) && fingerprint == body.fingerprint();
    if is_copy { context.held(command.id) } else { Some(Outcome::KeyReused) }
}

/// Whether `command` is a duplicate of `first`, the record with the same id in the deduplication window.
pub(crate) fn is_copy(context: &Context<'_>, command: &Command, body: &Body, first: &DedupRecord) -> io::Result<bool> {
    // Compare with the stored order instead. For an erased order, the fingerprint in the deduplication window depends
    // on whether this replica has restarted since the erasure.
    if first.outcome == Remembered::Placed
        && context.selling.erased_at > 0
        && let Some(order) = context.order(command.id)?
    {
        return Ok(body.placed(&command.action, &order, &context.extras(&order)?));
    }
    Ok(first.fingerprint == body.fingerprint())
}

/// The answer to a duplicate of the command that was executed at version `first`.
pub(crate) fn answer(
    context: &Context<'_>,
    command: &Command,
    first: Version,
    outcome: &Remembered,
) -> io::Result<Answer> {
    let outcome = match outcome {
        Remembered::Other(outcome) => return Ok(Answer { version: first, outcome: (**outcome).clone().into() }),
        Remembered::Extended(outcome) => return Ok(Answer { version: first, outcome: (**outcome).clone() }),
        Remembered::Placed => match context.order(command.id)? {
            Some(order) if order.version == first => return of_order(context, order),
            _ => return Err(lacks(command, first)),
        },
        Remembered::Held => {
            let hold = if let Action::ExtendHold { hold, .. } = &command.action { *hold } else { command.id };
            context.held(hold).map_or_else(|| context.no_such_hold(hold), Ok)?
        }
        Remembered::ReturnedWith(notes) => {
            let mut outcome = answer(context, command, first, &Remembered::Returned)?.outcome;
            outcome.annotate((**notes).clone());
            outcome
        }
        Remembered::Returned => {
            let (order, outcome): (_, fn(_) -> _) = match &command.action {
                Action::Return(Return { order, .. }) | Action::Cancel(Cancellation { order, .. }) => {
                    (*order, Outcome::Returned)
                }
                Action::Refund(refund) => (refund.order, Outcome::Refunded),
                Action::Ship(shipment) => (shipment.order, Outcome::Shipped),
                Action::ChangeShipment(change) => (change.order, Outcome::Shipped),
                Action::Reallocate(reallocation) => (reallocation.order, Outcome::Shipped),
                Action::ReportOrder(report) => (channel_order_id(&report.channel, &report.number), Outcome::Reported),
                _ => return Err(lacks(command, first)),
            };
            let order = context.order(order)?.ok_or_else(|| lacks(command, first))?;
            outcome(context.extras(&order)?.into_details(order, &context.selling.shop))
        }
    };
    Ok(Answer { version: context.changes.version, outcome })
}

/// The answer to a command whose id belongs to an order in the ledger. `None` if the ledger does not decide the answer.
pub(crate) fn of_ledger(context: &Context<'_>, command: &Command, body: &Body) -> io::Result<Option<Answer>> {
    let Some(order) = context.ledger.order(command.id)? else { return Ok(None) };
    let extras = context.extras(&order)?;
    let refuse = |outcome| Ok(Some(Answer { version: context.changes.version, outcome }));
    match extras.source {
        OrderSource::Void if command.action.takes_units() => refuse(Outcome::Cancelled),
        // A cancelled id only blocks commands that take units. Other commands may still use the id.
        OrderSource::Void => Ok(None),
        OrderSource::Hold | OrderSource::EndedHold if matches!(command.action, Action::Hold(_)) => {
            refuse(Outcome::AlreadyBought)
        }
        OrderSource::Stock if body.placed(&command.action, &order, &extras) => of_order(context, order).map(Some),
        OrderSource::Stock | OrderSource::Hold | OrderSource::EndedHold | OrderSource::Channel => {
            refuse(Outcome::KeyReused)
        }
    }
}

fn of_order(context: &Context<'_>, order: Arc<Order>) -> io::Result<Answer> {
    let extras = context.extras(&order)?;
    // Answer with the current version if the order has changed since it was placed, as by a return. Released programs
    // also expect the current version for an order with a buyer.
    let is_as_placed =
        extras.returned.is_empty() && extras.credits.is_none() && extras.buyer == Buyer::default() && !extras.erased;
    let version = if is_as_placed { order.version } else { context.changes.version };
    Ok(Answer { version, outcome: Outcome::Placed(extras.into_details(order, &context.selling.shop)) })
}

fn lacks(command: &Command, version: Version) -> io::Error {
    rows::invalid(format!("the order of command {} at version {version} is missing", command.id))
}
