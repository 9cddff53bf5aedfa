//! Turns an import plan into API requests.

use catalog_model::Existing;
use http_api::json::{
    ImportBatch, ImportRow, Location, LocationChange, PreviewRequest, StockBatch, StockRow, UnitsAt, to_vec,
};
use item_files::{Count, Plan, Step};
use serde::Serialize;
use serde_json::value::to_raw_value;

use crate::Shape;

/// The maximum number of rows that the store accepts in one batch.
pub const BATCH_ROWS: usize = 1000;
/// The maximum size of a batch's rows as JSON. The store accepts a body of 1 MiB, and the body needs a few bytes
/// besides the rows.
pub const BATCH_BYTES: usize = 1_000_000;

/// The API row for a step of the plan for a file of this `shape`.
pub fn row_of(Step { row, before, .. }: &Step<'_>, shape: Shape) -> ImportRow {
    let has_sku = row.profile.as_ref().is_some_and(|profile| matches!(profile.sku, Some(Some(_))));
    let adds_stock = before.is_none() && (row.quantity > 0 || !row.elsewhere.is_empty());
    let elsewhere = row.elsewhere.iter().map(|(code, units)| UnitsAt { location: code.to_string(), quantity: *units });
    let json = ImportRow {
        item_number: row.item_number.map(Into::into),
        title: (!row.keep_title).then(|| row.title.to_string()),
        topic: (!row.keep_topic).then(|| row.topic.to_string()),
        cost: (!row.keep_cost).then(|| row.cost.into()),
        quantity: before.is_none().then(|| row.quantity.into()),
        locations: (!row.elsewhere.is_empty()).then(|| elsewhere.collect()),
        per_customer: row.per_customer.map(|limit| limit.map(Into::into)),
        // A file that leaves out all sold units also leaves out those of a withdrawn item with the same SKU.
        without_withdrawn: (shape.without_committed && has_sku && adds_stock).then_some(true),
        ..ImportRow::default()
    };
    row.profile.iter().fold(json, |json, profile| json.with_profile(profile))
}

/// One stock count of an import.
#[derive(Debug)]
pub struct CountRequest<'a> {
    pub item_number: u64,
    pub location: Option<&'a str>,
    pub units: u64,
    /// Whether `units` and `condition` include the units that are sold and not shipped.
    pub is_shelf: bool,
    pub without_committed: bool,
    /// The figure that the store must still have. An import never overwrites a figure that it has not seen.
    pub condition: Option<u64>,
    pub starts_tracking: bool,
}

impl CountRequest<'_> {
    /// The API row for this count.
    pub fn row(&self) -> StockRow {
        let Self { is_shelf, units, condition, .. } = *self;
        StockRow {
            item_number: Some(self.item_number.into()),
            on_hand: (!is_shelf).then(|| units.into()),
            on_shelf: is_shelf.then(|| units.into()),
            if_on_hand: condition.filter(|_| !is_shelf).map(Into::into),
            if_on_shelf: condition.filter(|_| is_shelf).map(Into::into),
            location: self.location.map(Into::into),
            without_committed: self.without_committed.then_some(true),
            tracked: self.starts_tracking.then_some(true),
            ..StockRow::default()
        }
    }
}

/// A request with these rows of counts or deliveries, and no options.
pub(crate) fn stock_batch(counts: Vec<StockRow>) -> StockBatch {
    StockBatch { counts, end_holds: None, accept_shortage: None, reason: None, overwrite: None }
}

/// Splits rows into batches, such that the consecutive rows of one item are in the same batch.
pub(crate) fn batches_of_items<T>(rows: &[T], item_number: fn(&T) -> u64) -> Vec<Vec<&T>> {
    let mut batches: Vec<Vec<&T>> = Vec::new();
    for of_item in rows.chunk_by(|one, next| item_number(one) == item_number(next)) {
        match batches.last_mut().filter(|batch| batch.len() + of_item.len() <= BATCH_ROWS) {
            Some(batch) => batch.extend(of_item),
            None => batches.push(of_item.iter().collect()),
        }
    }
    batches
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
    let row = |count: &&Count<'_>| {
        let request = CountRequest {
            item_number: count.before.item_number,
            location: count.location.as_deref(),
            units: count.on_hand,
            is_shelf: shape.is_shelf,
            without_committed: shape.without_committed,
            condition: Some(count.condition),
            starts_tracking: count.starts_tracking,
        };
        request.row()
    };
    let counted = batches_of_items(&plan.counts, |count| count.before.item_number).into_iter().map(|batch| {
        let body = stock_batch(batch.iter().map(row).collect());
        request("POST", "/v1/stock:batch", &body, batch.iter().map(|count| count.line).collect())
    });
    // The plan has already refused existing items. Send `keep` instead of `refuse`, so that a batch can safely be
    // repeated at any time.
    let existing = if existing == Existing::Refuse { Existing::Keep } else { existing };
    let imported = [&plan.releases, &plan.steps]
        .into_iter()
        .flat_map(|steps| batches(steps.iter().map(|step| (step.line, row_of(step, shape)))))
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
