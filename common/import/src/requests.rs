//! Turns an import plan into API requests, and takes such requests apart again.

use std::collections::{BTreeMap, HashSet};

use catalog_model::v2::Location;
use http_api::json::{LocationChange, PreviewRequest, StockBatch, StockRow, to_vec};
use item_files::{Count, Plan, Step};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::value::{RawValue, to_raw_value};

use crate::{Choices, row_of};

/// The maximum number of rows that the store accepts in one batch.
pub const BATCH_ROWS: usize = 1000;
/// The maximum size of a batch's rows as JSON. The store accepts a body of 1 MiB, and the body needs a few bytes
/// besides the rows.
pub const BATCH_BYTES: usize = 1_000_000;
pub const ITEMS_PATH: &str = "/v1/items:batch";
pub const STOCK_PATH: &str = "/v1/stock:batch";

const ALWAYS_JSON: &str = "a struct of text and numbers is always JSON";

/// The body of a request to [`ITEMS_PATH`] or [`STOCK_PATH`], with its rows still as JSON text.
#[derive(Debug)]
pub struct Batch<'a> {
    pub rows: Vec<&'a RawValue>,
    /// The name of the member that has the rows.
    list: &'static str,
    others: BTreeMap<&'a str, &'a RawValue>,
}

impl<'a> Batch<'a> {
    /// Returns `None` for the body of any other request.
    pub fn of(request: &'a PreviewRequest) -> Option<Self> {
        let list = match &*request.path {
            ITEMS_PATH => "items",
            STOCK_PATH => "counts",
            _ => return None,
        };
        let mut others: BTreeMap<&str, &RawValue> = serde_json::from_str(request.body.get()).ok()?;
        let rows = serde_json::from_str(others.remove(list)?.get()).ok()?;
        Some(Self { rows, list, others })
    }

    /// A member of the body besides the rows, such as `reason`.
    pub fn option<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        serde_json::from_str(self.others.get(name)?.get()).ok()
    }

    /// The rows as values of `T`.
    pub fn parsed<T: DeserializeOwned>(&self) -> serde_json::Result<Vec<T>> {
        self.rows.iter().map(|row| serde_json::from_str(row.get())).collect()
    }

    /// `request` with only the rows at the indexes for which `is_kept`. It has no key, because it is a new request.
    pub fn only(&self, request: &PreviewRequest, is_kept: impl Fn(usize) -> bool) -> PreviewRequest {
        let kept: Vec<_> = (0..self.rows.len()).filter(|at| is_kept(*at)).collect();
        let rows = to_raw_value(&Vec::from_iter(kept.iter().map(|at| self.rows[*at]))).expect(ALWAYS_JSON);
        let mut body = self.others.clone();
        body.insert(self.list, &rows);
        let lines = kept.iter().filter_map(|at| request.lines.get(*at).copied()).collect();
        new_request(&request.method, &request.path, &body, lines)
    }
}

pub(crate) fn new_request(method: &str, path: &str, body: &impl Serialize, lines: Vec<u64>) -> PreviewRequest {
    with_body(method, path, to_raw_value(body).expect(ALWAYS_JSON), lines)
}

fn with_body(method: &str, path: &str, body: Box<RawValue>, lines: Vec<u64>) -> PreviewRequest {
    let method = method.to_owned();
    PreviewRequest { method, path: path.to_owned(), body, lines, sheets: Vec::new(), key: None, if_match: None }
}

/// A request with these rows of counts or deliveries.
pub(crate) fn stock_batch(counts: Vec<StockRow>, reason: Option<String>) -> StockBatch {
    StockBatch { counts, end_holds: None, accept_shortage: None, reason, overwrite: None }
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

pub(crate) fn location_request(location: &Location) -> PreviewRequest {
    let http_api::json::Location { code, name, sells, priority, .. } = location.into();
    let change = LocationChange { name: Some(name), priority: Some(u64::from(priority).into()), sells: Some(sells) };
    new_request("PUT", &format!("/v1/locations/{code}"), &change, Vec::new())
}

/// The requests for a plan's counts. Each count has the figure that the plan has seen as its condition.
pub(crate) fn count_requests(
    counts: &[Count<'_>],
    choices: &Choices,
    is_shelf: bool,
    without_committed: bool,
) -> Vec<PreviewRequest> {
    let row = |count: &&Count<'_>| StockRow {
        item_number: Some(count.before.item_number.into()),
        on_hand: (!is_shelf).then(|| count.on_hand.into()),
        on_shelf: is_shelf.then(|| count.on_hand.into()),
        if_on_hand: (!is_shelf).then(|| count.condition.into()),
        if_on_shelf: is_shelf.then(|| count.condition.into()),
        location: count.location.as_deref().map(Into::into),
        without_committed: without_committed.then_some(true),
        tracked: count.starts_tracking.then_some(true),
        ..StockRow::default()
    };
    let request = |batch: Vec<&Count<'_>>| {
        let body = StockBatch {
            end_holds: choices.reading.ends_holds.then_some(true),
            accept_shortage: choices.reading.accepts_shortage.then_some(true),
            ..stock_batch(batch.iter().map(row).collect(), choices.reason.clone())
        };
        new_request("POST", STOCK_PATH, &body, batch.iter().map(|count| count.line).collect())
    };
    batches_of_items(counts, |count| count.before.item_number).into_iter().map(request).collect()
}

/// The requests for a plan's releases and steps, in the order in which they must be sent. A request either adds items
/// or changes them. One that adds keeps an item that has appeared meanwhile, so it can safely be repeated at any time.
pub fn item_requests(plan: &Plan<'_>, without_committed: bool) -> Vec<PreviewRequest> {
    let released: HashSet<_> = plan.releases.iter().map(|step| step.row.item_number).collect();
    let mut requests = batches(&plan.releases, |step| to_vec(&row_of(step, false)));
    let row = |step: &Step<'_>| {
        let mut row = row_of(step, without_committed);
        if let Some(seen) = row.if_unchanged.as_mut().filter(|_| released.contains(&step.row.item_number)) {
            seen.sku = Some(None);
        }
        to_vec(&row)
    };
    for steps in plan.steps.chunk_by(|one, next| one.before.is_some() == next.before.is_some()) {
        requests.extend(batches(steps, row));
    }
    requests
}

/// Splits steps of one kind into batches within the limits on rows and bytes.
fn batches(steps: &[Step<'_>], row: impl Fn(&Step<'_>) -> Vec<u8>) -> Vec<PreviewRequest> {
    let existing = if steps.first().is_some_and(|step| step.before.is_some()) { "update" } else { "keep" };
    let mut rows = steps.iter().map(|step| (step.line, row(step))).peekable();
    let mut requests = Vec::new();
    while rows.peek().is_some() {
        let mut lines = Vec::new();
        let mut body = b"{\"items\":[".to_vec();
        while let Some((line, row)) = rows
            .next_if(|(_, row)| lines.is_empty() || lines.len() < BATCH_ROWS && body.len() + row.len() <= BATCH_BYTES)
        {
            body.extend(row);
            body.push(b',');
            lines.push(line);
        }
        body.pop();
        body.extend(format!("],\"existing\":\"{existing}\"}}").bytes());
        let body = String::from_utf8(body).ok().and_then(|body| RawValue::from_string(body).ok());
        requests.push(with_body("POST", ITEMS_PATH, body.expect(ALWAYS_JSON), lines));
    }
    requests
}
