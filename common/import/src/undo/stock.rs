//! Takes back an import's counts and deliveries. Stock goes back by the difference that the journal shows for the
//! import's own requests, so that later sales stay sold.

use std::collections::{BTreeMap, HashMap};

use http_api::json::{JournalEntry, PreviewRequest, StockRow};
use item_files::StoredItem;

use super::Draft;
use crate::{
    Batch, STOCK_PATH,
    deliveries::{REASON_PREFIX, UNDO_PREFIX},
    record::Done,
    requests::{new_request, stock_batch},
    shown_rows::changed_row,
    words,
};

const COUNTED: &str = "items whose stock stays, because they were counted since";
const TRACKING: &str = "items whose stock stays, because their tracking has changed (count them)";
const ARRIVED: &str = "items whose stock stays, because promised units have arrived";
const GONE: &str = "items with units that cannot be taken back, because they are sold, held or moved (count them)";

/// The items whose stock an import has changed, by their numbers.
#[derive(Debug, Default)]
pub(super) struct StockChanges {
    items: BTreeMap<u64, Change>,
    /// The reason of each part, and the reason with which it is taken back.
    reasons: HashMap<u64, (Option<String>, String)>,
}

#[derive(Debug, Default)]
struct Change {
    part: u64,
    revision: u64,
    /// The units that the import has put on each shelf, or taken from it.
    shelves: BTreeMap<String, i64>,
    /// Why the change stays, if it does.
    obstacle: Option<&'static str>,
    is_undone: bool,
}

impl StockChanges {
    pub fn add_part(&mut self, batch: &Batch<'_>, done: &Done, import: &str) -> serde_json::Result<()> {
        let rows: Vec<StockRow> = batch.parsed()?;
        let reason: Option<String> = batch.option("reason");
        let is_delivery = rows.iter().any(|row| row.add_quantity.is_some());
        let undo_reason = match reason.as_deref().filter(|reason| is_delivery && reason.starts_with(REASON_PREFIX)) {
            Some(delivery) => format!("{UNDO_PREFIX}{delivery}"),
            None => format!("{UNDO_PREFIX}import {import}"),
        };
        self.reasons.insert(done.part, (reason, undo_reason));
        for row in rows {
            let Some(number) = row.item_number.and_then(|number| number.at_least(1)) else { continue };
            let first = Change { part: done.part, revision: done.revision, ..Change::default() };
            let change = self.items.entry(number).or_insert(first);
            let obstacles = [(row.tracked == Some(true), TRACKING), (row.arrived == Some(true), ARRIVED)];
            change.obstacle = change.obstacle.or(obstacles.into_iter().find_map(|(is_so, why)| is_so.then_some(why)));
        }
        Ok(())
    }

    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub fn numbers(&self) -> impl Iterator<Item = u64> {
        self.items.keys().copied()
    }

    pub fn has(&self, item_number: u64) -> bool {
        self.items.contains_key(&item_number)
    }

    pub fn read(&mut self, entry: &JournalEntry) {
        let revision = entry.revision.unwrap_or(0);
        for line in &entry.lines {
            let Some(change) = self.items.get_mut(&line.item_number).filter(|change| revision >= change.revision)
            else {
                continue;
            };
            let (reason, undo_reason) = &self.reasons[&change.part];
            // Other commands can have the same revision.
            let is_own = revision == change.revision
                && entry.reason == *reason
                && matches!(&*entry.kind, "count" | "adjustment" | "owed" | "promised")
                && entry.order.is_none();
            if is_own {
                for shelf in &line.shelves {
                    *change.shelves.entry(shelf.location.clone()).or_default() += shelf.shelf_change;
                }
            } else if entry.reason.as_ref() == Some(undo_reason) {
                change.is_undone = true;
            } else if entry.kind == "count" {
                change.obstacle = Some(COUNTED);
            }
        }
    }

    /// Adds one request for each of the import's requests, so that their keys are the same in every attempt.
    pub fn plan(&self, items: &BTreeMap<u64, StoredItem>, import: &str, draft: &mut Draft<'_>) {
        let mut parts = BTreeMap::<u64, Vec<StockRow>>::new();
        for (number, change) in self.items.iter().filter(|(_, change)| !change.is_undone) {
            let Some(item) = items.get(number) else { continue };
            let lost_tracking =
                (item.is_kit() || item.profile.untracked && !item.unsold.is_empty()).then_some(TRACKING);
            match change.obstacle.or(lost_tracking) {
                Some(obstacle) => draft.leave(obstacle, item, ""),
                None => parts.entry(change.part).or_default().extend(reverse(item, change, draft)),
            }
        }
        for (part, rows) in parts.into_iter().filter(|(_, rows)| !rows.is_empty()) {
            let lines = vec![0; rows.len()];
            let request =
                new_request("POST", STOCK_PATH, &stock_batch(rows, Some(self.reasons[&part].1.clone())), lines);
            draft.result.requests.push(PreviewRequest { key: Some(format!("undo-{import}-{part}")), ..request });
        }
    }
}

/// The adjustments that take back one item's change, as far as its units are still free.
fn reverse(item: &StoredItem, change: &Change, draft: &mut Draft<'_>) -> Vec<StockRow> {
    let mut rows = Vec::new();
    let mut figures = Vec::new();
    for (code, difference) in &change.shelves {
        let there = item.stock(Some(code)).pop();
        let promised = there.as_ref().map_or(0, |there| there.promised);
        let free = there.map_or(0, |there| there.available.saturating_sub(promised));
        let units = (-difference).max(-free.cast_signed());
        if units != -difference {
            draft.leave(GONE, item, &format!(": {} at {code}", units + difference));
        }
        if units == 0 {
            continue;
        }
        let before = item.units(Some(code), true);
        figures.push((code, before, before.saturating_add_signed(units)));
        rows.push(StockRow {
            item_number: Some(item.item_number.into()),
            location: Some(code.clone()),
            add_quantity: Some(units.into()),
            arrived: (units > 0 && promised > 0).then_some(false),
            ..StockRow::default()
        });
    }
    if !rows.is_empty() {
        draft.result.overview.add_stock(figures.iter().map(|(_, before, after)| (*before, *after)));
        let change = |(code, before, after): &(&String, u64, u64)| {
            words::stock_change((!item.locations.is_empty()).then_some(code.as_str()), *before, *after)
        };
        draft.show(item, || changed_row("adjust", &item.title, figures.iter().map(change).collect()));
    }
    rows
}
