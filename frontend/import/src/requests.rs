//! Turns a plan into requests.

use catalog_model::Existing;
use http_api::json::{
    ImportBatch, ImportRow, Location, LocationChange, PreviewRequest, StockBatch, StockRow, UnitsAt, to_vec,
};
use item_files::{Plan, Step};
use serde::Serialize;
use serde_json::value::to_raw_value;

use crate::Shape;

/// The most rows in a batch that the store accepts.
pub const BATCH_ROWS: usize = 1000;
/// The most bytes of rows as JSON. Every release accepts a body of 1 MiB, which also has a few bytes around the rows.
pub const BATCH_BYTES: usize = 1_000_000;

/// The row of a step. With `is_complete`, it has all five fields, which stores below level 6 require.
pub fn row_of(Step { row, before, .. }: &Step<'_>, is_complete: bool) -> ImportRow {
    let json = ImportRow {
        item_number: row.item_number.map(Into::into),
        title: (is_complete || !row.keep_title).then(|| row.title.to_string()),
        topic: (is_complete || !row.keep_topic).then(|| row.topic.to_string()),
        cost: (is_complete || !row.keep_cost).then(|| row.cost.into()),
        quantity: (is_complete || before.is_none()).then(|| row.quantity.into()),
        locations: (!row.elsewhere.is_empty()).then(|| {
            row.elsewhere
                .iter()
                .map(|(code, quantity)| UnitsAt { location: code.to_string(), quantity: *quantity })
                .collect()
        }),
        per_customer: row.per_customer.map(|limit| limit.map(Into::into)),
        ..ImportRow::default()
    };
    row.profile.iter().fold(json, |json, profile| json.with_profile(profile))
}

/// The row of a count. With `is_shelf`, the units include those that are sold and not shipped.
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

/// The path and the body that add a location.
pub fn location_request(Location { code, name, sells, priority, .. }: &Location) -> (String, LocationChange) {
    (
        format!("/v1/locations/{code}"),
        LocationChange { name: Some(name.clone()), priority: Some(u64::from(*priority).into()), sells: Some(*sells) },
    )
}

/// The requests of a plan but for its receipts, in the order in which they must be sent.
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
        request(
            "POST",
            "/v1/stock:batch",
            &StockBatch { counts, end_holds: None, accept_shortage: None, reason: None },
            lines,
        )
    });
    // The plan has refused existing items already. With `keep`, a batch can be repeated at any time.
    let existing = if existing == Existing::Refuse { Existing::Keep } else { existing };
    let imported = [&plan.releases, &plan.steps]
        .into_iter()
        .flat_map(|steps| batches(steps.iter().map(|step| (step.line, row_of(step, shape.is_own_format)))))
        .map(|(lines, items)| request("POST", "/v1/items:batch", &ImportBatch { items, existing }, lines));
    located.chain(counted).chain(imported).collect()
}

pub(crate) fn request(method: &str, path: &str, body: &impl Serialize, lines: Vec<u64>) -> PreviewRequest {
    let body = to_raw_value(body).expect("a struct of text and numbers is always JSON");
    PreviewRequest { method: method.to_owned(), path: path.to_owned(), body, lines, key: None }
}

/// Cuts rows with their lines into batches within the limits.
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
