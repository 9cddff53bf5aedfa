//! Matches a file's entries with the store's items by their keys, and decides which row gets a SKU that several rows
//! have.

use std::{
    cell::LazyCell,
    collections::{HashMap, HashSet},
    sync::Arc,
};

pub use catalog_model::item_keys::loose_key;
use catalog_model::v2::ProfilePatch;

use super::{Plan, Step, codes::Codes, unchanged};
use crate::{
    BadRows, Entry, Faults, Remedy, StoredItem,
    entries::values::is_blank,
    messages::{bad_rows::RowError, escaping::shown, notes::Notes},
};

/// An entry, and the existing item that it matches, if any.
pub(super) type Matched<'a> = (Entry, Option<&'a StoredItem>);

pub(super) struct Index<'a> {
    store: &'a [StoredItem],
    numbers: HashMap<u64, &'a StoredItem>,
    source_ids: HashMap<&'a str, &'a StoredItem>,
    skus: HashMap<&'a str, &'a StoredItem>,
    /// The items by the [`loose_key`] of their SKU.
    similar_skus: HashMap<String, Vec<&'a StoredItem>>,
}

/// The source ids and SKUs of all rows of a file.
pub(super) struct Claims {
    source_ids: HashSet<Arc<str>>,
    /// How many rows have each SKU.
    skus: HashMap<String, usize>,
}

impl Claims {
    pub fn of<'a>(entries: impl Iterator<Item = &'a Entry> + Clone) -> Self {
        let mut skus = HashMap::<_, usize>::new();
        entries.clone().filter_map(Entry::sku).for_each(|sku| *skus.entry(sku.to_owned()).or_default() += 1);
        Self { source_ids: entries.filter_map(|entry| entry.profile.source_id.clone()?).collect(), skus }
    }
}

/// The line and the key of each entry that matches no item.
type Unmatched = Vec<(u64, String)>;

/// Looks up the item of each entry in `store`. Returns the items that were found, and the entries that match none.
pub fn find_items<'a>(entries: &[Entry], store: &'a [StoredItem]) -> Result<(Vec<&'a StoredItem>, Unmatched), Faults> {
    let index = Index::of(store);
    let claims = Claims::of(entries.iter());
    let mut found = Vec::new();
    let mut unknown = Vec::new();
    let mut bad_rows = BadRows::default();
    for entry in entries {
        match index.find(entry, &claims, true) {
            Ok(Some(item)) => found.push(item),
            Ok(None) => unknown.push((entry.line, entry.key().unwrap_or_default().1)),
            Err(why) => bad_rows.add(entry.line, entry.label(), why),
        }
    }
    bad_rows.check(false).map(|()| (found, unknown))
}

impl<'a> Index<'a> {
    pub fn of(store: &'a [StoredItem]) -> Self {
        let mut similar_skus = HashMap::<_, Vec<_>>::new();
        for (sku, item) in store.iter().filter_map(|item| Some((item.profile.sku.as_deref()?, item))) {
            similar_skus.entry(loose_key(sku)).or_default().push(item);
        }
        Self {
            store,
            similar_skus,
            numbers: store.iter().map(|item| (item.item_number, item)).collect(),
            source_ids: store.iter().filter_map(|item| Some((item.profile.source_id.as_deref()?, item))).collect(),
            skus: store.iter().filter_map(|item| Some((item.profile.sku.as_deref()?, item))).collect(),
        }
    }

    pub fn match_all(
        &self,
        entries: Vec<Entry>,
        skipped: &[Entry],
        is_partial: bool,
        notes: &mut Notes,
        bad_rows: &mut BadRows,
    ) -> Result<Vec<Matched<'a>>, Faults> {
        let mut lines = HashMap::new();
        let mut rows = Vec::with_capacity(entries.len());
        let claims = Claims::of(entries.iter().chain(skipped));
        let codes = LazyCell::new(|| Codes::of(self.store));
        for mut entry in entries {
            let mut item = self.find(&entry, &claims, is_partial);
            if is_partial && matches!(item, Ok(None)) && entry.item_number.is_none() && entry.source_id().is_none() {
                item = codes.find(&entry);
                if let Ok(Some(item)) = item {
                    // The row's key was a barcode, so it is no sign of another item that the SKUs differ.
                    entry.profile.sku = Some(item.profile.sku.clone());
                }
            }
            match (&item, entry.sku()) {
                (Ok(Some(item)), Some(sku)) if entry.item_number.is_none() && is_padded(item, sku) => {
                    notes.add("rows that were matched although the store's SKU has spaces around it", entry.line);
                    entry.profile.sku = None;
                }
                (Ok(None), Some(sku))
                    if !self.skus.contains_key(sku) && self.similar_skus.contains_key(&loose_key(sku)) =>
                {
                    notes.warn("rows that match no item, although one has almost the same SKU", entry.line);
                }
                _ => {}
            }
            let checked = item.and_then(|item| match item.map(|item| item.item_number) {
                Some(number) => match lines.insert(number, entry.line) {
                    Some(first) => {
                        Err(format!("duplicate item {number}, first on line {}", bad_rows.places.line(first)).into())
                    }
                    None => Ok(item),
                },
                None if !is_partial && entry.title.is_none() => {
                    Err("the row has no title, and no item has its key".to_owned().into())
                }
                None => Ok(None),
            });
            match checked {
                Ok(item) => rows.push((entry, item)),
                Err(why) => bad_rows.add(entry.line, entry.label(), why),
            }
        }
        rows.retain(|(entry, item)| {
            let last_line = item.and_then(|item| lines.get(&item.item_number));
            !bad_rows.skips_too(entry.line, entry.label(), last_line.filter(|line| **line != entry.line))
        });
        bad_rows.check(!rows.is_empty()).map(|()| rows)
    }

    /// Finds the item with this SKU. Files lose the spaces around a SKU, so an item whose SKU has such spaces matches
    /// too, if it is the only such item and no row has its exact SKU.
    fn with_sku(&self, sku: &str, claims: &Claims) -> Option<&'a StoredItem> {
        self.skus.get(sku).copied().or_else(|| {
            let is_claimed =
                |item: &StoredItem| item.profile.sku.as_deref().is_some_and(|own| claims.skus.contains_key(own));
            let mut padded = self.similar_skus.get(&loose_key(sku))?.iter().filter(|item| is_padded(item, sku));
            padded.next().copied().filter(|item| padded.next().is_none() && !is_claimed(item))
        })
    }

    pub fn find(&self, entry: &Entry, claims: &Claims, is_partial: bool) -> Result<Option<&'a StoredItem>, RowError> {
        let by_id = entry.source_id().and_then(|id| self.source_ids.get(id).copied());
        let by_sku = entry.sku().and_then(|sku| self.with_sku(sku, claims));
        // A row with an unknown source id may still match an item by SKU. Adding it as a new item would duplicate the
        // old item's stock.
        let is_same = |item: &&StoredItem| {
            let is_only_row = entry.sku().is_some_and(|sku| claims.skus[sku] == 1);
            match &item.profile.source_id {
                // An item that was created with only a SKU has no source id that could contradict the row's.
                None => is_partial || is_only_row,
                Some(id) => {
                    entry.has_derived_id && is_only_row && !claims.source_ids.contains(id) && is_renamed(entry, item)
                }
            }
        };
        let item = match (entry.item_number, entry.source_id()) {
            (Some(number), _) => self.numbers.get(&number).copied(),
            (None, Some(_)) => {
                by_id.or(by_sku.filter(is_same)).or_else(|| self.source_ids.get(entry.former_id.as_deref()?).copied())
            }
            (None, None) => by_sku,
        };
        let is_other = |other: &&StoredItem| item.is_none_or(|item| item.item_number != other.item_number);
        if let Some(owner) = by_id.filter(is_other) {
            let why = format!("its source_id belongs to item {}: correct the row", owner.item_number);
            return Err(RowError::from(why).or(Remedy::new("column", "item_number=", "to skip the item numbers")));
        }
        // Detect renumbered rows. Ids that merely count the rows shift when a row is inserted, and then a row's SKU and
        // title belong to a different item than its id.
        if let (Some(item), Some(owner)) = (item, by_sku.filter(is_other))
            && entry.profile.sku.is_some()
            && item.profile.sku.is_some()
            && entry.title.as_deref().is_none_or(|title| title == owner.title && title != item.title)
        {
            let column = if entry.item_number.is_some() { "item_number=" } else { "source_id=" };
            let why = format!(
                "the key is that of item {} ({}), but the SKU is that of item {} ({})",
                item.item_number,
                shown(&item.title),
                owner.item_number,
                shown(&owner.title)
            );
            return Err(RowError::from(why).or(Remedy::new(
                "column",
                column,
                "if the rows were renumbered: match them by SKU",
            )));
        }
        Ok(item)
    }

    /// Decides which row gets each SKU. A SKU stays with the item that has it. Otherwise it goes to the row that uses
    /// it as its key, or else to the first row that has it.
    pub fn assign_skus(&self, rows: &mut [Matched<'a>], plan: &mut Plan<'a>) {
        let mut given_up = HashMap::new();
        let mut winners = HashMap::<Arc<str>, usize>::new();
        for (at, (entry, item)) in rows.iter_mut().enumerate() {
            if item.is_none() && entry.profile.sku.is_none() {
                entry.profile.sku = Some(entry.default_sku.take());
            }
            let Some(wanted) = &entry.profile.sku else { continue };
            given_up.extend(item.filter(|item| item.profile.sku != *wanted).map(|item| (item.item_number, entry.line)));
            if entry.item_number.is_none() && entry.source_id().is_none() {
                winners.extend(wanted.clone().map(|sku| (sku, at)));
            }
        }
        for (at, (entry, item)) in rows.iter_mut().enumerate() {
            let Some(Some(sku)) = entry.profile.sku.clone() else { continue };
            if item.is_some_and(|item| item.profile.sku.as_ref() == Some(&sku)) {
                continue;
            }
            let owner = self.skus.get(&*sku).copied();
            let is_free = owner.is_none_or(|owner| given_up.contains_key(&owner.item_number));
            if !is_free || *winners.entry(sku.clone()).or_insert(at) != at {
                plan.repeated_skus.push((entry.line, sku.to_string()));
                entry.profile.sku = Some(None);
            } else if let Some(owner) = owner {
                let mut row = unchanged(owner);
                let mut patch = ProfilePatch::default();
                patch.sku = Some(None);
                row.profile = Some(Box::new(patch));
                plan.releases.push(Step { line: given_up[&owner.item_number], before: Some(owner), row });
            }
        }
    }
}

fn is_padded(item: &StoredItem, sku: &str) -> bool {
    item.profile.sku.as_deref().is_some_and(|own| own != sku && own.trim_matches(is_blank) == sku)
}

/// Whether an entry that has an item's SKU is that item under a new name: its product or its title must be unchanged.
fn is_renamed(entry: &Entry, item: &StoredItem) -> bool {
    entry.profile.product.clone().flatten() == item.profile.product || entry.title.as_deref() == Some(&item.title)
}
