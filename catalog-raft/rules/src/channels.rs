//! Orders that were placed on an external sales channel, such as a marketplace. The channel reports complete versions
//! of each order, in any order and any number of times.
//!
//! Orders in the ledger never change, so a channel order is stored there without lines. Its lines are in its
//! `OrderExtras`, and a stored journal entry records what each version sells or takes back. The code that ships orders
//! finds a channel order's sources as it does for any other order.
//!
//! # Invariants
//!
//! - A shipped unit returns to stock only if the channel reports it as returned, or lowers its shipped quantity.
//! - Apart from that rule and the store's own shipments, the units taken from stock match the newest version.
//! - If a version is ambiguous, the order gets a warning that names the item.
//! - A report is never refused because of missing stock, a purchase limit or a waiting list.

mod booking;
mod dates;
mod entries;
mod figures;
mod kept;
mod level_nine;
pub(crate) mod lines;
mod matching;
pub(crate) mod money;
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
        // The id belongs to an order that is not from a channel. That only happens if a client deliberately used this
        // id below feature level 9.
        _ if context.order(id)?.is_some() => return Err(Outcome::KeyReused.into()),
        _ => (None, unreported(context, report)),
    };
    let known = &before.stored_report().order;
    let current = |context: &Context<'_>, extras: OrderExtras, order| {
        Outcome::Reported(extras.into_details(order, &context.selling.shop))
    };
    if report.version <= known.version
        && let Some(order) = order.clone()
    {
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
    money::book_discounts(context, &before, &mut now);
    dates::date_first_sale(context, &before, &mut now);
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

/// Adjusts the stock to the newest version of a channel order again, after the store has cancelled one of its own
/// shipments of that order.
pub(crate) fn reapply_report(context: &mut Context<'_>, id: OrderId, extras: &mut OrderExtras) {
    let mut now = extras.clone();
    let plan = stock::plan(context, extras, &mut now);
    if plan.check(context).is_ok() {
        plan.apply(context, id, &mut now, Vec::new(), false);
        *extras = now;
    }
}

/// The initial state of a channel order, before its first reported version is applied.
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

/// Whether a repeated report of the stored version changes the matched item or the id of any line.
fn has_new_matches(context: &Context<'_>, report: &ChannelReport, known: &ChannelOrder) -> bool {
    let differ = |(new, old): (&MatchedLine, &MatchedLine)| new.item != old.item || new.reported.id != old.reported.id;
    matched(context.view, &report.lines, known).iter().zip(&known.lines).any(differ)
}

/// Whether `report` has the same content as the stored version of the order. The report may add line ids, as a
/// connector does after it is upgraded.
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

/// Whether the shop has changed its currency since the sale. The report must then name its currency, because the change
/// may have been a real one, or the correction of a wrong setting.
fn predates_currency(context: &Context<'_>, report: &ChannelReport) -> bool {
    let times = report.sold_at_ms.zip(context.selling.shop.currency_changes_ms.last());
    context.has(Feature::DatedSales) && times.is_some_and(|(sold_at_ms, changed_ms)| sold_at_ms < *changed_ms)
}

/// Builds the order's state for the reported version. The stock sources are still those of the previous version. Adds
/// the report's currency to `shop` if the currency is new.
fn next_version(
    context: &Context<'_>,
    shop: &mut Shop,
    report: &ChannelReport,
    before: &OrderExtras,
) -> Result<OrderExtras, Outcome> {
    let mut now = before.clone();
    let stored = now.report.as_deref_mut().expect("it has a report");
    let other_currency = conflict(WarehouseFault::OtherCurrency, stored.order.version);
    let fixed_era = if stored.has_sales { before.currency_era } else { None };
    let era = match (&report.currency, fixed_era) {
        (Some(code), Some(era)) if code_of(shop, era).is_some_and(|known| known != *code) => {
            return Err(other_currency);
        }
        (_, Some(era)) => era,
        (Some(code), None) => era_for(shop, code).ok_or(Outcome::TooLarge)?,
        (None, None) if before.currency_era.is_none() && predates_currency(context, report) => {
            return Err(other_currency);
        }
        (None, None) => present_era(shop),
    };
    // A cancellation takes back what earlier versions have sold, so the amounts in the cancellation are not validated.
    let is_cancellation = report.cancelled && context.has(Feature::UnpricedCancellations);
    let lacks_prices = report.lines.iter().any(|line| !has_price(line)) && !(is_cancellation && stored.has_sales);
    // A line without a price uses the item's price, which is only valid in the shop's currency.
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
    // An item keeps the SKU and options that were first recorded, as in any order. They are dropped when the item's
    // line is removed, unless the order still has a stock source for the item, such as a shipment by the store.
    let is_kept = |item_number: ItemNumber| {
        items.iter().any(|line| line.item_number == item_number)
            || before.sources.iter().any(|one| one.item_number == item_number)
    };
    let skus = BTreeMap::from_iter(context.skus_of(&items).into_iter().chain(now.skus));
    now.skus = skus.into_iter().filter(|(item, _)| is_kept(*item)).collect();
    let options = BTreeMap::from_iter(context.options_of(&items).into_iter().chain(now.options));
    now.options = options.into_iter().filter(|(item, _)| is_kept(*item)).collect();
    if !now.erased && report.customer.is_some() {
        now.buyer.customer.clone_from(&report.customer);
    }
    Ok(now)
}

/// Updates the units that count towards the customer's purchase limits. A limit never refuses a channel order.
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
    if before.buyer != now.buyer {
        context.changes.erased.extend(before.buyer.customer.clone().map(|former| (former, version)));
    }
    Ok(())
}
