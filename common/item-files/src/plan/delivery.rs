//! Plans a delivery: the units of each row are added to an existing item, and nothing else changes.

use std::collections::BTreeMap;

use catalog_model::{MAX_NUMBER, v2::LocationCode};
use xxhash_rust::xxh3::xxh3_64;

use super::{
    Plan,
    codes::Codes,
    keys::{Claims, Index},
};
use crate::{
    Code, Entries, Entry, Faults, Remedy, StoredItem,
    messages::{bad_rows::RowError, escaping::shown, notes::Notes},
};

/// The units of an item that have arrived at a location.
#[derive(Debug)]
pub struct Receipt<'a> {
    /// The line of the first row for this item and location.
    pub line: u64,
    pub item: &'a StoredItem,
    /// The location where the units arrived, if the store has several.
    pub location: Option<LocationCode>,
    pub units: u64,
    /// Whether these units were already on sale as promised (preorder) units. `None` if the item has no promised units
    /// at the location.
    pub arrived: Option<bool>,
}

impl Entries {
    /// Derives a name for a delivery from its keys and quantities, so that the name does not depend on the file's
    /// encoding or row order.
    pub fn fingerprint(&self) -> String {
        let row = |entry: &Entry| {
            serde_json::json!([entry.key(), entry.barcode(), parts(entry).collect::<Vec<_>>()]).to_string()
        };
        let mut rows: Vec<_> = self.entries.iter().map(row).collect();
        rows.sort_unstable();
        format!("file-{:010x}", xxh3_64(rows.concat().as_bytes()) >> 24)
    }
}

fn parts(entry: &Entry) -> impl Iterator<Item = (Option<LocationCode>, u64)> {
    entry.stock().filter(|(_, units)| *units > 0)
}

impl<'a> Plan<'a> {
    /// Plans a delivery. `store` must contain the items that [`Plan::new`] needs.
    pub fn of_delivery(file: Entries, store: &'a [StoredItem]) -> Result<Self, Faults> {
        file.no_destination.map_or(Ok(()), Err)?;
        let mut plan = Self { bad_rows: file.bad_rows, ..Self::default() };
        let mut notes = Notes::default();
        let index = Index::of(store);
        let claims = Claims::of(file.entries.iter());
        let codes = Codes::of(store);
        let by_barcode = |entry: &Entry| {
            codes.find(entry)?.ok_or_else(|| {
                let key = shown(entry.key().map(|(_, key)| key).as_deref().or(entry.barcode()).unwrap_or_default());
                format!("no item has the key \"{key}\": add the product first, or give the row your own SKU").into()
            })
        };
        // Check a matched item against the row's barcode, because a supplier's code may equal one of the store's keys
        // by chance.
        let confirm = |entry: &Entry, item: &'a StoredItem| {
            let owners = entry.barcode().map(|barcode| codes.all(barcode)).unwrap_or_default();
            let Some(other) = owners.first().filter(|_| !owners.contains(&item)) else {
                return Ok(item);
            };
            let title = shown(&item.title);
            let other = shown(&other.title);
            let why = format!("the key is that of \"{title}\", but the barcode that of \"{other}\"");
            Err(RowError::from(why).or(Remedy::new("column", "sku=", "to match the rows by their barcodes")))
        };
        let mut receipts = BTreeMap::new();
        for entry in file.entries.iter().filter(|entry| parts(entry).next().is_some()) {
            let by_key = index.find(entry, &claims, true).transpose();
            let item = match by_key.map_or_else(|| by_barcode(entry), |found| confirm(entry, found?)) {
                Ok(item) if item.is_kit() => {
                    let why =
                        format!("\"{}\" is a kit, which has no stock: list its parts instead", shown(&item.title));
                    plan.bad_rows.add(entry.line, entry.label(), why);
                    continue;
                }
                Ok(item) => item,
                Err(why) => {
                    plan.bad_rows.add(entry.line, entry.label(), why);
                    continue;
                }
            };
            for (location, units) in parts(entry) {
                let first = Receipt { line: entry.line, item, location: location.clone(), units: 0, arrived: None };
                let receipt = receipts.entry((item.item_number, location)).or_insert(first);
                receipt.units = (receipt.units + units).min(MAX_NUMBER);
            }
        }
        plan.bad_rows.check(!receipts.is_empty())?;
        if receipts.is_empty() {
            let why = "no row has any units: give the column of the delivered units the meaning quantity";
            return Err(Faults::question(Code::NoMeanings, 1, why.to_owned(), Vec::new()));
        }
        let mut promised = Faults::about_rows(Code::Promised, Vec::new());
        for Receipt { line, item, location, arrived, .. } in receipts.values_mut() {
            if item.profile.untracked {
                notes.warn_of("delivered items that are not tracked, so they never run out", *line, &item.title);
            }
            let units: u64 = item.stock(location.as_deref()).iter().map(|there| there.promised).sum();
            *arrived = if units > 0 { file.options.has_arrived } else { None };
            if units > 0 && arrived.is_none() {
                promised
                    .add(*line, format!("\"{}\" has {units} promised, which are on sale already", shown(&item.title)));
            }
        }
        promised.remedies = vec![
            Remedy::new("arrived", "yes", "if the promised units are in this delivery"),
            Remedy::new("arrived", "no", "if they are still to come"),
        ];
        Faults::ask_all([promised])?;
        plan.receipts = receipts.into_values().collect();
        plan.notes = notes;
        Ok(plan)
    }
}
