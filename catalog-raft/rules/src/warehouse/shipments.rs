//! Shipments, by which the committed units of an order leave the shop.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, Line,
    v2::{
        Allocation, EntryKind, LocationCode, MAX_REASON, Outcome, Shipment, ShipmentRecord, WarehouseFault,
        WarehouseRefusal,
    },
};

use super::{locations, refusal_of_units, sources::source_at};
use crate::{
    context::{Context, Stop},
    idempotency::body::merged,
    journal::name_location,
    level::Feature,
    orders::lookup::{find, journal_line_of, lines_of},
    rows::{OrderExtras, Source},
    stock::{
        Account::{Committed, Free, Outside},
        Cause::Fulfilment,
        Movement,
    },
};

/// Ships units of an order. A request without lines ships all remaining units. `lines` are the request's merged lines
/// that name an item number.
pub(crate) fn ship(context: &mut Context<'_>, shipment: &Shipment, lines: &[Line]) -> Result<Outcome, Stop> {
    check_reference(shipment.reference.as_ref())?;
    let (order, extras) = find(context, shipment.order)?.ok_or(Outcome::NoSuchOrder)?;
    check_shipments_on(context)?;
    let target = shipment.location.as_ref();
    let origin = shipment.from.as_ref();
    target.into_iter().chain(origin).try_for_each(|code| locations::find(&context.selling.shop, code).map(drop))?;
    let mut now = OrderExtras { sources: extras.sources_of(&order), ..extras.clone() };
    // Saturate the sum: a channel order keeps the shipped items of all its versions, so the limit on lines does not
    // bound it.
    let shipped = now.sources.iter().map(|source| source.shipped).fold(0, u64::saturating_add);
    if shipment.if_shipped.is_some_and(|seen| seen != shipped) {
        let mut refusal = WarehouseRefusal::new(WarehouseFault::ShipmentsChanged);
        refusal.units = shipped;
        return Err(Outcome::WarehouseRefused(refusal).into());
    }
    let mut shippable = now.sources.clone();
    for source in shippable.iter_mut().filter(|source| origin.is_some_and(|code| source.location != *code)) {
        source.committed = 0;
    }
    let lines = left_to_ship(context, &extras, &shippable, lines_of(context, &extras, lines, &shipment.sku_lines)?)?;
    for line in lines.iter().filter(|line| context.counts_committed(&extras, line.item_number)) {
        target.map_or(Ok(()), |code| check_free_units(context, &shippable, line, code))?;
    }
    for &Line { item_number, quantity } in &lines {
        let places = target.map_or_else(
            || take_committed(&mut shippable, item_number, quantity, None),
            |code| vec![(code.clone(), quantity)],
        );
        places.iter().try_for_each(|(code, units)| context.check_on_shelf(item_number, code, *units, u64::MAX))?;
    }

    let mut records = extras.shipment_records();
    let mut record = ShipmentRecord::new(records.last().map_or(1, |last| last.id + 1), Vec::new());
    record.time_ms = Some(context.changes.time_ms);
    record.reference = shipment.reference.clone();
    let mut journal = Vec::with_capacity(lines.len());
    for units @ &Line { item_number, quantity } in &lines {
        context.ensure_opening(item_number);
        let mut line = journal_line_of(&order, &extras, units);
        for (origin, units) in take_committed(&mut now.sources, item_number, quantity, origin.or(target)) {
            let place = target.unwrap_or(&origin);
            name_location(&mut line, place);
            if *place == origin || !context.can_free_committed(&extras, item_number) {
                context.move_units(&mut line, &origin, Fulfilment, Movement::new(units, Committed, Outside));
            } else {
                context.move_units(&mut line, &origin, Fulfilment, Movement::new(units, Committed, Free));
                context.move_units(&mut line, place, Fulfilment, Movement::new(units, Free, Outside));
            }
            source_at(&mut now.sources, item_number, place).shipped += units;
            add_to_record(&mut record, item_number, place, units);
        }
        if context.counts_committed(&extras, item_number) && !context.counts_shipped(&now, item_number) {
            now.tracked_later.push(item_number);
        }
        journal.push(line);
    }
    context.journal_shipment(EntryKind::Shipment, order.id, &record, journal);
    shipment.reference.iter().for_each(|reference| now.add_reference(reference));
    if context.has(Feature::ShortShelves) {
        let is_short =
            |units: &&Allocation| context.selling.shortage_at(context.view, units.item_number, &units.location) > 0;
        context.changes.noted.short_shelves = record.lines.iter().filter(is_short).cloned().collect();
    }
    if context.has(Feature::ShipmentRecords) {
        records.push(record);
        now.keep_shipments(records);
    }
    context.put_extras(order.version, &extras, &now);
    Ok(Outcome::Shipped(now.into_details(order, &context.selling.shop)))
}

fn add_to_record(record: &mut ShipmentRecord, item_number: ItemNumber, code: &LocationCode, quantity: u64) {
    match record.lines.last_mut().filter(|last| last.item_number == item_number && last.location == *code) {
        Some(last) => last.quantity += quantity,
        None => record.lines.push(Allocation { item_number, location: code.clone(), quantity }),
    }
}

pub(super) fn check_reference(reference: Option<&Arc<str>>) -> Result<(), Outcome> {
    let is_valid = reference.is_none_or(|text| (1..=MAX_REASON).contains(&text.chars().count()));
    if is_valid { Ok(()) } else { Err(Outcome::Invalid) }
}

pub(super) fn check_shipments_on(context: &Context<'_>) -> Result<(), Outcome> {
    if context.selling.shop.shipments {
        return Ok(());
    }
    Err(Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::ShipmentsOff)))
}

/// Returns `lines` if `sources` have that many units left to ship, and a refusal otherwise. If `lines` is empty,
/// returns all units left to ship.
pub(crate) fn left_to_ship(
    context: &Context<'_>,
    extras: &OrderExtras,
    sources: &[Source],
    mut lines: Vec<Line>,
) -> Result<Vec<Line>, Outcome> {
    let left =
        merged(sources.iter().map(|one| Line { item_number: one.item_number, quantity: one.committed }).collect());
    if lines.is_empty() {
        lines = left.iter().filter(|line| line.quantity > 0).copied().collect();
    }
    let left_of = |item| left.iter().find(|line| line.item_number == item).map_or(0, |line| line.quantity);
    if lines.is_empty() && left.is_empty() {
        let mut refusal = WarehouseRefusal::new(WarehouseFault::NotLeftToShip);
        refusal.is_cancelled = extras.cancelled;
        return Err(Outcome::WarehouseRefused(refusal));
    }
    let is_short = |line: &&Line| line.quantity > left_of(line.item_number);
    let short = if lines.is_empty() { left.first() } else { lines.iter().find(is_short) };
    short.map(|line| line.item_number).map_or(Ok(lines), |item| {
        let mut refusal = refusal_of_units(WarehouseFault::NotLeftToShip, item, None, left_of(item));
        refusal.is_cancelled = extras.cancelled && context.has(Feature::CancellationDetails);
        Err(Outcome::WarehouseRefused(refusal))
    })
}

/// Refuses `line` if the order's committed units at the location `code`, plus the free units there, do not cover it.
pub(super) fn check_free_units(
    context: &Context<'_>,
    sources: &[Source],
    line: &Line,
    code: &LocationCode,
) -> Result<(), Outcome> {
    let there = sources.iter().filter(|source| source.item_number == line.item_number && source.location == *code);
    let free = context.view.available_at(line.item_number, code);
    if there.map(|source| source.committed).sum::<u64>() + free >= line.quantity {
        return Ok(());
    }
    Err(Outcome::WarehouseRefused(refusal_of_units(WarehouseFault::BelowZero, line.item_number, Some(code), free)))
}

/// Removes `left` committed units of an item from `sources`, starting with the `preferred` location. Returns the units
/// removed at each location.
pub(crate) fn take_committed(
    sources: &mut [Source],
    item_number: ItemNumber,
    mut left: u64,
    preferred: Option<&LocationCode>,
) -> Vec<(LocationCode, u64)> {
    let mut of_item: Vec<_> = sources.iter_mut().filter(|source| source.item_number == item_number).collect();
    of_item.sort_by_key(|source| Some(&source.location) != preferred);
    let take = |source: &mut Source| {
        let units = left.min(source.committed);
        left -= units;
        source.committed -= units;
        (units > 0).then(|| (source.location.clone(), units))
    };
    of_item.into_iter().filter_map(take).collect()
}
