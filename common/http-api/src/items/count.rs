//! Validates stock counts.

use catalog_model::{
    ItemNumber,
    v2::{Action, CountRow, MAX_COUNT_ROWS, MAX_REASON, StockCount},
};

use super::{
    import::check_rows,
    invalid,
    parse::{check_promise, in_range},
};
use crate::{
    body::{MAX_BATCH_BODY, MAX_BODY, check_identifier, optional_text, parse},
    json::{self, Integer},
    locations::optional_code,
    problem::{Problem, bad_request, of_row},
};

/// Parses a [`json::StockCount`].
///
/// # Errors
/// 413 or 400 if the body is malformed, 422 if a value is out of range.
pub fn parse_count(item_number: ItemNumber, body: &[u8]) -> Result<Action, Problem> {
    let body: json::StockCount = parse("a stock count", MAX_BODY, body)?;
    let count = json::StockRow {
        on_hand: body.on_hand,
        on_shelf: body.on_shelf,
        if_on_hand: body.if_on_hand,
        if_on_shelf: body.if_on_shelf,
        location: body.location,
        without_committed: body.without_committed,
        overwrite: body.overwrite,
        tracked: body.tracked,
        without_withdrawn: body.without_withdrawn,
        ..json::StockRow::default()
    };
    check_shape(&count)?;
    action(vec![row(item_number, count)?], [body.end_holds, body.accept_shortage], body.reason)
}

fn check_shape(count: &json::StockRow) -> Result<(), Problem> {
    if count.without_committed == Some(true) && count.on_hand.is_none() {
        Err(bad_request("without_committed needs on_hand: add on_hand, or leave without_committed out"))
    } else if count.add_quantity.is_some() {
        let is_count =
            [&count.on_hand, &count.on_shelf, &count.if_on_hand, &count.if_on_shelf].iter().any(|it| it.is_some())
                || [count.overwrite, count.tracked, count.without_withdrawn].contains(&Some(true));
        if is_count { Err(bad_request("give either add_quantity or a count with its condition")) } else { Ok(()) }
    } else if count.on_hand.is_some() == count.on_shelf.is_some() {
        Err(bad_request("give either on_hand or on_shelf"))
    } else if count.overwrite == Some(true) && has_condition(count) {
        Err(bad_request("give either overwrite or a condition (if_on_hand, if_on_shelf)"))
    } else {
        Ok(())
    }
}

fn has_condition(count: &json::StockRow) -> bool {
    count.if_on_hand.is_some() || count.if_on_shelf.is_some()
}

/// Parses a [`json::StockBatch`].
///
/// # Errors
/// 413 or 400 if the body is malformed. 422 if rows are invalid, with a list of those rows.
pub fn parse_counts(body: &[u8]) -> Result<Action, Problem> {
    let json::StockBatch { mut counts, end_holds, reason, accept_shortage, overwrite } =
        parse("a batch of stock counts", MAX_BATCH_BODY, body)?;
    if let Some(index) = counts.iter().position(|count| count.item_number.is_some() == count.sku.is_some()) {
        return Err(of_row(index, bad_request("give either item_number or sku")));
    }
    for (index, count) in counts.iter().enumerate() {
        check_shape(count).map_err(|problem| of_row(index, problem))?;
    }
    for count in counts.iter_mut().filter(|count| count.add_quantity.is_none() && !has_condition(count)) {
        count.overwrite = count.overwrite.or(overwrite);
    }
    let check = |_, count: json::StockRow| {
        count.sku.as_ref().map_or(Ok(()), |sku| check_identifier("sku", sku)).map_err(invalid)?;
        let item_number = count.item_number.as_ref().map(|number| in_range("item_number", number, 1)).transpose()?;
        row(item_number.unwrap_or(0), count)
    };
    // An item may appear once per location, so rows with a location are not checked here. The replicas reject a
    // repeated pair of item and location.
    let unique = |count: &json::StockRow| if count.location.is_none() { count.item_number.clone() } else { None };
    action(check_rows(counts, MAX_COUNT_ROWS, unique, check)?, [end_holds, accept_shortage], reason)
}

fn row(item_number: ItemNumber, count: json::StockRow) -> Result<CountRow, Problem> {
    let units = |name, units: Option<Integer>| units.map(|units| in_range(name, &units, 0)).transpose();
    let on_hand = units("on_hand", count.on_hand)?;
    let on_shelf = units("on_shelf", count.on_shelf)?;
    let mut row = CountRow::new(item_number, on_hand.or(on_shelf).unwrap_or(0));
    row.if_on_hand = units("if_on_hand", count.if_on_hand)?;
    row.if_on_shelf = units("if_on_shelf", count.if_on_shelf)?;
    row.sku = count.sku.map(Into::into);
    row.is_shelf = on_shelf.is_some();
    row.without_committed = count.without_committed == Some(true);
    row.overwrite = count.overwrite == Some(true);
    row.tracked = count.tracked == Some(true);
    row.without_withdrawn = count.without_withdrawn == Some(true);
    row.location = optional_code(count.location.as_deref())?;
    row.add_quantity = count.add_quantity.map(|by| by.check_signed("add_quantity")).transpose().map_err(invalid)?;
    (row.promised, row.arrived) = check_promise(row.add_quantity, count.promised, count.arrived)?;
    Ok(row)
}

fn action(
    rows: Vec<CountRow>,
    [end_holds, accept_shortage]: [Option<bool>; 2],
    reason: Option<String>,
) -> Result<Action, Problem> {
    let mut count = StockCount::new(rows);
    count.end_holds = end_holds == Some(true);
    count.accept_shortage = accept_shortage == Some(true);
    count.reason = optional_text("reason", reason, MAX_REASON).map_err(invalid)?;
    Ok(Action::CountStock(count))
}
