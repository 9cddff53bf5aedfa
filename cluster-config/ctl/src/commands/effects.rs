//! Reports the side effects of changing an item: on its waiting list, its holds, and the opening of its sale.

use catalog_model::v2::ProfilePatch;
use http_api::{
    json::{HoldPage, Item, ItemChange, WaitingList},
    time::rfc3339,
};
use jiff::Timestamp;

use crate::{
    failure::Failure,
    http::{Store, StoreRequest, path_with},
    key::Key,
    output::{local_time, note, warn},
};

/// Returns the number of entries in an item's waiting list. Returns 0 if the read fails, because the number is only
/// used in a note.
pub async fn places(store: &Store, item_number: u64) -> u64 {
    let request = StoreRequest::get(format!("/v1/items/{item_number}/waiting-list?read=linearizable"));
    store.read::<WaitingList>(request).await.map_or(0, |list| list.waiting)
}

/// Returns the number of active holds that contain the item. If a read fails, returns the number counted so far.
pub async fn holds(store: &Store, item_number: u64) -> u64 {
    let mut count = 0;
    let mut after = None;
    loop {
        let query =
            [("item", item_number.to_string()), ("limit", "1000".to_owned()), ("read", "linearizable".to_owned())];
        let request = StoreRequest::get(path_with("/v1/holds", query.into_iter().chain(after.map(|id| ("after", id)))));
        let Ok(page) = store.read::<HoldPage>(request).await else { return count };
        count += page.holds.len() as u64;
        after = page.next;
        if after.is_none() {
            return count;
        }
    }
}

/// Whether `change` affects customers who hold the item or are on its waiting list.
pub fn concerns_customers(change: &ItemChange) -> bool {
    change.per_customer.is_some() || change.opens_at.is_some() || change.on_sale == Some(false)
}

/// Prints what `change` means for the item's waiting-list entries (`places`) and `holds`.
pub fn tell_of_customers(change: &ItemChange, places: u64, holds: u64) {
    let fate = if change.on_sale == Some(false) {
        "they keep their order until the item is on sale again"
    } else if change.opens_at == Some(None) {
        "they are put in random order now"
    } else if change.opens_at.is_some() {
        "they are put in random order at the new opening time"
    } else {
        "they keep the quantities that they asked for, even above the new limit"
    };
    if places > 0 {
        note(format_args!("waiting-list entries: {places}; {fate}"));
    }
    if holds > 0 {
        note(format_args!("holds that stay, and can still be bought: {holds}"));
    }
}

/// Warns that `--requires-shipping` has no effect on kits, if `change` sets it and `items` contains kits.
pub fn tell_of_kits(change: &ItemChange, items: &[Item]) {
    let kits: Vec<_> = items.iter().filter(|item| item.is_kit()).map(|kit| kit.item_number).collect();
    if change.requires_shipping.is_some() && !kits.is_empty() {
        warn(format_args!(
            "--requires-shipping has no effect on kits: {}; set it for their parts",
            plain_text::first_of(&kits)
        ));
    }
}

/// Whether `patch` sets an opening time that is in the past.
pub fn opens_in_the_past(patch: &ProfilePatch) -> bool {
    patch.opens_at_ms.flatten().is_some_and(|at_ms| at_ms.cast_signed() < Timestamp::now().as_millisecond())
}

/// Refuses an opening time in the past, because opening a sale cannot be undone. A past time is accepted with `--key`,
/// since the command may be a retry, unless it would open `item` before its scheduled time.
pub fn check_opening(patch: &ProfilePatch, key: &Key, item: Option<&Item>) -> Result<(), Failure> {
    let Some(at_ms) = patch.opens_at_ms.flatten() else { return Ok(()) };
    let would_open = item.and_then(|item| item.profile().opens_at_ms).is_some_and(|scheduled| scheduled != at_ms);
    if !opens_in_the_past(patch) || (key.is_given && !would_open) {
        return Ok(());
    }
    Err(Failure::usage(format_args!(
        "--opens-at: {} is in the past: give a later time, or use catalogctl open",
        local_time(&rfc3339(at_ms))
    )))
}
