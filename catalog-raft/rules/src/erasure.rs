//! Erases customer ids and notes from orders, holds and waiting-list entries. Amounts are kept.

use std::io;

use catalog_model::{
    Buyer, OrderId, Version,
    v2::{Action, Command, Erasure, HoldState, MAX_ERASED_IDS, Outcome},
};

use crate::{
    context::{Context, Stop},
    level::Feature,
    rows::{OrderExtras, StoredHold, StoredPlace, Table, version_key},
};

/// Erases the personal data of whichever order, hold or waiting-list entry has each id. The kind may have changed since
/// the sender looked it up: a waiting-list entry can become a hold, and a hold an order.
pub(crate) fn erase(context: &mut Context<'_>, erasure: &Erasure) -> Result<Outcome, Stop> {
    if erasure.ids.len() > MAX_ERASED_IDS {
        return Err(Outcome::Invalid.into());
    }
    let mut orders = 0;
    let mut holds = 0;
    for &id in &erasure.ids {
        holds += u64::from(erase_hold_or_place(context, id)?);
        orders += u64::from(erase_order(context, id)?);
    }
    context.selling.request_scrub(context.changes.version.revision);
    Ok(Outcome::Erased { orders, holds })
}

/// Requests another scrub, in which replicas rewrite their files, if a retried command has brought erased personal data
/// back into the log.
pub(crate) fn note_retry(context: &mut Context<'_>, command: &Command, outcome: &Outcome) -> io::Result<()> {
    let is_erased = match (&command.action, outcome) {
        (Action::Buy(_), Outcome::Placed(order)) => order.erased,
        (Action::ReportOrder(report), Outcome::Reported(order)) => {
            let has_titles = report.lines.iter().any(|line| line.title.is_some());
            order.erased && (report.customer.is_some() || (has_titles && context.has(Feature::ErasedTitles)))
        }
        (Action::Hold(new), Outcome::Held(hold)) => hold.buyer != new.purchase.buyer,
        (Action::Hold(_), Outcome::NoSuchHold(_)) => {
            context.selling.waiting.place(command.id).is_some_and(|place| place.erased)
        }
        (Action::Hold(_), Outcome::AlreadyBought) => {
            context.order_of_hold(command.id)?.is_some_and(|order| order.erased)
        }
        _ => false,
    };
    if is_erased {
        context.selling.request_scrub(context.changes.version.revision);
    }
    Ok(())
}

/// Erases the buyer of the hold or waiting-list entry with this id. Returns whether there was anything to erase.
pub(crate) fn erase_hold_or_place(context: &mut Context<'_>, id: OrderId) -> io::Result<bool> {
    Ok(erase_place(context, id) || erase_hold(context, id)?)
}

fn erase_place(context: &mut Context<'_>, id: OrderId) -> bool {
    let place = context.selling.waiting.place(id).filter(|place| place.buyer != Buyer::default());
    let Some(place) = place.cloned() else { return false };
    let erased = context.has(Feature::ErasureEndsPlaces);
    context.put_place(id, Some(StoredPlace { buyer: Buyer::default(), erased, ..place }));
    // End the waiting-list entry. Without its customer id, it would not stop the customer from joining again and
    // getting twice the purchase limit.
    if erased && place.state == HoldState::Waiting {
        context.leave(id);
    }
    true
}

fn erase_hold(context: &mut Context<'_>, id: OrderId) -> io::Result<bool> {
    let hold = context.selling.holds.get(id).filter(|hold| hold.buyer != Buyer::default());
    let Some(hold) = hold.cloned() else { return Ok(false) };
    if !hold.has_ended {
        // Remove the held units from the customer's purchase limit now. Without the customer id, that cannot be done
        // when the hold ends.
        context.remove_held_units(&hold)?;
    }
    context.put_hold(id, Some(StoredHold { buyer: Buyer::default(), erased: true, ..hold }));
    Ok(true)
}

fn erase_order(context: &mut Context<'_>, id: OrderId) -> io::Result<bool> {
    let Some(order) = context.order(id)? else { return Ok(false) };
    let extras = context.extras(&order)?;
    Ok(erase_extras(context, order.version, extras))
}

/// Erases the personal data in `before`, the extras of the order at version `order`. Returns whether there was anything
/// to erase.
pub(crate) fn erase_extras(context: &mut Context<'_>, order: Version, before: OrderExtras) -> bool {
    let mut now = OrderExtras { buyer: Buyer::default(), ..before.clone() };
    if context.has(Feature::ErasedTitles)
        && let Some(report) = &mut now.report
    {
        report.order.erase_titles();
    }
    if now == before {
        return false;
    }
    // The fingerprint is a hash that covers the customer id, so erase it too. Setting `erased` also keeps the row from
    // equalling the default value, which is never stored.
    now.fingerprint = None;
    now.erased = true;
    context.changes.selling.change(Table::OrderExtras, &version_key(order), Some(&before), Some(&now));
    context.changes.erased.extend(before.buyer.customer.map(|customer| (customer, order)));
    true
}

/// Whether [`erase_extras`] would remove anything.
pub(crate) fn has_personal_data(extras: &OrderExtras) -> bool {
    let mut reported = extras.report.iter().flat_map(|report| report.order.all_lines());
    extras.buyer != Buyer::default() || reported.any(|line| line.reported.title.is_some())
}
