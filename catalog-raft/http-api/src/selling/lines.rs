//! Lines of orders, holds and returns as clients send them, and who buys.

use catalog_model::{
    Buyer, GuardedLine, Line, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER,
    v2::{MAX_REASON, Purchase, SkuLine},
};

use super::invalid;
use crate::{
    body::{check_identifier, optional_text},
    channels::parse_channel,
    json::{NewLine, NewOrder, ReturnLine},
    locations::sourcing,
    problem::{Problem, bad_request},
};

/// Checks what is bought or held, and for whom. `what` it is, is named when the number of lines is wrong.
pub(super) fn purchase(what: &str, order: NewOrder) -> Result<Purchase, Problem> {
    let NewOrder { mut lines, customer, note, locations, split, shipped, reference, channel } = order;
    // The command has the lines by number first.
    lines.sort_by_key(|line| line.sku.is_some());
    let unit_costs = unit_costs(&lines)?;
    let (lines, sku_lines) = check_lines(what, lines.into_iter())?;
    let buyer_text = |name, text| optional_text(name, text, MAX_BUYER_TEXT).map_err(invalid);
    let buyer = Buyer { customer: buyer_text("customer", customer)?, note: buyer_text("note", note)? };
    let mut purchase = Purchase::new(lines, buyer);
    (purchase.sku_lines, purchase.shipped) = (sku_lines, shipped == Some(true));
    purchase.sourcing = sourcing(locations, split).map_err(invalid)?;
    purchase.reference = optional_text("reference", reference, MAX_REASON).map_err(invalid)?;
    purchase.channel = channel.as_deref().map(parse_channel).transpose().map_err(invalid)?;
    purchase.unit_costs = unit_costs;
    Ok(purchase)
}

/// The lines' own prices, if any has one.
fn unit_costs(lines: &[NewLine]) -> Result<Vec<Option<u64>>, Problem> {
    if lines.len() > MAX_LINES || lines.iter().all(|line| line.unit_cost.is_none()) {
        return Ok(Vec::new());
    }
    let cost_of = |line: &NewLine| {
        let mut of_item =
            lines.iter().filter(|other| (&other.item_number, &other.sku) == (&line.item_number, &line.sku));
        if of_item.any(|other| other.unit_cost != line.unit_cost) {
            return Err(invalid("an order has one price for each item: give all its lines the same unit_cost"));
        }
        let out_of_range = || invalid(format!("unit_cost must be an integer from 0 to {MAX_NUMBER}"));
        line.unit_cost.as_ref().map(|cost| cost.at_least(0).ok_or_else(out_of_range)).transpose()
    };
    lines.iter().map(cost_of).collect()
}

/// As [`check_lines`], for lines without prices.
pub(crate) fn unpriced_lines(what: &str, lines: Vec<ReturnLine>) -> Result<(Vec<Line>, Vec<SkuLine>), Problem> {
    let unguarded =
        |ReturnLine { item_number, sku, quantity }| NewLine { item_number, sku, quantity, ..NewLine::default() };
    let (lines, sku_lines) = check_lines(what, lines.into_iter().map(unguarded))?;
    let lines = lines.into_iter().map(|GuardedLine { item_number, quantity, .. }| Line { item_number, quantity });
    Ok((lines.collect(), sku_lines))
}

/// Checks the numbers of lines, and how many there are. Returns the lines by number and those by SKU.
fn check_lines(
    what: &str,
    raw: impl ExactSizeIterator<Item = NewLine>,
) -> Result<(Vec<GuardedLine>, Vec<SkuLine>), Problem> {
    if !(1..=MAX_LINES).contains(&raw.len()) {
        return Err(invalid(format!("{what} has 1 to {MAX_LINES} lines, not {}", raw.len())));
    }
    let mut lines: Vec<GuardedLine> = Vec::with_capacity(raw.len());
    let mut sku_lines = Vec::new();
    let out_of_range = || invalid(format!("item_number and quantity must be integers from 1 to {MAX_NUMBER}"));
    for line in raw {
        if line.item_number.is_some() == line.sku.is_some() {
            return Err(bad_request("each line needs either item_number or sku"));
        }
        let quantity = line.quantity.at_least(1).ok_or_else(out_of_range)?;
        let max_unit_cost = match line.max_unit_cost {
            None => None,
            Some(cost) => Some(cost.at_least(0).ok_or_else(|| {
                invalid(format!(
                    "max_unit_cost must be an integer from 0 to {MAX_NUMBER}: leave it out to buy at any cost"
                ))
            })?),
        };
        if let Some(sku) = line.sku {
            check_identifier("sku", &sku).map_err(invalid)?;
            sku_lines.push(SkuLine::new(sku.into(), quantity, max_unit_cost));
            continue;
        }
        let item_number = line.item_number.and_then(|number| number.at_least(1)).ok_or_else(out_of_range)?;
        lines.push(GuardedLine { item_number, quantity, max_unit_cost });
        // At most MAX_LINES * MAX_NUMBER: far from overflow.
        let of_item = lines.iter().filter(|line| line.item_number == item_number);
        if of_item.map(|line| line.quantity).sum::<u64>() > MAX_NUMBER {
            return Err(invalid(format!("the lines of item {item_number} add up to more than {MAX_NUMBER}")));
        }
    }
    Ok((lines, sku_lines))
}
