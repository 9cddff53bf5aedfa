//! Parses and validates requests about locations and transfers.

use catalog_model::v2::{Action, LocationChange, MAX_REASON, Transfer};

use crate::{
    body::{self, MAX_BODY, check_identifier, optional_text},
    json,
    locations::parse_code,
    problem::{Problem, invalid},
    selling::unpriced_lines,
};

const MAX_PRIORITY: u64 = 1_000_000;

/// Parses a [`json::LocationChange`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_location(code: &str, body: &[u8]) -> Result<Action, Problem> {
    let json::LocationChange { name, priority, sells } = body::parse("a location", MAX_BODY, body)?;
    let mut change = LocationChange::new(parse_code(code).map_err(invalid)?);
    name.as_deref().map_or(Ok(()), |name| check_identifier("name", name)).map_err(invalid)?;
    let in_range = |priority: json::Integer| {
        let priority =
            priority.at_least(0).filter(|priority| *priority <= MAX_PRIORITY).map(|priority| priority as u32);
        priority.ok_or_else(|| invalid(format!("priority must be an integer from 0 to {MAX_PRIORITY}")))
    };
    change.name = name.map(Into::into);
    change.sells = sells.map(Into::into);
    change.priority = priority.map(in_range).transpose()?;
    Ok(Action::ChangeLocation(change))
}

/// Parses a [`json::NewTransfer`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_transfer(body: &[u8]) -> Result<Transfer, Problem> {
    let json::NewTransfer { from, to, lines, reason } = body::parse("a transfer", MAX_BODY, body)?;
    if from == to {
        return Err(invalid("from and to must be different locations"));
    }
    let (lines, sku_lines) = unpriced_lines("a transfer", lines).map_err(|problem| match problem.status {
        422 => invalid(problem.detail),
        _ => problem,
    })?;
    let mut transfer = Transfer::new(parse_code(&from).map_err(invalid)?, parse_code(&to).map_err(invalid)?, lines);
    transfer.sku_lines = sku_lines;
    transfer.reason = optional_text("reason", reason, MAX_REASON).map_err(invalid)?;
    Ok(transfer)
}
