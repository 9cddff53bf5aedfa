//! Matches entries with items by their keys, and decides who gets a SKU that several ask for.

use std::{collections::HashMap, sync::Arc};

use catalog_model::{Existing, v2::ProfilePatch};

use super::{Plan, Step, unchanged};
use crate::{Entry, Faults, StoredItem, remarks::shown};

/// An entry, and its item if it has one.
type Matched<'a> = (Entry, Option<&'a StoredItem>);

pub(super) struct Index<'a> {
    numbers: HashMap<u64, &'a StoredItem>,
    source_ids: HashMap<&'a str, &'a StoredItem>,
    skus: HashMap<&'a str, &'a StoredItem>,
}

impl<'a> Index<'a> {
    pub fn of(store: &'a [StoredItem]) -> Self {
        Self {
            numbers: store.iter().map(|item| (item.item_number, item)).collect(),
            source_ids: store.iter().filter_map(|item| Some((item.profile.source_id.as_deref()?, item))).collect(),
            skus: store.iter().filter_map(|item| Some((item.profile.sku.as_deref()?, item))).collect(),
        }
    }

    pub fn match_all(
        &self,
        entries: Vec<Entry>,
        is_partial: bool,
        existing: Existing,
    ) -> Result<Vec<Matched<'a>>, Faults> {
        let (mut faults, mut lines, mut rows) = (Faults::default(), HashMap::new(), Vec::with_capacity(entries.len()));
        for entry in entries {
            let item = self.find(&entry, is_partial);
            let fault = match item.as_ref().map(|item| item.map(|item| item.item_number)) {
                Err(why) => Some(why.clone()),
                Ok(Some(n)) if existing == Existing::Refuse => {
                    Some(format!("item {n} is there already: add --existing update or --existing keep"))
                }
                Ok(Some(n)) => {
                    lines.insert(n, entry.line).map(|first| format!("duplicate item {n}, first on line {first}"))
                }
                Ok(None) => (!is_partial && entry.title.is_none())
                    .then(|| "the row has no title, and no item has its key".to_owned()),
            };
            match fault {
                Some(why) => faults.add(entry.line, why),
                None => rows.push((entry, item.unwrap_or_default())),
            }
        }
        if faults.count > 0 { Err(faults) } else { Ok(rows) }
    }

    fn find(&self, entry: &Entry, is_partial: bool) -> Result<Option<&'a StoredItem>, String> {
        let by_id = entry.source_id().and_then(|id| self.source_ids.get(id).copied());
        let by_sku = entry.sku().and_then(|sku| self.skus.get(sku).copied());
        let item = match (entry.item_number, entry.source_id()) {
            (Some(number), _) => self.numbers.get(&number).copied(),
            // Items that were entered by SKU have no id that could contradict it.
            (None, Some(_)) => by_id.or(by_sku.filter(|item| is_partial && item.profile.source_id.is_none())),
            (None, None) => by_sku,
        };
        let is_other = |other: &&StoredItem| item.is_none_or(|item| item.item_number != other.item_number);
        if let Some(owner) = by_id.filter(is_other) {
            return Err(format!(
                "its source_id belongs to item {}: correct the row, or skip the numbers with --column item_number=",
                owner.item_number
            ));
        }
        // Ids that only count the rows shift when one is inserted. Then everything else in a row points at another item.
        if let (Some(item), Some(owner)) = (item, by_sku.filter(is_other))
            && entry.profile.sku.is_some()
            && item.profile.sku.is_some()
            && entry.title.as_deref().is_none_or(|title| title == owner.title && title != item.title)
        {
            let column = if entry.item_number.is_some() { "item_number" } else { "source_id" };
            return Err(format!(
                "the key is that of item {} ({}), but the SKU is that of item {} ({}): if the rows were renumbered, match them by \
                 SKU with --column {column}=",
                item.item_number,
                shown(&item.title),
                owner.item_number,
                shown(&owner.title)
            ));
        }
        Ok(item)
    }

    /// A SKU stays with the item that has it, else goes to the row whose key it is, else to its first row.
    pub fn assign_skus(&self, rows: &mut [Matched<'a>], plan: &mut Plan<'a>) {
        let (mut given_up, mut winners) = (HashMap::new(), HashMap::<Arc<str>, usize>::new());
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
                let (mut row, mut patch) = (unchanged(owner), ProfilePatch::default());
                patch.sku = Some(None);
                row.profile = Some(Box::new(patch));
                plan.releases.push(Step { line: given_up[&owner.item_number], before: Some(owner), row });
            }
        }
    }
}
