//! The items at one revision, with lookups by number, by topic and by the words in their titles.
//!
//! This module keeps the search index consistent with the items, and keeps the row of each withdrawn item.

use std::{collections::BTreeSet, sync::Arc};

use catalog_model::{Item, ItemNumber, MAX_NUMBER, Revision, Version, v2::Profile};

use crate::{
    items::index_state::IndexState,
    items::packed_profile::PackedProfile,
    items::pages::Pages,
    items::profiles::Profiles,
    rows::{self, Row, Table},
    search::{Described, set_of},
    stock::{Permit, Shelves},
};

/// A snapshot of the items at one revision. A clone takes constant time, never changes, and is read without a lock.
#[derive(Debug, Clone, Default)]
pub struct View {
    pub(crate) applied: Revision,
    /// The revision at which the rows were loaded from disk. The pages' change stamps only cover later revisions.
    pub(crate) loaded_at: Revision,
    rows: Pages<ItemSlot>,
    pub(crate) index: IndexState,
    pub(crate) profiles: Profiles,
    pub(crate) shelves: Shelves,
    /// The items whose waiting list has customers waiting.
    pub(crate) awaited: imbl::OrdSet<ItemNumber>,
    live: u64,
    /// The length of the unbroken run of used item numbers that ends at [`MAX_NUMBER`].
    last_taken: u64,
}

/// An item's row in memory, with its hash and whether its copy on disk is outdated.
#[derive(Debug, Clone)]
pub(crate) struct ItemSlot {
    row: Row,
    /// The row's contribution to the state hash, or 0 if not computed yet. It is subtracted when the row changes.
    /// Stored as bytes, because the alignment of a `u128` would make each page take a seventh more memory.
    hash: [u8; 16],
    /// The revision of the first sale that is missing from the row on disk, or 0 if that row is current. See
    /// [`crate::items::writeback`].
    pub dirty_since: Revision,
}

impl ItemSlot {
    pub fn row(&self) -> &Row {
        &self.row
    }

    /// The item, for changing its quantity or version. `None` if the item is withdrawn.
    pub fn item_mut(&mut self, _: Permit) -> Option<&mut Item> {
        self.live_mut()
    }

    fn live_mut(&mut self) -> Option<&mut Item> {
        match &mut self.row {
            Row::Live(item) => Some(item),
            Row::Withdrawn | Row::WithdrawnAt(_) => None,
        }
    }

    /// Sets the row's contribution to the state hash, and returns the previous value.
    pub fn replace_hash(&mut self, hash: u128) -> u128 {
        u128::from_ne_bytes(std::mem::replace(&mut self.hash, hash.to_ne_bytes()))
    }
}

/// An item row to insert under a number that has never been used.
#[derive(Debug)]
pub(crate) struct NewRow {
    pub item_number: ItemNumber,
    pub row: Row,
    /// The row's contribution to the state hash, or 0 if not computed yet.
    pub hash: u128,
}

impl View {
    pub fn applied(&self) -> Revision {
        self.applied
    }

    /// The number of items, excluding withdrawn items.
    pub fn len(&self) -> u64 {
        self.live
    }

    /// Whether there are no live items.
    pub fn is_empty(&self) -> bool {
        self.live == 0
    }

    /// Whether any item was ever added, even if it was withdrawn later.
    pub fn was_ever_filled(&self) -> bool {
        self.rows.len() > 0
    }

    /// The number of items ever added, including withdrawn items.
    pub fn given(&self) -> usize {
        self.rows.len()
    }

    /// The item with this number, unless it is withdrawn.
    pub fn item(&self, item_number: ItemNumber) -> Option<&Item> {
        self.rows.get(item_number)?.row.live()
    }

    /// Checks an item's row on disk (`key` and `value`) against the item in memory. Returns the item's contribution to
    /// the state hash if they agree, and `None` otherwise.
    pub fn checked_hash(&self, key: &[u8], value: &[u8]) -> Option<u128> {
        let item_number = rows::read_item_key(key).ok()?;
        let slot = self.rows.get(item_number)?;
        let on_disk = rows::row_hash(Table::Items, key, value);
        let in_memory = rows::put_item(item_number, &slot.row).hash();
        if on_disk == in_memory {
            return Some(on_disk);
        }
        // The hashes may differ legitimately: the row on disk may lack the latest sales, or use an earlier release's
        // encoding.
        let mut stored = rows::read_item(value).ok()?;
        let lacks_sales = slot.dirty_since > 0;
        if let (Row::Live(stored), Row::Live(item), true) = (&mut stored, &slot.row, lacks_sales) {
            stored.quantity = item.quantity;
            stored.version = item.version;
        }
        let hash = if lacks_sales { in_memory } else { on_disk };
        (rows::put_item(item_number, &stored).hash() == in_memory).then_some(hash)
    }

    /// Lists up to `limit` items in order of number, and returns whether there are more.
    ///
    /// An item is listed if its number is above `after`, it has `topic`, and each of `words` is a prefix of some word
    /// in its title (see [`catalog_model::words()`]). To read a long list page by page, pass the last number of each
    /// page as `after`. Even if the catalogue changes between pages, no item is listed twice, and no item that matched
    /// throughout is skipped.
    ///
    /// Returns `None` if `topic` or `words` are given and this view [has no index yet](Self::has_index).
    pub fn items(
        &self,
        topic: Option<&str>,
        words: Option<&str>,
        after: Option<ItemNumber>,
        limit: usize,
    ) -> Option<(Vec<Item>, bool)> {
        let prefixes = set_of(words.unwrap_or_default());
        Some(first(limit, self.search(topic, &prefixes, after.unwrap_or(0))?))
    }

    /// Iterates over all items that [`View::items`] would list without a limit. `None` if the search index is needed
    /// but not ready.
    pub(crate) fn search<'a>(
        &'a self,
        topic: Option<&'a str>,
        prefixes: &'a BTreeSet<String>,
        after: ItemNumber,
    ) -> Option<Box<dyn Iterator<Item = &'a Item> + 'a>> {
        if topic.is_none() && prefixes.is_empty() {
            return Some(Box::new(self.live_above(after)));
        }
        let found = self.index.ready()?.find(topic, prefixes, after);
        Some(Box::new(found.filter_map(|number| self.item(number))))
    }

    /// The live items with numbers above `after`, in order.
    pub(crate) fn live_above(&self, after: ItemNumber) -> impl Iterator<Item = &Item> {
        self.rows.above(after).filter_map(|(_, kept)| kept.row.live())
    }

    /// The numbers above `after` of all items, including withdrawn ones, in order.
    pub(crate) fn numbers_above(&self, after: ItemNumber) -> impl Iterator<Item = ItemNumber> {
        self.rows.above(after).map(|(item_number, _)| item_number)
    }

    /// The revision of the item's withdrawal, unless the item is live or was withdrawn below feature level 7.
    pub(crate) fn withdrawn_at(&self, item_number: ItemNumber) -> Option<Revision> {
        match self.rows.get(item_number)?.row {
            Row::WithdrawnAt(revision) => Some(revision),
            Row::Live(_) | Row::Withdrawn => None,
        }
    }

    /// The time at which the item's sale opens, or `None` if it is already open.
    pub(crate) fn opens_at_ms(&self, item_number: ItemNumber) -> Option<u64> {
        self.profiles.get(item_number)?.opens_at_ms()
    }

    /// Whether the item is not on sale.
    pub(crate) fn is_paused(&self, item_number: ItemNumber) -> bool {
        self.profiles.get(item_number).is_some_and(|profile| profile.off_sale)
    }

    /// Whether the item's sold units wait for a shipment. A withdrawn item has no profile, so its shelves keep this.
    pub(crate) fn requires_shipping(&self, item_number: ItemNumber) -> bool {
        match self.profiles.get(item_number) {
            Some(profile) => !profile.no_shipping,
            None if self.item(item_number).is_some() => true,
            None => self.shelves.row(item_number).is_none_or(|row| !row.needed_no_shipping),
        }
    }

    /// Whether the item is live and tracked, and not a kit.
    pub(crate) fn is_stocked(&self, item_number: ItemNumber) -> bool {
        self.item(item_number).is_some() && self.is_tracked(item_number) && !self.is_kit(item_number)
    }

    /// Whether the item's stock is tracked, so that sales, holds and returns change its quantity.
    pub(crate) fn is_tracked(&self, item_number: ItemNumber) -> bool {
        self.profiles.get(item_number).is_none_or(|profile| !profile.untracked)
    }

    /// Whether items can be listed by topic and words.
    pub fn has_index(&self) -> bool {
        self.index.ready().is_some()
    }

    /// All live items, in order of number.
    pub(crate) fn live(&self) -> impl Iterator<Item = &Item> {
        self.rows.above(0).filter_map(|(_, kept)| kept.row.live())
    }

    /// The greatest item number ever used.
    pub(crate) fn greatest_number(&self) -> Option<ItemNumber> {
        self.rows.greatest()
    }

    /// The number for an item that is added without one: the greatest number ever used, plus one. An unbroken run of
    /// used numbers at the very end of the range is ignored, so that an item with the last number does not end the
    /// numbering. `None` if all numbers are used.
    pub(crate) fn next_number(&self) -> Option<ItemNumber> {
        let free = MAX_NUMBER - self.last_taken;
        (free > 0).then(|| self.rows.greatest_up_to(free).unwrap_or(0) + 1)
    }

    /// Extends `last_taken` over newly used numbers at the end of the range. Each number is visited only once in the
    /// catalogue's life.
    fn count_last_taken(&mut self) {
        while self.was_taken(MAX_NUMBER - self.last_taken) {
            self.last_taken += 1;
        }
    }

    pub(crate) fn was_taken(&self, item_number: ItemNumber) -> bool {
        self.rows.get(item_number).is_some()
    }

    /// Adds new items. Their numbers must be ascending and never used before.
    pub(crate) fn add(&mut self, mut items: Vec<Item>, _: Permit) {
        self.index.add(&mut items, &self.profiles);
        // The hash is 0 because the new rows are not part of the state hash yet.
        let row = |item: Item| NewRow { item_number: item.item_number, row: Row::Live(item), hash: 0 };
        self.insert(items.into_iter().map(row).collect());
    }

    /// Inserts rows without updating the search index. Their numbers must be ascending and never used before.
    pub(crate) fn insert(&mut self, mut rows: Vec<NewRow>) {
        share_titles(&mut rows);
        self.live += rows.iter().filter(|new| new.row.live().is_some()).count() as u64;
        let kept = |NewRow { item_number, row, hash }| {
            (item_number, ItemSlot { row, hash: hash.to_ne_bytes(), dirty_since: 0 })
        };
        self.rows.insert(rows.into_iter().map(kept));
        self.count_last_taken();
    }

    /// Moves the rows of `other` into this view, without updating the search index. The views must have no item number
    /// in common.
    pub(crate) fn append(&mut self, other: Self) {
        self.live += other.live;
        self.rows.append(other.rows);
        self.count_last_taken();
    }

    /// See [`ItemSlot::item_mut`].
    pub(crate) fn item_mut(&mut self, item_number: ItemNumber, permit: Permit) -> Option<&mut Item> {
        self.rows.get_mut(item_number)?.item_mut(permit)
    }

    /// Sets a live item's version and returns the item. `None` if there is no such live item.
    pub(crate) fn set_version(&mut self, item_number: ItemNumber, version: Version) -> Option<&Item> {
        let item = self.rows.get_mut(item_number)?.live_mut()?;
        item.version = version;
        Some(item)
    }

    /// Replaces every field of a live item except its quantity.
    pub(crate) fn replace(&mut self, mut item: Item) {
        let Some(place) = self.rows.get_mut(item.item_number).and_then(ItemSlot::live_mut) else {
            debug_assert!(false, "only live items are replaced");
            return;
        };
        item.quantity = place.quantity;
        let before = std::mem::replace(place, item.clone());
        self.index.change(Described::of(&before, &self.profiles), Described::of(&item, &self.profiles));
    }

    /// Replaces or removes a profile.
    pub(crate) fn set_profile(&mut self, item_number: ItemNumber, profile: Option<Arc<Profile>>) {
        let profile = profile.as_deref().map(PackedProfile::of);
        if let Some(item) = self.rows.get(item_number).and_then(|kept| kept.row.live()) {
            self.index.change(Described::of(item, &self.profiles), Described { item, profile: profile.as_ref() });
        }
        self.profiles.set(item_number, profile);
    }

    /// Withdraws a live item, replacing its row with the tombstone `row`.
    pub(crate) fn withdraw(&mut self, item_number: ItemNumber, row: Row, _: Permit) {
        let Some(kept) = self.rows.get_mut(item_number) else {
            debug_assert!(false, "only live items are withdrawn");
            return;
        };
        if let Row::Live(item) = std::mem::replace(&mut kept.row, row) {
            self.index.remove(Described::of(&item, &self.profiles));
            self.live -= 1;
        }
    }

    /// Loads into the CPU cache the memory that orders for these items will need, in several passes. The reads within a
    /// pass are independent, so their cache misses overlap. The result only keeps the compiler from removing the reads.
    pub(crate) fn prefetch(&self, numbers: impl Iterator<Item = ItemNumber>) -> usize {
        let found: Vec<_> = numbers.filter_map(|number| self.rows.locate(number)).collect();
        let kept = found.iter().map(|located| located.value());
        let known = kept.clone().filter(|kept| kept.hash[0] != 0 && kept.dirty_since != 0).count();
        let shared = found.iter().filter(|located| located.is_shared()).count();
        let titles = kept.filter_map(|kept| kept.row.live()).map(|item| item.title.as_bytes());
        known + shared + titles.filter(|title| title.first() == title.last()).count()
    }

    /// The in-memory row with this item number, even if the item is withdrawn.
    pub(crate) fn kept(&self, item_number: ItemNumber) -> Option<&ItemSlot> {
        self.rows.get(item_number)
    }

    /// A mutable reference to an item's in-memory row. Copies the row's page if a clone of the view shares it.
    pub(crate) fn kept_mut(&mut self, item_number: ItemNumber) -> Option<&mut ItemSlot> {
        self.rows.get_mut(item_number)
    }

    /// Like [`View::kept_mut`], but also marks the row as changed at `revision`, for the feed of changes.
    pub(crate) fn changed_mut(&mut self, item_number: ItemNumber, revision: Revision) -> Option<&mut ItemSlot> {
        self.rows.stamp(item_number, revision)
    }

    /// The revision and item number of every row that changed at `revision` or later. May also yield older rows.
    pub(crate) fn changed_since(&self, revision: Revision) -> impl Iterator<Item = (Revision, ItemNumber)> {
        let stamp = if revision > self.loaded_at { revision } else { 0 };
        self.rows.stamped_since(stamp).map(|(item_number, kept)| (kept.row.revision(), item_number))
    }
}

/// Makes consecutive items with the same title share one string. The variants of a product often have the same title.
fn share_titles(rows: &mut [NewRow]) {
    let mut previous: Option<&Arc<str>> = None;
    for new in rows {
        let Row::Live(item) = &mut new.row else { continue };
        match previous {
            Some(title) if *title == item.title => item.title = title.clone(),
            _ => previous = Some(&item.title),
        }
    }
}

/// The first `limit` items, and whether there are more.
fn first<'a>(limit: usize, mut items: impl Iterator<Item = &'a Item>) -> (Vec<Item>, bool) {
    let page = items.by_ref().take(limit).cloned().collect();
    (page, items.next().is_some())
}
