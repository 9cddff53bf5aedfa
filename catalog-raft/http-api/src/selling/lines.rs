//! Lines of orders, holds and returns as clients send them, and who buys.

use catalog_model::{
    Buyer, GuardedLine, MAX_BUYER_TEXT, MAX_LINES, MAX_NUMBER,
    v2::{Purchase, SkuLine},
};

use super::invalid;
use crate::{
    body::{check_identifier, optional_text},
    json::NewLine,
    problem::{Problem, bad_request},
};

/// Checks what is bought or held, and for whom. `what` it is, is named when the number of lines is wrong.
pub(super) fn purchase(
    what: &str,
    lines: Vec<NewLine>,
    customer: Option<String>,
    note: Option<String>,
) -> Result<Purchase, Problem> {
    let (lines, sku_lines) = check_lines(what, lines.into_iter())?;
    let buyer_text = |name, text| optional_text(name, text, MAX_BUYER_TEXT).map_err(invalid);
    let buyer = Buyer { customer: buyer_text("customer", customer)?, note: buyer_text("note", note)? };
    let mut purchase = Purchase::new(lines, buyer);
    purchase.sku_lines = sku_lines;
    Ok(purchase)
}

/// Checks the numbers of lines, and how many there are. Returns the lines by number and those by SKU.
pub(super) fn check_lines(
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
