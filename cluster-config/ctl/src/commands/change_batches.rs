//! Sends one change of many items in batches.

use http_api::json::{ImportRow, Item, ItemChange};
use import_plan::{BATCH_BYTES, BATCH_ROWS, ITEMS_PATH};
use serde::Serialize;

use super::{Tools, body};
use crate::{
    failure::Failure,
    http::{RequestError, StoreRequest},
    key::{self, Key},
    output::bar,
    warnings,
};

#[derive(Serialize)]
struct Updates {
    items: Vec<ImportRow>,
    existing: &'static str,
}

/// Whether a batch treats `change` as single requests do. A batch ignores some values that do not suit a kit or a fee,
/// where a single request is refused, and the user must learn of that.
fn suits_a_batch(change: &ItemChange) -> bool {
    change.tracked.is_none() && change.requires_shipping != Some(true) && change.parts.is_none()
}

/// Applies `change` to `items`, and returns those that still need a request each. A batch changes all of its items or
/// none, so the items of a refused batch are among them: that way, only the items at fault stay unchanged.
///
/// Each batch has a key that is derived from `key` and its position. The batches are sent in turn, so a retry whose
/// items have shifted is stopped before it can change any item for a second time.
pub async fn send<'a>(
    tools: &Tools,
    items: &'a [Item],
    change: &ItemChange,
    key: &Key,
) -> Result<Vec<&'a Item>, Failure> {
    if !suits_a_batch(change) {
        return Ok(items.iter().collect());
    }
    let ItemChange { title, topic, cost, per_customer, .. } = change.clone();
    let values = ImportRow { title, topic, cost, per_customer, ..ImportRow::default() }.with_profile(&change.profile());
    let row = |number: u64| ImportRow { item_number: Some(number.into()), ..values.clone() };
    let most_rows = (BATCH_BYTES / (body(&row(u64::MAX)).len() + 1)).clamp(1, BATCH_ROWS);
    let id = key::order_id(&key.text);
    let progress = bar(items.len() as u64, "changed");
    let mut left = Vec::new();
    for (position, batch) in items.chunks(most_rows).enumerate() {
        let updates = Updates { items: batch.iter().map(|item| row(item.item_number)).collect(), existing: "update" };
        let request = StoreRequest::post(ITEMS_PATH, body(&updates), &format!("{id}.batch-{position}"));
        let failure = match tools.store.send(&request.repeated(key.is_given)).await {
            Ok(answer) => {
                progress.suspend(|| warnings::print(&answer));
                progress.inc(batch.len() as u64);
                continue;
            }
            Err(RequestError::Refused { problem, .. }) if problem.code == "key-reused" => Failure::refused(
                "this --key was used for another change, or the selected items are no longer the same: check them with \
                 --preview, and run this again with a new key",
            ),
            // Single requests would pass the block of their batch, and could halt the replicas again.
            Err(RequestError::Refused { problem, .. }) if !problem.is_denied() && !problem.is_blocked() => {
                left.extend(batch);
                continue;
            }
            Err(error) => tools.write_failed(error, key),
        };
        progress.finish_and_clear();
        let done = position * most_rows - left.len();
        return Err(failure.and(format_args!("; at least {done} of {} items are changed", items.len())));
    }
    progress.finish_and_clear();
    Ok(left)
}
