//! Helpers shared by returns, cancellations and shipments: finding an order and its lines, and storing its changes.

use std::sync::Arc;

use catalog_model::{
    ItemNumber, Line, Order, OrderId, Version,
    v2::{JournalLine, Outcome, SkuLine, WarehouseFault, WarehouseRefusal},
};

use crate::{
    context::{Context, Stop},
    idempotency::body::merged,
    rows::{OrderExtras, OrderSource, Table, version_key},
    units::{fees_in, kits_in},
};

/// The order with this id and its extras. `None` if there is none, or if the id was cancelled before any order used it.
pub(crate) fn find(context: &Context<'_>, id: OrderId) -> Result<Option<(Arc<Order>, OrderExtras)>, Stop> {
    let Some(order) = context.order(id)? else { return Ok(None) };
    let extras = context.extras(&order)?;
    Ok((extras.source != OrderSource::Void).then(|| (extras.with_reported_lines(order), extras)))
}

/// Refuses a return or a refund of a channel order, because the channel's next reported version would undo it.
pub(crate) fn check_own(extras: &OrderExtras) -> Result<(), Outcome> {
    match extras.report {
        Some(_) => Err(Outcome::WarehouseRefused(WarehouseRefusal::new(WarehouseFault::OrderOfChannel))),
        None => Ok(()),
    }
}

/// The item or kit that had this SKU when the order was placed, or else the item that has the SKU now.
pub(crate) fn item_of(context: &Context<'_>, extras: &OrderExtras, sku: &Arc<str>) -> Result<ItemNumber, Outcome> {
    extras.item_with(sku).map_or_else(|| context.resolve(sku), Ok)
}

/// The units that a request about an order refers to, one line per item. The order's kits are expanded into their
/// parts.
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

/// Merges a request's lines by number and by SKU into one line per item or kit. Refuses a quantity of 0.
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

/// A journal line for some units of an order, with no stock change filled in yet.
pub(crate) fn journal_line_of(order: &Order, extras: &OrderExtras, units: &Line) -> JournalLine {
    // Use price 0 if the order lacks the item: a channel may have removed a line that the store has shipped.
    let cost = order.lines.iter().find(|line| line.item_number == units.item_number).map_or(0, |line| line.unit_cost);
    let mut line = extras.journal_line(units.item_number, units.quantity, cost);
    line.fee = fees_in(extras.terms.as_deref()).any(|fee| fee.item_number == units.item_number);
    line
}

impl Context<'_> {
    /// Replaces an order's extras (its stored data other than its lines), and updates the index of unshipped orders.
    pub fn put_extras(&mut self, order: Version, before: &OrderExtras, now: &OrderExtras) {
        let stored = Some(before).filter(|before| **before != OrderExtras::default());
        self.changes.selling.change(Table::OrderExtras, &version_key(order), stored, Some(now));
        // If the order's unshipped status already flipped in this log entry, the two changes cancel out.
        if before.is_left_to_ship() != now.is_left_to_ship() && self.changes.unshipped.remove(&order).is_none() {
            self.changes.unshipped.insert(order, now.is_left_to_ship());
        }
    }
}
