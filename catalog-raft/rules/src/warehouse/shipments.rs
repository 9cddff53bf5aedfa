//! How the committed units of an order leave the shop.

use catalog_model::{
    ItemNumber, Line,
    v2::{EntryKind, LocationCode, MAX_REASON, MAX_REFERENCES, Outcome, Shipment, WarehouseFault, WarehouseRefusal},
};

use super::{locations, refusal_of_units};
use crate::{
    context::{Context, Stop},
    idempotency::body::merged,
    items::stock::Cause,
    journal::add_change,
    orders::lookup::{find, journal_line_of, lines_of},
    rows::Source,
};

/// Ships units of an order; without lines, all that are left. `lines` are those by number.
pub(crate) fn ship(context: &mut Context<'_>, shipment: &Shipment, lines: &[Line]) -> Result<Outcome, Stop> {
    if shipment.reference.as_ref().is_some_and(|text| !(1..=MAX_REASON).contains(&text.chars().count())) {
        return Err(Outcome::Invalid.into());
    }
    let (order, extras) = find(context, shipment.order)?.ok_or(Outcome::NoSuchOrder)?;
    if !context.selling.shop.shipments {
        return Err(Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::ShipmentsOff)).into());
    }
    let target = shipment.location.as_ref();
    target.map(|code| locations::find(&context.selling.shop, code)).transpose()?;
    let mut sources = extras.sources_of(&order);
    let lines = left_to_ship(&sources, lines_of(context, &extras, lines, &shipment.sku_lines)?)?;
    // Only units that the order took from stock can be exchanged for others.
    let exchanges = |context: &Context<'_>, item| context.view.is_stocked(item) && !extras.unstocked.contains(&item);
    for line in lines.iter().filter(|line| exchanges(context, line.item_number)) {
        target.map_or(Ok(()), |code| check_free_units(context, &sources, line, code))?;
    }

    let mut journal = Vec::with_capacity(lines.len());
    for line @ &Line { item_number, quantity } in &lines {
        context.ensure_opening(item_number);
        let mut entry = journal_line_of(&order, &extras, line);
        for (origin, units) in take_committed(&mut sources, item_number, quantity, target) {
            context.change_shelf(item_number, &origin, 0, -units.cast_signed());
            let place = target.unwrap_or(&origin);
            source_at(&mut sources, item_number, place).shipped += units;
            add_change(&mut entry, place, 0);
            if *place != origin && exchanges(context, item_number) {
                for (code, change) in [(place, -units.cast_signed()), (&origin, units.cast_signed())] {
                    add_change(&mut entry, code, context.move_stock_at(item_number, code, change, Cause::Adjustment));
                }
            }
        }
        journal.push(entry);
    }
    context.journal(EntryKind::Shipment, Some(order.id), journal);
    let mut now = extras.clone();
    now.sources = sources;
    if let Some(reference) = &shipment.reference {
        context.journal_reference(reference);
        now.references.retain(|other| other != reference);
        now.references.push(reference.clone());
        now.references.drain(..now.references.len().saturating_sub(MAX_REFERENCES));
    }
    context.put_extras(order.version, &extras, &now);
    Ok(Outcome::Shipped(now.into_details(order, &context.selling.shop)))
}

/// The lines if they are left to ship, or, without any, all that is.
pub(crate) fn left_to_ship(sources: &[Source], asked: Vec<Line>) -> Result<Vec<Line>, Outcome> {
    let left =
        merged(sources.iter().map(|one| Line { item_number: one.item_number, quantity: one.committed }).collect());
    let mut lines = asked;
    if lines.is_empty() {
        lines = left.iter().filter(|line| line.quantity > 0).copied().collect();
    }
    let left_of = |item| left.iter().find(|line| line.item_number == item).map_or(0, |line| line.quantity);
    let short = if lines.is_empty() {
        left.first()
    } else {
        lines.iter().find(|line| line.quantity > left_of(line.item_number))
    };
    short.map(|line| line.item_number).map_or(Ok(lines), |item| {
        Err(Outcome::WarehouseRefused(refusal_of_units(WarehouseFault::NotLeftToShip, item, None, left_of(item))))
    })
}

/// Refuses a line for which a location has too few committed and free units.
fn check_free_units(
    context: &Context<'_>,
    sources: &[Source],
    line: &Line,
    code: &LocationCode,
) -> Result<(), Outcome> {
    let there = sources.iter().filter(|source| source.item_number == line.item_number && source.location == *code);
    let free = context.selling.available_at(context.view, line.item_number, code);
    if there.map(|source| source.committed).sum::<u64>() + free >= line.quantity {
        return Ok(());
    }
    Err(Outcome::WarehouseRefused(refusal_of_units(WarehouseFault::BelowZero, line.item_number, Some(code), free)))
}

/// Removes committed units from sources, first from the preferred one. Returns where they were.
fn take_committed(
    sources: &mut [Source],
    item_number: ItemNumber,
    mut left: u64,
    preferred: Option<&LocationCode>,
) -> Vec<(LocationCode, u64)> {
    let mut of_item: Vec<_> = sources.iter_mut().filter(|source| source.item_number == item_number).collect();
    of_item.sort_by_key(|source| Some(&source.location) != preferred);
    let take = |source: &mut Source| {
        let units = left.min(source.committed);
        (left, source.committed) = (left - units, source.committed - units);
        (units > 0).then(|| (source.location.clone(), units))
    };
    of_item.into_iter().filter_map(take).collect()
}

fn source_at<'a>(sources: &'a mut Vec<Source>, item_number: ItemNumber, code: &LocationCode) -> &'a mut Source {
    let found = sources.iter().position(|source| source.item_number == item_number && source.location == *code);
    let at = found.unwrap_or_else(|| {
        let at = sources.partition_point(|source| source.item_number <= item_number);
        sources.insert(at, Source::empty(item_number, code.clone()));
        at
    });
    &mut sources[at]
}
