//! Selects and converts the store's items that a file is compared with.

use std::collections::{BTreeMap, HashSet};

use catalog_model::{
    barcodes::{self, Key},
    v2,
};
use http_api::json::{Item, LocationStock};
use item_files::{Entry, StoredItem, loose_key};

/// Converts an item from the API into the form that imports and exports use.
pub fn stored(item: Item) -> StoredItem {
    let part_skus = item.parts.iter().filter_map(|part| Some((part.item_number, part.sku.as_deref()?.into())));
    let stock = |there: LocationStock| {
        let mut stock =
            v2::LocationStock::new(there.location.into(), there.available, there.held, there.committed.unwrap_or(0));
        stock.owed = there.owed.unwrap_or(0);
        stock.promised = there.promised.unwrap_or(0);
        stock
    };
    StoredItem {
        profile: item.profile(),
        part_skus: part_skus.collect(),
        unsold: unsold(&item),
        item_number: item.item_number,
        revision: item.revision,
        title: item.title,
        topic: item.topic,
        cost: item.cost,
        quantity: item.quantity,
        held: item.held.unwrap_or(0),
        per_customer: item.per_customer,
        committed: item.committed.unwrap_or(0),
        locations: item.locations.into_iter().map(stock).collect(),
        owed: item.owed.unwrap_or(0),
        promised: item.promised.unwrap_or(0),
    }
}

fn unsold(item: &Item) -> BTreeMap<String, u64> {
    match item.unsold {
        None => BTreeMap::new(),
        Some(units) if item.locations.is_empty() => [(v2::MAIN.to_owned(), units)].into(),
        Some(_) => item.locations.iter().map(|there| (there.location.clone(), there.unsold.unwrap_or(0))).collect(),
    }
}

/// The item numbers, source ids, SKUs and barcodes that occur in a file.
#[derive(Debug)]
pub struct Keys<'a> {
    numbers: HashSet<u64>,
    source_ids: HashSet<&'a str>,
    skus: HashSet<String>,
    /// The keys that the entries' [codes](Entry::code) ask for.
    codes: HashSet<Key<'a>>,
    has_kits: bool,
}

impl<'a> Keys<'a> {
    /// Collects the keys of these entries and of their parts.
    pub fn of(entries: &'a [Entry]) -> Self {
        let mut keys = Self {
            numbers: entries.iter().filter_map(|entry| entry.item_number).collect(),
            source_ids: entries
                .iter()
                .flat_map(|entry| [entry.source_id(), entry.former_id.as_deref()])
                .flatten()
                .collect(),
            skus: entries.iter().filter_map(Entry::sku).map(loose_key).collect(),
            codes: entries.iter().filter_map(Entry::code).flat_map(barcodes::wanted_keys).flatten().collect(),
            has_kits: entries.iter().any(Entry::is_kit),
        };
        for part in entries.iter().flat_map(|entry| entry.parts.iter().flatten()) {
            keys.numbers.insert(part.item_number);
            // For a part such as `#12`, also look for an item with the SKU `#12`, so that the plan can report the
            // ambiguity.
            keys.skus.insert(part.sku.as_deref().map_or_else(|| format!("#{}", part.item_number), loose_key));
        }
        keys
    }

    /// The item numbers in ascending order, if the file has no other keys. Its items can then be read by number.
    pub fn only_numbers(&self) -> Option<Vec<u64>> {
        let has_others =
            self.has_kits || !self.source_ids.is_empty() || !self.skus.is_empty() || !self.codes.is_empty();
        let mut numbers: Vec<_> = self.numbers.iter().copied().collect();
        numbers.sort_unstable();
        (!has_others).then_some(numbers)
    }

    /// Selects the `items` that share an item number, source id, SKU or barcode with an entry or its parts, and all
    /// kits if the file has any. A plan needs no other items.
    pub fn related(&self, items: Vec<Item>) -> impl Iterator<Item = StoredItem> {
        let is_related = |item: &Item| {
            self.numbers.contains(&item.item_number)
                || self.has_kits && !item.parts.is_empty()
                || item.source_id.as_deref().is_some_and(|id| self.source_ids.contains(id))
                || item.sku.as_deref().is_some_and(|sku| self.skus.contains(&loose_key(sku)))
                || barcodes::stored_keys(item.barcode.as_deref(), item.sku.as_deref())
                    .any(|key| self.codes.contains(&key))
        };
        items.into_iter().filter(is_related).map(stored)
    }
}
