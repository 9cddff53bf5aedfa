//! Validates the lines of a channel order, and counts their units.

use std::{collections::BTreeSet, sync::Arc};

use catalog_model::{
    ItemNumber, Line, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER, MAX_TITLE,
    v2::{
        BasketFault, ChannelLine, ChannelOrder, ChannelReport, MAX_IDENTIFIER, MAX_LINE_ID, MAX_LOCATIONS, MAX_REASON,
        MAX_ROWS, MatchedLine, Outcome, is_location_code,
    },
};

use crate::{
    baskets::{amounts::checked_sum, refusal},
    rows::OrderExtras,
    sale::price::default_id,
    units::Units,
};

pub(super) fn check_form(report: &ChannelReport) -> Result<(), Outcome> {
    let has_bytes = |text: &Option<Arc<str>>, most| text.as_ref().is_none_or(|text| (1..=most).contains(&text.len()));
    let is_line = |line: &ChannelLine| {
        has_bytes(&line.sku, MAX_IDENTIFIER)
            && has_bytes(&line.source_id, MAX_IDENTIFIER)
            && has_bytes(&line.title, MAX_TITLE)
            && line.returned <= line.quantity.max(line.shipped)
            && has_bytes(&line.id, MAX_LINE_ID)
            && (line.unit_cost.is_none() || line.total.is_none())
            && (line.taken_back == 0 || line.quantity.max(line.shipped) == 0)
            && line.quantity.max(line.shipped).max(line.taken_back) <= MAX_NUMBER
            && line.unit_cost.or(line.total).is_none_or(|price| price <= MAX_NUMBER)
    };
    let mut ids = BTreeSet::new();
    let is_valid = is_location_code(&report.channel)
        && (1..=MAX_REASON).contains(&report.number.chars().count())
        && report.customer.as_ref().is_none_or(|text| (1..=MAX_BUYER_TEXT).contains(&text.chars().count()))
        && report
            .currency
            .as_ref()
            .is_none_or(|code| code.len() == 3 && code.bytes().all(|byte| byte.is_ascii_uppercase()))
        && report.locations.len() <= MAX_LOCATIONS
        && report.lines.len() <= MAX_LINES
        && report.discount.is_none_or(|discount| discount <= MAX_NUMBER)
        && report.lines.iter().enumerate().all(|(at, line)| is_line(line) && ids.insert(id_of(at, line)));
    if is_valid { Ok(()) } else { Err(Outcome::Invalid) }
}

/// The id of the line at index `at`: the reported id, or else a default id derived from the index.
pub(super) fn id_of(at: usize, line: &ChannelLine) -> Arc<str> {
    line.id.clone().unwrap_or_else(|| default_id(at))
}

/// The items and quantities that `count` units of `line` take out of stock. Empty if the line matches no item.
pub(crate) fn units_of(line: &MatchedLine, count: u64) -> impl Iterator<Item = Line> {
    let own = if line.parts.is_empty() { line.item.as_ref().map(|item| (item.item_number, 1)) } else { None };
    let each = own.into_iter().chain(line.parts.iter().map(|part| (part.item_number, part.quantity)));
    each.map(move |(item_number, units)| Line { item_number, quantity: units.saturating_mul(count) })
}

/// The items that are on a channel order's lines, or whose stock the order has changed.
pub(super) fn items_of(extras: &OrderExtras) -> BTreeSet<ItemNumber> {
    let report = extras.stored_report();
    let named = report.order.all_lines().flat_map(|line| units_of(line, 0)).map(|units| units.item_number);
    let taken = extras.sources.iter().map(|source| source.item_number);
    named.chain(taken).chain(report.taken_back.iter().map(|units| units.item_number)).collect()
}

/// Subtracts at most `room` from `left`, and returns the amount subtracted.
pub(super) fn portion(left: &mut u64, room: u64) -> u64 {
    let units = room.min(*left);
    *left -= units;
    units
}

/// Refuses an order that has too many rows, or in which the amounts or one item's units exceed `MAX_NUMBER`.
pub(super) fn check_sums(order: &ChannelOrder) -> Result<(), Outcome> {
    if order.kept.len() > MAX_LINES || order.all_lines().map(|line| line.parts.len()).sum::<usize>() > MAX_ROWS {
        return Err(refusal(BasketFault::TooManyRows, |_| {}));
    }
    let amount = |MatchedLine { reported, item, .. }: &MatchedLine| {
        let of_units = item.as_ref()?.unit_cost.saturating_mul(reported.quantity + reported.taken_back);
        Some(reported.total.unwrap_or(of_units))
    };
    checked_sum(order.all_lines().filter_map(amount))?;
    for line in order.all_lines() {
        checked_sum(line.parts.iter().map(|part| part.quantity.saturating_mul(part.unit_cost)))?;
    }
    let most = |line: &ChannelLine| line.quantity.max(line.shipped).max(line.taken_back);
    let units = order.all_lines().flat_map(|line| units_of(line, most(&line.reported)));
    let is_too_large = Units::from_iter(units).iter().any(|units| units.quantity > MAX_NUMBER);
    if is_too_large { Err(Outcome::TooLarge) } else { Ok(()) }
}

/// The units of a channel order that count towards its customer's purchase limits.
pub(super) fn limited_units(extras: &OrderExtras) -> Units {
    let mut units = Units::default();
    let report = if extras.cancelled { None } else { extras.report.as_deref() };
    for line in report.into_iter().flat_map(|report| report.order.all_lines()) {
        let quantity = line.reported.quantity.saturating_sub(line.reported.returned);
        units_of(line, quantity).for_each(|line| units.add(line));
        if !line.parts.is_empty()
            && let Some(kit) = &line.item
        {
            units.add(Line { item_number: kit.item_number, quantity });
        }
    }
    units
}
