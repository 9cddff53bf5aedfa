//! Prevents a delivery from being added twice.
//!
//! A delivery's journal entries have the reason `delivery NAME`, so the store itself records the delivery, whoever
//! imported it and from where. An item that already has such an entry is left out, which also lets an interrupted
//! delivery resume. A request that is still in flight has no entries yet, so each request's idempotency key is derived
//! from its body.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use http_api::json::{JournalEntry, PreviewRequest, StockBatch, StockRow};
use item_files::{Faults, Plan, Receipt, Remedy, WARNING};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_128;

use crate::{
    requests::{batches_of_items, request, stock_batch},
    words::quoted,
};

const REASON_PREFIX: &str = "delivery ";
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
}

impl PastDeliveries {
    /// The kinds of journal entries to read, which must be read newest first. The arrival of promised units has its own
    /// kind, and is not an adjustment.
    pub const KINDS: &str = "adjustment,promised";
    const MAX_PAGES: usize = 100;

    /// Records the deliveries in one page of the journal. Returns whether the next page should be read.
    pub fn add(&mut self, entries: &[JournalEntry], has_more: bool) -> bool {
        for entry in entries {
            let Some(name) = entry.reason.as_deref().and_then(|reason| reason.strip_prefix(REASON_PREFIX)) else {
                continue;
            };
            for line in &entry.lines {
                let units = line.promised_change.map_or(line.on_hand_change, |change| line.on_hand_change - change);
                if units > 0 {
                    let age = self.by_name.len();
                    let first = || PastDelivery { time: entry.time.clone(), age, units: BTreeMap::new() };
                    let past = self.by_name.entry(name.to_owned()).or_insert_with(first);
                    let sum = past.units.entry(line.item_number).or_default();
                    *sum = sum.saturating_add(units.unsigned_abs());
                }
            }
        }
        self.pages += 1;
        self.has_more = has_more;
        has_more && self.pages < Self::MAX_PAGES
    }

    /// Removes from `plan` the items that this delivery has already added, or fails with a question if the file may be
    /// a duplicate. The delivery is identified by `name` if the user gave one, and otherwise by `fingerprint`.
    pub(crate) fn compare(&self, plan: &mut Plan<'_>, name: Option<&str>, fingerprint: &str) -> Result<(), Faults> {
        let mut wanted = BTreeMap::<u64, u64>::new();
        plan.receipts.iter().for_each(|receipt| *wanted.entry(receipt.item.item_number).or_default() += receipt.units);
        if self.has_more {
            plan.notes.push(format!(
                "{WARNING}the journal is so long that only its newer deliveries were compared with this one"
            ));
        }
        let own_name = name.unwrap_or(fingerprint);
        let Some(past) = self.by_name.get(own_name) else {
            return if name.is_some() { Ok(()) } else { self.similar(&wanted, fingerprint).map_or(Ok(()), Err) };
        };
        let another = || {
            let free = (2..).map(|number| format!("{own_name}-{number}")).find(|name| !self.by_name.contains_key(name));
            vec![Remedy::new("--delivery", free.expect("some number is free"), "if this is another delivery")]
        };
        let mut differing = Faults { remedies: another(), ..Faults::default() };
        let mut done = BTreeSet::new();
        for Receipt { line, item, .. } in &plan.receipts {
            let Some(added) = past.units.get(&item.item_number) else { continue };
            let units = wanted[&item.item_number];
            if done.insert(item.item_number) && *added != units {
                let why = format!(
                    "the delivery {} has added {added} of {} already, not {units}: remove the row, and correct the stock by hand",
                    quoted(own_name),
                    quoted(&item.title)
                );
                differing.add(*line, why);
            }
        }
        Faults::ask_all([differing])?;
        if done.len() == wanted.len() {
            let why = format!("this delivery, {}, was added already, at {}", quoted(own_name), past.time);
            return Err(Faults::question(1, why, another()));
        }
        plan.receipts.retain(|receipt| !done.contains(&receipt.item.item_number));
        plan.kept = done.len() as u64;
        if plan.kept > 0 {
            let what = "items that are left out, because this delivery has added them";
            plan.notes.push(format!("{WARNING}{what} at {}: {}", past.time, plan.kept));
        }
        Ok(())
    }

    /// Asks about a recent delivery that shares most of its rows with this delivery, as a file does with its corrected
    /// copy.
    fn similar(&self, wanted: &BTreeMap<u64, u64>, fingerprint: &str) -> Option<Faults> {
        let recent = self.by_name.iter().filter(|(_, past)| past.age < RECENT);
        let shared =
            |past: &PastDelivery| past.units.iter().filter(|(item, units)| wanted.get(item) == Some(units)).count();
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
            Remedy::new("--delivery", name.clone(), "if this is the same delivery, to add only what it lacks"),
            Remedy::new("--delivery", fingerprint, "if this is another delivery"),
        ];
        Some(Faults::question(1, why, remedies))
    }
}

/// The requests that add the receipts of the delivery `name`. All locations of one item go into the same request, so
/// that the item is added completely or not at all.
pub fn delivery_requests(receipts: &[Receipt<'_>], name: &str) -> Vec<PreviewRequest> {
    let batches = batches_of_items(receipts, |receipt| receipt.item.item_number);
    let row = |receipt: &&Receipt<'_>| StockRow {
        item_number: Some(receipt.item.item_number.into()),
        location: receipt.location.as_deref().map(Into::into),
        add_quantity: Some(receipt.units.into()),
        arrived: receipt.arrived,
        ..StockRow::default()
    };
    let requests = batches.into_iter().map(|batch| {
        let counts = batch.iter().map(row).collect();
        let reason = Some(format!("{REASON_PREFIX}{name}"));
        let body = StockBatch { reason, ..stock_batch(counts) };
        let request = request("POST", "/v1/stock:batch", &body, batch.iter().map(|receipt| receipt.line).collect());
        PreviewRequest { key: Some(format!("delivery-{:032x}", xxh3_128(request.body.get().as_bytes()))), ..request }
    });
    requests.collect()
}
