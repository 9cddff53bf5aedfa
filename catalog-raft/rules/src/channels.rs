//! Orders that another channel has taken. It reports how each looks now, in any order and any number of times.
//!
//! The ledger's orders never change, so there a channel's order has no lines. They are in its extras, and what each version sells or
//! takes back is a stored entry of the journal. Everything that ships an order finds its sources as usual.
//!
//! # Invariants
//!
//! - The units that an order has out of stock depend only on its newest version and on the store's own shipments.
//! - A report is never refused for lack of stock, for a limit or for a waiting list.

pub(crate) mod kits;
mod lines;
mod stock;

use std::{collections::BTreeMap, io, sync::Arc};

use catalog_model::{
    ItemNumber, Line, OrderId, Version,
    v2::{
        ChannelOrder, ChannelReport, EntryKind, JournalLine, Outcome, Shop, Terms, WarehouseFault, WarehouseRefusal,
        channel_order_id,
    },
};

use self::{
    kits::units_of,
    lines::{Sold, net_sales},
};
use crate::{
    context::{Context, Stop},
    currencies::{code_of, era_for, present_era},
    idempotency::body::merged,
    orders::{lookup::find, rules::record},
    rows::{OrderExtras, OrderSource, StoredReport},
    units::Units,
    warehouse::locations,
};

pub(crate) fn report(context: &mut Context<'_>, report: &ChannelReport) -> Result<Outcome, Stop> {
    lines::check_form(report)?;
    let id = channel_order_id(&report.channel, &report.number);
    let (order, before) = match find(context, id)? {
        Some((order, extras)) if extras.report.is_some() => (Some(order), extras),
        // Only a client that has made this id on purpose, below level 9, can have taken it.
        _ if context.order(id)?.is_some() => return Err(Outcome::KeyReused.into()),
        _ => (None, unreported(context, report)),
    };
    let known = &before.report.as_deref().expect("it has a report").order;
    let current = |context: &Context<'_>, extras: OrderExtras, order| {
        Outcome::Reported(extras.into_details(order, &context.selling.shop))
    };
    if let Some(order) = order.clone().filter(|_| report.version <= known.version) {
        let is_same_version = report.version == known.version;
        if is_same_version && !is_repeat(&context.selling.shop, report, &before) {
            return Err(conflict(WarehouseFault::VersionConflict, known.version).into());
        }
        if !is_same_version || lines::matched(context, report, known) == known.lines {
            return Ok(current(context, before, order));
        }
    }
    let mut shop = context.selling.shop.clone();
    for code in report.locations.iter().filter(|code| !shop.former_locations.contains(code)) {
        locations::find(&shop, code)?;
    }
    let mut now = next_version(context, &mut shop, report, &before)?;
    let plan = stock::plan(context, &mut now);
    plan.check(context)?;

    if shop != context.selling.shop {
        context.put_shop(shop);
    }
    let (sold_before, sold_now) = (net_sales(&before), net_sales(&now));
    let version = order.as_ref().map_or(context.changes.version, |order| order.version);
    count_for_limits(context, version, &before, &now)?;
    let taken_back = if now.cancelled { EntryKind::Cancel } else { EntryKind::Return };
    let entries = [
        (EntryKind::Order, excess(&sold_now, &sold_before, &now)),
        (taken_back, excess(&sold_before, &sold_now, &before)),
    ];
    plan.apply(context, id, &now, entries.into_iter().filter(|(_, lines)| !lines.is_empty()).collect(), true);
    let Some(order) = order else {
        context.changes.channel_orders += 1;
        return Ok(Outcome::Reported(record(context, id, Vec::new(), now)));
    };
    context.put_extras(order.version, &before, &now);
    Ok(current(context, now, order))
}

/// Brings the stock in line with the newest version again, after the store has cancelled a shipment of its own.
pub(crate) fn reconcile(context: &mut Context<'_>, id: OrderId, extras: &mut OrderExtras) {
    let mut now = extras.clone();
    let plan = stock::plan(context, &mut now);
    if plan.check(context).is_ok() {
        plan.apply(context, id, &now, Vec::new(), false);
        *extras = now;
    }
}

/// An order before its first version.
fn unreported(context: &Context<'_>, report: &ChannelReport) -> OrderExtras {
    let mut terms = Terms::new();
    (terms.reference, terms.channel) = (Some(report.number.clone()), Some(report.channel.clone()));
    let stored = StoredReport::new(ChannelOrder::new(0, Vec::new()), Vec::new(), context.selling.shop.shipments, false);
    OrderExtras {
        source: OrderSource::Channel,
        terms: Some(Arc::new(terms)),
        shipments: Some(Vec::new()),
        report: Some(Box::new(stored)),
        ..OrderExtras::default()
    }
}

fn conflict(fault: WarehouseFault, version: u64) -> Outcome {
    let mut refusal = WarehouseRefusal::new(fault);
    refusal.units = version;
    Outcome::WarehouseRefused(refusal)
}

/// Whether a report says what the stored one has said.
fn is_repeat(shop: &Shop, report: &ChannelReport, extras: &OrderExtras) -> bool {
    let Some(StoredReport { order, .. }) = extras.report.as_deref() else { return false };
    report.lines.iter().eq(order.lines.iter().map(|line| &line.reported))
        && (report.cancelled, &report.locations, report.sold_at_ms)
            == (extras.cancelled, &order.locations, order.sold_at_ms)
        && (report.customer.is_none() || extras.erased || report.customer == extras.buyer.customer)
        && (report.currency.is_none() || report.currency == extras.currency_era.and_then(|era| code_of(shop, era)))
}

/// The order with this version, and still with the sources of the last. Adds its currency to `shop` if that is new.
fn next_version(
    context: &Context<'_>,
    shop: &mut Shop,
    report: &ChannelReport,
    before: &OrderExtras,
) -> Result<OrderExtras, Outcome> {
    let mut now = before.clone();
    let stored = now.report.as_deref_mut().expect("it has a report");
    let other_currency = conflict(WarehouseFault::OtherCurrency, stored.order.version);
    let era = match (&report.currency, before.currency_era.filter(|_| stored.has_sales)) {
        (Some(code), Some(era)) if code_of(shop, era).is_some_and(|known| known != *code) => {
            return Err(other_currency);
        }
        (_, Some(era)) => era,
        (Some(code), None) => era_for(shop, code).ok_or(Outcome::TooLarge)?,
        (None, None) => present_era(shop),
    };
    // The items' own prices are in the shop's currency.
    if code_of(shop, era) != shop.currency && report.lines.iter().any(|line| line.unit_cost.is_none()) {
        return Err(other_currency);
    }
    let mut order = ChannelOrder::new(report.version, lines::matched(context, report, &stored.order));
    lines::check_sums(&order)?;
    (order.locations, order.sold_at_ms) = (report.locations.clone(), report.sold_at_ms);
    let items: Units = order.lines.iter().flat_map(|line| units_of(line, 0)).collect();
    let returned = order.lines.iter().flat_map(|line| {
        let quantity = line.reported.quantity;
        units_of(line, if report.cancelled { quantity } else { line.reported.returned.min(quantity) })
    });
    now.returned = merged(returned.filter(|units| units.quantity > 0).collect());
    (stored.order, stored.commits) = (order, stored.commits && shop.shipments);
    stored.has_sales |= !items.is_empty();
    (now.currency_era, now.cancelled) = (Some(era), report.cancelled);
    kits::update_basket(context, &mut now)?;
    // The first name of an item stays, as in any order. Those of removed lines go, unless the store has shipped them.
    let is_kept = |item_number: ItemNumber| {
        items.iter().any(|line| line.item_number == item_number)
            || before.sources.iter().any(|one| one.item_number == item_number)
    };
    now.skus = BTreeMap::from_iter(context.skus_of(&items).into_iter().chain(now.skus))
        .into_iter()
        .filter(|(item, _)| is_kept(*item))
        .collect();
    now.options = BTreeMap::from_iter(context.options_of(&items).into_iter().chain(now.options))
        .into_iter()
        .filter(|(item, _)| is_kept(*item))
        .collect();
    if !now.erased && report.customer.is_some() {
        now.buyer.customer.clone_from(&report.customer);
    }
    Ok(now)
}

/// The journal's lines for the units that `more` has beyond `less`.
fn excess(more: &Sold, less: &Sold, extras: &OrderExtras) -> Vec<JournalLine> {
    let line = |(key @ &(item_number, cost), units): (&(ItemNumber, u64), &u64)| {
        let units = units.checked_sub(less.get(key).copied().unwrap_or(0)).filter(|units| *units > 0)?;
        Some(kits::journal_rows(extras, item_number, units, cost))
    };
    let mut lines: Vec<_> = more.iter().filter_map(line).flatten().collect();
    lines.sort_by_key(|line| line.item_number);
    lines
}

/// No limit refuses the order, but its units count towards its customer's.
fn count_for_limits(
    context: &mut Context<'_>,
    version: Version,
    before: &OrderExtras,
    now: &OrderExtras,
) -> io::Result<()> {
    context.remove_bought_units(before.buyer.customer.as_deref(), version, &lines::limited_units(before))?;
    let is_counted =
        |line: &Line| context.selling.limits.get(&line.item_number).is_some_and(|limit| version > limit.since);
    let counted: Units = lines::limited_units(now).iter().copied().filter(is_counted).collect();
    context.add_units(now.buyer.customer.as_deref(), &counted)?;
    context.note_overtaking(now.buyer.customer.as_deref(), &counted)?;
    if let Some(former) = before.buyer.customer.clone().filter(|_| before.buyer != now.buyer) {
        context.changes.erased.push((former, version));
    }
    Ok(())
}
