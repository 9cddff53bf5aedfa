//! Parses the body of `POST /v1/items:batch`, and builds its errors. An import applies all rows or none.

use std::collections::HashMap;

use catalog_model::{
    ItemNumber, MAX_IMPORT, MAX_NAMED_ROWS, TakenRow,
    v2::{Action, MAX_ATTRIBUTE_BYTES, MAX_NAMED_TEXTS, NewItem, Outcome, ProfilePatch, RowFault},
};
use serde_json::json;

use super::{
    MAX_IMPORT_BODY,
    parse::{if_unchanged, in_range, nullable_limit, title, topic},
    profile::check_profile,
};
use crate::{
    body::{MAX_BATCH_BODY, parse},
    json::{ImportBatch, ImportRow, Integer, ProblemRow},
    locations::first_stock,
    problem::{Problem, bad_request, too_large},
};

/// The topic of a new item whose row has none.
const DEFAULT_TOPIC: &str = "Other";

/// Parses an [`ImportBatch`].
///
/// # Errors
/// 413 or 400 if the body is malformed. 422 if rows are wrong: `items` lists the first [`MAX_NAMED_ROWS`] of them, and
/// `count` is their number.
pub fn parse_import(body: &[u8]) -> Result<Action, Problem> {
    let ImportBatch { items, existing } = parse("a batch of items", MAX_IMPORT_BODY, body)?;
    if body.len() > MAX_BATCH_BODY
        && items.iter().all(|row| row.profile() == ProfilePatch::default() && row.locations.is_none())
    {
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

fn item_of(item_number: Option<ItemNumber>, row: ImportRow) -> Result<NewItem, Problem> {
    let profile = row.profile();
    let absent = [row.title.is_none(), row.topic.is_none(), row.cost.is_none()];
    let mut item = NewItem::new(
        item_number,
        row.title.map(title).transpose()?.unwrap_or_default().into(),
        row.topic.map(topic).transpose()?.as_deref().unwrap_or(DEFAULT_TOPIC).into(),
        in_range("cost", &row.cost.unwrap_or_default(), 0)?,
        in_range("quantity", &row.quantity.unwrap_or_default(), 0)?,
    );
    [item.keep_title, item.keep_topic, item.keep_cost] = absent;
    item.per_customer = row.per_customer.map(nullable_limit).transpose()?;
    item.profile = check_profile(profile)?;
    item.elsewhere = first_stock(row.locations)?;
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
        let detail = format!("a request has 1 to {max} items, not {count}; nothing was done");
        return Err(Problem::new(422, "invalid", detail));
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
            Err(naming(Problem::new(422, "invalid", detail), bad.len() as u64, &bad[..bad.len().min(MAX_NAMED_ROWS)]))
        }
    }
}

/// The error for import rows whose item numbers are already in use.
pub(crate) fn rows_taken(count: u64, rows: &[TakenRow]) -> Problem {
    let named = |row: &TakenRow| ProblemRow {
        index: row.index as usize,
        item_number: row.item_number.into(),
        why: if row.withdrawn { "withdrawn" } else { "taken" }.to_owned(),
    };
    let detail = match rows.first() {
        Some(TakenRow { index, withdrawn, item_number }) => {
            let (is, then) = match withdrawn {
                true => ("belonged to a withdrawn item, and is never reused", "give it another number"),
                false => ("belongs to another item", "give it another number, or set existing to keep or update"),
            };
            let others =
                if count > 1 { format!(" ({} more rows have this problem)", count - 1) } else { String::new() };
            format!("row {index}: the number {item_number} {is}{others}; nothing was done: {then}")
        }
        None => "the numbers belong to other items; nothing was done: choose other item numbers".to_owned(),
    };
    naming(
        Problem::of(&Outcome::RowsTaken { count, rows: Vec::new() }, detail),
        count,
        &rows.iter().map(named).collect::<Vec<_>>(),
    )
}

/// The error for import rows whose keys are already in use. If the first such row is identified by a SKU or a source
/// id, the message names that key, because the advice of [`rows_taken`] to choose another number would not help.
pub(crate) fn keys_taken(count: u64, taken: &[TakenRow], rows: &[NewItem]) -> Problem {
    let problem = rows_taken(count, taken);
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

/// The error for a batch whose row `index` conflicts with the catalogue or with another row.
pub(crate) fn row_refused(index: u32, fault: RowFault) -> Problem {
    of_row(index as usize, row_fault(fault))
}

/// The error for a [`RowFault`], without a row index. Also used for requests about a single item.
#[deny(clippy::wildcard_enum_match_arm)]
pub(crate) fn row_fault(fault: RowFault) -> Problem {
    let problem = |detail: String| Problem::of(&Outcome::RowRefused { index: 0, fault }, detail);
    let taken = |name, owner: ItemNumber| {
        let detail = format!("item {owner} has this {name}: choose another, or remove it from that item first");
        problem(detail).with("item_number", owner)
    };
    match fault {
        RowFault::SkuTaken(owner) => taken("sku", owner),
        RowFault::SourceIdTaken(owner) => taken("source_id", owner),
        RowFault::Repeats(row) => {
            problem(format!("row {row} has the same item, sku or source_id: list each item only once"))
        }
        RowFault::UnknownKey => {
            problem("no item has this key, and a new item needs a title: correct the key, or add a title".to_owned())
        }
        RowFault::AttributesTooLong => problem(format!(
            "with its current attributes, the item would have more than {MAX_NAMED_TEXTS} attributes or \
             {MAX_ATTRIBUTE_BYTES} bytes of them: remove some with null"
        )),
        _ => problem("the item conflicts with the catalogue: check its sku, source_id and attributes".to_owned()),
    }
}

pub(super) fn of_row(index: usize, problem: Problem) -> Problem {
    Problem { detail: format!("row {index}: {}; nothing was done", problem.detail), ..problem }.with("index", index)
}

fn naming(problem: Problem, count: u64, rows: &[ProblemRow]) -> Problem {
    problem.with("count", count).with("items", json!(rows))
}

#[cfg(test)]
mod tests;
