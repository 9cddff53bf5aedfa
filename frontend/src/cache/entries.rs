//! The entries of the cache, their invalidation, and the rule that refuses outdated fills.
//!
//! PURE: no tokio, no clock, no I/O. The caller applies every change, in order.
//!
//! Why no entry is outdated:
//!
//! * Each key has one tag: its item, its topic, or the list. Applying a change at revision `c` drops all entries of its
//!   tags that were filled below `c`, and notes `c` as the tombstone of these tags. Both happen in one step under the
//!   caller's lock.
//! * A fill that was read at `r` is accepted only if all changes up to `r` have been applied and the tombstone of its
//!   tag is at most `r`. Several tags may share a tombstone, which then has the latest of their revisions. That refuses
//!   more fills than necessary, never fewer.
//! * So an entry filled at `r` is valid at every revision from `r` up to `applied`.
//! * Before an outcome decided at `w > applied` is answered, the entries of its items and the list are dropped, as if
//!   they had changed at `w`. The topics of these items at `w` are unknown. So all searches are hidden until `applied`
//!   has reached `w`. By then the changed ones have been dropped.
//! * A page has the tag of its topic, or else that of the list, and is hidden like a search. A tag may have many pages, so
//!   a change does not drop them: each lookup compares the page with the tombstone.
//! * The answer for a SKU has the tag of the item that it shows: no other item can get the SKU unless that one changes. An
//!   empty answer has the tag of the list. Both are compared at each lookup, like pages, but not hidden, so they stay
//!   cached while other items sell. Instead, an outcome beyond `applied` leaves a tombstone for each SKU that it names.
//! * The answer for several SKUs has the tags of all their items, or that of the list if it lacks one.
//! * An answer that shows a kit also has the tags of the kit's parts, and is compared with them at each lookup. An
//!   outcome names only the parts that it has changed, and not the kits that follow from them.
//! * An answer with stock has the tags of all items that it shows, and stock events invalidate it too.
//! * Every stock event invalidates a list that is filtered by stock, even if it shows none. When a location begins or ceases
//!   to sell, the filter follows at once, but the items' own changes come in later revisions.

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

/// The most pages in the cache. There is no end of possible searches, and they must not displace the items.
const MAX_PAGES: NonZeroUsize = NonZeroUsize::new(2048).unwrap();

/// The limits of the cache.
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// Entries, at least 1.
    pub entries: usize,
    /// Sum of all weights, in bytes. A heavier value is not cached.
    pub weight: usize,
    /// Tombstones, rounded up to a power of two.
    pub tombstones: usize,
}

#[derive(Debug)]
struct Entry<V> {
    revision: Revision,
    owners: Owners,
    weight: usize,
    value: V,
}

/// The entries and their tombstones. The least recently used entries are evicted first.
#[derive(Debug)]
pub struct Cache<V> {
    entries: LruCache<CacheKey, Entry<V>>,
    /// The keys of all pages among the entries, and of some that are gone.
    pages: LruCache<CacheKey, ()>,
    weight: usize,
    max_weight: usize,
    tombstones: Tombstones,
    stock: StockChanges,
    /// The tombstone of the list.
    list: Revision,
    /// All changes up to this revision have been applied.
    applied: Revision,
    /// Searches are hidden until `applied` has reached this revision.
    searches_from: Revision,
    /// Fills below this revision are refused, because the changes before it are unknown.
    known_from: Revision,
    counts: Counts,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    /// Entries dropped because of a change.
    pub invalidations: u64,
    pub fills: u64,
    /// Refused fills: their item has changed since, or they were too heavy.
    pub refused: u64,
    /// Entries dropped to make room for others.
    pub evictions: u64,
}

impl<V: Clone> Cache<V> {
    /// An empty cache, to which changes after `applied` will be applied.
    pub fn new(bounds: Bounds, applied: Revision) -> Self {
        let at_least_one = |n: usize| NonZeroUsize::new(n).unwrap_or(NonZeroUsize::MIN);
        Self {
            // `sparse` does not allocate for all entries at once.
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

    /// The entry of `key`, which becomes the most recently used.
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
        if (owners.is_some()
            || matches!(key, CacheKey::Page(_) | CacheKey::Sku(_) | CacheKey::Skus(_) | CacheKey::Stock(_)))
            && revision < self.last_invalidation(key, owners.as_deref())
        {
            self.counts.invalidations += u64::from(self.drop_entry(key));
            return None;
        }
        Some(value)
    }

    /// Caches `value`, which was read at `revision`. Returns whether it was accepted. It is refused if the key was
    /// invalidated at a later revision, may have been, or may be by a change that has not been applied yet.
    pub fn fill(&mut self, key: CacheKey, revision: Revision, weight: usize, value: V) -> bool {
        self.fill_with_owners(key, None, revision, weight, value)
    }

    /// As [`Cache::fill`], for a value that a change of one of its `owners` invalidates.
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

    /// Applies all changes up to `upto`: `events`, in order.
    pub fn apply(&mut self, events: &[Event], upto: Revision) {
        for event in events {
            for change in &event.changes {
                self.apply_change(change, event.revision);
            }
        }
        self.applied = self.applied.max(upto);
    }

    /// Applies the stock events up to `upto`, or `None` if they are unknown. Call it before [`Cache::apply`].
    pub fn apply_stock(&mut self, events: Option<&[StockEvent]>, upto: Revision) {
        self.stock.apply(events, upto, &mut self.tombstones);
    }

    /// Whether the stream has stock events.
    pub fn follows_stock(&self) -> bool {
        self.stock.are_reported
    }

    /// Serves no stock until the changes up to `revision` have been applied.
    pub fn hide_stock(&mut self, revision: Revision) {
        self.stock.hidden_until = self.stock.hidden_until.max(revision);
    }

    /// Invalidates what is older than an outcome of `revision` that reveals something about `items`.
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

    /// Invalidates what is older than an outcome of `revision` that reveals which items have these SKUs.
    pub fn answer_skus(&mut self, skus: &[Arc<str>], revision: Revision) {
        if revision > self.applied {
            skus.iter().for_each(|sku| self.tombstones.note(Tag::Sku(sku), revision));
        }
    }

    /// Drops all entries of one item, because a client asked for it.
    pub fn drop_item(&mut self, item: ItemNumber) {
        for key in views_of(item) {
            self.counts.invalidations += u64::from(self.drop_entry(&key));
        }
    }

    /// Drops everything and continues at `applied`, because the changes before it are unknown.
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

    /// Whether there are no entries.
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

    /// Drops the entries of one item that were filled below `revision`, and refuses such fills from now on.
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
