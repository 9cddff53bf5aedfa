//! What returns, cancellations and shipments share: finding an order and its lines, and storing what became of it.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, Line, Order, OrderId, Version,
    v2::{JournalLine, Outcome, SkuLine, WarehouseFault, WarehouseRefusal},
};

use crate::{
    context::{Context, Stop},
    idempotency::body::merged,
    rows::{OrderExtras, OrderSource, Table, version_key},
    units::kits_in,
};

/// The order with this id, unless the id is void.
pub(crate) fn find(context: &Context<'_>, id: OrderId) -> Result<Option<(Arc<Order>, OrderExtras)>, Stop> {
    let Some(order) = context.order(id)? else { return Ok(None) };
    let extras = context.extras(&order)?;
    Ok((extras.source != OrderSource::Void).then(|| (extras.with_reported_lines(order), extras)))
}

/// Refuses a return or a refund that a channel does not know of, since its next version would undo that.
pub(crate) fn check_own(extras: &OrderExtras) -> Result<(), Outcome> {
    match extras.report {
        Some(_) => Err(Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::OrderOfChannel))),
        None => Ok(()),
    }
}

/// The item or kit that has a SKU in the order, or else today.
pub(crate) fn item_of(context: &Context<'_>, extras: &OrderExtras, sku: &Arc<str>) -> Result<ItemNumber, Outcome> {
    extras.item_with(sku).map_or_else(|| context.resolve(sku), Ok)
}

/// The units that a request about an order names, one line for each item. A kit of the order stands for its parts.
pub(crate) fn lines_of(
    context: &Context<'_>,
    extras: &OrderExtras,
    by_number: &[Line],
    by_sku: &[SkuLine],
) -> Result<Vec<Line>, Outcome> {
    let mut lines = Vec::new();
    for line in named_items(context, extras, by_number, by_sku)? {
        let Some(kit) = kits_in(extras.terms.as_deref()).find(|kit| kit.item_number == line.item_number) else {
            lines.push(line);
            continue;
        };
        for part in &kit.parts {
            lines.push(Line { item_number: part.item_number, quantity: part.quantity.saturating_mul(line.quantity) });
        }
    }
    Ok(merged(lines))
}

/// The lines of a request about an order, one for each item or kit.
pub(crate) fn named_items(
    context: &Context<'_>,
    extras: &OrderExtras,
    by_number: &[Line],
    by_sku: &[SkuLine],
) -> Result<Vec<Line>, Outcome> {
    let mut lines = by_number.to_vec();
    for line in by_sku {
        let item_number = item_of(context, extras, &line.sku)?;
        lines.push(Line { item_number, quantity: line.quantity });
    }
    let lines = merged(lines);
    if lines.iter().any(|line| line.quantity == 0) { Err(Outcome::Invalid) } else { Ok(lines) }
}

/// The journal's line for units of an order, without a change yet.
pub(crate) fn journal_line_of(order: &Order, extras: &OrderExtras, units: &Line) -> JournalLine {
    // A channel may have removed a line that the store has shipped.
    let cost = order.lines.iter().find(|line| line.item_number == units.item_number).map_or(0, |line| line.unit_cost);
    extras.journal_line(units.item_number, units.quantity, cost)
}

impl Context<'_> {
    /// Replaces what is known of an order besides its lines.
    pub fn put_extras(&mut self, order: Version, before: &OrderExtras, now: &OrderExtras) {
        let stored = Some(before).filter(|before| **before != OrderExtras::default());
        self.changes.selling.change(Table::OrderExtras, &version_key(order), stored, Some(now));
        // A second change in one entry undoes the first.
        if before.is_left_to_ship() != now.is_left_to_ship() && self.changes.unshipped.remove(&order).is_none() {
            self.changes.unshipped.insert(order, now.is_left_to_ship());
        }
    }
}
