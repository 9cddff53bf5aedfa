//! The entries of the cache, their invalidation, and the rule that rejects outdated fills.
//!
//! PURE: no tokio, no clock, no I/O. The caller applies every change, in order.
//!
//! A *fill* inserts a value that was read from a replica. A *tag* names what an entry depends on, and a tag's
//! *tombstone* is the revision of its last change. No entry is ever outdated, for these reasons:
//!
//! - Each key has one tag: its item, its topic, or the list of all items. Applying a change at revision `c` drops all
//!   entries with the change's tags that were filled below `c`, and records `c` as the tombstone of these tags. Both
//!   happen in one step under the caller's lock.
//! - A fill that was read at `r` is accepted only if all changes up to `r` have been applied, and the tombstone of its
//!   tag is at most `r`. Several tags may share a tombstone, which then has the latest of their revisions. Sharing
//!   rejects more fills than necessary, never fewer.
//! - So an entry filled at `r` is valid at every revision from `r` up to `applied`.
//! - Before the outcome of a write at `w > applied` is sent, the entries of its items and the list are dropped, as if
//!   they had changed at `w`. The topics of these items at `w` are unknown, so all searches are hidden until `applied`
//!   has reached `w`. By then, the searches that changed have been dropped.
//! - A page has the tag of its topic, or else the tag of the list, and is hidden like a search. A tag may have many
//!   pages, so a change does not drop them. Instead, each lookup compares the page with the tombstone.
//! - The response for a SKU has the tag of the item that it shows, because no other item can get the SKU unless the
//!   shown item changes. An empty response has the tag of the list. Both kinds are compared with the tombstone at each
//!   lookup, like pages, but are not hidden, so they stay cached while other items sell. Instead, an outcome at a
//!   revision above `applied` leaves a tombstone for each SKU that it names.
//! - The response for several SKUs has the tags of all their items, or the tag of the list if a SKU has no item.
//! - A response that shows a kit also has the tags of the kit's parts, and is compared with their tombstones at each
//!   lookup. An outcome names only the parts that it has changed, not the kits whose stock depends on those parts.
//! - A response with stock has the tags of all items that it shows, and stock events invalidate it too.
//! - Every stock event invalidates a list that is filtered by stock, even if the list shows no stock figures. When a
//!   location starts or stops selling, the filter's result changes at once, but the items' own changes come in later
//!   revisions.

mod key;
mod stock;
mod tombstones;

use std::{num::NonZeroUsize, sync::Arc};

use catalog_model::{Change, Event, ItemNumber, Revision, stock_events::StockEvent};
use http_api::items::ItemName;
use lru::LruCache;

pub use self::key::{CacheKey, Owners};
use self::{
    stock::StockChanges,
    tombstones::{Tag, Tombstones},
};

/// The maximum number of cached pages. The number of possible searches is unlimited, and pages must not evict all
/// single items.
const MAX_PAGES: NonZeroUsize = NonZeroUsize::new(2048).unwrap();

/// The limits of the cache.
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// The maximum number of entries. A value of 0 is treated as 1.
    pub entries: usize,
    /// The maximum total size of all entries, in bytes. A single value larger than this is not cached.
    pub weight: usize,
    /// The number of slots in the table of tombstones, rounded up to a power of two.
    pub tombstones: usize,
}

#[derive(Debug)]
struct Entry<V> {
    revision: Revision,
    owners: Owners,
    weight: usize,
    value: V,
}

/// An LRU cache of responses, with the revisions of recent invalidations (tombstones) to reject outdated values.
#[derive(Debug)]
pub struct Cache<V> {
    entries: LruCache<CacheKey, Entry<V>>,
    /// The keys of all cached pages, in LRU order, to enforce `MAX_PAGES`. May also contain keys of pages that were
    /// dropped.
    pages: LruCache<CacheKey, ()>,
    weight: usize,
    max_weight: usize,
    tombstones: Tombstones,
    stock: StockChanges,
    /// The revision of the last change of any item, which invalidates lists of all items.
    list: Revision,
    /// All changes up to this revision have been applied.
    applied: Revision,
    /// Cached searches and pages are not served until `applied` has reached this revision.
    searches_from: Revision,
    /// Values that were read below this revision are not cached, because the changes before this revision are unknown.
    known_from: Revision,
    counts: Counts,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// Entries dropped because of a change.
    pub invalidations: u64,
    pub fills: u64,
    /// The number of values that were not cached, because their items may have changed since the read, or they were too
    /// large.
    pub refused: u64,
    /// Entries dropped to make room for others.
    pub evictions: u64,
}

impl<V: Clone> Cache<V> {
    /// Creates an empty cache. The caller must apply every change after the revision `applied`.
    pub fn new(bounds: Bounds, applied: Revision) -> Self {
        let at_least_one = |n: usize| NonZeroUsize::new(n).unwrap_or(NonZeroUsize::MIN);
        Self {
            // `sparse` avoids allocating memory for the full capacity up front.
            entries: LruCache::sparse(at_least_one(bounds.entries)),
            pages: LruCache::sparse(MAX_PAGES),
            weight: 0,
            max_weight: bounds.weight,
            tombstones: Tombstones::new(bounds.tombstones),
            stock: StockChanges::default(),
            list: 0,
            applied,
            searches_from: 0,
            known_from: applied,
            counts: Counts::default(),
        }
    }

    /// Returns the value of `key` if it may be served, and marks the entry as the most recently used.
    pub fn get(&mut self, key: &CacheKey) -> Option<V> {
        if self.applied < self.searches_from && matches!(key, CacheKey::Search(_) | CacheKey::Page(_)) {
            return None;
        }
        if key.depends_on_stock() && !self.stock.may_be_served(self.applied) {
            return None;
        }
        if let CacheKey::Page(_) = key {
            self.pages.promote(key);
        }
        let entry = self.entries.get(key)?;
        let revision = entry.revision;
        let owners = entry.owners.clone();
        let value = entry.value.clone();
        if (owners.is_some() || key.is_page_or_stock()) && revision < self.last_invalidation(key, owners.as_deref()) {
            self.counts.invalidations += u64::from(self.drop_entry(key));
            return None;
        }
        Some(value)
    }

    /// Caches `value`, which was read at `revision`, and returns whether it was accepted. The value is rejected if the
    /// key may have been invalidated at a later revision, if the cache has not applied all changes up to `revision`, or
    /// if the value is too large.
    pub fn fill(&mut self, key: CacheKey, revision: Revision, weight: usize, value: V) -> bool {
        self.fill_with_owners(key, None, revision, weight, value)
    }

    /// Caches a value like [`Cache::fill`]. A change of any item in `owners` also invalidates the value.
    pub fn fill_with_owners(
        &mut self,
        key: CacheKey,
        owners: Owners,
        revision: Revision,
        weight: usize,
        value: V,
    ) -> bool {
        if revision > self.applied
            || revision < self.last_invalidation(&key, owners.as_deref())
            || weight > self.max_weight
        {
            self.counts.refused += 1;
            return false;
        }
        self.counts.fills += 1;
        if self.entries.peek(&key).is_some_and(|entry| entry.revision > revision) {
            return true;
        }
        self.drop_entry(&key);
        if let CacheKey::Page(_) = key
            && let Some((oldest, ())) = self.pages.push(key.clone(), ())
        {
            self.counts.evictions += u64::from(self.drop_entry(&oldest));
        }
        while self.weight + weight > self.max_weight || self.entries.len() >= self.entries.cap().get() {
            let Some((_, evicted)) = self.entries.pop_lru() else { break };
            self.weight -= evicted.weight;
            self.counts.evictions += 1;
        }
        self.weight += weight;
        self.entries.put(key, Entry { revision, owners, weight, value });
        true
    }

    /// Applies `events` in order. They must be all remaining changes up to the revision `upto`.
    pub fn apply(&mut self, events: &[Event], upto: Revision) {
        for event in events {
            for change in &event.changes {
                self.apply_change(change, event.revision);
            }
        }
        self.applied = self.applied.max(upto);
    }

    /// Applies the stock events of a message of the stream of changes. Call this before [`Cache::apply`].
    pub fn apply_stock(&mut self, events: &[StockEvent]) {
        self.stock.apply(events, &mut self.tombstones);
    }

    /// Stops serving cached stock until the changes up to `revision` have been applied.
    pub fn hide_stock(&mut self, revision: Revision) {
        self.stock.hidden_until = self.stock.hidden_until.max(revision);
    }

    /// Invalidates the entries for `items`, and all lists, that are older than `revision`. Call this before sending the
    /// outcome of a write at `revision` that reveals the state of these items.
    pub fn answer(&mut self, items: &[ItemNumber], revision: Revision) {
        if revision <= self.applied {
            return;
        }
        for &item in items {
            self.invalidate_item(item, revision);
        }
        self.invalidate_list(revision);
        self.searches_from = self.searches_from.max(revision);
    }

    /// Invalidates the entries for `skus` that are older than `revision`. Call this before sending the outcome of a
    /// write at `revision` that reveals which items have these SKUs.
    pub fn answer_skus(&mut self, skus: &[Arc<str>], revision: Revision) {
        if revision > self.applied {
            skus.iter().for_each(|sku| self.tombstones.note(Tag::Sku(sku), revision));
        }
    }

    /// Drops the entries of one item, for the `/invalidate/{n}` route.
    pub fn drop_item(&mut self, item: ItemNumber) {
        for key in views_of(item) {
            self.counts.invalidations += u64::from(self.drop_entry(&key));
        }
    }

    /// Drops all entries and continues at the revision `applied`. Used when the changes before `applied` are unknown.
    pub fn clear(&mut self, applied: Revision) {
        self.counts.invalidations += self.entries.len() as u64;
        self.entries.clear();
        self.weight = 0;
        self.applied = self.applied.max(applied);
        self.known_from = self.known_from.max(self.applied);
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn weight(&self) -> usize {
        self.weight
    }

    pub fn counts(&self) -> Counts {
        self.counts
    }

    fn apply_change(&mut self, change: &Change, revision: Revision) {
        self.invalidate_item(change.item_number(), revision);
        self.invalidate_list(revision);
        match change {
            Change::Put { item, old_topic } => {
                self.invalidate_topic(&item.topic, revision);
                if let Some(old) = old_topic {
                    self.invalidate_topic(old, revision);
                }
            }
            Change::Withdrawn { topic, .. } => self.invalidate_topic(topic, revision),
        }
    }

    /// Drops the entries of `item` that were read below `revision`, and rejects such values from now on.
    fn invalidate_item(&mut self, item: ItemNumber, revision: Revision) {
        self.tombstones.note(Tag::Item(item), revision);
        for key in views_of(item) {
            self.drop_below(&key, revision);
        }
    }

    fn invalidate_topic(&mut self, topic: &Arc<str>, revision: Revision) {
        self.tombstones.note(Tag::Topic(topic), revision);
        self.drop_below(&CacheKey::Search(topic.clone()), revision);
    }

    fn invalidate_list(&mut self, revision: Revision) {
        if self.list < revision {
            self.list = revision;
            self.drop_below(&CacheKey::List, revision);
        }
    }

    fn last_invalidation(&self, key: &CacheKey, owners: Option<&[ItemNumber]>) -> Revision {
        let of_owners = owners.and_then(|items| items.iter().map(|item| self.tombstones.of(Tag::Item(*item))).max());
        let shown = || of_owners.unwrap_or(self.list);
        let noted = match key {
            CacheKey::Lookup(n) | CacheKey::Quantity(n) | CacheKey::V1Item(n) | CacheKey::WaitingList(n) => {
                self.tombstones.of(Tag::Item(*n))
            }
            CacheKey::List => self.list,
            CacheKey::Stock(ItemName::Number(_)) => shown(),
            CacheKey::Stock(ItemName::Sku(sku)) => shown().max(self.tombstones.of(Tag::Sku(sku))),
            CacheKey::Sku(sku) => shown().max(self.tombstones.of(Tag::Sku(sku))),
            CacheKey::Skus(query) => {
                query.skus.iter().flatten().map(|sku| self.tombstones.of(Tag::Sku(sku))).fold(shown(), u64::max)
            }
            CacheKey::Search(topic) => self.tombstones.of(Tag::Topic(topic)),
            CacheKey::Page(page) => {
                page.topic.as_ref().map_or(self.list, |topic| self.tombstones.of(Tag::Topic(topic)))
            }
        };
        let of_stock = if key.shows_stock() { shown().max(self.stock.last(owners, &self.tombstones)) } else { 0 };
        let of_selection = if key.selects_by_stock() { self.stock.last(None, &self.tombstones) } else { 0 };
        noted.max(of_owners.unwrap_or(0)).max(of_stock).max(of_selection).max(self.known_from)
    }

    fn drop_below(&mut self, key: &CacheKey, revision: Revision) {
        if self.entries.peek(key).is_some_and(|entry| entry.revision < revision) {
            self.counts.invalidations += u64::from(self.drop_entry(key));
        }
    }

    fn drop_entry(&mut self, key: &CacheKey) -> bool {
        let Some(entry) = self.entries.pop(key) else { return false };
        self.weight -= entry.weight;
        true
    }
}

fn views_of(item: ItemNumber) -> [CacheKey; 4] {
    [CacheKey::Lookup(item), CacheKey::Quantity(item), CacheKey::V1Item(item), CacheKey::WaitingList(item)]
}

#[cfg(test)]
mod tests;
