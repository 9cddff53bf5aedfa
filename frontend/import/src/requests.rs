//! Turns an import plan into API requests.

use catalog_model::Existing;
use http_api::json::{
    ImportBatch, ImportRow, Location, LocationChange, PreviewRequest, StockBatch, StockRow, UnitsAt, to_vec,
};
use item_files::{Plan, Step};
use serde::Serialize;
use serde_json::value::to_raw_value;

use crate::Shape;

/// The maximum number of rows that the store accepts in one batch.
pub const BATCH_ROWS: usize = 1000;
/// The maximum size of a batch's rows as JSON. The store accepts a body of 1 MiB, and the body needs a few bytes
/// besides the rows.
pub const BATCH_BYTES: usize = 1_000_000;

/// The API row for a step of a plan.
pub fn row_of(Step { row, before, .. }: &Step<'_>) -> ImportRow {
    let elsewhere = row.elsewhere.iter().map(|(code, units)| UnitsAt { location: code.to_string(), quantity: *units });
    let json = ImportRow {
        item_number: row.item_number.map(Into::into),
        title: (!row.keep_title).then(|| row.title.to_string()),
        topic: (!row.keep_topic).then(|| row.topic.to_string()),
        cost: (!row.keep_cost).then(|| row.cost.into()),
        quantity: before.is_none().then(|| row.quantity.into()),
        locations: (!row.elsewhere.is_empty()).then(|| elsewhere.collect()),
        per_customer: row.per_customer.map(|limit| limit.map(Into::into)),
        ..ImportRow::default()
    };
    row.profile.iter().fold(json, |json, profile| json.with_profile(profile))
}

/// The API row for a stock count. With `is_shelf`, `units` includes the units that are sold and not shipped.
pub fn count_row(
    item_number: u64,
    location: Option<&str>,
    units: u64,
    is_shelf: bool,
    without_committed: bool,
) -> StockRow {
    StockRow {
        item_number: Some(item_number.into()),
        on_hand: (!is_shelf).then(|| units.into()),
        on_shelf: is_shelf.then(|| units.into()),
        location: location.map(Into::into),
        without_committed: without_committed.then_some(true),
        ..StockRow::default()
    }
}

/// The path and the body of the request that adds a location.
pub fn location_request(Location { code, name, sells, priority, .. }: &Location) -> (String, LocationChange) {
    let priority = Some(u64::from(*priority).into());
    (format!("/v1/locations/{code}"), LocationChange { name: Some(name.clone()), priority, sells: Some(*sells) })
}

/// The requests that carry out a plan, in the order in which they must be sent. The receipts of a delivery are not
/// included.
pub(crate) fn requests(
    plan: &Plan<'_>,
    shape: Shape,
    existing: Existing,
    locations: &[Location],
) -> Vec<PreviewRequest> {
    let located = locations.iter().map(location_request).map(|(path, body)| request("PUT", &path, &body, Vec::new()));
    let counts = plan.counts.iter().map(|count| {
        let item_number = count.before.item_number;
        let location = count.location.as_deref();
        let row = count_row(item_number, location, count.on_hand, shape.is_shelf, shape.without_committed);
        (count.line, StockRow { if_on_shelf: count.if_on_shelf.map(Into::into), ..row })
    });
    let counted = batches(counts).map(|(lines, counts)| {
        let body = StockBatch { counts, end_holds: None, accept_shortage: None, reason: None };
        request("POST", "/v1/stock:batch", &body, lines)
    });
    // The plan has already refused existing items. Send `keep` instead of `refuse`, so that a batch can safely be
    // repeated at any time.
    let existing = if existing == Existing::Refuse { Existing::Keep } else { existing };
    let imported = [&plan.releases, &plan.steps]
        .into_iter()
        .flat_map(|steps| batches(steps.iter().map(|step| (step.line, row_of(step)))))
        .map(|(lines, items)| request("POST", "/v1/items:batch", &ImportBatch { items, existing }, lines));
    located.chain(counted).chain(imported).collect()
}

pub(crate) fn request(method: &str, path: &str, body: &impl Serialize, lines: Vec<u64>) -> PreviewRequest {
    let body = to_raw_value(body).expect("a struct of text and numbers is always JSON");
    PreviewRequest { method: method.to_owned(), path: path.to_owned(), body, lines, sheets: Vec::new(), key: None }
}

/// Splits rows, each paired with its line number, into batches within the limits on rows and bytes.
fn batches<T: Serialize>(rows: impl Iterator<Item = (u64, T)>) -> impl Iterator<Item = (Vec<u64>, Vec<T>)> {
    let mut rows = rows.map(|(line, row)| (to_vec(&row).len() + 1, line, row)).peekable();
    std::iter::from_fn(move || {
        let mut lines = Vec::new();
        let mut batch = Vec::new();
        let mut bytes = 0;
        while let Some((size, line, row)) =
            rows.next_if(|(size, ..)| lines.is_empty() || lines.len() < BATCH_ROWS && bytes + size <= BATCH_BYTES)
        {
            bytes += size;
            lines.push(line);
            batch.push(row);
        }
        (!lines.is_empty()).then_some((lines, batch))
    })
}
