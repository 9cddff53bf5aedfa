//! The lines of a channel's order that its table does not explain: unmatched, taken back and kept ones.

use http_api::json::{Order, OrderState, ReportedLine};
use server_kit::text::shown;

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
        tools.out.line(format_args!(
            "taken back: {} of {}, for {amount}",
            line.taken_back.unwrap_or(0),
            names(line)
        ))?;
    }
    for line in &reported.kept {
        let ReportedLine { quantity, shipped, returned, .. } = line;
        let units = quantity.max(shipped);
        tools.out.line(format_args!("kept: {units} of {} ({shipped} shipped, {returned} returned)", names(line)))?;
    }
    Ok(())
}

/// The lines that have no item.
pub fn unmatched(order: &Order) -> impl Iterator<Item = &ReportedLine> {
    lines(order).filter(|line| line.unmatched)
}

/// The lines that have brought back units of another sale. A cancellation undoes that.
pub fn taken_back(order: &Order) -> impl Iterator<Item = &ReportedLine> {
    let is_live = order.state != Some(OrderState::Cancelled);
    lines(order).filter(move |line| is_live && !line.unmatched && line.taken_back.is_some())
}

/// The amount of such a line.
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
