//! The items of a store that a file is compared with.

use std::collections::{BTreeMap, HashSet};

use catalog_model::v2;
use http_api::json::{Item, LocationStock};
use item_files::{Entry, StoredItem, loose_key};

/// An item as item files know it.
pub fn stored(item: Item) -> StoredItem {
    let profile = item.profile();
    let held = item.held.unwrap_or(0);
    let part_skus =
        item.parts.iter().filter_map(|part| Some((part.item_number, part.sku.as_deref()?.into()))).collect();
    let unsold = unsold(&item);
    let Item { item_number, title, topic, cost, quantity, per_customer, committed, locations, owed, promised, .. } =
        item;
    let stock = |there: LocationStock| {
        let mut stock =
            v2::LocationStock::new(there.location.into(), there.available, there.held, there.committed.unwrap_or(0));
        stock.owed = there.owed.unwrap_or(0);
        stock.promised = there.promised.unwrap_or(0);
        stock
    };
    let committed = committed.unwrap_or(0);
    let locations = locations.into_iter().map(stock).collect();
    let owed = owed.unwrap_or(0);
    let promised = promised.unwrap_or(0);
    StoredItem {
        item_number,
        title,
        topic,
        cost,
        quantity,
        held,
        per_customer,
        profile,
        committed,
        locations,
        owed,
        promised,
        part_skus,
        unsold,
    }
}

fn unsold(item: &Item) -> BTreeMap<String, u64> {
    match item.unsold {
        None => BTreeMap::new(),
        Some(units) if item.locations.is_empty() => [(v2::MAIN.to_owned(), units)].into(),
        Some(_) => item.locations.iter().map(|there| (there.location.clone(), there.unsold.unwrap_or(0))).collect(),
    }
}

/// The keys of the entries of a file.
#[derive(Debug)]
pub struct Keys<'a> {
    numbers: HashSet<u64>,
    source_ids: HashSet<&'a str>,
    skus: HashSet<String>,
    barcodes: HashSet<&'a str>,
    has_kits: bool,
}

impl<'a> Keys<'a> {
    /// The keys of these entries.
    pub fn of(entries: &'a [Entry]) -> Self {
        let mut keys = Self {
            numbers: entries.iter().filter_map(|entry| entry.item_number).collect(),
            source_ids: entries
                .iter()
                .flat_map(|entry| entry.source_id().into_iter().chain(entry.former_id.as_deref()))
                .collect(),
            skus: entries.iter().filter_map(Entry::sku).map(loose_key).collect(),
            barcodes: entries.iter().filter_map(Entry::barcode).collect(),
            has_kits: entries.iter().any(Entry::is_kit),
        };
        for part in entries.iter().flat_map(|entry| entry.parts.iter().flatten()) {
            keys.numbers.insert(part.item_number);
            // The plan asks about `#12` if that is a SKU too.
            keys.skus.insert(part.sku.as_deref().map_or_else(|| format!("#{}", part.item_number), loose_key));
        }
        keys
    }

    /// Those of `items` that share a number, source id, SKU or barcode with an entry or its parts, and all kits if
    /// the file has any. A plan needs no others.
    pub fn related(&self, items: Vec<Item>) -> impl Iterator<Item = StoredItem> {
        let is_related = |item: &Item| {
            self.numbers.contains(&item.item_number)
                || self.has_kits && !item.parts.is_empty()
                || item.source_id.as_deref().is_some_and(|id| self.source_ids.contains(id))
                || item.sku.as_deref().is_some_and(|sku| self.skus.contains(&loose_key(sku)))
                || item.barcode.as_deref().is_some_and(|barcode| self.barcodes.contains(barcode))
        };
        items.into_iter().filter(is_related).map(stored)
    }
}
