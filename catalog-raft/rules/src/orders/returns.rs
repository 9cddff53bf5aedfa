//! Returns, which take back units of an order, and cancellations, which work in any state of the order.

use std::sync::Arc;

use catalog_model::{
    Line, MAX_LINES, MAX_NUMBER, Order,
    v2::{
        BasketFault, Cancellation, EntryKind, MAX_LINE_ID, Outcome, Return, WarehouseFault, WarehouseRefusal,
        is_channel_order_id,
    },
};

use super::{
    lookup::{check_own, find, item_of, journal_line_of, named_items},
    restocking::{Restocking, Terms},
};
use crate::{
    baskets::{account::Account, refusal, selection::Selection},
    context::{Context, Stop},
    journal::share_changes,
    level::Feature,
    orders::rules as orders,
    rows::{OrderExtras, Source},
    units::{Units, kits_in},
    warehouse::{locations, refusal_of_units, shipments::left_to_ship, sources::with_customer},
};

/// Takes back units of an order. A request without lines takes back all remaining units. `lines` are the request's
/// merged lines that name an item number.
pub(crate) fn take_back(context: &mut Context<'_>, units: &Return, lines: &[Line]) -> Result<Outcome, Stop> {
    let (order, extras) = find(context, units.order)?.ok_or(Outcome::NoSuchOrder)?;
    check_own(&extras)?;
    let returned = extras.returned.iter().map(|line| line.quantity).sum();
    if units.if_returned.is_some_and(|seen| seen != returned) {
        let mut refusal = WarehouseRefusal::new(WarehouseFault::ReturnsChanged);
        refusal.units = returned;
        return Err(Outcome::WarehouseRefused(refusal).into());
    }
    let account = Account::of(&order, &extras);
    let selection = select(context, units, lines, &order, &extras, &account)?;
    let lines = selection.by_item();
    if context.is_strict()
        && let Some(line) = selection.unclear.first()
    {
        return Err(refusal(BasketFault::ReturnUnclear, |refusal| refusal.item_number = Some(line.item_number)).into());
    }
    let terms = Terms {
        kind: EntryKind::Return,
        restock_shipped: units.restock,
        states_restock: units.states_restock,
        restock_committed: units.restock,
        only_committed: units.unshipped,
        location: units.location.as_ref(),
        presumed_back: 0,
        missing: units.missing,
    };
    let is_unclear = !units.unshipped && !units.shipped && context.has(Feature::StockNotes);
    let presumed = if is_unclear { presumed_shipped(&extras.sources, &lines) } else { Vec::new() };
    if context.has(Feature::NoGuesses)
        && let Some(line) = presumed.first()
    {
        let refusal = refusal_of_units(WarehouseFault::ReturnUnclear, line.item_number, None, line.quantity);
        return Err(Outcome::WarehouseRefused(refusal).into());
    }
    let outcome = give_back(context, order, &extras, &selection, &terms)?;
    context.changes.noted.presumed_price = selection.unclear;
    context.changes.noted.presumed_shipped = presumed;
    Ok(outcome)
}

/// Selects the units that a return request refers to. Request lines with a line id are matched first, then kits, and
/// then other items.
fn select<'a>(
    context: &Context<'_>,
    request: &Return,
    by_number: &[Line],
    order: &Order,
    extras: &OrderExtras,
    account: &'a Account<'_>,
) -> Result<Selection<'a>, Outcome> {
    let named = named_items(context, extras, by_number, &request.sku_lines)?;
    request.location.as_ref().map(|code| locations::find(&context.selling.shop, code)).transpose()?;
    let takes_all = named.is_empty() && request.basket_lines.is_empty();
    let mut selection = Selection::new(account);
    for (at, line) in request.basket_lines.iter().enumerate() {
        if at >= MAX_LINES || line.quantity == 0 || line.line.len() > MAX_LINE_ID {
            return Err(Outcome::Invalid);
        }
        let by_sku = line.sku.as_ref().map(|sku| item_of(context, extras, sku)).transpose()?;
        selection.add_line(&line.line, by_sku.or(line.item_number), line.quantity)?;
    }
    let is_kit = |line: &Line| kits_in(extras.terms.as_deref()).any(|kit| kit.item_number == line.item_number);
    let (kits, mut items): (Vec<_>, Vec<_>) = named.into_iter().partition(is_kit);
    kits.into_iter().try_for_each(|line| selection.add_item(line))?;
    if request.unshipped {
        let asked: Units = selection.by_item().iter().chain(&items).copied().collect();
        let unshipped = left_to_ship(context, extras, &extras.sources_of(order), asked.to_vec())?;
        if takes_all {
            items = unshipped;
        }
    } else if takes_all {
        items = left_of(order, extras);
    }
    if takes_all
        && items.is_empty()
        && let Some(first) = order.lines.first()
    {
        return Err(Outcome::NotBought { item_number: first.item_number, left: 0 });
    }
    items.into_iter().try_for_each(|line| selection.add_item(line))?;
    Ok(selection)
}

/// The units that a return is assumed to take from shipped units, although it could also mean unshipped units.
fn presumed_shipped(sources: &[Source], lines: &[Line]) -> Vec<Line> {
    let presumed = |&Line { item_number, quantity }| {
        let committed: u64 = sources.iter().filter(|one| one.item_number == item_number).map(|one| one.committed).sum();
        let shipped = with_customer(sources, item_number);
        (shipped > 0 && committed > 0 && quantity < shipped + committed)
            .then(|| Line { item_number, quantity: quantity.min(shipped) })
    };
    lines.iter().filter_map(presumed).collect()
}

/// Cancels an order by taking back all its remaining units. If no such order exists, voids the id, so that no order can
/// use it later.
pub(crate) fn cancel(context: &mut Context<'_>, cancellation: &Cancellation) -> Result<Outcome, Stop> {
    let id = cancellation.order;
    if let Some((order, extras)) = find(context, id)? {
        check_own(&extras)?;
        if cancellation.unless_bought && !extras.cancelled {
            return Err(Outcome::OrderStands { order: id }.into());
        }
        let account = Account::of(&order, &extras);
        let mut selection = Selection::new(&account);
        left_of(&order, &extras).into_iter().try_for_each(|line| selection.add_item(line))?;
        let terms = Terms {
            kind: EntryKind::Cancel,
            restock_shipped: cancellation.restock_shipped.unwrap_or(true),
            states_restock: cancellation.restock_shipped.is_some(),
            restock_committed: true,
            only_committed: false,
            location: None,
            presumed_back: presumed_back(context, cancellation, &order, &extras)?,
            missing: None,
        };
        return give_back(context, order, &extras, &selection, &terms);
    }
    if is_channel_order_id(id) && context.has(Feature::Channels) {
        return Err(Outcome::NoSuchOrder.into());
    }
    // Skip an id that is already void, so that it has only one row in the ledger.
    if context.order(id)?.is_none() {
        if context.selling.holds.get(id).is_some() {
            context.stop_counting_hold(id)?;
            context.put_hold(id, None);
        }
        context.leave(id);
        context.put_place(id, None);
        orders::void(context, id);
    }
    Ok(Outcome::Voided)
}

/// The number of shipped units that a cancellation would restock without stating that they were returned. A
/// strict store refuses such a cancellation.
fn presumed_back(
    context: &Context<'_>,
    cancellation: &Cancellation,
    order: &Order,
    extras: &OrderExtras,
) -> Result<u64, Outcome> {
    if !context.selling.shop.shipments || cancellation.restock_shipped.is_some() {
        return Ok(0);
    }
    let sources = extras.sources_of(order);
    let units = Units::of_rows(&order.lines);
    let counted = units.iter().filter(|line| {
        let is_followed = context.has(Feature::NoGuesses) && context.is_followed(line.item_number);
        (is_followed || context.counts_shipped(extras, line.item_number))
            && context.needed_shipping(extras, line.item_number)
    });
    let mut refusal = WarehouseRefusal::new(WarehouseFault::CancellationUnclear);
    refusal.units = counted.map(|line| with_customer(&sources, line.item_number)).sum();
    if context.is_strict() && refusal.units > 0 { Err(Outcome::WarehouseRefused(refusal)) } else { Ok(refusal.units) }
}

/// The units of each item that were bought and not yet returned.
fn left_of(order: &Order, extras: &OrderExtras) -> Vec<Line> {
    let returned: Units = extras.returned.iter().copied().collect();
    let left = |line: &Line| Line { quantity: line.quantity - returned.of_item(line.item_number), ..*line };
    Units::of_rows(&order.lines).iter().map(left).filter(|line| line.quantity > 0).collect()
}

fn give_back(
    context: &mut Context<'_>,
    order: Arc<Order>,
    extras: &OrderExtras,
    selection: &Selection<'_>,
    terms: &Terms<'_>,
) -> Result<Outcome, Stop> {
    let level = context.changes.level;
    let lines = selection.by_item();
    // The overflow check below also counts the holds of a withdrawn item, because a replay must refuse what earlier
    // releases refused.
    let skips_unstocked = level.has(Feature::UntrackedSales) && !level.has(Feature::Undeducted);
    let may_grow = |item_number| {
        context.view.is_tracked(item_number) && !(skips_unstocked && extras.unstocked.contains(&item_number))
    };
    for line in lines.iter().filter(|line| terms.restock_committed && may_grow(line.item_number)) {
        // Held units may become free, so the stock plus the held units must not exceed `MAX_NUMBER`.
        if context.most_on_hand(line.item_number) + line.quantity > MAX_NUMBER {
            return Err(Outcome::TooLarge.into());
        }
    }
    let mut restocking = Restocking::new(&order, extras, terms);
    for &line in lines.iter() {
        restocking.note_recount(context, order.version, line)?;
        restocking.check_clear(context, order.version, line)?;
    }
    let mut account = Account::of(&order, extras);
    let mut journal = account.book_return(&selection.units);
    let rows_by_item = journal.chunk_by_mut(|one, other| one.item_number == other.item_number);
    for (units, rows) in lines.iter().zip(rows_by_item) {
        share_changes(&restocking.take_back(context, *units), rows);
    }
    let Restocking { sources, restocked, not_restocked, undeducted, .. } = restocking;
    if lines.is_empty() && level.has(Feature::CancellationDetails) {
        // No units are left to take back. Add lines with quantity 0, because readers look the journal entry up by the
        // order's items.
        let units = Units::of_rows(&order.lines);
        let none = units.iter().map(|line| Line { item_number: line.item_number, quantity: 0 });
        journal.extend(none.map(|line| journal_line_of(&order, extras, &line)));
    }
    let kits = journal.iter().filter_map(|row| Some(Line { item_number: row.kit?, quantity: row.kit_quantity }));
    let limited: Units = lines.iter().copied().chain(kits).collect();
    context.remove_bought_units(extras.buyer.customer.as_deref(), order.version, &limited)?;
    let returned = Units::from_iter(extras.returned.iter().chain(lines.iter()).copied()).to_vec();
    let cancelled = extras.cancelled || (terms.kind == EntryKind::Cancel && context.has(Feature::CancelledMark));
    let corrections = account.move_refund_shares();
    let mut now = OrderExtras { returned, cancelled, undeducted, ..extras.clone() };
    account.store(&mut now);
    if !extras.sources.is_empty() {
        now.sources = sources;
    }
    let presumed_back = extras.presumed_back + terms.presumed_back;
    if level.has(Feature::CancellationDetails) {
        now.presumed_back = presumed_back;
    }
    if now != *extras {
        context.journal(terms.kind, Some(order.id), journal);
        context.journal_corrections(order.id, corrections);
        let mut warnings = Vec::new();
        for &units in restocked.iter() {
            warnings.extend(context.counted_since(units, order.version, extras.first_shipped_ms(units.item_number))?);
        }
        context.warn(order.id, &mut now, warnings);
        if order.version.revision < context.selling.journal.since {
            now.undated_returns.get_or_insert_with(|| extras.returned.clone());
        }
        context.put_extras(order.version, extras, &now);
    }
    let details = OrderExtras { presumed_back, ..now }.into_details(order.clone(), &context.selling.shop);
    if level.has(Feature::ReturnNotes) {
        let earlier = extras.clone().into_details(order, &context.selling.shop).returned_total();
        let noted = &mut context.changes.noted;
        // A cancellation has no idempotency key, so its retry could not be told the same amount.
        noted.return_amount =
            (terms.kind == EntryKind::Return).then(|| details.returned_total().saturating_sub(earlier));
        noted.not_restocked = not_restocked.to_vec();
    }
    Ok(Outcome::Returned(details))
}
