//! The state of the cache: its entries, the revisions that prove coherence, and the position of the stream of changes.
//! Only this module changes the three, so that they stay consistent.

use std::{
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use catalog_model::{Event, ItemNumber, Revision, stock_events::StockEvent};
use server_kit::{metrics::Counter, server};
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

use crate::cache::{
    coherence::{Coherence, Decision, Micros},
    entries::{Bounds, Cache, CacheKey, Counts},
    response::{CachedValue, key_weight},
};

/// How long a response is held back until the cache has reached the response's revision. Replicas send bookmarks five
/// times in this period, so a slower stream of changes is treated as disconnected.
const HOLD: Duration = Duration::from_millis(500);
/// The maximum total size of all cached responses, in bytes.
const CACHE_BYTES: usize = 256 << 20;
/// The number of slots for the revisions of invalidations, which take half a megabyte. If a few hundred items change
/// during a read, a hash collision keeps the result out of the cache about once in a few hundred times.
const TOMBSTONES: usize = 65_536;

/// The state of the stream of changes that the front end receives from a replica.
#[derive(Debug, Clone, Copy)]
pub struct Stream {
    /// All changes up to this revision have been applied to the cache.
    pub position: Revision,
    /// Whether a replica is currently sending changes.
    pub live: bool,
    /// When the last message of the stream arrived.
    pub last_frame: Instant,
    /// Whether the first ReadIndex has succeeded. The front end serves nothing before then.
    pub begun: bool,
}

/// The cache's current size, and its counters since it was created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counters {
    pub entries: usize,
    /// The approximate total size of the entries, in bytes.
    pub weight: usize,
    pub hits: u64,
    /// The number of reads that had to go to a replica.
    pub misses: u64,
    pub counts: Counts,
}

/// The cache together with the state that keeps it coherent. All requests share one instance.
#[derive(Debug)]
pub struct State {
    /// The cached entries. `None` if the layout turns the cache off.
    cache: Option<Mutex<Cache<CachedValue>>>,
    coherence: Coherence,
    stream: watch::Sender<Stream>,
    /// A monotonic clock that keeps running while the machine is suspended.
    clock: fn() -> Duration,
    base: Duration,
    /// When the last successful ReadIndex was requested, in microseconds, plus one. 0 before the first success.
    led: AtomicU64,
    /// The number of writes that this front end has had answered.
    writes: AtomicU64,
    hits: Counter,
    misses: Counter,
}

impl State {
    /// `entries` is the maximum number of cache entries, or `None` to turn the cache off. `freshness` is the maximum
    /// staleness of a non-linearizable read.
    pub fn new(entries: Option<usize>, freshness: Duration) -> Self {
        Self::with_clock(entries, freshness, server::up_for)
    }

    fn with_clock(entries: Option<usize>, freshness: Duration, clock: fn() -> Duration) -> Self {
        let bounds = |entries: usize| Bounds { entries, weight: CACHE_BYTES, tombstones: TOMBSTONES };
        Self {
            cache: entries.map(|entries| Mutex::new(Cache::new(bounds(entries), 0))),
            coherence: Coherence::new(Micros::try_from(freshness.as_micros()).unwrap_or(Micros::MAX)),
            stream: watch::Sender::new(Stream { position: 0, live: false, last_frame: Instant::now(), begun: false }),
            clock,
            base: clock(),
            led: AtomicU64::new(0),
            writes: AtomicU64::new(0),
            hits: Counter::default(),
            misses: Counter::default(),
        }
    }

    /// Counts `writes` that this front end has had answered.
    pub fn count_writes(&self, writes: usize) {
        self.writes.fetch_add(writes as u64, Ordering::Relaxed);
    }

    /// A count that grows with the store's load: its commits, plus the writes through this front end. The front end
    /// cannot know how many writes of others a commit has.
    pub fn activity(&self) -> u64 {
        self.coherence.position() + self.writes.load(Ordering::Relaxed)
    }

    /// Microseconds since this front end started. The cache's freshness is measured with this clock.
    pub fn now(&self) -> Micros {
        // The cast is safe, because 2^64 microseconds are half a million years.
        (self.clock)().saturating_sub(self.base).as_micros() as Micros
    }

    /// Records that a ReadIndex requested at the time `asked` succeeded, which confirms that a leader had a majority.
    pub fn led(&self, asked: Micros) {
        self.led.fetch_max(asked + 1, Ordering::Relaxed);
    }

    /// The time since the last successful ReadIndex was requested. `None` if no ReadIndex has succeeded yet.
    pub fn led_age(&self) -> Option<Duration> {
        let asked = self.led.load(Ordering::Relaxed).checked_sub(1)?;
        Some(Duration::from_micros(self.now().saturating_sub(asked)))
    }

    /// The number of reads that the cache has served.
    pub fn hits(&self) -> u64 {
        self.hits.get()
    }

    /// Whether the cache is turned on.
    pub fn has_cache(&self) -> bool {
        self.cache.is_some()
    }

    pub fn coherence(&self) -> &Coherence {
        &self.coherence
    }

    /// Whether the cache's last proof of freshness is recent enough to serve reads.
    pub fn is_fresh(&self) -> bool {
        self.coherence.is_fresh(self.now())
    }

    /// The current state of the stream of changes from the replicas.
    pub fn stream(&self) -> Stream {
        *self.stream.borrow()
    }

    pub fn counters(&self) -> Counters {
        let of_cache = self.cache().map(|cache| (cache.len(), cache.weight(), cache.counts()));
        let (entries, weight, counts) = of_cache.unwrap_or_default();
        Counters { entries, weight, counts, hits: self.hits.get(), misses: self.misses.get() }
    }

    /// Looks up `key` for a non-linearizable read that needs at least `min_revision`. Counts a hit, but not a miss.
    pub fn lookup(&self, key: &CacheKey, min_revision: Revision) -> Option<CachedValue> {
        if self.coherence.decide(self.now(), min_revision) == Decision::Cache
            && let Some(value) = self.entry(key)
        {
            // `TooLong` does not count as a hit, because the list still has to be read from a replica.
            if matches!(value, CachedValue::Response(_)) {
                self.hits.inc();
            }
            return Some(value);
        }
        None
    }

    fn entry(&self, key: &CacheKey) -> Option<CachedValue> {
        // Read the position while holding the cache's lock, so that the entry is valid at that position.
        let (value, position) =
            self.cache().and_then(|mut cache| Some((cache.get(key)?, self.coherence.position())))?;
        Some(match value {
            CachedValue::Response(page) if key.is_page_or_stock() => CachedValue::Response(page.page_at(position)),
            value => value,
        })
    }

    /// Counts a cache miss.
    pub fn count_miss(&self) {
        self.misses.inc();
    }

    /// Waits briefly until the cache has reached `revision`, and returns whether it has. If the stream of changes is
    /// disconnected or too slow, cache hits are disabled until the cache reaches `revision`. Call this before sending a
    /// response that was read at `revision`.
    pub async fn settle(&self, revision: Revision, deadline: Instant) -> bool {
        let until = deadline.min(Instant::now() + HOLD);
        let settled = self.cache.is_none() || self.reaches(revision, until).await;
        if !settled {
            self.coherence.answer_beyond(revision);
        }
        self.coherence.raise_floor(revision);
        settled
    }

    /// Whether the cache has an entry for `key`, regardless of whether the cache is proven fresh.
    pub fn holds(&self, key: &CacheKey) -> bool {
        self.cache().is_some_and(|mut cache| cache.get(key).is_some())
    }

    /// Waits until the cache has reached `revision`, the stream of changes is disconnected, or `until` has passed.
    /// Returns whether the cache has reached `revision`.
    pub async fn reaches(&self, revision: Revision, until: Instant) -> bool {
        if self.coherence.position() >= revision {
            return true;
        }
        let mut stream = self.stream.subscribe();
        let moved = stream.wait_for(|stream| stream.position >= revision || !stream.live);
        let _ = timeout_at(until, moved).await;
        self.coherence.position() >= revision
    }

    /// Waits until the cache has applied all changes up to `revision`, or `until` has passed.
    pub async fn wait_for_position(&self, revision: Revision, until: Instant) {
        let mut stream = self.stream.subscribe();
        let _ = timeout_at(until, stream.wait_for(|stream| stream.position >= revision)).await;
    }

    /// Waits until the first ReadIndex has succeeded. Returns false if `deadline` passes first.
    pub async fn wait_for_beginning(&self, deadline: Instant) -> bool {
        if self.coherence.floor() > 0 {
            return true;
        }
        let mut stream = self.stream.subscribe();
        matches!(timeout_at(deadline, stream.wait_for(|stream| stream.begun)).await, Ok(Ok(_)))
    }

    /// Caches a value that was read at `revision`, unless its key has been invalidated since.
    pub fn fill(&self, key: CacheKey, revision: Revision, value: CachedValue) {
        if let Some(mut cache) = self.cache() {
            let weight = value.weight() + key_weight(&key);
            cache.fill_with_owners(key, value.owners(), revision, weight, value);
        }
    }

    /// Invalidates the entries for `items` that are older than `revision`. Call this before sending the outcome of a
    /// write at `revision` that reveals the state of these items.
    pub fn answer(&self, items: &[ItemNumber], revision: Revision) {
        if let Some(mut cache) = self.cache() {
            cache.answer(items, revision);
        }
        self.coherence.raise_floor(revision);
    }

    /// Invalidates the entries for `skus` that are older than `revision`. Call this before [`State::answer`], with the
    /// SKUs that a write's outcome or command names.
    pub fn answer_skus(&self, skus: &[Arc<str>], revision: Revision) {
        if !skus.is_empty()
            && let Some(mut cache) = self.cache()
        {
            cache.answer_skus(skus, revision);
        }
    }

    /// Stops serving cached stock until the cache has reached `revision`. Call this before sending the outcome of a
    /// write that may have changed the stock of items that it does not name.
    pub fn hide_stock(&self, revision: Revision) {
        if let Some(mut cache) = self.cache() {
            cache.hide_stock(revision);
        }
    }

    /// Drops the cache entries of one item, for the `/invalidate/{n}` route.
    pub fn drop_item(&self, item: ItemNumber) {
        if let Some(mut cache) = self.cache() {
            cache.drop_item(item);
        }
    }

    /// Starts serving after the first ReadIndex, which was requested at the time `asked` and returned `index`. The
    /// stream of changes starts at `index`.
    pub fn begin(&self, index: Revision, asked: Micros) {
        self.restart(index);
        self.coherence.raise_floor(index);
        self.coherence.prove(asked, index);
        self.stream.send_modify(|stream| stream.begun = true);
    }

    /// Records that the stream of changes has connected to a replica.
    pub fn connected(&self) {
        self.stream.send_modify(|stream| *stream = Stream { live: true, last_frame: Instant::now(), ..*stream });
    }

    /// Records that the stream of changes is disconnected.
    pub fn disconnected(&self) {
        self.stream.send_modify(|stream| stream.live = false);
    }

    /// Applies the stock events of a message of the stream of changes. Call this before [`State::apply`] for the same
    /// message.
    pub fn apply_stock(&self, events: &[StockEvent]) {
        if let Some(mut cache) = self.cache() {
            cache.apply_stock(events);
        }
    }

    /// Applies `events`, which must be all changes from the current position up to `upto`. Returns the number of cache
    /// entries that were invalidated.
    pub fn apply(&self, events: &[Event], upto: Revision) -> u64 {
        let dropped = {
            let mut cache = self.cache();
            let before = cache.as_ref().map_or(0, |cache| cache.counts().invalidations);
            if let Some(cache) = &mut cache {
                cache.apply(events, upto);
            }
            // Advance the position while holding the lock, so that a fill that sees the new position also sees its
            // invalidations.
            self.coherence.advance(upto);
            cache.map_or(0, |cache| cache.counts().invalidations - before)
        };
        self.stream.send_modify(|stream| {
            *stream = Stream { position: upto.max(stream.position), live: true, last_frame: Instant::now(), ..*stream };
        });
        dropped
    }

    /// Empties the cache and continues at `position`. Used when the changes before `position` are unknown.
    pub fn restart(&self, position: Revision) {
        {
            let mut cache = self.cache();
            if let Some(cache) = &mut cache {
                cache.clear(position);
            }
            self.coherence.advance(position);
        }
        self.stream.send_modify(|stream| {
            *stream = Stream { position: position.max(stream.position), live: false, ..*stream };
        });
    }

    fn cache(&self) -> Option<MutexGuard<'_, Cache<CachedValue>>> {
        // No update of the cache can panic halfway, so a poisoned lock still protects a valid cache.
        self.cache.as_ref().map(|cache| cache.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The time of the test's clock, in milliseconds.
    static CLOCK: AtomicU64 = AtomicU64::new(5_000);

    #[test]
    fn after_a_machine_has_slept_its_cache_is_not_fresh() {
        let freshness = Duration::from_secs(1);
        let state = State::with_clock(Some(16), freshness, || Duration::from_millis(CLOCK.load(Ordering::Relaxed)));
        let key = CacheKey::Lookup(1);
        state.begin(7, state.now());
        state.fill(key.clone(), 7, CachedValue::TooLong);
        CLOCK.fetch_add(900, Ordering::Relaxed);
        assert!(state.lookup(&key, 0).is_some());
        // An `Instant` would not show this time.
        CLOCK.fetch_add(8 * 3_600_000, Ordering::Relaxed);
        assert!(state.lookup(&key, 0).is_none());
        assert!(!state.is_fresh());
        state.coherence().prove(state.now(), 7);
        assert!(state.lookup(&key, 0).is_some(), "the entry has not changed");
    }
}
