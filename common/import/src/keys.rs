//! Says which of a store's items a plan needs, so that only those are read.

use std::collections::{BTreeMap, HashSet};

use catalog_model::{
    barcodes::{self, Key},
    item_keys::{ItemKey, loose_key},
};
use http_api::json::Item;
use item_files::Entry;

/// What to ask the store for.
#[derive(Debug)]
pub struct Keys {
    /// The distinct keys. Those of one row are together, so that one request finds the row's item once.
    pub list: Vec<ItemKey>,
    /// Whether the plan also needs the kits that contain one of the items, and the parts of those that are kits.
    pub with_kits: bool,
}

impl Keys {
    pub fn new(keys: impl IntoIterator<Item = ItemKey>, with_kits: bool) -> Self {
        let mut seen = HashSet::new();
        Self { list: keys.into_iter().filter(|key| seen.insert(key.clone())).collect(), with_kits }
    }

    /// Collects the item numbers, source ids, SKUs and barcodes of these entries and of their parts. A plan needs no
    /// other items.
    pub fn of(entries: &[Entry]) -> Self {
        let mut keys = Vec::new();
        for entry in entries {
            let source_ids = entry.source_id().into_iter().chain(entry.former_id.as_deref());
            keys.extend(entry.item_number.map(ItemKey::Number));
            keys.extend(source_ids.map(|id| ItemKey::SourceId(id.to_owned())));
            keys.extend(entry.sku().map(|sku| ItemKey::Sku(sku.to_owned())));
            keys.extend(entry.code().map(|code| ItemKey::Barcode(code.to_owned())));
            for part in entry.parts.iter().flatten() {
                keys.extend((part.item_number > 0).then_some(ItemKey::Number(part.item_number)));
                // For a part such as `#12`, also look for an item with the SKU `#12`, so that the plan can report the
                // ambiguity.
                keys.push(ItemKey::Sku(
                    part.sku.as_deref().map_or_else(|| format!("#{}", part.item_number), Into::into),
                ));
            }
        }
        Self::new(keys, entries.iter().any(Entry::is_kit))
    }
}

/// Collects the items that have one of the [`Keys`], and kits if those are needed. The pages may repeat items, or be
/// those of the whole catalogue.
#[derive(Debug)]
pub struct Related<'a, T> {
    numbers: HashSet<u64>,
    source_ids: HashSet<&'a str>,
    skus: HashSet<String>,
    codes: HashSet<Key<'a>>,
    with_kits: bool,
    items: BTreeMap<u64, T>,
    /// Makes of an item what is kept of it.
    convert: fn(Item) -> T,
}

impl<'a, T> Related<'a, T> {
    pub fn to(keys: &'a Keys, convert: fn(Item) -> T) -> Self {
        let (numbers, source_ids, skus, codes, items) = Default::default();
        let mut related = Self { numbers, source_ids, skus, codes, with_kits: keys.with_kits, items, convert };
        for key in &keys.list {
            match key {
                ItemKey::Number(number) => _ = related.numbers.insert(*number),
                ItemKey::SourceId(id) => _ = related.source_ids.insert(id),
                ItemKey::Sku(sku) => _ = related.skus.insert(loose_key(sku)),
                ItemKey::Barcode(code) => related.codes.extend(barcodes::wanted_keys(code).into_iter().flatten()),
            }
        }
        related
    }

    pub fn add(&mut self, page: Vec<Item>) {
        for item in page {
            if self.is_related(&item) {
                self.items.insert(item.item_number, (self.convert)(item));
            }
        }
    }

    /// The items in the order of their numbers.
    pub fn finish(self) -> Vec<T> {
        self.items.into_values().collect()
    }

    fn is_related(&self, item: &Item) -> bool {
        self.numbers.contains(&item.item_number)
            || self.with_kits && !item.parts.is_empty()
            || item.source_id.as_deref().is_some_and(|id| self.source_ids.contains(id))
            || item.sku.as_deref().is_some_and(|sku| self.skus.contains(&loose_key(sku)))
            || barcodes::stored_keys(item.barcode.as_deref(), item.sku.as_deref()).any(|key| self.codes.contains(&key))
    }
}
