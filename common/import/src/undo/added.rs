//! Takes back the items that an import has added. The journal has their numbers, at the revisions of the import's
//! requests.
//!
//! A withdrawal is final, so only an item that nothing has touched since is withdrawn. Any other is taken off sale.

use std::collections::{BTreeMap, HashMap, HashSet};

use catalog_model::{Version, v2::Cursor};
use http_api::json::{ImportRow, ItemValues, JournalEntry, PreviewRequest};
use item_files::StoredItem;

use super::Draft;
use crate::{Batch, record::Done, requests::new_request, shown_rows::described_row, step_to};

const NUMBERED: &str =
    "added items that stay, off sale, because the file gave their numbers and a withdrawal would use those up";
const IN_USE: &str = "added items that stay, off sale, because they were sold, held, changed or put into a kit since";

/// How many commands may follow a kit's addition in its log entry. With more, the kit is only taken off sale.
const MAX_LATER_COMMANDS: u32 = 64;

#[derive(Debug, Default)]
pub(super) struct AddedItems {
    /// The revisions of the requests that added items.
    revisions: HashSet<u64>,
    // The keys of their rows. Another command can have the same revision.
    numbers: HashSet<u64>,
    skus: HashSet<String>,
    source_ids: HashSet<String>,
    /// The number of items that the store has reported as added.
    count: u64,
    /// The items that were added at those revisions, by their numbers.
    found: HashMap<u64, Found>,
}

#[derive(Debug)]
struct Found {
    entry: Cursor,
    /// Whether the item had the SKU of a row when it was added.
    has_own_sku: bool,
    has_later_entries: bool,
}

/// The added items that still exist.
#[derive(Debug, Default)]
pub(super) struct Removal {
    pub withdrawn: HashSet<u64>,
    pub staying: HashSet<u64>,
}

impl AddedItems {
    pub fn add_part(&mut self, batch: &Batch<'_>, done: &Done) -> serde_json::Result<()> {
        self.revisions.insert(done.revision);
        self.count += done.added;
        for row in batch.parsed::<ImportRow>()? {
            self.numbers.extend(row.item_number.and_then(|number| number.at_least(1)));
            self.skus.extend(row.sku.flatten());
            self.source_ids.extend(row.source_id.flatten());
        }
        Ok(())
    }

    pub fn is_empty(&self) -> bool {
        self.revisions.is_empty()
    }

    pub fn numbers(&self) -> impl Iterator<Item = u64> {
        self.found.keys().copied()
    }

    pub fn has(&self, item_number: u64) -> bool {
        self.found.contains_key(&item_number)
    }

    pub fn read(&mut self, entry: &JournalEntry) {
        let is_own = entry.kind == "added" && entry.revision.is_some_and(|revision| self.revisions.contains(&revision));
        for line in &entry.lines {
            if is_own && let Ok(entry) = entry.cursor.parse() {
                let has_own_sku = line.sku.as_ref().is_some_and(|sku| self.skus.contains(sku));
                self.found.insert(line.item_number, Found { entry, has_own_sku, has_later_entries: false });
                continue;
            }
            for number in [line.item_number].into_iter().chain(line.kit) {
                if let Some(found) = self.found.get_mut(&number) {
                    found.has_later_entries |=
                        entry.revision > Some(found.entry.version.revision) || entry.order.is_some();
                }
            }
        }
    }

    fn is_own(&self, item: &StoredItem, found: &Found) -> bool {
        found.has_own_sku
            || self.numbers.contains(&item.item_number)
            || item.profile.source_id.as_deref().is_some_and(|id| self.source_ids.contains(id))
    }

    /// The number of added items that are neither known to be the import's nor withdrawn.
    pub fn unidentified(&self, items: &BTreeMap<u64, StoredItem>) -> u64 {
        let known =
            self.found.iter().filter(|(number, found)| items.get(number).is_none_or(|item| self.is_own(item, found)));
        self.count.saturating_sub(known.count() as u64)
    }

    pub fn plan<'a>(
        &self,
        items: &'a BTreeMap<u64, StoredItem>,
        held: &HashSet<u64>,
        draft: &mut Draft<'a>,
    ) -> Removal {
        let own = items.values().filter_map(|item| Some((item, self.found.get(&item.item_number)?)));
        let (kits, others): (Vec<_>, Vec<_>) =
            own.filter(|(item, found)| self.is_own(item, found)).partition(|(item, _)| item.is_kit());
        let mut removal = Removal::default();
        // Kits go first, because the parts of one that stays must stay too.
        for group in [kits, others] {
            let staying_kits = items.values().filter(|kit| !removal.withdrawn.contains(&kit.item_number));
            let parts: HashSet<_> =
                staying_kits.flat_map(|kit| &kit.profile.parts).map(|part| part.item_number).collect();
            for (item, found) in group {
                let number = item.item_number;
                let is_in_use = found.has_later_entries
                    || item.revision != found.entry.version.revision
                    || parts.contains(&number)
                    || held.contains(&number)
                    || item.profile.parts.iter().any(|part| held.contains(&part.item_number));
                if is_in_use || self.numbers.contains(&number) {
                    draft.leave(if self.numbers.contains(&number) { NUMBERED } else { IN_USE }, item, "");
                    draft
                        .fields
                        .steps
                        .extend(step_to(item, &ItemValues { on_sale: Some(false), ..ItemValues::default() }));
                    removal.staying.insert(number);
                    continue;
                }

                let request = new_request("DELETE", &format!("/v1/items/{number}"), &serde_json::Map::new(), vec![0]);
                draft
                    .result
                    .requests
                    .push(PreviewRequest { if_match: Some(tags_when_added(item, found.entry.version)), ..request });
                draft.result.overview.withdrawn += 1;
                draft.show(item, || described_row("withdraw", &item.title, "added by the import".to_owned()));
                removal.withdrawn.insert(number);
            }
        }
        removal
    }
}

/// The entity tags that an item can have if it is unchanged since its addition at `version`. A kit gets its quantity,
/// and with that a new tag, after the last command of the same log entry.
fn tags_when_added(item: &StoredItem, version: Version) -> String {
    let later = if item.is_kit() { MAX_LATER_COMMANDS } else { 0 };
    let tags = (0..=later).map(|step| format!("\"{}\"", Version { n: version.n.wrapping_add(step), ..version }));
    Vec::from_iter(tags).join(",")
}
