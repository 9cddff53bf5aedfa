//! Cuts a saved plan into the parts that are sent, and decides what is left to send after an interruption.
//!
//! A count that is applied twice would bring back the units that were sold in between. Its condition cannot prevent
//! that alone: an item that is set from 0 to 10 and then sells out is at 0 again. So a part without an outcome is
//! repeated under its key, and the journal shows which items must no longer be counted.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    io,
    time::Duration,
};

use catalog_model::v2::MAIN;
use http_api::json::PreviewRequest;
use import_plan::{
    Batch, ITEMS_PATH, STOCK_PATH,
    record::{Obstacle, Outcome, Record, Sent},
};
use jiff::Timestamp;

use super::{
    journal,
    refusals::{Shelf, without},
    saved_plan::SavedPlan,
};
use crate::{failure::Failure, http::Store, key};

/// How long a request can safely be repeated with its idempotency key. A store may forget a key after 24 hours, and the
/// margin covers `--timeout` and clock drift.
const KEY_LIFETIME: Duration = Duration::from_secs(22 * 3600);

fn now_ms() -> u64 {
    Timestamp::now().as_millisecond().unsigned_abs()
}

/// Whether a part changes stock, and is too old to be repeated under its key.
fn is_too_old(sent: &Sent) -> bool {
    sent.request.path == STOCK_PATH && u128::from(now_ms().saturating_sub(sent.time_ms)) >= KEY_LIFETIME.as_millis()
}

/// A part, and whether an earlier run has sent it under the same key.
#[derive(Debug)]
pub struct Part {
    pub sent: Sent,
    pub is_repeated: bool,
}

/// The parts that are still to be sent.
#[derive(Debug, Default)]
pub struct Parts {
    /// The parts that come before the rest of the plan.
    waiting: VecDeque<Part>,
    plan: Option<SavedPlan>,
    /// The rest of the plan's current request.
    current: Option<PreviewRequest>,
    /// The number of the plan's rows that earlier runs have made into parts, and that have not been passed yet.
    rows_to_skip: u64,
    next_number: u64,
    /// The net change of each shelf that has moved since the plan was made, by the item's number and the location.
    moved: HashMap<(u64, String), i64>,
    /// The items that the same delivery has added since then.
    delivered: HashSet<u64>,
}

impl Parts {
    /// Only the parts of `record` whose outcome is unknown, and that can be repeated to learn it.
    pub fn unsettled(record: &Record) -> Self {
        let unknown =
            record.parts.values().filter(|(sent, outcome)| matches!(outcome, Outcome::Unknown) && !is_too_old(sent));
        Self {
            waiting: unknown.map(|(sent, _)| Part { sent: sent.clone(), is_repeated: true }).collect(),
            ..Self::default()
        }
    }

    /// All of `plan` that `record` does not show as done.
    pub async fn remaining(store: &Store, plan: SavedPlan, record: &Record) -> Result<Self, Failure> {
        let mut parts = Self::default();
        let delivery = plan.summary.delivery.as_ref().map(|(name, _)| format!("delivery {name}"));
        if plan.summary.sets_stock || delivery.is_some() {
            journal::each_page(store, &record.header.position.journal, |entries| {
                for (entry, line) in entries.iter().flat_map(|entry| entry.lines.iter().map(move |line| (entry, line)))
                {
                    let shelves = line.shelves.iter().filter(|shelf| shelf.shelf_change != 0 && delivery.is_none());
                    for shelf in shelves {
                        *parts.moved.entry((line.item_number, shelf.location.clone())).or_default() +=
                            shelf.shelf_change;
                    }
                    parts
                        .delivered
                        .extend((delivery.is_some() && entry.reason == delivery).then_some(line.item_number));
                }
            })
            .await?;
        }
        for (sent, outcome) in record.parts.values() {
            parts.rows_to_skip += sent.rows;
            parts.next_number = sent.part + 1;
            let renewed =
                || Sent { key: sent.request.key.clone().unwrap_or_else(key::fresh), time_ms: now_ms(), ..sent.clone() };
            let part = match outcome {
                Outcome::Done(_) => continue,
                Outcome::Unknown if !is_too_old(sent) => Part { sent: sent.clone(), is_repeated: true },
                Outcome::Unknown => parts.up_to_date(renewed(), Obstacle::Unsure),
                Outcome::NotDone => parts.up_to_date(renewed(), Obstacle::Moved),
            };
            parts.waiting.push_back(part);
        }
        Ok(Self { plan: Some(plan), ..parts })
    }

    /// Leaves out of a new request for stock the items whose shelves have moved, for the reason `why`.
    fn up_to_date(&self, sent: Sent, why: Obstacle) -> Part {
        if sent.request.path != STOCK_PATH || self.moved.is_empty() && self.delivered.is_empty() {
            return Part { sent, is_repeated: false };
        }
        let change =
            |row: &Shelf| self.moved.get(&(row.item_number, row.location.as_deref().unwrap_or(MAIN).to_owned()));
        let is_in = |row: &Shelf| {
            self.delivered.contains(&row.item_number)
                || why == Obstacle::Unsure && change(row) == Some(&(row.on_hand - row.if_on_hand))
        };
        let sent = without(&sent, why, |_, row| change(row).is_some() && !is_in(row)).unwrap_or(sent);
        let sent = without(&sent, Obstacle::AlreadyIn, |_, row| is_in(row)).unwrap_or(sent);
        Part { sent, is_repeated: false }
    }

    /// Makes `part` the next one.
    pub fn put_first(&mut self, part: Part) {
        self.waiting.push_front(part);
    }

    /// The next part. If it is cut from the plan's rows of items, it has about `bytes` at most.
    pub fn next(&mut self, bytes: usize) -> io::Result<Option<Part>> {
        if let Some(part) = self.waiting.pop_front() {
            return Ok(Some(part));
        }
        let Some(mut request) = self.next_request()? else { return Ok(None) };
        let pieces = request.body.get().len().div_ceil(bytes).min(request.lines.len());
        if request.path == ITEMS_PATH && pieces > 1 {
            let (first, rest) = split(&request, request.lines.len().div_ceil(pieces))?;
            request = first;
            self.current = Some(rest);
        }
        let key = request.key.clone().unwrap_or_else(key::fresh);
        let rows = request.lines.len().max(1) as u64;
        let sent = Sent { part: self.next_number, key, time_ms: now_ms(), request, rows, left_out: Vec::new() };
        self.next_number += 1;
        Ok(Some(self.up_to_date(sent, Obstacle::Moved)))
    }

    fn next_request(&mut self) -> io::Result<Option<PreviewRequest>> {
        if let Some(request) = self.current.take() {
            return Ok(Some(request));
        }
        while let Some(request) = self.plan.as_mut().map_or(Ok(None), SavedPlan::next_request)? {
            let rows = request.lines.len().max(1) as u64;
            match self.rows_to_skip.checked_sub(rows) {
                Some(left) => self.rows_to_skip = left,
                None if self.rows_to_skip == 0 => return Ok(Some(request)),
                None => return Ok(Some(split(&request, std::mem::take(&mut self.rows_to_skip) as usize)?.1)),
            }
        }
        Ok(None)
    }
}

/// The first `rows` of a request, and its other rows.
fn split(request: &PreviewRequest, rows: usize) -> io::Result<(PreviewRequest, PreviewRequest)> {
    let batch = Batch::of(request).ok_or_else(|| io::Error::other("a request has no rows"))?;
    Ok((batch.only(request, |at| at < rows), batch.only(request, |at| at >= rows)))
}
