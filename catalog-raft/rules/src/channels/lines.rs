//! The lines of a channel's order: their form, their items, and what they sell.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::{
    ItemNumber, Line, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER, MAX_TITLE, OrderLine,
    v2::{
        ChannelLine, ChannelOrder, ChannelReport, MAX_IDENTIFIER, MAX_LOCATIONS, MAX_REASON, MatchedLine, Outcome,
        is_location_code,
    },
};

use super::kits::units_of;
use crate::{
    baskets::amounts::checked_sum, context::Context, items::profiles::Identifier, rows::OrderExtras, units::Units,
};

/// Units by item and price.
pub(super) type Sold = BTreeMap<(ItemNumber, u64), u64>;

pub(super) fn check_form(report: &ChannelReport) -> Result<(), Outcome> {
    let has_bytes = |text: &Option<Arc<str>>, most| text.as_ref().is_none_or(|text| (1..=most).contains(&text.len()));
    let is_line = |line: &ChannelLine| {
        has_bytes(&line.sku, MAX_IDENTIFIER)
            && has_bytes(&line.source_id, MAX_IDENTIFIER)
            && has_bytes(&line.title, MAX_TITLE)
            && line.returned <= line.quantity.max(line.shipped)
            && [line.quantity, line.shipped, line.unit_cost.unwrap_or(0)].iter().all(|number| *number <= MAX_NUMBER)
    };
    let is_valid = is_location_code(&report.channel)
        && (1..=MAX_REASON).contains(&report.number.chars().count())
        && report.customer.as_ref().is_none_or(|text| (1..=MAX_BUYER_TEXT).contains(&text.chars().count()))
        && report
            .currency
            .as_ref()
            .is_none_or(|code| code.len() == 3 && code.bytes().all(|byte| byte.is_ascii_uppercase()))
        && report.locations.len() <= MAX_LOCATIONS
        && report.lines.len() <= MAX_LINES
        && report.lines.iter().all(is_line);
    if is_valid { Ok(()) } else { Err(Outcome::Invalid) }
}

/// The lines with their items. One that has matched before keeps its item, whatever has become of that item's SKU.
pub(super) fn matched(context: &Context<'_>, report: &ChannelReport, known: &ChannelOrder) -> Vec<MatchedLine> {
    let view = &*context.view;
    let find = |line: &ChannelLine| {
        let key =
            |line: &ChannelLine| (line.item_number, line.sku.clone(), line.source_id.clone(), line.unit_cost.is_some());
        let earlier = |is_same: &dyn Fn(&ChannelLine) -> bool| {
            known.lines.iter().filter(|other| is_same(&other.reported)).find_map(|other| other.item.clone())
        };
        let names = |other: &ChannelLine| {
            (other.item_number, &other.sku, &other.source_id) == (line.item_number, &line.sku, &line.source_id)
        };
        let today = || {
            let by_text = [(Identifier::SourceId, &line.source_id), (Identifier::Sku, &line.sku)];
            let number =
                by_text.into_iter().find_map(|(identifier, text)| view.profiles.find(identifier, text.as_ref()?));
            let item = view.item(number.or(line.item_number)?)?;
            Some(OrderLine {
                item_number: item.item_number,
                title: item.title.clone(),
                quantity: 0,
                unit_cost: item.cost,
            })
        };
        // A line without a price keeps the one that it got, and not that of a neighbour with its own.
        let item = earlier(&|other| key(other) == key(line)).or_else(|| earlier(&names)).or_else(today)?;
        Some(OrderLine { quantity: line.quantity, unit_cost: line.unit_cost.unwrap_or(item.unit_cost), ..item })
    };
    // The order keeps the parts that it was first reported with.
    let parts = |item_number| {
        let has_item = |line: &&MatchedLine| line.item.as_ref().is_some_and(|item| item.item_number == item_number);
        known.lines.iter().find(has_item).map_or_else(|| view.priced_parts(item_number), |line| line.parts.clone())
    };
    let with_parts = |reported: &ChannelLine| {
        let mut line = MatchedLine::new(reported.clone(), find(reported));
        line.parts = line.item.as_ref().map(|item| parts(item.item_number)).unwrap_or_default();
        line
    };
    report.lines.iter().map(with_parts).collect()
}

/// Refuses an order whose total, or whose units of one item, are more than a number can be.
pub(super) fn check_sums(order: &ChannelOrder) -> Result<(), Outcome> {
    let items = order.lines.iter().filter_map(|line| line.item.as_ref());
    checked_sum(items.map(|item| item.quantity.saturating_mul(item.unit_cost)))?;
    let units = order.lines.iter().flat_map(|line| units_of(line, line.reported.quantity.max(line.reported.shipped)));
    if Units::from_iter(units).iter().any(|units| units.quantity > MAX_NUMBER) {
        Err(Outcome::TooLarge)
    } else {
        Ok(())
    }
}

/// What the order counts for towards its customer's limits.
pub(super) fn limited_units(extras: &OrderExtras) -> Units {
    let mut units = Units::default();
    for line in extras.report.iter().filter(|_| !extras.cancelled).flat_map(|report| &report.order.lines) {
        let quantity = line.reported.quantity.saturating_sub(line.reported.returned);
        units_of(line, quantity).for_each(|line| units.add(line));
        if let Some(kit) = line.item.as_ref().filter(|_| !line.parts.is_empty()) {
            units.add(Line { item_number: kit.item_number, quantity });
        }
    }
    units
}

/// What the order counts for in the sales: its units without those that were returned or cancelled.
pub(super) fn net_sales(extras: &OrderExtras) -> Sold {
    let mut sold = Sold::new();
    for line in extras.report.iter().filter(|_| !extras.cancelled).flat_map(|report| &report.order.lines) {
        if let Some(item) = &line.item {
            *sold.entry((item.item_number, item.unit_cost)).or_default() +=
                item.quantity.saturating_sub(line.reported.returned);
        }
    }
    sold
}
