//! How an order is placed: all of its lines or none, and never more than is in stock.

use std::sync::Arc;

use catalog_model::{
    Buyer, GuardedLine, Item, ItemNumber, Line, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER, Order, OrderId, OrderLine,
    v2::{MAX_REASON, OrderDetails, Outcome, Purchase, Sourcing, Terms, is_location_code},
};

use super::supply::Supply;
use crate::{
    context::{Context, Stop},
    idempotency::body::{Body, merged, unguarded},
    items::stock::Cause,
    level::Level,
    rows::{OrderExtras, OrderSource},
    warehouse::allocation::named,
};

pub(crate) fn buy(context: &mut Context<'_>, id: OrderId, purchase: &Purchase, body: &Body) -> Result<Outcome, Stop> {
    let (customer, supply) =
        (purchase.buyer.customer.as_deref(), if purchase.ahead { Supply::Ahead } else { Supply::FREE });
    let (lines, terms) = check_purchase(context, purchase, body.lines(), supply)?;
    let from = context.allocate(&lines, purchase.sourcing.as_deref(), supply)?;
    if purchase.shipped {
        context.check_real_units(&lines, &from, purchase.sourcing.as_deref(), supply)?;
    } else {
        context.check_commitment(&lines)?;
    }
    context.take_stock(&lines, &from, Cause::Sale);
    context.add_units(customer, &lines)?;
    if purchase.ahead {
        context.note_overtaking(customer, &lines)?;
    }
    let extras = OrderExtras {
        buyer: purchase.buyer.clone(),
        skus: context.skus_of(&lines),
        options: context.options_of(&lines),
        fingerprint: body.fingerprint_to_store(),
        sources: context.commit(&lines, &from, purchase.shipped),
        terms,
        ..OrderExtras::default()
    };
    Ok(Outcome::Placed(record(context, id, lines, extras)))
}

/// The lines of a purchase with titles and costs, if all of them can be had, and its terms.
pub(crate) fn check_purchase(
    context: &Context<'_>,
    purchase: &Purchase,
    lines: &[Line],
    supply: Supply<'_>,
) -> Result<(Vec<OrderLine>, Option<Arc<Terms>>), Stop> {
    if !purchase.sku_lines.is_empty() {
        let mut resolved = Purchase::new(purchase.lines.clone(), purchase.buyer.clone());
        (resolved.sourcing, resolved.channel) = (purchase.sourcing.clone(), purchase.channel.clone());
        (resolved.reference, resolved.unit_costs) = (purchase.reference.clone(), purchase.unit_costs.clone());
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
    context.check_sourcing(purchase.sourcing.as_deref())?;
    let mut lines = price(context, lines, &purchase.lines, purchase.sourcing.as_deref(), supply)?;
    context.check_limits(customer.as_deref(), &lines, supply.replaced())?;
    context.check_limits_with_places(customer.as_deref(), &lines, supply)?;
    let terms = apply_terms(purchase, &mut lines)?;
    Ok((lines, terms))
}

/// Gives the lines the prices that the purchase has for them. All its lines are by number.
fn apply_terms(purchase: &Purchase, lines: &mut [OrderLine]) -> Result<Option<Arc<Terms>>, Outcome> {
    let Purchase { reference, unit_costs, channel, .. } = purchase;
    if reference.is_none() && unit_costs.is_empty() && channel.is_none() {
        return Ok(None);
    }
    if reference.as_ref().is_some_and(|text| !(1..=MAX_REASON).contains(&text.chars().count()))
        || !channel.as_deref().is_none_or(is_location_code)
        || ![0, purchase.lines.len()].contains(&unit_costs.len())
    {
        return Err(Outcome::Invalid);
    }
    let mut terms = Terms::new();
    (terms.reference, terms.channel) = (reference.clone(), channel.clone());
    let mut total = 0_u128;
    for line in lines {
        let of_item = purchase.lines.iter().zip(unit_costs).filter(|(asked, _)| asked.item_number == line.item_number);
        let mut costs = of_item.map(|(_, cost)| *cost);
        let own = costs.next().flatten();
        if costs.any(|other| other != own) {
            return Err(Outcome::Invalid);
        }
        if let Some(cost) = own {
            terms.list_costs.push((line.item_number, std::mem::replace(&mut line.unit_cost, cost)));
        }
        total += u128::from(line.quantity) * u128::from(line.unit_cost);
    }
    if total > u128::from(MAX_NUMBER) { Err(Outcome::TooLarge) } else { Ok(Some(Arc::new(terms))) }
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
    if changes.level >= Level::Eight && !extras.sources.is_empty() {
        extras.shipments = Some(Vec::new());
    }
    if changes.level >= Level::Nine && !lines.is_empty() {
        extras.committed_items.extend(extras.sources.iter().filter(|one| one.committed > 0).map(|one| one.item_number));
        extras.committed_items.dedup();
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

/// The lines with titles and costs, or a refusal: for a missing item before one for a price, and that before one for the stock.
pub(crate) fn price(
    context: &Context<'_>,
    lines: &[Line],
    guards: &[GuardedLine],
    sourcing: Option<&Sourcing>,
    supply: Supply<'_>,
) -> Result<Vec<OrderLine>, Outcome> {
    let view = &*context.view;
    let mut short = None;
    let mut total = 0_u128;
    let mut priced = Vec::with_capacity(lines.len());
    for &Line { item_number, quantity } in lines {
        let item = view.item(item_number).ok_or(Outcome::NoSuchItem { item_number })?;
        let profile = view.profiles.get(item_number);
        let is_ahead = matches!(supply, Supply::Ahead);
        if profile.is_some_and(|profile| profile.off_sale) && !is_ahead {
            return Err(Outcome::NotOnSale { item_number, wanted: quantity });
        }
        if !matches!(supply, Supply::List) {
            if let Some(opens_at_ms) = profile.and_then(|profile| profile.opens_at_ms).filter(|_| !is_ahead) {
                return Err(Outcome::NotOpen { item_number, wanted: quantity, opens_at_ms });
            }
            short = short.or_else(|| shortage(context, item, quantity, sourcing, supply));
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

/// The refusal of a line whose candidates together lack its units.
pub(crate) fn shortage(
    context: &Context<'_>,
    item: &Item,
    wanted: u64,
    sourcing: Option<&Sourcing>,
    supply: Supply<'_>,
) -> Option<Outcome> {
    let (item_number, selling) = (item.item_number, &*context.selling);
    if named(sourcing).is_some() {
        let codes = context.candidates(sourcing);
        let left = codes.iter().map(|code| context.free_at(item_number, code, supply)).fold(0, u64::saturating_add);
        let held = codes.iter().map(|code| selling.holds.held_at(item_number, code)).sum();
        let waiting = selling.waiting.count(item_number);
        return (left < wanted).then_some(Outcome::OutOfStock { item_number, wanted, left, held, waiting });
    }
    let left = if supply.replaced().is_some() {
        let codes = context.candidates(None).into_iter();
        codes.map(|code| context.free_at(item_number, code, supply)).fold(0, u64::saturating_add)
    } else if supply.waits_for(context, item_number) {
        0
    } else if context.view.is_tracked(item_number) {
        context.view.sellable(item)
    } else {
        u64::MAX
    };
    (left < wanted).then(|| context.out_of_stock(item_number, wanted, left))
}

/// The refusal of a line that costs more than one of the guards of its item allows.
fn dearer(line: &OrderLine, guards: &[GuardedLine]) -> Option<Outcome> {
    let (item_number, cost): (ItemNumber, u64) = (line.item_number, line.unit_cost);
    let guards = guards.iter().filter(|guard| guard.item_number == item_number).filter_map(|guard| guard.max_unit_cost);
    let max_unit_cost = guards.min().filter(|most| cost > *most)?;
    Some(Outcome::PriceChanged { item_number, cost, max_unit_cost })
}
