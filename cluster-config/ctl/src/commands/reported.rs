//! Prints the lines of a sales channel's order that the order's table omits: lines without a matching item, returns
//! from another sale, and lines that are kept from earlier versions of the order.

use http_api::json::{Order, OrderState, ReportedLine};
use plain_text::shown;

use super::{Tools, lookup::Prices};
use crate::failure::Failure;

pub fn print(tools: &mut Tools, order: &Order, prices: Prices) -> Result<(), Failure> {
    let Some(reported) = &order.reported else { return Ok(()) };
    tools.out.line(format_args!("version: {}", reported.version))?;
    for line in unmatched(order) {
        let quantity = line.taken_back.map_or_else(|| line.quantity.to_string(), |units| format!("-{units}"));
        tools.out.line(format_args!("unmatched: {quantity} of {}", names(line)))?;
    }
    for line in taken_back(order) {
        let amount = prices.format(paid_back(line));
        let units = line.taken_back.unwrap_or(0);
        tools.out.line(format_args!("taken back: {units} of {}, for {amount}", names(line)))?;
    }
    for line in &reported.kept {
        let ReportedLine { quantity, shipped, returned, .. } = line;
        let units = quantity.max(shipped);
        tools.out.line(format_args!("kept: {units} of {} ({shipped} shipped, {returned} returned)", names(line)))?;
    }
    Ok(())
}

/// Returns the lines of a sales channel's order that match no item in the store.
pub fn unmatched(order: &Order) -> impl Iterator<Item = &ReportedLine> {
    lines(order).filter(|line| line.unmatched)
}

/// Returns the lines of a sales channel's order that return units from another sale. A cancelled order has none,
/// because the cancellation undoes them.
pub fn taken_back(order: &Order) -> impl Iterator<Item = &ReportedLine> {
    let is_live = order.state != Some(OrderState::Cancelled);
    lines(order).filter(move |line| is_live && !line.unmatched && line.taken_back.is_some())
}

/// Returns the amount, in minor units, that was paid back for a line that returns units from another sale.
pub fn paid_back(line: &ReportedLine) -> u64 {
    line.total.unwrap_or_else(|| line.unit_cost.unwrap_or(0).saturating_mul(line.taken_back.unwrap_or(0)))
}

fn lines(order: &Order) -> impl Iterator<Item = &ReportedLine> {
    order.reported.iter().flat_map(|reported| &reported.lines)
}

fn names(line: &ReportedLine) -> String {
    let number = line.item_number.map(|number| number.to_string());
    let names = [
        ("sku:", &line.sku),
        ("source id ", &line.source_id),
        ("", &line.title),
        ("item ", &number),
        ("line ", &line.id),
        ("at ", &line.location),
    ];
    let names: Vec<_> =
        names.iter().filter_map(|(kind, text)| Some(format!("{kind}{}", shown(text.as_ref()?)))).collect();
    if names.is_empty() { "a line without a name".to_owned() } else { names.join(", ") }
}
