//! What returns, cancellations and shipments share: finding an order and its lines, and storing what became of it.

use std::sync::Arc;

use catalog_model::{
    Line, Order, OrderId, Version,
    v2::{JournalLine, Outcome, SkuLine},
};

use crate::{
    context::{Context, Stop},
    idempotency::body::merged,
    rows::{OrderExtras, OrderSource, Table, version_key},
};

/// The order with this id, unless the id is void.
pub(crate) fn find(context: &Context<'_>, id: OrderId) -> Result<Option<(Arc<Order>, OrderExtras)>, Stop> {
    let Some(order) = context.order(id)? else { return Ok(None) };
    let extras = context.extras(&order)?;
    Ok((extras.source != OrderSource::Void).then(|| (extras.with_reported_lines(order), extras)))
}

/// The lines of a request about an order, one for each item. A SKU is the one that the order has, or else today's.
pub(crate) fn lines_of(
    context: &Context<'_>,
    extras: &OrderExtras,
    by_number: &[Line],
    by_sku: &[SkuLine],
) -> Result<Vec<Line>, Outcome> {
    let mut lines = by_number.to_vec();
    for line in by_sku {
        let as_bought = extras.skus.iter().find(|(_, sku)| *sku == line.sku);
        let item_number = as_bought.map_or_else(|| context.resolve(&line.sku), |(number, _)| Ok(*number))?;
        lines.push(Line { item_number, quantity: line.quantity });
    }
    let lines = merged(lines);
    if lines.iter().any(|line| line.quantity == 0) { Err(Outcome::Invalid) } else { Ok(lines) }
}

/// The journal's line for units of an order, without a change yet.
pub(crate) fn journal_line_of(order: &Order, extras: &OrderExtras, units: &Line) -> JournalLine {
    // A channel may have removed a line that the store has shipped.
    let cost = order.lines.iter().find(|line| line.item_number == units.item_number).map_or(0, |line| line.unit_cost);
    let mut line = JournalLine::new(units.item_number, units.quantity, 0, cost);
    line.sku = extras.skus.iter().find(|(number, _)| *number == units.item_number).map(|(_, sku)| sku.clone());
    line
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
