//! How the messages and fields of refusals name the item, line, location or rows that they are about.

use catalog_model::{
    TakenRow,
    v2::{BasketRefusal, MAIN, WarehouseRefusal},
};

use super::declaration::Cause;
use crate::{json::ProblemRow, problem::Problem};

/// Adds the fields that all refusals about baskets, or all about the warehouse, have in common.
pub(super) fn with_subject(problem: Problem, cause: Cause<'_>) -> Problem {
    match cause {
        Cause::Basket(_, refusal) => problem
            .with_some("item_number", &refusal.item_number)
            .with_some("sku", &refusal.sku)
            .with_some("line", &refusal.line)
            .with_some("index", &refusal.index)
            .with_some("kit", &refusal.kit),
        Cause::Warehouse(_, refusal) => problem
            .with_some("item_number", &refusal.item_number)
            .with_some("location", &refusal.location)
            .with_some("cancelled", &refusal.is_cancelled.then_some(true)),
        _ => problem,
    }
}

pub(super) fn item(refusal: &BasketRefusal) -> String {
    match (refusal.item_number, &refusal.sku) {
        (Some(number), _) => format!("item {number}"),
        (None, Some(sku)) => format!("the item with the SKU {sku:?}"),
        (None, None) => "the item".to_owned(),
    }
}

/// Names the refused line, or the whole order if the request named no line.
pub(super) fn line(refusal: &BasketRefusal) -> String {
    refusal.line.as_ref().map_or("the order".to_owned(), |id| format!("line {id:?}"))
}

/// Names the refused item and, if the refusal has one, its location: `item 7 at berlin`.
pub(crate) fn item_at(refusal: &WarehouseRefusal) -> String {
    let at = refusal.location.as_ref().map(|code| format!(" at {code}")).unwrap_or_default();
    format!("item {}{at}", refusal.item_number.unwrap_or(0))
}

pub(super) fn location(refusal: &WarehouseRefusal) -> &str {
    refusal.location.as_deref().unwrap_or(MAIN)
}

/// The message for a batch in which `count` rows have item numbers that are taken. It names the first of `rows`.
pub(super) fn rows_taken(count: u64, rows: &[TakenRow]) -> String {
    let Some(TakenRow { index, withdrawn, item_number }) = rows.first() else {
        return "the numbers belong to other items; nothing was done".to_owned();
    };
    let (cause, remedy) = match withdrawn {
        true => ("belonged to a withdrawn item, and is never reused", "give it another number"),
        false => ("belongs to another item", "give it another number, or set existing to keep or update"),
    };
    let others = if count > 1 { format!(" ({} more rows have this problem)", count - 1) } else { String::new() };
    format!("row {index}: the number {item_number} {cause}{others}; nothing was done: {remedy}")
}

pub(super) fn problem_rows(rows: &[TakenRow]) -> Vec<ProblemRow> {
    let named = |row: &TakenRow| ProblemRow {
        index: row.index as usize,
        item_number: row.item_number.into(),
        why: if row.withdrawn { "withdrawn" } else { "taken" }.to_owned(),
    };
    rows.iter().map(named).collect()
}
