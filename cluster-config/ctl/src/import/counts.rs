//! `import --stock set`: sets the stock of a file's existing items, in batches of 1,000 rows, before the rows
//! themselves are sent.
//!
//! A count that is applied twice would bring back the units that were sold in between. So each batch is saved with its
//! idempotency key before it is sent, and the next run repeats exactly that request. Once the store may have forgotten
//! the key, only items that have not changed since are counted. The condition `if_on_hand` cannot replace this: an item
//! that is set from 0 to 10 and then sells out is at 0 again.
//!
//! Each count has the figure that the import has seen as its condition. An item whose stock has changed since then is
//! left out and reported, because the file cannot know of that change.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    iter::Peekable,
    time::{Duration, SystemTime},
};

use catalog_model::v2::MAX_LOCATIONS;
use futures::{StreamExt, stream};
use http_api::json::{Counted, StockBatch};
use import_plan::{BATCH_ROWS, CountRequest, stored};
use item_files::{KIT_QUANTITIES, Places, StoredItem};

use super::{
    check::Faults,
    progress::Tracker,
    rows::Unreadable,
    stock_progress::{Count, ItemStock, PendingCount},
};
use crate::{
    cli::CountOptions,
    http::{RequestError, Store, StoreRequest},
    key,
    output::warn,
    problem::Problem,
    stock, warnings,
};

/// How long a saved request can safely be repeated with its idempotency key. The store remembers a key for 24 hours,
/// and the margin covers `--timeout` and clock drift.
const KEY_LIFETIME: Duration = Duration::from_secs(22 * 3600);
/// Item numbers that are at most this far apart are read in one page.
const MAX_GAP: u64 = 16;
/// The most concurrent reads of items' stock.
const CONCURRENT_READS: usize = 16;

/// Why an import stopped while setting stock.
#[derive(Debug)]
pub enum Stopped {
    Failed(RequestError),
    /// These rows count fewer units than are held.
    BelowHeld(Faults),
    /// The progress file cannot be written.
    NotSaved(io::Error),
    /// The imported file has changed since it was validated.
    Changed(Unreadable),
}

/// The stock that one row of the import file sets for an item.
#[derive(Debug, Default)]
pub struct WantedCount {
    pub line: u64,
    pub item_number: u64,
    pub on_hand: u64,
    /// The code of the counted location, if the file names one.
    pub location: Option<String>,
    /// Whether `on_hand` is everything on the shelf, including units that are sold but not shipped.
    pub is_shelf: bool,
    /// Whether the request states explicitly that `on_hand` excludes units that are sold but not shipped.
    pub without_committed: bool,
    /// The store's figure when the plan was made. Without a plan, the figure is read just before the count.
    pub condition: Option<u64>,
    /// Whether the shelf of a count sheet's row has moved since the plan was made.
    pub is_outdated: bool,
    pub starts_tracking: bool,
}

/// One batch of consecutive stock counts from the file, keyed by item number and location.
type Part = BTreeMap<(u64, Option<String>), WantedCount>;

/// An iterator over all stock counts of an import file.
pub type Wanted<'a> = Box<dyn Iterator<Item = Result<WantedCount, Unreadable>> + 'a>;

/// Sets the stock of all existing items in the file. `report` is called with the number of finished rows.
///
/// # Errors
/// Returns why the work stopped. The next run of the import resumes at that point.
pub async fn count_all(
    store: &Store,
    rows: Wanted<'_>,
    places: &Places,
    options: &CountOptions,
    tracker: &mut Tracker,
    mut report: impl FnMut(u64),
) -> Result<(), Stopped> {
    let mut rows = rows.peekable();
    for _ in 0..tracker.stock_progress().rows {
        let _ = rows.next();
    }
    let progress = tracker.stock_progress();
    progress.unsure.extend(progress.in_doubt.drain(..).map(|change| change.item_number));
    loop {
        let part = next_part(&mut rows).map_err(Stopped::Changed)?;
        if part.is_empty() {
            return Ok(());
        }
        count_part(store, &part, places, options, tracker).await?;
        tracker.stock_progress().pending = None;
        tracker.stock_progress().rows += part.len() as u64;
        tracker.save().map_err(Stopped::NotSaved)?;
        report(tracker.stock_progress().rows);
    }
}

/// Takes the rows of the next batch. The counts that turn an item's tracking on stay together.
fn next_part(rows: &mut Peekable<Wanted<'_>>) -> Result<Part, Unreadable> {
    let mut part = Part::new();
    let mut last_item = None;
    while part.len() < BATCH_ROWS {
        let has_room = part.len() + MAX_LOCATIONS <= BATCH_ROWS;
        let must_wait =
            |count: &WantedCount| count.starts_tracking && !has_room && last_item != Some(count.item_number);
        let Some(count) = rows.next_if(|row| !row.as_ref().is_ok_and(must_wait)).transpose()? else { break };
        last_item = Some(count.item_number);
        part.insert((count.item_number, count.location.clone()), count);
    }
    Ok(part)
}

/// Sets the stock for one batch of counts.
async fn count_part(
    store: &Store,
    part: &Part,
    places: &Places,
    options: &CountOptions,
    tracker: &mut Tracker,
) -> Result<(), Stopped> {
    let mut earlier = Vec::new();
    if let Some(pending) = tracker.stock_progress().pending.clone() {
        earlier.clone_from(&pending.counts);
        if pending.sent_at.elapsed().is_ok_and(|age| age < KEY_LIFETIME)
            && send(store, tracker, pending, true).await?.is_ok()
        {
            return Ok(());
        }
    }
    let mut current = read_stock(store, part).await.map_err(Stopped::Failed)?;
    let is_kit = |wanted: &&WantedCount| current.get(&wanted.item_number).is_some_and(|(item, _)| item.is_kit());
    let skipped: Vec<_> = part.values().filter(is_kit).filter(|wanted| wanted.on_hand > 0).collect();
    if let Some(first) = skipped.first() {
        warn(format_args!("{KIT_QUANTITIES}: {} (first in line {})", skipped.len(), places.line(first.line)));
    }
    // Each further round leaves out at least one more item.
    loop {
        let mut counts = Vec::from_iter(part.values().filter_map(|wanted| needed_count(wanted, &current)));
        let progress = tracker.stock_progress();
        if let Some(forgotten) = progress.pending.take() {
            let is_untouched = |count: &Count| {
                forgotten.counts.iter().any(|old| old.has_shelf_of(count) && old.before == count.before)
            };
            progress.unsure.extend(counts.iter().filter(|count| !is_untouched(count)).map(|count| count.item_number));
        }
        counts.retain(|count| !progress.unsure.contains(&count.item_number));
        let has_moved = |count: &&Count| {
            let wanted = &part[&(count.item_number, count.location.clone())];
            let seen = wanted.condition.or_else(|| earlier.iter().find(|old| old.has_shelf_of(count))?.condition);
            wanted.is_outdated || seen.is_some_and(|seen| Some(seen) != count.condition)
        };
        progress.moved.extend(counts.iter().filter(has_moved).map(|count| count.item_number));
        counts.retain(|count| !progress.moved.contains(&count.item_number));
        if counts.is_empty() {
            return Ok(());
        }
        let batch = PendingCount {
            key: key::fresh(),
            sent_at: SystemTime::now(),
            options: options.clone(),
            counts: counts.clone(),
        };
        let Err(problem) = send(store, tracker, batch, false).await? else { return Ok(()) };
        let named = counts.iter().find(|count| problem.fields["item_number"] == count.item_number);
        match (&*problem.code, named) {
            ("stock-changed", Some(count)) => tracker.stock_progress().moved.insert(count.item_number),
            ("below-held", _) => return Err(Stopped::BelowHeld(below_held(part, &counts, &problem))),
            _ => return Err(Stopped::Failed(RequestError::Refused { problem, doubt: false })),
        };
        earlier = counts;
        current = read_stock(store, part).await.map_err(Stopped::Failed)?;
    }
}

/// The count for a row, on condition of the `current` stock. `None` if the row would change nothing.
fn needed_count(wanted: &WantedCount, current: &BTreeMap<u64, (StoredItem, u64)>) -> Option<Count> {
    let &WantedCount { item_number, on_hand, is_shelf, without_committed, .. } = wanted;
    let location = wanted.location.as_deref();
    let (item, revision) = current.get(&item_number).filter(|(item, _)| !item.is_kit())?;
    let there = item.locations.iter().find(|there| Some(&*there.location) == location);
    let held = there.map_or(item.held, |there| there.held);
    let before = ItemStock { on_hand: item.units(location, is_shelf), held, revision: *revision };
    let starts_tracking = wanted.starts_tracking && item.profile.untracked;
    (on_hand != before.on_hand || starts_tracking).then(|| Count {
        item_number,
        location: wanted.location.clone(),
        is_shelf,
        without_committed,
        condition: Some(item.recorded(location, is_shelf)),
        starts_tracking,
        on_hand,
        before,
    })
}

/// Saves a batch of counts in the progress file, and sends it. The inner error is a definite refusal. After a failure,
/// the batch stays in the progress file unless it certainly had no effect.
async fn send(
    store: &Store,
    tracker: &mut Tracker,
    batch: PendingCount,
    was_sent: bool,
) -> Result<Result<(), Problem>, Stopped> {
    let row = |count: &Count| {
        let &Count { item_number, on_hand: units, is_shelf, without_committed, condition, starts_tracking, .. } = count;
        let location = count.location.as_deref();
        CountRequest { item_number, location, units, is_shelf, without_committed, condition, starts_tracking }.row()
    };
    let body = StockBatch {
        overwrite: None,
        accept_shortage: batch.options.accept_shortage.then_some(true),
        counts: batch.counts.iter().map(row).collect(),
        end_holds: batch.options.end_holds.then_some(true),
        reason: batch.options.reason.clone(),
    };
    let body = serde_json::to_vec(&body).expect("a struct of text and numbers is always JSON");
    let request = StoreRequest::post("/v1/stock:batch", body, &batch.key).repeated(was_sent);
    tracker.stock_progress().pending = Some(batch);
    tracker.save().map_err(Stopped::NotSaved)?;
    let unknown = |why| Stopped::Failed(RequestError::Unknown(why));
    let not_done = match store.send(&request).await {
        Ok(answer) => {
            let counted: Counted = answer.json().map_err(|_| unknown("the response could not be parsed".to_owned()))?;
            warnings::print(&answer);
            tracker.stock_progress().set += counted.changed;
            tracker.stock_progress().ended_holds += counted.ended_holds;
            return Ok(Ok(()));
        }
        Err(error @ RequestError::Unrepeatable { doubt: true, .. }) => return Err(Stopped::Failed(error)),
        Err(RequestError::Unknown(why)) => return Err(unknown(why)),
        Err(RequestError::Refused { problem, .. }) => Ok(Err(problem)),
        Err(error) => Err(Stopped::Failed(error)),
    };
    tracker.stock_progress().pending = None;
    tracker.save().map_err(Stopped::NotSaved)?;
    not_done
}

/// Lists all rows that count fewer units than are held. The store's refusal names only one such row.
fn below_held(part: &Part, counts: &[Count], problem: &Problem) -> Faults {
    let mut faults = Faults::default();
    for Count { item_number, location, on_hand, before, .. } in counts {
        let is_named =
            problem.fields["item_number"] == *item_number && problem.fields["location"].as_str() == location.as_deref();
        let held = if is_named { problem.fields["held"].as_u64().unwrap_or(before.held) } else { before.held };
        if held > *on_hand || is_named {
            let line = part[&(*item_number, location.clone())].line;
            faults.add(line, format!("item {item_number}: {on_hand} counted, {held} held"));
        }
    }
    faults
}

/// Reads the existing items of `part`, each with its revision.
async fn read_stock(store: &Store, part: &Part) -> Result<BTreeMap<u64, (StoredItem, u64)>, RequestError> {
    let read = |(first, last): (u64, u64)| async move {
        let range = format!("after={}&limit={}", first - 1, last - first + 1);
        let path = format!("/v1/items?stock=true&on_sale=any&read=linearizable&{range}");
        stock::page(store, &StoreRequest::get(path)).await
    };
    let numbers: BTreeSet<_> = part.keys().map(|(item_number, _)| *item_number).collect();
    let mut pages = stream::iter(ranges(numbers.iter().copied())).map(read).buffered(CONCURRENT_READS);
    let mut found = BTreeMap::new();
    while let Some(page) = pages.next().await {
        for item in page?.items.into_iter().filter(|item| numbers.contains(&item.item_number)) {
            let revision = item.revision;
            found.insert(item.item_number, (stored(item), revision));
        }
    }
    Ok(found)
}

/// Groups ascending item numbers into inclusive ranges, each small enough to be read as one page.
fn ranges(numbers: impl Iterator<Item = u64>) -> Vec<(u64, u64)> {
    let mut ranges: Vec<(u64, u64)> = Vec::new();
    for number in numbers {
        match ranges.last_mut() {
            Some((first, last)) if number - *last <= MAX_GAP && number - *first < BATCH_ROWS as u64 => *last = number,
            _ => ranges.push((number, number)),
        }
    }
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn close_numbers_share_a_page() {
        assert_eq!(ranges(1..=1001), [(1, 1000), (1001, 1001)]);
        assert_eq!(ranges([1, 17, 34, 1 << 53].into_iter()), [(1, 17), (34, 34), (1 << 53, 1 << 53)]);
    }
}
