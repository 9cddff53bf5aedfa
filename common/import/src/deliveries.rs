//! Prevents a delivery from being added twice.
//!
//! A delivery's journal entries have the reason `delivery NAME`, so the store itself records the delivery, whoever
//! imported it and from where. An item that already has such an entry is left out, which also lets an interrupted
//! delivery resume. A request that is still in flight has no entries yet, so each request's idempotency key is derived
//! from its body.
//!
//! An undo has the reason `undo of delivery NAME`. The units that it takes back can be added again, under other keys.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use http_api::json::{JournalEntry, PreviewRequest, StockRow};
use item_files::{Code, Faults, Plan, Receipt, Remedy, StockUse};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_128;

use crate::{
    Choices, STOCK_PATH,
    requests::{batches_of_items, new_request, stock_batch},
    words::quoted,
};

pub(crate) const REASON_PREFIX: &str = "delivery ";
/// What the reason of an undo has before the reason that it takes back.
pub(crate) const UNDO_PREFIX: &str = "undo of ";
/// The number of recent deliveries that are searched for one with mostly the same rows, which may be an earlier version
/// of the file.
const RECENT: usize = 20;

/// The earlier deliveries that the journal records, by their names.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct PastDeliveries {
    by_name: BTreeMap<String, PastDelivery>,
    pages: usize,
    has_more: bool,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct PastDelivery {
    /// The time of the delivery's last journal entry.
    time: String,
    /// The number of deliveries that are newer than this delivery.
    age: usize,
    /// The units that the delivery added, by item number.
    units: BTreeMap<u64, u64>,
    /// The units that undos have taken back, by item number.
    undone: BTreeMap<u64, u64>,
}

impl PastDelivery {
    /// The units of an item that the delivery has added, and that no undo has taken back.
    fn remaining(&self, item_number: u64) -> u64 {
        let of = |units: &BTreeMap<u64, u64>| units.get(&item_number).copied().unwrap_or(0);
        of(&self.units).saturating_sub(of(&self.undone))
    }
}

impl PastDeliveries {
    /// The kinds of journal entries to read, which must be read newest first. The arrival of promised units has its own
    /// kind, and is not an adjustment.
    pub const KINDS: &str = "adjustment,promised";
    const MAX_PAGES: usize = 100;

    /// Records the deliveries in one page of the journal. Returns whether the next page should be read.
    pub fn add(&mut self, entries: &[JournalEntry], has_more: bool) -> bool {
        for entry in entries {
            let reason = entry.reason.as_deref().unwrap_or_default();
            let undone = reason.strip_prefix(UNDO_PREFIX);
            let Some(name) = undone.unwrap_or(reason).strip_prefix(REASON_PREFIX) else { continue };
            for line in &entry.lines {
                let units = line.promised_change.map_or(line.on_hand_change, |change| line.on_hand_change - change);
                if units != 0 && (units < 0) == undone.is_some() {
                    let age = self.by_name.len();
                    let past = self
                        .by_name
                        .entry(name.to_owned())
                        .or_insert_with(|| PastDelivery { age, ..PastDelivery::default() });
                    if undone.is_none() && past.time.is_empty() {
                        past.time.clone_from(&entry.time);
                    }
                    let sums = if undone.is_some() { &mut past.undone } else { &mut past.units };
                    let sum = sums.entry(line.item_number).or_default();
                    *sum = sum.saturating_add(units.unsigned_abs());
                }
            }
        }
        self.pages += 1;
        self.has_more = has_more;
        has_more && self.pages < Self::MAX_PAGES
    }

    /// Removes from `plan` the units that the delivery `name` has already added, or fails with a question if the file
    /// may be a duplicate.
    pub(crate) fn compare(&self, plan: &mut Plan<'_>, name: &str, choices: &Choices) -> Result<(), Faults> {
        let mut wanted = BTreeMap::<u64, u64>::new();
        plan.receipts.iter().for_each(|receipt| *wanted.entry(receipt.item.item_number).or_default() += receipt.units);
        if self.has_more {
            plan.notes.caution("the journal is so long that only its newer deliveries were compared with this one");
        }
        // A name such as `NAME-2` is the answer that this is another delivery than `NAME`.
        let is_numbered = name
            .rsplit_once('-')
            .is_some_and(|(first, number)| number.parse::<u8>().is_ok() && self.by_name.contains_key(first));
        match self.by_name.get(name) {
            Some(past) => self.leave_out_added(plan, &wanted, name, past)?,
            None if is_numbered || choices.reading.stock == Some(StockUse::AddAgain) => {}
            None => self.similar(&wanted).map_or(Ok(()), Err)?,
        }
        plan.only_counted = wanted.len() as u64 - plan.kept;
        Ok(())
    }

    fn leave_out_added(
        &self,
        plan: &mut Plan<'_>,
        wanted: &BTreeMap<u64, u64>,
        name: &str,
        past: &PastDelivery,
    ) -> Result<(), Faults> {
        let free = (2..).map(|number| format!("{name}-{number}")).find(|name| !self.by_name.contains_key(name));
        let another = vec![Remedy::new("delivery", free.expect("some number is free"), "if this is another delivery")];
        let mut differing = Faults::about_rows(Code::RepeatedDelivery, another.clone());
        let mut done = BTreeSet::new();
        for Receipt { line, item, units, .. } in &mut plan.receipts {
            let added = past.remaining(item.item_number);
            let total = wanted[&item.item_number];
            // An undo cannot take back units that were sold. Only the others are missing now.
            let is_partly_undone = past.undone.contains_key(&item.item_number) && added < total && *units == total;
            if added == 0 || is_partly_undone {
                *units -= added;
            } else if done.insert(item.item_number) && added != total {
                let why = format!(
                    "the delivery {} has added {added} of {} already, not {total}: remove the row, and correct the stock by hand",
                    quoted(name),
                    quoted(&item.title)
                );
                differing.add(*line, why);
            }
        }
        Faults::ask_all([differing])?;
        if done.len() == wanted.len() {
            let why = format!("this delivery, {}, was added already, at {}", quoted(name), past.time);
            return Err(Faults::question(Code::RepeatedDelivery, 1, why, another));
        }
        plan.receipts.retain(|receipt| !done.contains(&receipt.item.item_number));
        plan.kept = done.len() as u64;
        if plan.kept > 0 {
            let what = "items that are left out, because this delivery has added them";
            plan.notes.caution(format!("{what} at {}: {}", past.time, plan.kept));
        }
        Ok(())
    }

    /// Asks about a recent delivery that shares most of its rows with this delivery, as a file does with its corrected
    /// copy.
    fn similar(&self, wanted: &BTreeMap<u64, u64>) -> Option<Faults> {
        let recent = self.by_name.iter().filter(|(_, past)| past.age < RECENT);
        let shared = |past: &PastDelivery| {
            past.units.keys().filter(|item| wanted.get(item) == Some(&past.remaining(**item))).count()
        };
        let alike = recent.map(|(name, past)| (shared(past), past, name));
        let alike = alike.filter(|(shared, past, _)| shared * 2 > past.units.len().min(wanted.len()));
        let (shared, past, name) = alike.max_by_key(|(shared, past, _)| (*shared, Reverse(past.age)))?;
        let why = format!(
            "the delivery {} has added the same units of {shared} of these {} items, at {}",
            quoted(name),
            wanted.len(),
            past.time
        );
        let remedies = vec![
            Remedy::new("delivery", name.clone(), "if this is the same delivery, to add only what it lacks"),
            Remedy::new("stock", "add-again", "if this is another delivery"),
        ];
        Some(Faults::question(Code::RepeatedDelivery, 1, why, remedies))
    }

    /// The requests that add the receipts of the delivery `name`. All locations of one item go into the same request,
    /// so that the item is added completely or not at all.
    pub(crate) fn requests(&self, receipts: &[Receipt<'_>], name: &str) -> Vec<PreviewRequest> {
        // The store remembers the keys of the undone requests for ever, and would not add their units again.
        let undone: u64 = self.by_name.get(name).map_or(0, |past| past.undone.values().sum());
        let ending = if undone > 0 { format!("-{undone}") } else { String::new() };
        let row = |receipt: &&Receipt<'_>| StockRow {
            item_number: Some(receipt.item.item_number.into()),
            location: receipt.location.as_deref().map(Into::into),
            add_quantity: Some(receipt.units.into()),
            arrived: receipt.arrived,
            ..StockRow::default()
        };
        let requests = batches_of_items(receipts, |receipt| receipt.item.item_number).into_iter().map(|batch| {
            let body = stock_batch(batch.iter().map(row).collect(), Some(format!("{REASON_PREFIX}{name}")));
            let request = new_request("POST", STOCK_PATH, &body, batch.iter().map(|receipt| receipt.line).collect());
            let key = format!("delivery-{:032x}{ending}", xxh3_128(request.body.get().as_bytes()));
            PreviewRequest { key: Some(key), ..request }
        });
        requests.collect()
    }
}
