//! Validates the ids and the custom prices that a request gives to the lines of a purchase.

use catalog_model::v2::LineTerms;

use super::{invalid, line_id};
use crate::{
    json::{Integer, NewLine},
    problem::{Problem, bad_request},
};

/// Validates an optional amount of money. `name` is the field to name in the error.
pub(super) fn optional_amount(name: &str, amount: Option<&Integer>) -> Result<Option<u64>, Problem> {
    amount.map(|amount| amount.check(name, 0)).transpose().map_err(invalid)
}

/// The `unit_cost` of each line. Empty if no line has a `unit_cost`.
pub(super) fn unit_costs(lines: &[NewLine]) -> Result<Vec<Option<u64>>, Problem> {
    if lines.iter().all(|line| line.unit_cost.is_none()) {
        return Ok(Vec::new());
    }
    lines.iter().map(|line| optional_amount("unit_cost", line.unit_cost.as_ref())).collect()
}

/// The id and the total of each line. Empty unless a line has an id or a total, or one item has several prices, so that
/// simple purchases also work while an upgrade is unfinished.
pub(super) fn line_terms(lines: &[NewLine]) -> Result<Vec<LineTerms>, Problem> {
    let needs_basket = |line: &NewLine| line.id.is_some() || line.total.is_some() || has_other_price(line, lines);
    if !lines.iter().any(needs_basket) {
        return Ok(Vec::new());
    }
    lines.iter().map(terms_of).collect()
}

/// Whether `line` has a `unit_cost`, and another line for the same item has a different `unit_cost` or none.
fn has_other_price(line: &NewLine, lines: &[NewLine]) -> bool {
    let mut of_item = lines.iter().filter(|other| other.item_number == line.item_number && other.sku == line.sku);
    line.unit_cost.is_some() && of_item.any(|other| other.unit_cost != line.unit_cost)
}

fn terms_of(line: &NewLine) -> Result<LineTerms, Problem> {
    if line.total.is_some() && line.unit_cost.is_some() {
        return Err(bad_request("a line has both total and unit_cost: give only one of the two"));
    }
    let mut terms = LineTerms::default();
    terms.id = line.id.as_deref().map(line_id).transpose()?;
    terms.total = optional_amount("total", line.total.as_ref())?;
    Ok(terms)
}
