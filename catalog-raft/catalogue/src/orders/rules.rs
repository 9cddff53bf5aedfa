//! How an order is placed: all of its lines or none, and never more than is in stock.

use std::sync::Arc;

use catalog_model::{
    Buyer, GuardedLine, ItemNumber, Line, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER, Order, OrderId, OrderLine,
    v2::{OrderDetails, Outcome, Purchase},
};

use crate::{
    context::{Context, Stop},
    idempotency::body::{Body, merged, unguarded},
    items::stock::Cause,
    level::Level,
    rows::{OrderExtras, OrderSource, StoredHold, Table, version_key},
};

/// Where the units of a purchase are to come from.
#[derive(Clone, Copy)]
pub(crate) enum Supply<'a> {
    /// From stock now, once `replaced`, a live hold, is released.
    Stock { replaced: Option<&'a StoredHold> },
    /// From a waiting list, later.
    List,
}

impl Supply<'_> {
    pub const FREE: Self = Self::Stock { replaced: None };
}

/// Places an order.
pub(crate) fn buy(context: &mut Context<'_>, id: OrderId, purchase: &Purchase, body: &Body) -> Result<Outcome, Stop> {
    let lines = check_purchase(context, purchase, body.lines(), Supply::FREE)?;
    context.take_stock(&lines, Cause::Sale);
    context.add_units(purchase.buyer.customer.as_deref(), &lines)?;
    let extras = OrderExtras {
        buyer: purchase.buyer.clone(),
        skus: context.skus_of(&lines),
        fingerprint: (!purchase.sku_lines.is_empty()).then(|| body.fingerprint()),
        ..OrderExtras::default()
    };
    Ok(Outcome::Placed(record(context, id, lines, extras)))
}

/// The lines of a purchase with titles and costs, if all of them can be had.
pub(crate) fn check_purchase(
    context: &Context<'_>,
    purchase: &Purchase,
    lines: &[Line],
    supply: Supply<'_>,
) -> Result<Vec<OrderLine>, Stop> {
    if !purchase.sku_lines.is_empty() {
        let mut resolved = Purchase::new(purchase.lines.clone(), purchase.buyer.clone());
        for line in &purchase.sku_lines {
            resolved.lines.push(GuardedLine {
                item_number: context.resolve(&line.sku)?,
                quantity: line.quantity,
                max_unit_cost: line.max_unit_cost,
            });
        }
        return check_purchase(context, &resolved, &merged(unguarded(&resolved.lines)), supply);
    }
    check_lines(purchase.lines.iter().map(|line| line.quantity), lines)?;
    let Buyer { customer, note } = &purchase.buyer;
    let is_text = |text: &Arc<str>| (1..=MAX_BUYER_TEXT).contains(&text.chars().count());
    if !customer.iter().chain(note).all(is_text) {
        return Err(Outcome::Invalid.into());
    }
    let lines = price(context, lines, &purchase.lines, supply)?;
    let replaced = if let Supply::Stock { replaced } = supply { replaced } else { None };
    context.check_limits(customer.as_deref(), &lines, replaced)?;
    Ok(lines)
}

fn check_lines(mut asked: impl ExactSizeIterator<Item = u64>, merged: &[Line]) -> Result<(), Outcome> {
    if !(1..=MAX_LINES).contains(&asked.len()) || asked.any(|quantity| quantity == 0) {
        return Err(Outcome::Invalid);
    }
    if merged.iter().any(|line| line.quantity > MAX_NUMBER) { Err(Outcome::TooLarge) } else { Ok(()) }
}

/// Adds an order to the ledger, with what is known of it besides its lines.
pub(crate) fn record(
    context: &mut Context<'_>,
    id: OrderId,
    lines: Vec<OrderLine>,
    mut extras: OrderExtras,
) -> OrderDetails {
    let Context { view, changes, .. } = context;
    if changes.level >= Level::Six {
        // With these, the order is its own entry in the journal.
        extras.by = changes.by.clone();
        extras.unstocked.extend(lines.iter().map(|line| line.item_number).filter(|number| !view.is_stocked(*number)));
    }
    if extras != OrderExtras::default() {
        changes.selling.change(Table::OrderExtras, &version_key(changes.version), None, Some(&extras));
    }
    let order = Arc::new(Order { id, version: changes.version, time_ms: changes.time_ms, lines });
    changes.placed.push(order.clone());
    extras.into_details(order)
}

/// Makes an id void: no order can be placed under it from now on.
pub(crate) fn void(context: &mut Context<'_>, id: OrderId) {
    let extras = OrderExtras { source: OrderSource::Void, ..OrderExtras::default() };
    record(context, id, Vec::new(), extras);
    context.selling.voided.insert(id, context.changes.version.revision);
}

/// The lines with titles and costs, or a refusal: for a missing item before one for a price, and that before one for the stock.
pub(crate) fn price(
    context: &Context<'_>,
    lines: &[Line],
    guards: &[GuardedLine],
    supply: Supply<'_>,
) -> Result<Vec<OrderLine>, Outcome> {
    let view = &*context.view;
    let mut short = None;
    let mut total = 0_u128;
    let mut priced = Vec::with_capacity(lines.len());
    for &Line { item_number, quantity } in lines {
        let item = view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
        let profile = view.profiles.get(item_number);
        if profile.is_some_and(|profile| profile.off_sale) {
            return Err(Outcome::NotOnSale { item_number, wanted: quantity });
        }
        if let Supply::Stock { replaced } = supply {
            if let Some(opens_at_ms) = profile.and_then(|profile| profile.opens_at_ms) {
                return Err(Outcome::NotOpen { item_number, wanted: quantity, opens_at_ms });
            }
            let left = if context.selling.waiting.count(item_number) > 0 {
                0
            } else if profile.is_some_and(|profile| profile.untracked) {
                u64::MAX
            } else {
                item.quantity + replaced.map_or(0, |hold| hold.units_of(item_number))
            };
            if left < quantity && short.is_none() {
                short = Some(context.out_of_stock(item_number, quantity, left));
            }
        }
        total += u128::from(quantity) * u128::from(item.cost);
        priced.push(OrderLine { item_number, title: item.title.clone(), quantity, unit_cost: item.cost });
    }
    if let Some(refusal) = priced.iter().find_map(|line| dearer(line, guards)) {
        return Err(refusal);
    }
    match short {
        Some(refusal) => Err(refusal),
        None if total > u128::from(MAX_NUMBER) => Err(Outcome::TooLarge),
        None => Ok(priced),
    }
}

/// The refusal of a line that costs more than one of the guards of its item allows.
fn dearer(line: &OrderLine, guards: &[GuardedLine]) -> Option<Outcome> {
    let (item_number, cost): (ItemNumber, u64) = (line.item_number, line.unit_cost);
    let guards = guards.iter().filter(|guard| guard.item_number == item_number).filter_map(|guard| guard.max_unit_cost);
    let max_unit_cost = guards.min().filter(|most| cost > *most)?;
    Some(Outcome::PriceChanged { item_number, cost, max_unit_cost })
}
