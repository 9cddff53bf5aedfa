//! Parses the body of `POST /v1/items:batch`, and builds its errors. An import applies all rows or none.

use std::collections::HashMap;

use catalog_model::{
    ItemNumber, MAX_IMPORT, MAX_NAMED_ROWS, TakenRow,
    v2::{Action, NewItem, Outcome, ProfilePatch},
};
use serde_json::json;

use super::{
    MAX_IMPORT_BODY,
    parse::{if_unchanged, in_range, nullable_limit, title, topic},
    profile::check_profile,
};
use crate::{
    body::{MAX_BATCH_BODY, lists::TooLong, parse_with},
    json::{ImportBatch, ImportRow, Integer, ProblemRow, default_topic},
    locations::first_stock,
    problem::{Problem, bad_request, of_row, too_large},
    refusals::{INVALID, refusal},
};

/// Parses an [`ImportBatch`].
///
/// # Errors
/// 413 or 400 if the body is malformed. 422 if rows are wrong: `items` lists the first [`MAX_NAMED_ROWS`] of them, and
/// `count` is their number.
pub fn parse_import(body: &[u8]) -> Result<Action, Problem> {
    let ImportBatch { items, existing } =
        parse_with("a batch of items", MAX_IMPORT_BODY, body, |list| too_long(body, &list))?;
    if body.len() > MAX_BATCH_BODY && are_plain(&items) {
        return Err(too_large(MAX_BATCH_BODY));
    }
    for (index, row) in items.iter().enumerate() {
        if row.item_number.is_none() && !matches!(row.source_id, Some(Some(_))) && !matches!(row.sku, Some(Some(_))) {
            return Err(of_row(index, bad_request("give item_number, source_id or sku")));
        }
        if *row == (ImportRow { item_number: row.item_number.clone(), ..ImportRow::default() }) {
            return Err(of_row(index, bad_request("give title, cost or another field besides item_number")));
        }
    }
    Ok(Action::ImportItems { items: check_rows(items, MAX_IMPORT, |row| row.item_number.clone(), item_of)?, existing })
}

/// Whether no row has the fields that allow a batch to be longer than [`MAX_BATCH_BODY`].
fn are_plain(rows: &[ImportRow]) -> bool {
    rows.iter().all(|row| row.profile() == ProfilePatch::default() && row.locations.is_none())
}

/// The error for a list that is too long to deserialize. The rows before the limit decide whether the body has too many
/// bytes as well, which takes precedence.
fn too_long(body: &[u8], list: &TooLong<'_>) -> Problem {
    let first_rows = || serde_json::from_slice::<ImportBatch>(&[&body[..list.offset], b"]}"].concat());
    if body.len() > MAX_BATCH_BODY && list.row.is_none() && first_rows().is_ok_and(|batch| are_plain(&batch.items)) {
        return too_large(MAX_BATCH_BODY);
    }
    INVALID.because(list.to_string())
}

fn item_of(item_number: Option<ItemNumber>, row: ImportRow) -> Result<NewItem, Problem> {
    let profile = row.profile();
    let absent = [row.title.is_none(), row.topic.is_none(), row.cost.is_none()];
    let mut item = NewItem::new(
        item_number,
        row.title.map(title).transpose()?.unwrap_or_default().into(),
        topic(row.topic.unwrap_or_else(default_topic))?.into(),
        in_range("cost", &row.cost.unwrap_or_default(), 0)?,
        in_range("quantity", &row.quantity.unwrap_or_default(), 0)?,
    );
    [item.keep_title, item.keep_topic, item.keep_cost] = absent;
    item.per_customer = row.per_customer.map(nullable_limit).transpose()?;
    item.profile = check_profile(profile)?;
    item.elsewhere = first_stock(row.locations)?;
    item.without_withdrawn = row.without_withdrawn == Some(true);
    item.if_unchanged = if_unchanged(row.if_unchanged)?;
    Ok(item)
}

/// Checks that a batch has 1 to `max` rows and no repeated item number, and converts each row with `check`.
pub(super) fn check_rows<R, T>(
    rows: Vec<R>,
    max: usize,
    number_of: fn(&R) -> Option<Integer>,
    check: impl Fn(Option<ItemNumber>, R) -> Result<T, Problem>,
) -> Result<Vec<T>, Problem> {
    let count = rows.len();
    if !(1..=max).contains(&count) {
        return Err(INVALID.because(format!("a request has 1 to {max} items, not {count}; nothing was done")));
    }
    let mut items = Vec::with_capacity(count);
    let mut places: HashMap<ItemNumber, usize> = HashMap::with_capacity(count);
    let mut bad = Vec::new();
    for (index, row) in rows.into_iter().enumerate() {
        let number = number_of(&row);
        let checked = number.as_ref().map(|number| in_range("item_number", number, 1)).transpose();
        let checked = checked.and_then(|number| Ok((number, check(number, row)?)));
        let checked = checked.map_err(|problem| problem.detail);
        let checked = checked.and_then(|(number, item)| match number.and_then(|number| places.insert(number, index)) {
            Some(first) => Err(format!("row {first} has this number too")),
            None => Ok(item),
        });
        match checked {
            Ok(item) => items.push(item),
            Err(why) => bad.push(ProblemRow { index, item_number: number.unwrap_or_default().0, why }),
        }
    }
    match bad.first() {
        None => Ok(items),
        Some(ProblemRow { index, why, .. }) => {
            let (verb, them) = if bad.len() == 1 { ("is", "it") } else { ("are", "them") };
            let rows = if count == 1 { "row" } else { "rows" };
            let detail = format!(
                "row {index}: {why}; {} of {count} {rows} {verb} wrong, and nothing was done: correct {them}",
                bad.len()
            );
            let named = &bad[..bad.len().min(MAX_NAMED_ROWS)];
            Err(INVALID.because(detail).with("count", bad.len()).with("items", json!(named)))
        }
    }
}

/// The problem for rows of a batch that name existing items. If the first such row has a SKU or a source id as its key,
/// the message names that key, because another item number would not help.
pub(crate) fn keys_taken(count: u64, taken: &[TakenRow], rows: &[NewItem]) -> Problem {
    let problem = refusal(&Outcome::RowsTaken { count, rows: taken.to_vec() });
    let Some(first) = taken.first() else { return problem };
    let row = rows.get(first.index as usize).filter(|row| row.item_number.is_none());
    let (name, key) = match row.and_then(|row| row.profile.as_deref()) {
        Some(ProfilePatch { source_id: Some(Some(id)), .. }) => ("source_id", id),
        Some(ProfilePatch { sku: Some(Some(sku)), .. }) => ("sku", sku),
        _ => return problem,
    };
    let others = if count > 1 { format!(" ({} more rows have this problem)", count - 1) } else { String::new() };
    let detail = format!(
        "row {}: item {} has the {name} {key:?} already{others}; nothing was done: set existing to keep or update",
        first.index, first.item_number
    );
    let problem = Problem { detail, ..problem };
    if name == "sku" { problem.with("sku", &**key) } else { problem }
}

#[cfg(test)]
mod tests;
