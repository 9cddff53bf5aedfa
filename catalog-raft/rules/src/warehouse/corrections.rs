//! Correcting or cancelling a shipment, and moving an order's unshipped units to another location.

use catalog_model::{
    Line, MAX_NUMBER,
    v2::{
        Allocation, EntryKind, JournalLine, Outcome, Reallocation, Sells, ShipmentChange, WarehouseFault,
        WarehouseRefusal,
    },
};

use super::{
    locations, refusal_at, refusal_of_units,
    shipments::{check_free_units, check_reference, check_shipments_on, left_to_ship, take_committed},
    sources::{source_at, with_customer},
};
use crate::{
    channels,
    context::{Context, Stop},
    idempotency::body::merged,
    journal::name_location,
    orders::lookup::{find, journal_line_of, lines_of},
    rows::{OrderExtras, Source},
    stock::{
        Account::{Committed, Free, Outside},
        Cause::{CountedShipment, Fulfilment, Loss},
        Movement,
    },
};

/// Cancels a shipment or changes its reference. Repeating a change that was already made succeeds and does nothing.
pub(crate) fn change_shipment(context: &mut Context<'_>, change: &ShipmentChange) -> Result<Outcome, Stop> {
    if change.cancel == change.reference.is_some() || (change.restock.is_some() && !change.cancel) {
        return Err(Outcome::Invalid.into());
    }
    check_reference(change.reference.as_ref().and_then(Option::as_ref))?;
    let (order, extras) = find(context, change.order)?.ok_or(Outcome::NoSuchOrder)?;
    let mut now = extras.clone();
    let mut records = extras.shipment_records();
    let is_listed = context.selling.shop.shipments || extras.has_shipments();
    let Some(stored) = records.iter_mut().find(|record| is_listed && record.id == change.shipment) else {
        return Err(Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::NoSuchShipment)).into());
    };
    let mut record = stored.clone();
    record.cancelled |= change.cancel;
    record.reference = change.reference.clone().unwrap_or(record.reference);
    let before = std::mem::replace(stored, record.clone());
    if record != before {
        let line = |units: &Allocation| Line { item_number: units.item_number, quantity: units.quantity };
        let lines = merged(record.lines.iter().map(line).collect());
        let mut journal: Vec<_> = lines.iter().map(|line| journal_line_of(&order, &extras, line)).collect();
        if change.cancel {
            check_cancellation(context, &now.sources, &lines)?;
            for &units in lines.iter().filter(|_| change.restock.is_none()) {
                context.check_not_counted(units, order.version, record.time_ms.unwrap_or(0))?;
            }
            for units in &record.lines {
                let line = journal.iter_mut().find(|line| line.item_number == units.item_number);
                let line = line.expect("each item of the record has a line");
                commit_again(context, &mut now.sources, units, change.restock.unwrap_or(true), line);
            }
            context.restore_former_skus(&extras.skus);
        }
        let kind = if change.cancel { EntryKind::ShipmentCancel } else { EntryKind::ShipmentChange };
        context.journal_shipment(kind, order.id, &record, journal);
        context.record_debts(Some(order.id));
        now.keep_shipments(records);
        now.correct_references(&before, &record);
        if change.cancel && now.report.is_some() {
            // The channel may have reported the same shipment, or cancelled the order since.
            channels::reapply_report(context, order.id, &mut now);
        }
        context.put_extras(order.version, &extras, &now);
    }
    Ok(Outcome::Shipped(now.into_details(order, &context.selling.shop)))
}

fn check_cancellation(context: &Context<'_>, sources: &[Source], lines: &[Line]) -> Result<(), Outcome> {
    check_shipments_on(context)?;
    for &Line { item_number, quantity } in lines {
        context.check_not_kit(item_number, None)?;
        let left = with_customer(sources, item_number);
        if left < quantity {
            let refusal = refusal_of_units(WarehouseFault::ShipmentReturned, item_number, None, left);
            return Err(Outcome::WarehouseRefused(refusal));
        }
        if context.view.shelves.committed(item_number) + quantity > MAX_NUMBER {
            return Err(Outcome::TooLarge);
        }
    }
    Ok(())
}

/// Commits shipped units to their order again. Unless `restock`, they are among the free units already.
fn commit_again(
    context: &mut Context<'_>,
    sources: &mut Vec<Source>,
    units: &Allocation,
    restock: bool,
    line: &mut JournalLine,
) {
    let &Allocation { item_number, ref location, quantity } = units;
    let source = source_at(sources, item_number, location);
    source.shipped -= quantity;
    // A return does not name its shipment. Returned units that exceed this location's remaining shipped units must have
    // come from another location, so move them there.
    let mut misplaced = source.returned.saturating_sub(source.shipped);
    source.returned -= misplaced;
    for other in sources.iter_mut().filter(|source| source.item_number == item_number) {
        let moved = misplaced.min(other.shipped - other.returned);
        other.returned += moved;
        misplaced -= moved;
    }
    let code = locations::or_main_if_gone(&context.selling.shop, location);
    source_at(sources, item_number, code).committed += quantity;
    if restock {
        context.move_units(line, code, Fulfilment, Movement::new(quantity, Outside, Committed));
    } else {
        context.move_units(line, code, CountedShipment, Movement::new(quantity, Free, Committed));
    }
}

/// Moves an order's unshipped units to another location. Either all lines move, or none.
pub(crate) fn reallocate(context: &mut Context<'_>, reallocation: &Reallocation) -> Result<Outcome, Stop> {
    let Reallocation { to, from, lines, sku_lines, restock, .. } = reallocation;
    let (order, extras) = find(context, reallocation.order)?.ok_or(Outcome::NoSuchOrder)?;
    check_shipments_on(context)?;
    from.as_ref().map(|code| locations::find(&context.selling.shop, code)).transpose()?;
    if locations::find(&context.selling.shop, to)?.sells == Sells::Never {
        return Err(refusal_at(WarehouseFault::NeverSells, to).into());
    }
    let mut now = OrderExtras { sources: extras.sources_of(&order), ..extras.clone() };
    let stays =
        |source: &&mut Source| source.location == *to || from.as_ref().is_some_and(|from| source.location != *from);
    let mut movable = now.sources.clone();
    movable.iter_mut().filter(stays).for_each(|source| source.committed = 0);
    let lines = left_to_ship(context, &extras, &movable, lines_of(context, &extras, lines, sku_lines)?)?;
    for line in lines.iter().filter(|line| context.view.is_stocked(line.item_number)) {
        check_free_units(context, &movable, line, to)?;
    }
    for &Line { item_number, quantity } in lines.iter().filter(|_| !restock) {
        let lost = take_committed(&mut movable.clone(), item_number, quantity, None);
        context.check_losses(item_number, &lost, reallocation.missing)?;
    }

    let mut journal = Vec::with_capacity(lines.len());
    for units @ &Line { item_number, quantity } in &lines {
        context.touch(item_number);
        let mut line = journal_line_of(&order, &extras, units);
        line.quantities.push((to.clone(), quantity));
        for (origin, units) in take_committed(&mut movable, item_number, quantity, None) {
            source_at(&mut now.sources, item_number, &origin).committed -= units;
            name_location(&mut line, &origin);
            if *restock {
                context.move_units(&mut line, &origin, Fulfilment, Movement::new(units, Committed, Free));
            } else {
                let loss = Loss { order: order.id, missing: reallocation.missing };
                context.move_units(&mut line, &origin, loss, Movement::new(units, Committed, Outside));
            }
        }
        source_at(&mut now.sources, item_number, to).committed += quantity;
        name_location(&mut line, to);
        context.move_units(&mut line, to, Fulfilment, Movement::new(quantity, Free, Committed));
        journal.push(line);
    }
    context.journal(EntryKind::Reallocation, Some(order.id), journal);
    context.put_extras(order.version, &extras, &now);
    Ok(Outcome::Shipped(now.into_details(order, &context.selling.shop)))
}
