//! What an import does about the refusals that it can meet although its plan was correct: the store has changed since.

use std::collections::HashSet;

use http_api::json::{ImportRow, ItemPage, ItemValues, PreviewRequest};
use import_plan::{
    Batch, has_values,
    record::{LeftOut, Obstacle, Sent},
    stored,
};
use item_files::{Places, TOLD};
use serde::Deserialize;

use crate::{
    advice,
    failure::Failure,
    http::{Store, StoreRequest},
    key,
    problem::Problem,
};

/// What identifies a row of either kind of batch.
#[derive(Deserialize)]
pub struct Shelf {
    #[serde(default)]
    pub item_number: u64,
    pub location: Option<String>,
    #[serde(default, alias = "on_shelf")]
    pub on_hand: i64,
    #[serde(default, alias = "if_on_shelf")]
    pub if_on_hand: i64,
}

/// A row that a problem document lists.
#[derive(Deserialize)]
struct WrongRow {
    index: usize,
    item_number: serde_json::Value,
    why: String,
}

fn wrong_rows(problem: &Problem) -> Vec<WrongRow> {
    Vec::deserialize(&problem.fields["items"]).unwrap_or_default()
}

/// The part `sent` without all rows of the items for which `is_left_out`, under a new key. `None` if there are none.
pub fn without(sent: &Sent, why: Obstacle, is_left_out: impl Fn(usize, &Shelf) -> bool) -> Option<Sent> {
    let batch = Batch::of(&sent.request)?;
    let rows: Vec<Shelf> = batch.parsed().ok()?;
    let named = rows.iter().enumerate().filter(|(at, row)| is_left_out(*at, row));
    let numbers: HashSet<_> = named.map(|(_, row)| row.item_number).collect();
    let dropped = rows.iter().zip(&sent.request.lines).filter(|(row, _)| numbers.contains(&row.item_number));
    let dropped = dropped.map(|(row, line)| LeftOut { line: *line, item_number: row.item_number, why });
    let left_out = sent.left_out.iter().copied().chain(dropped).collect();
    let request = batch.only(&sent.request, |at| !numbers.contains(&rows[at].item_number));
    (!numbers.is_empty()).then(|| Sent { key: key::fresh(), request, left_out, ..*sent })
}

/// The part to send in place of a refused one, without the rows that caused the refusal. `None` if it must stop the
/// import.
pub fn remainder(sent: &Sent, problem: &Problem, skips_withdrawn: bool) -> Option<Sent> {
    let is_named = |_, row: &Shelf| problem.fields["item_number"] == row.item_number;
    match &*problem.code {
        "stock-changed" => without(sent, Obstacle::Moved, is_named),
        "edit-conflict" => without(sent, Obstacle::Edited, is_named),
        "no-such-item" => without(sent, Obstacle::Withdrawn, is_named),
        "number-taken" if skips_withdrawn => {
            let rows = wrong_rows(problem);
            without(sent, Obstacle::Withdrawn, |at, _| rows.iter().any(|row| row.index == at && row.why == "withdrawn"))
        }
        _ => None,
    }
}

/// Whether a repeated request conflicts with its own first attempt, whose key the store has forgotten. A batch is
/// applied as a whole, so one item with the new values shows that.
pub async fn is_own_conflict(store: &Store, request: &PreviewRequest, problem: &Problem) -> Result<bool, Failure> {
    let rows = Batch::of(request)
        .filter(|_| problem.code == "edit-conflict")
        .and_then(|batch| batch.parsed::<ImportRow>().ok());
    let number = problem.fields["item_number"].as_u64();
    let is_named = |row: &ImportRow| row.item_number.as_ref().and_then(|own| own.at_least(1)) == number;
    let Some(row) = rows.into_iter().flatten().find(is_named) else { return Ok(false) };
    let path = format!("/v1/items?stock=true&on_sale=any&read=linearizable&numbers={}", number.unwrap_or(0));
    let page: ItemPage = store.read(StoreRequest::get(path)).await?;
    let profile = row.profile();
    let ImportRow { title, topic, cost, per_customer, .. } = row;
    let values = ItemValues { title, topic, cost, per_customer, ..ItemValues::default() }.with_profile(&profile);
    Ok(page.items.into_iter().any(|item| has_values(&stored(item), &values)))
}

/// The cause of a refusal that stops the import of the file `name`, with the lines that it is about.
pub fn describe(request: &PreviewRequest, problem: &Problem, name: &str, places: &Places) -> String {
    let mut text = explain(problem).unwrap_or_else(|| advice::of(problem));
    let place = |index: usize| request.lines.get(index).map(|line| places.in_file(name, *line));
    let rows = wrong_rows(problem);
    for WrongRow { index, item_number, why } in rows.iter().take(TOLD) {
        let why = if why == "withdrawn" { "it was withdrawn, and its number is never used again" } else { why };
        text.extend(place(*index).map(|place| format!("\n{place}: item {item_number}: {why}")));
    }
    let others = problem.fields["count"].as_u64().unwrap_or(0).saturating_sub(rows.len().min(TOLD) as u64);
    if others > 0 {
        text += &format!("\n... and {others} more");
    }
    let by_item = || {
        let rows: Vec<Shelf> = Batch::of(request)?.parsed().ok()?;
        rows.iter().position(|row| problem.fields["item_number"] == row.item_number)
    };
    let single =
        problem.fields["index"].as_u64().map(|index| index as usize).or_else(by_item).filter(|_| rows.is_empty());
    text.extend(single.and_then(place).map(|place| format!("\n{place}: this row was refused")));
    text
}

/// What is wrong, and how the next run can get past it. `None` if the usual advice for the problem fits.
fn explain(problem: &Problem) -> Option<String> {
    let item = &problem.fields["item_number"];
    Some(match &*problem.code {
        "withdrawn-committed" => format!(
            "the withdrawn item {item} had the SKU {} too, and has {} sold and not shipped, which the file's quantity \
             may include: ship or cancel those orders first; or leave all sold units out of the file's quantities, and \
             add --count without-committed",
            problem.fields["sku"], problem.fields["committed"]
        ),
        "count-unclear" => "units were sold during the import, and are not shipped yet: say with --count on-shelf or \
                            --count without-committed whether the quantities include such units"
            .to_owned(),
        "delivery-unclear" => "units were promised during the import: say with --arrived yes or --arrived no whether \
                               this delivery brings them"
            .to_owned(),
        "below-held" => format!(
            "more units of item {item} are held than the file counts: add --end-holds, which ends the newest holds, or \
             --accept-shortage, which records the missing units as owed"
        ),
        "number-taken" => {
            "rows have the numbers of withdrawn items: remove them, or add --existing keep, which skips them".to_owned()
        }
        "count-needed" => {
            format!("item {item} is tracked only after a count of each location that has it: give those quantities")
        }
        "price-needed" => format!("item {item} has no price, so it cannot go on sale: give its row a price"),
        _ => return None,
    })
}
