//! Validates stock counts.

use catalog_model::{
    ItemNumber,
    v2::{Action, CountRow, MAX_COUNT_ROWS, MAX_REASON, StockCount},
};

use super::{
    import::{check_rows, of_row},
    invalid,
    parse::in_range,
};
use crate::{
    body::{MAX_BATCH_BODY, MAX_BODY, check_identifier, optional_text, parse},
    json::{self, Integer},
    problem::{Problem, bad_request},
};

/// Parses a [`json::StockCount`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_count(item_number: ItemNumber, body: &[u8]) -> Result<Action, Problem> {
    let json::StockCount { on_hand, if_on_hand, end_holds, reason } = parse("a stock count", MAX_BODY, body)?;
    action(vec![row(item_number, &on_hand, if_on_hand)?], end_holds, reason)
}

/// Parses a [`json::StockBatch`].
///
/// # Errors
/// As [`parse_import`](super::parse_import).
pub fn parse_counts(body: &[u8]) -> Result<Action, Problem> {
    let json::StockBatch { counts, end_holds, reason } = parse("a batch of stock counts", MAX_BATCH_BODY, body)?;
    if let Some(index) = counts.iter().position(|count| count.item_number.is_some() == count.sku.is_some()) {
        return Err(of_row(index, bad_request("give either item_number or sku")));
    }
    let check = |item_number: Option<ItemNumber>, count: json::StockRow| {
        count.sku.as_ref().map_or(Ok(()), |sku| check_identifier("sku", sku)).map_err(invalid)?;
        let mut row = row(item_number.unwrap_or(0), &count.on_hand, count.if_on_hand)?;
        row.sku = count.sku.map(Into::into);
        Ok(row)
    };
    action(check_rows(counts, MAX_COUNT_ROWS, |count| count.item_number.clone(), check)?, end_holds, reason)
}

fn row(item_number: ItemNumber, on_hand: &Integer, if_on_hand: Option<Integer>) -> Result<CountRow, Problem> {
    let mut row = CountRow::new(item_number, in_range("on_hand", on_hand, 0)?);
    row.if_on_hand = if_on_hand.map(|expected| in_range("if_on_hand", &expected, 0)).transpose()?;
    Ok(row)
}

fn action(rows: Vec<CountRow>, end_holds: Option<bool>, reason: Option<String>) -> Result<Action, Problem> {
    let mut count = StockCount::new(rows);
    count.end_holds = end_holds.unwrap_or(false);
    count.reason = optional_text("reason", reason, MAX_REASON).map_err(invalid)?;
    Ok(Action::CountStock(count))
}
