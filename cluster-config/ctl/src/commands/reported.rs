//! Prints the lines of a sales channel's order that the order's table omits: lines without a matching item, returns
//! from another sale, and lines that are kept from earlier versions of the order.

use http_api::json::{Order, ReportedLine};
use plain_text::shown;
use report_files::{
    Prices,
    orders::{paid_back, taken_back},
};

use super::Tools;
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
