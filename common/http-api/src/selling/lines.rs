//! Validates the lines of orders, holds and returns, and the customer fields of a purchase.

use catalog_model::{
    Buyer, GuardedLine, Line, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER,
    v2::{LineReturn, MAX_REASON, Purchase, Return, SkuLine},
};

use super::{
    amounts::{line_terms, optional_amount, unit_costs},
    invalid, line_id,
};
use crate::{
    body::{check_identifier, optional_text},
    channels::parse_channel,
    json::{Integer, NewLine, NewOrder, ReturnLine},
    line_ids,
    locations::sourcing,
    problem::{Problem, bad_request},
};

/// Validates an order or a hold, and converts it to a `Purchase`. `what` ("an order" or "a hold") appears in the error
/// for a wrong number of lines.
pub(super) fn purchase(what: &str, order: NewOrder) -> Result<Purchase, Problem> {
    let NewOrder { mut lines, customer, note, locations, split, shipped, reference, channel, discount } = order;
    check_count(what, lines.len())?;
    line_ids::check_unique(&lines, |line| line.id.as_deref()).map_err(invalid)?;
    let positions = put_numbers_first(&mut lines);
    let line_terms = line_terms(&lines)?;
    let unit_costs = unit_costs(&lines)?;
    let (lines, sku_lines) = check_lines(lines.into_iter())?;
    let buyer_text = |name, text| optional_text(name, text, MAX_BUYER_TEXT).map_err(invalid);
    let buyer = Buyer { customer: buyer_text("customer", customer)?, note: buyer_text("note", note)? };
    let mut purchase = Purchase::new(lines, buyer);
    purchase.sku_lines = sku_lines;
    purchase.shipped = shipped == Some(true);
    purchase.sourcing = sourcing(locations, split).map_err(invalid)?;
    purchase.reference = optional_text("reference", reference, MAX_REASON).map_err(invalid)?;
    purchase.channel = channel.as_deref().map(parse_channel).transpose().map_err(invalid)?;
    purchase.unit_costs = unit_costs;
    purchase.line_terms = line_terms;
    purchase.discount = optional_amount("discount", discount.as_ref())?;
    purchase.positions = positions;
    Ok(purchase)
}

/// Moves lines that name an item number before lines that name a SKU, as commands require. Returns the original
/// position of each line, or an empty list if no line moved.
fn put_numbers_first(lines: &mut [NewLine]) -> Vec<u8> {
    if lines.is_sorted_by_key(|line| line.sku.is_some()) {
        return Vec::new();
    }
    let mut positions: Vec<u8> = (0..=u8::MAX).take(lines.len()).collect();
    positions.sort_by_key(|at| lines[usize::from(*at)].sku.is_some());
    lines.sort_by_key(|line| line.sku.is_some());
    positions
}

/// Validates the lines of a return, and stores them in `units`.
pub(super) fn set_returned_lines(units: &mut Return, lines: Vec<ReturnLine>) -> Result<(), Problem> {
    // A command without lines returns the whole order, so an empty selection from the client must be rejected.
    if lines.is_empty() {
        return Err(invalid(
            "lines is empty, and nothing was done: leave it out to take back all that is left of the order",
        ));
    }
    check_count("a return", lines.len())?;
    let mut by_item = Vec::new();
    for line in lines {
        match &line.line {
            Some(id) => units.basket_lines.push(line_return(id, &line)?),
            None => by_item.push(line),
        }
    }
    if !by_item.is_empty() {
        (units.lines, units.sku_lines) = unpriced_lines("a return", by_item)?;
    }
    Ok(())
}

fn line_return(id: &str, line: &ReturnLine) -> Result<LineReturn, Problem> {
    if line.item_number.is_some() && line.sku.is_some() {
        return Err(bad_request("name the part of a line by either item_number or sku"));
    }
    if let Some(sku) = &line.sku {
        check_identifier("sku", sku).map_err(invalid)?;
    }
    let positive = |number: &Integer| number.at_least(1).ok_or_else(out_of_range);
    let mut units = LineReturn::new(line_id(id)?, positive(&line.quantity)?);
    units.item_number = line.item_number.as_ref().map(positive).transpose()?;
    units.sku = line.sku.as_deref().map(Into::into);
    Ok(units)
}

/// Validates lines that have only an item and a quantity, as in a shipment. Returns the lines that name an item number,
/// and the lines that name a SKU.
pub(crate) fn unpriced_lines(what: &str, lines: Vec<ReturnLine>) -> Result<(Vec<Line>, Vec<SkuLine>), Problem> {
    if lines.iter().any(|line| line.line.is_some()) {
        return Err(bad_request(format!("{what} names items, not lines of a basket: give only item_number or sku")));
    }
    check_count(what, lines.len())?;
    let unguarded = |ReturnLine { item_number, sku, quantity, line: _ }| NewLine {
        item_number,
        sku,
        quantity,
        ..NewLine::default()
    };
    let (lines, sku_lines) = check_lines(lines.into_iter().map(unguarded))?;
    let lines = lines.into_iter().map(|GuardedLine { item_number, quantity, .. }| Line { item_number, quantity });
    Ok((lines.collect(), sku_lines))
}

fn check_count(what: &str, count: usize) -> Result<(), Problem> {
    if (1..=MAX_LINES).contains(&count) {
        return Ok(());
    }
    Err(invalid(format!("{what} has 1 to {MAX_LINES} lines, not {count}")))
}

fn out_of_range() -> Problem {
    invalid(format!("item_number and quantity must be integers from 1 to {MAX_NUMBER}"))
}

/// Validates the items, quantities and price limits of at most [`MAX_LINES`] lines. Returns the lines that name an item
/// number, and the lines that name a SKU.
fn check_lines(raw: impl ExactSizeIterator<Item = NewLine>) -> Result<(Vec<GuardedLine>, Vec<SkuLine>), Problem> {
    let mut lines: Vec<GuardedLine> = Vec::with_capacity(raw.len());
    let mut sku_lines = Vec::new();
    for line in raw {
        if line.item_number.is_some() == line.sku.is_some() {
            return Err(bad_request("each line needs either item_number or sku"));
        }
        let quantity = line.quantity.at_least(1).ok_or_else(out_of_range)?;
        let max_unit_cost = line.max_unit_cost.map(|cost| cost.check("max_unit_cost", 0)).transpose();
        let max_unit_cost = max_unit_cost.map_err(|why| invalid(format!("{why}: leave it out to buy at any cost")))?;
        if let Some(sku) = line.sku {
            check_identifier("sku", &sku).map_err(invalid)?;
            sku_lines.push(SkuLine::new(sku.into(), quantity, max_unit_cost));
            continue;
        }
        let item_number = line.item_number.and_then(|number| number.at_least(1)).ok_or_else(out_of_range)?;
        lines.push(GuardedLine { item_number, quantity, max_unit_cost });
        // The sum cannot overflow, because it is at most MAX_LINES * MAX_NUMBER.
        let of_item = lines.iter().filter(|line| line.item_number == item_number);
        if of_item.map(|line| line.quantity).sum::<u64>() > MAX_NUMBER {
            return Err(invalid(format!(
                "the lines of item {item_number} add up to more than {MAX_NUMBER}: send fewer units"
            )));
        }
    }
    Ok((lines, sku_lines))
}
