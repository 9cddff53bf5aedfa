//! How an order is placed: all of its lines or none, and never more than is in stock.

use std::sync::Arc;

use catalog_model::{
    Order, OrderId, OrderLine,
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
        ..OrderExtras::default()
    };
    Ok(Outcome::Placed(record(context, id, sale.rows, extras)))
}

/// Adds an order to the ledger, with what is known of it besides its lines.
pub(crate) fn record(
    context: &mut Context<'_>,
    id: OrderId,
    lines: Vec<OrderLine>,
    mut extras: OrderExtras,
) -> OrderDetails {
    let Context { view, changes, .. } = context;
    if changes.level.has(Feature::Journal) {
        // With these, the order is its own entry in the journal.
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
    if changes.level.has(Feature::DriftOfAllShelves) && extras.committed_items.is_empty() && !lines.is_empty() {
        extras.tracked_later.extend(extras.unstocked.iter().filter(|number| context.has_drift(**number)));
    }
    if extras != OrderExtras::default() {
        context.put_extras(context.changes.version, &OrderExtras::default(), &extras);
    }
    let Context { changes, selling, .. } = context;
    let order = Arc::new(Order { id, version: changes.version, time_ms: changes.time_ms, lines });
    changes.placed.push(order.clone());
    extras.into_details(order, &selling.shop)
}

/// Makes an id void: no order can be placed under it from now on.
pub(crate) fn void(context: &mut Context<'_>, id: OrderId) {
    let extras = OrderExtras { source: OrderSource::Void, ..OrderExtras::default() };
    record(context, id, Vec::new(), extras);
    context.selling.voided.insert(id, context.changes.version.revision);
}
