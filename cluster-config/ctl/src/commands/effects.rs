//! Reports the side effects of changing an item: on its waiting list, its holds, and the opening of its sale.

use std::collections::{HashMap, HashSet};

use catalog_model::v2::ProfilePatch;
use futures::{StreamExt, stream};
use http_api::{
    json::{HoldPage, Item, ItemChange, WaitingList},
    time::rfc3339,
};
use jiff::Timestamp;

use crate::{
    failure::Failure,
    http::{Pages, Store, StoreRequest},
    key::Key,
    output::{local_time, note, warn},
};

const CONCURRENT_READS: usize = 16;
/// About how many reads of single items cost as much as one page of all holds.
const READS_PER_PAGE: usize = 16;

/// Returns the number of entries in an item's waiting list. Returns 0 if the read fails, because the number is only
/// used in a note.
pub async fn places(store: &Store, item_number: u64) -> u64 {
    let request = StoreRequest::get(format!("/v1/items/{item_number}/waiting-list?read=linearizable"));
    store.read::<WaitingList>(request).await.map_or(0, |list| list.waiting)
}

/// Returns the number of active holds that contain the item. If a read fails, returns the number counted so far.
pub async fn holds(store: &Store, item_number: u64) -> u64 {
    let mut pages = Pages::new("/v1/holds", [("item", &*item_number.to_string()), ("read", "linearizable")]);
    let mut count = 0;
    while let Ok(Some(page)) = pages.next::<HoldPage>(store).await {
        count += page.holds.len() as u64;
    }
    count
}

/// The sum of [`places`] over `items`.
pub async fn places_of(store: &Store, items: &[Item]) -> u64 {
    let awaited = counts_by_item(store, "waiting", items.len()).await;
    let numbers = items.iter().map(|item| item.item_number);
    let numbers = numbers.filter(|number| awaited.as_ref().is_none_or(|awaited| awaited.contains_key(number)));
    sum(numbers.map(|number| places(store, number))).await
}

/// The sum of [`holds`] over `items`.
pub async fn holds_of(store: &Store, items: &[Item]) -> u64 {
    // A kit always reports no held units, because they are counted under its parts. So any kit may have holds.
    let may_be_held = items.iter().filter(|item| item.held > Some(0) || item.is_kit());
    let numbers: Vec<_> = may_be_held.map(|item| item.item_number).collect();
    match counts_by_item(store, "held", numbers.len()).await {
        Some(counts) => numbers.iter().filter_map(|number| counts.get(number)).sum(),
        None => sum(numbers.into_iter().map(|number| holds(store, number))).await,
    }
}

async fn sum(counts: impl Iterator<Item = impl Future<Output = u64>>) -> u64 {
    stream::iter(counts).buffer_unordered(CONCURRENT_READS).collect::<Vec<_>>().await.into_iter().sum()
}

/// Counts for each item the store's holds in `state` that have it. Returns `None` if a read fails, or if the list is so
/// long that reading about `items` items one by one is cheaper.
async fn counts_by_item(store: &Store, state: &str, items: usize) -> Option<HashMap<u64, u64>> {
    let mut pages = Pages::new("/v1/holds", [("state", state), ("read", "linearizable")]);
    let mut counts = HashMap::new();
    for _ in 0..items / READS_PER_PAGE {
        for hold in pages.next::<HoldPage>(store).await.ok()??.holds {
            let kits = hold.basket.iter().map(|line| line.item_number);
            let numbers: HashSet<_> = hold.lines.iter().map(|line| line.item_number).chain(kits).collect();
            numbers.into_iter().for_each(|number| *counts.entry(number).or_default() += 1);
        }
        if pages.is_complete() {
            return Some(counts);
        }
    }
    None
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
