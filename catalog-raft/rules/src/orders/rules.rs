//! Placing an order: it gets all of its lines or none, and never more than is in stock.

use std::sync::Arc;

use catalog_model::{
    Line, Order, OrderId, OrderLine,
    v2::{OrderDetails, Outcome, Purchase},
};

use super::supply::Supply;
use crate::{
    context::{Context, Stop},
    idempotency::body::Body,
    level::Feature,
    rows::{OrderExtras, OrderSource},
    sale::Sale,
    stock::Account::Free,
    units::Units,
};

pub(crate) fn buy(context: &mut Context<'_>, id: OrderId, purchase: &Purchase, body: &Body) -> Result<Outcome, Stop> {
    let supply = if purchase.ahead { Supply::Ahead } else { Supply::FREE };
    let mut sale = Sale::checked(context, purchase, supply)?;
    sale.allocate(context, purchase.sourcing.as_deref(), supply, purchase.shipped)?;
    if !purchase.shipped {
        context.check_commitment(&sale.units)?;
    }
    sale.count_for_limits(context, purchase.buyer.customer.as_deref(), supply)?;
    let extras = OrderExtras {
        buyer: purchase.buyer.clone(),
        skus: context.skus_of(&sale.units),
        options: context.options_of(&sale.units),
        fingerprint: body.fingerprint_to_store(),
        sources: sale.take(context, Free, purchase.shipped),
        terms: sale.terms,
        is_ahead: context.marks_ahead(supply),
        ..OrderExtras::default()
    };
    Ok(Outcome::Placed(record(context, id, sale.rows, extras)))
}

/// Adds an order and its extras (its data other than its lines) to the ledger.
pub(crate) fn record(
    context: &mut Context<'_>,
    id: OrderId,
    lines: Vec<OrderLine>,
    mut extras: OrderExtras,
) -> OrderDetails {
    let Context { view, changes, .. } = context;
    if changes.level.has(Feature::Journal) {
        // With these fields, the order itself serves as its journal entry, so no separate entry is stored.
        extras.by = changes.by.clone();
        extras.unstocked.extend(lines.iter().map(|line| line.item_number).filter(|number| !view.is_stocked(*number)));
        extras.unstocked.dedup();
    }
    if changes.level.has(Feature::ShipmentRecords) && !extras.sources.is_empty() {
        extras.shipments = Some(Vec::new());
    }
    if changes.level.has(Feature::CommittedInJournal) && !lines.is_empty() {
        extras.committed_items.extend(extras.sources.iter().filter(|one| one.committed > 0).map(|one| one.item_number));
        extras.committed_items.dedup();
    }
    if !lines.is_empty() {
        note_units_that_left(context, &lines, &mut extras);
    }
    if extras != OrderExtras::default() {
        context.put_extras(context.changes.version, &OrderExtras::default(), &extras);
    }
    let Context { changes, selling, .. } = context;
    let order = Arc::new(Order { id, version: changes.version, time_ms: changes.time_ms, lines });
    changes.placed.push(order.clone());
    extras.into_details(order, &selling.shop)
}

/// Records in `extras` which items needed no shipping, and which units the order took from the shelves of untracked
/// items.
fn note_units_that_left(context: &mut Context<'_>, lines: &[OrderLine], extras: &mut OrderExtras) {
    if context.selling.shop.shipments && context.has(Feature::ShippingSettings) {
        let items = lines.iter().map(|line| line.item_number);
        extras.no_shipping.extend(items.filter(|number| !context.view.requires_shipping(*number)));
        extras.no_shipping.dedup();
    }
    if extras.unstocked.is_empty() || !context.has(Feature::DriftOfAllShelves) {
        return;
    }
    extras.shelf_changes = context.take_unstocked_changes();
    let sold = Units::of_rows(lines);
    for &item_number in &extras.unstocked {
        if !context.has_drift(item_number) || extras.committed_items.contains(&item_number) {
            continue;
        }
        extras.tracked_later.push(item_number);
        let changes = extras.shelf_changes.iter().filter(|(number, _)| *number == item_number);
        let deducted: u64 = changes.map(|(_, change)| change.shelf_change.unsigned_abs()).sum();
        let quantity = sold.of_item(item_number) - deducted;
        if quantity > 0 && extras.no_shipping.contains(&item_number) {
            extras.undeducted.push(Line { item_number, quantity });
        }
    }
}

/// Voids an id, so that no order can be placed with it from now on.
pub(crate) fn void(context: &mut Context<'_>, id: OrderId) {
    let extras = OrderExtras { source: OrderSource::Void, ..OrderExtras::default() };
    record(context, id, Vec::new(), extras);
    context.selling.voided.insert(id, context.changes.version.revision);
}
