//! Orders that another channel has taken. It reports how each looks now, in any order and any number of times.
//!
//! The ledger's orders never change, so there a channel's order has no lines. They are in its extras, and what each version sells or
//! takes back is a stored entry of the journal. Everything that ships an order finds its sources as usual.
//!
//! # Invariants
//!
//! - A unit that has left comes back only when the channel says so: as returned, or with a lower figure of its own.
//! - Apart from that, and from the store's own shipments, the units that are out of stock follow the newest version.
//! - Where a version has two readings, the order gets a warning that names the item.
//! - A report is never refused for lack of stock, for a limit or for a waiting list.

mod booking;
mod entries;
mod figures;
mod kept;
mod level_nine;
pub(crate) mod lines;
mod matching;
mod money;
mod placement;
mod shipping;
mod stock;
mod warnings;

use std::{collections::BTreeMap, io, sync::Arc};

use catalog_model::{
    ItemNumber, Line, OrderId, Version,
    v2::{
        ChannelLine, ChannelOrder, ChannelReport, MatchedLine, Outcome, Shop, Terms, WarehouseFault, WarehouseRefusal,
        channel_order_id,
    },
};

use self::{
    lines::units_of,
    matching::{has_price, matched},
};
use crate::{
    context::{Context, Stop},
    currencies::{code_of, era_for, present_era},
    level::Feature,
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
    let known = &before.stored_report().order;
    let current = |context: &Context<'_>, extras: OrderExtras, order| {
        Outcome::Reported(extras.into_details(order, &context.selling.shop))
    };
    if let Some(order) = order.clone().filter(|_| report.version <= known.version) {
        let is_same_version = report.version == known.version;
        if is_same_version && !is_repeat(context, report, &before) {
            return Err(conflict(WarehouseFault::VersionConflict, known.version).into());
        }
        if !is_same_version || !has_new_matches(context, report, known) {
            return Ok(current(context, before, order));
        }
    }
    let mut shop = context.selling.shop.clone();
    let of_lines = report.lines.iter().filter_map(|line| line.location.as_ref());
    for code in report.locations.iter().chain(of_lines).filter(|code| !shop.former_locations.contains(code)) {
        locations::find(&shop, code)?;
    }
    let mut now = next_version(context, &mut shop, report, &before)?;
    let plan = stock::plan(context, &before, &mut now);
    plan.check(context)?;
    let is_level_nine = !context.has(Feature::KeptUnits);
    let is_first_sale = !before.stored_report().has_sales && context.has(Feature::GrossFirstVersion);
    let entries = if is_level_nine {
        level_nine::entries(&before, &now)
    } else {
        entries::entries(&before, &now, is_first_sale)?
    };

    if shop != context.selling.shop {
        context.put_shop(shop);
    }
    let version = order.as_ref().map_or(context.changes.version, |order| order.version);
    count_for_limits(context, version, &before, &now)?;
    plan.apply(context, id, &mut now, entries, true);
    if !is_level_nine {
        let warnings = warnings::of_version(context, version, &before, &mut now)?;
        context.warn(id, &mut now, warnings);
    }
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
    let plan = stock::plan(context, extras, &mut now);
    if plan.check(context).is_ok() {
        plan.apply(context, id, &mut now, Vec::new(), false);
        *extras = now;
    }
}

/// An order before its first version.
fn unreported(context: &Context<'_>, report: &ChannelReport) -> OrderExtras {
    let mut terms = Terms::new();
    terms.reference = Some(report.number.clone());
    terms.channel = Some(report.channel.clone());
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

/// Whether a repeated version gives a line its item or its id.
fn has_new_matches(context: &Context<'_>, report: &ChannelReport, known: &ChannelOrder) -> bool {
    let differ = |(new, old): (&MatchedLine, &MatchedLine)| new.item != old.item || new.reported.id != old.reported.id;
    matched(context.view, &report.lines, known).iter().zip(&known.lines).any(differ)
}

/// Whether a report says what the stored one has said. It may add ids, as a connector does after its upgrade.
fn is_repeat(context: &Context<'_>, report: &ChannelReport, extras: &OrderExtras) -> bool {
    let shop = &context.selling.shop;
    let order = &extras.stored_report().order;
    let has_ids = order.lines.iter().any(|line| line.reported.id.is_some());
    let comparable = |line: &ChannelLine| {
        let mut line = line.clone();
        line.none_shipped = false;
        line.id.take_if(|_| !has_ids);
        line.title.take_if(|_| extras.erased && context.has(Feature::ErasedTitles));
        line
    };
    report.lines.iter().map(comparable).eq(order.lines.iter().map(|line| comparable(&line.reported)))
        && report.discount.unwrap_or(0) == order.discount.unwrap_or(0)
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
    // A cancellation takes back what earlier versions have sold, so its own amounts need not make sense.
    let is_cancellation = report.cancelled && context.has(Feature::UnpricedCancellations);
    let lacks_prices = report.lines.iter().any(|line| !has_price(line)) && !(is_cancellation && stored.has_sales);
    // The items' own prices are in the shop's currency.
    if lacks_prices && code_of(shop, era) != shop.currency {
        return Err(other_currency);
    }
    let mut order = ChannelOrder::new(report.version, matched(context.view, &report.lines, &stored.order));
    order.locations = report.locations.clone();
    order.sold_at_ms = report.sold_at_ms;
    order.discount = report.discount;
    if context.has(Feature::KeptUnits) {
        if before.erased {
            stored.order.erase_titles();
            order.erase_titles();
        }
        kept::keep_missing_units(&stored.order, &mut order)?;
    }
    lines::check_sums(&order)?;
    if !is_cancellation {
        money::check_discount(&order)?;
    }
    let items: Units = order.all_lines().flat_map(|line| units_of(line, 0)).collect();
    stored.order = order;
    stored.commits = stored.commits && shop.shipments;
    stored.has_sales |= !items.is_empty();
    now.currency_era = Some(era);
    now.cancelled = report.cancelled;
    money::update_basket(context.view, &mut now)?;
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
