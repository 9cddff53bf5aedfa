//! How units of an order are taken back, and how an order is cancelled whatever has become of it.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::{
    ItemNumber, Line, MAX_NUMBER, Order, OrderId,
    v2::{Cancellation, EntryKind, JournalLine, Outcome, Return},
};

use crate::{
    context::{Context, Stop},
    idempotency::body::merged,
    items::stock::Cause,
    level::Level,
    orders::rules as orders,
    rows::{OrderExtras, OrderSource, Table, version_key},
};

/// Takes back units of an order; without lines, all that are left. `lines` are those by number.
pub(crate) fn take_back(context: &mut Context<'_>, units: &Return, lines: &[Line]) -> Result<Outcome, Stop> {
    let (order, extras) = find(context, units.order)?.ok_or(Outcome::NoSuchOrder)?;
    let left = left_of(&order, &extras);
    let mut lines = lines.to_vec();
    for line in &units.sku_lines {
        let as_bought = extras.skus.iter().find(|(_, sku)| *sku == line.sku);
        let item_number = as_bought.map_or_else(|| context.resolve(&line.sku), |(number, _)| Ok(*number))?;
        lines.push(Line { item_number, quantity: line.quantity });
    }
    lines = merged(lines);
    if lines.is_empty() {
        lines = left.iter().map(|(&item_number, &quantity)| Line { item_number, quantity }).collect();
        lines.retain(|line| line.quantity > 0);
    }
    if lines.iter().any(|line| line.quantity == 0) {
        return Err(Outcome::Invalid.into());
    }
    let too_many = |line: &&Line| left.get(&line.item_number).is_none_or(|left| line.quantity > *left);
    let nothing_left = || order.lines.first().filter(|_| lines.is_empty()).map(|line| line.item_number);
    if let Some(item_number) = lines.iter().find(too_many).map(|line| line.item_number).or_else(nothing_left) {
        let left = left.get(&item_number).copied().unwrap_or(0);
        return Err(Outcome::NotBought { item_number, left }.into());
    }
    give_back(context, order, extras, &lines, units.restock, Cause::Return)
}

/// Takes back all that is left of an order. If there is none, its id becomes void.
pub(crate) fn cancel(context: &mut Context<'_>, cancellation: &Cancellation) -> Result<Outcome, Stop> {
    let id = cancellation.order;
    if let Some((order, extras)) = find(context, id)? {
        if cancellation.unless_bought && !extras.cancelled {
            return Err(Outcome::OrderStands { order: id }.into());
        }
        let left = left_of(&order, &extras).into_iter().filter(|(_, quantity)| *quantity > 0);
        let lines: Vec<_> = left.map(|(item_number, quantity)| Line { item_number, quantity }).collect();
        return give_back(context, order, extras, &lines, true, Cause::Cancellation);
    }
    // A void id stays void, and has one row in the ledger.
    if context.order(id)?.is_none() {
        if context.selling.holds.get(id).is_some() {
            context.give_back(id)?;
            context.put_hold(id, None);
        }
        context.leave(id);
        context.put_place(id, None);
        orders::void(context, id);
    }
    Ok(Outcome::Voided)
}

/// The order with this id, unless the id is void.
fn find(context: &Context<'_>, id: OrderId) -> Result<Option<(Arc<Order>, OrderExtras)>, Stop> {
    let Some(order) = context.order(id)? else { return Ok(None) };
    let extras = context.extras(&order)?;
    Ok((extras.source != OrderSource::Void).then_some((order, extras)))
}

/// The units of each item that were bought and not taken back.
fn left_of(order: &Order, extras: &OrderExtras) -> BTreeMap<ItemNumber, u64> {
    let mut left: BTreeMap<_, _> = order.lines.iter().map(|line| (line.item_number, line.quantity)).collect();
    for Line { item_number, quantity } in &extras.returned {
        left.entry(*item_number).and_modify(|left| *left -= quantity);
    }
    left
}

fn give_back(
    context: &mut Context<'_>,
    order: Arc<Order>,
    extras: OrderExtras,
    lines: &[Line],
    restock: bool,
    cause: Cause,
) -> Result<Outcome, Stop> {
    for line in lines.iter().filter(|line| restock && context.view.is_tracked(line.item_number)) {
        // Held units come back some day, and a stock must not exceed what a number can be.
        let held = context.selling.holds.held(line.item_number);
        let stock = context.view.item(line.item_number).map_or(0, |item| item.quantity);
        if stock + held + line.quantity > MAX_NUMBER {
            return Err(Outcome::TooLarge.into());
        }
    }
    let mut journal = Vec::with_capacity(lines.len());
    for &Line { item_number, quantity } in lines {
        context.ensure_opening(item_number);
        let change = if restock { context.move_stock(item_number, quantity.cast_signed(), cause) } else { 0 };
        let bought = order.lines.iter().find(|line| line.item_number == item_number).expect("it is left of the order");
        let mut line = JournalLine::new(item_number, quantity, change, bought.unit_cost);
        line.sku = extras.skus.iter().find(|(number, _)| *number == item_number).map(|(_, sku)| sku.clone());
        journal.push(line);
    }
    context.remove_bought_units(extras.buyer.customer.as_deref(), order.version, lines)?;
    let mut returned: BTreeMap<_, _> = extras.returned.iter().map(|line| (line.item_number, line.quantity)).collect();
    for line in lines {
        *returned.entry(line.item_number).or_default() += line.quantity;
    }
    let returned = returned.into_iter().map(|(item_number, quantity)| Line { item_number, quantity }).collect();
    let cancelled = extras.cancelled || (cause == Cause::Cancellation && context.changes.level >= Level::Six);
    let mut now = OrderExtras { returned, cancelled, ..extras.clone() };
    if now != extras {
        let kind = if cause == Cause::Cancellation { EntryKind::Cancel } else { EntryKind::Return };
        context.journal(kind, Some(order.id), journal);
        if order.version.revision < context.selling.journal.since {
            now.undated_returns.get_or_insert_with(|| extras.returned.clone());
        }
        let before = Some(&extras).filter(|extras| **extras != OrderExtras::default());
        context.changes.selling.change(Table::OrderExtras, &version_key(order.version), before, Some(&now));
    }
    Ok(Outcome::Returned(now.into_details(order)))
}
