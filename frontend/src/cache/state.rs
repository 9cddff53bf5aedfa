//! The state of the cache: its entries, the numbers that prove coherence, and the position of the stream of changes.
//! All three change together, only here.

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

/// How long an answer waits for the stream to reach its revision. Bookmarks come five times as often, so a slower
/// stream is as good as cut.
const HOLD: Duration = Duration::from_millis(500);
/// The most that all cached answers may weigh, in bytes.
const CACHE_BYTES: usize = 256 << 20;
/// Tombstones take half a megabyte. A fill that meets a change of some hundred items is refused once in some hundred times.
const TOMBSTONES: usize = 65_536;

/// The state of the stream of changes.
#[derive(Debug, Clone, Copy)]
pub struct Stream {
    /// All changes up to this revision have been applied to the cache.
    pub position: Revision,
    /// Whether a replica is sending.
    pub live: bool,
    /// When the last frame arrived.
    pub last_frame: Instant,
    /// Whether the first ReadIndex has been answered. Nothing is served before.
    pub begun: bool,
}

/// The result of a lookup.
#[derive(Debug)]
pub enum Lookup {
    Hit(CachedValue),
    Miss,
}

/// Counters of the cache since the start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counters {
    pub entries: usize,
    /// Their weight in bytes.
    pub weight: usize,
    pub hits: u64,
    /// Reads that had to ask a replica.
    pub misses: u64,
    pub counts: Counts,
}

/// The state. One for each process.
#[derive(Debug)]
pub struct State {
    /// `None` if the layout switches the cache off.
    cache: Option<Mutex<Cache<CachedValue>>>,
    coherence: Coherence,
    stream: watch::Sender<Stream>,
    /// A clock that goes on while the machine sleeps.
    clock: fn() -> Duration,
    base: Duration,
    /// When a leader that could prove its leadership was last asked, plus one. 0 before the first.
    led: AtomicU64,
    hits: Counter,
    misses: Counter,
}

impl State {
    /// `entries`: the most entries, or `None` for no cache. `freshness`: how old a default read may be.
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
            hits: Counter::default(),
            misses: Counter::default(),
        }
    }

    /// Microseconds since the start of this front end. Freshness is measured in this time.
    pub fn now(&self) -> Micros {
        // 2^64 microseconds are half a million years.
        (self.clock)().saturating_sub(self.base).as_micros() as Micros
    }

    /// Notes that a leader that was asked at `asked` has proven its leadership.
    pub fn led(&self, asked: Micros) {
        self.led.fetch_max(asked + 1, Ordering::Relaxed);
    }

    /// Time since a leader that could prove its leadership was last asked. `None` before the first.
    pub fn led_age(&self) -> Option<Duration> {
        let asked = self.led.load(Ordering::Relaxed).checked_sub(1)?;
        Some(Duration::from_micros(self.now().saturating_sub(asked)))
    }

    /// Reads answered from the cache since the start.
    pub fn hits(&self) -> u64 {
        self.hits.get()
    }

    /// Whether there is a cache.
    pub fn has_cache(&self) -> bool {
        self.cache.is_some()
    }

    /// Whether responses with stock can be cached.
    pub fn follows_stock(&self) -> bool {
        self.cache().is_some_and(|cache| cache.follows_stock())
    }

    /// The rules of coherence, and their numbers.
    pub fn coherence(&self) -> &Coherence {
        &self.coherence
    }

    /// Whether the position is proven fresh now.
    pub fn is_fresh(&self) -> bool {
        self.coherence.is_fresh(self.now())
    }

    /// The state of the stream of changes.
    pub fn stream(&self) -> Stream {
        *self.stream.borrow()
    }

    pub fn counters(&self) -> Counters {
        let of_cache = self.cache().map(|cache| (cache.len(), cache.weight(), cache.counts()));
        let (entries, weight, counts) = of_cache.unwrap_or_default();
        Counters { entries, weight, counts, hits: self.hits.get(), misses: self.misses.get() }
    }

    /// Looks up a key for a default read that needs at least `min_revision`. Counts hits only.
    pub fn lookup(&self, key: &CacheKey, min_revision: Revision) -> Lookup {
        if self.coherence.decide(self.now(), min_revision) == Decision::Cache
            && let Some(value) = self.entry(key)
        {
            // A list that is too long for the cache still has to be read from a replica.
            if matches!(value, CachedValue::Response(_)) {
                self.hits.inc();
            }
            return Lookup::Hit(value);
        }
        Lookup::Miss
    }

    fn entry(&self, key: &CacheKey) -> Option<CachedValue> {
        // The position is read under the lock, so the entry is valid there.
        let (value, position) =
            self.cache().and_then(|mut cache| Some((cache.get(key)?, self.coherence.position())))?;
        Some(match (key, value) {
            (
                CacheKey::Page(_) | CacheKey::Sku(_) | CacheKey::Skus(_) | CacheKey::Stock(_),
                CachedValue::Response(page),
            ) => CachedValue::Response(page.page_at(position)),
            (_, value) => value,
        })
    }

    /// Counts a read that asks a replica.
    pub fn count_miss(&self) {
        self.misses.inc();
    }

    /// Call it before sending an answer read at `revision`. Waits until the stream has reached that revision. If the
    /// stream is cut or too slow, the cache is not used until then. Returns whether the stream has reached it.
    pub async fn settle(&self, revision: Revision, deadline: Instant) -> bool {
        let until = deadline.min(Instant::now() + HOLD);
        let settled = self.cache.is_none() || self.reaches(revision, until).await;
        if !settled {
            self.coherence.answer_beyond(revision);
        }
        self.coherence.raise_floor(revision);
        settled
    }

    /// Whether there is an entry of `key`, fresh or not.
    pub fn holds(&self, key: &CacheKey) -> bool {
        self.cache().is_some_and(|mut cache| cache.get(key).is_some())
    }

    /// Waits until the stream has reached `revision`, is cut, or `until` has passed. Returns whether it has reached it.
    pub async fn reaches(&self, revision: Revision, until: Instant) -> bool {
        if self.coherence.position() >= revision {
            return true;
        }
        let mut stream = self.stream.subscribe();
        let moved = stream.wait_for(|stream| stream.position >= revision || !stream.live);
        let _ = timeout_at(until, moved).await;
        self.coherence.position() >= revision
    }

    /// Waits until the stream has reached `revision`, or `until` has passed.
    pub async fn wait_for_position(&self, revision: Revision, until: Instant) {
        let mut stream = self.stream.subscribe();
        let _ = timeout_at(until, stream.wait_for(|stream| stream.position >= revision)).await;
    }

    /// Waits for the first answer to a ReadIndex. Returns whether it came before `deadline`.
    pub async fn wait_for_beginning(&self, deadline: Instant) -> bool {
        if self.coherence.floor() > 0 {
            return true;
        }
        let mut stream = self.stream.subscribe();
        matches!(timeout_at(deadline, stream.wait_for(|stream| stream.begun)).await, Ok(Ok(_)))
    }

    /// Caches a value that was read at `revision`, unless it has been invalidated since.
    pub fn fill(&self, key: CacheKey, revision: Revision, value: CachedValue) {
        if let Some(mut cache) = self.cache() {
            let weight = value.weight() + key_weight(&key);
            cache.fill_with_owners(key, value.owners(), revision, weight, value);
        }
    }

    /// Call it before sending an outcome of `revision` that reveals something about `items`. Invalidates what is older.
    pub fn answer(&self, items: &[ItemNumber], revision: Revision) {
        if let Some(mut cache) = self.cache() {
            cache.answer(items, revision);
        }
        self.coherence.raise_floor(revision);
    }

    /// Call it before [`State::answer`], with the SKUs that the outcome or its command names.
    pub fn answer_skus(&self, skus: &[Arc<str>], revision: Revision) {
        if !skus.is_empty()
            && let Some(mut cache) = self.cache()
        {
            cache.answer_skus(skus, revision);
        }
    }

    /// Call it before sending an outcome of `revision` that may have changed the stock of items that it does not name.
    pub fn hide_stock(&self, revision: Revision) {
        if let Some(mut cache) = self.cache() {
            cache.hide_stock(revision);
        }
    }

    /// Drops the entries of one item, because a client asked for it.
    pub fn drop_item(&self, item: ItemNumber) {
        if let Some(mut cache) = self.cache() {
            cache.drop_item(item);
        }
    }

    /// Starts to serve, after the first ReadIndex, which was asked at `asked`. The stream starts at `index`.
    pub fn begin(&self, index: Revision, asked: Micros) {
        self.restart(index);
        self.coherence.raise_floor(index);
        self.coherence.prove(asked, index);
        self.stream.send_modify(|stream| stream.begun = true);
    }

    /// Notes that a replica has accepted the stream.
    pub fn connected(&self) {
        self.stream.send_modify(|stream| (stream.live, stream.last_frame) = (true, Instant::now()));
    }

    /// Notes that the stream is cut.
    pub fn disconnected(&self) {
        self.stream.send_modify(|stream| stream.live = false);
    }

    /// Call it before [`State::apply`], with the stock events of the same frame.
    pub fn apply_stock(&self, events: Option<&[StockEvent]>, upto: Revision) {
        if let Some(mut cache) = self.cache() {
            cache.apply_stock(events, upto);
        }
    }

    /// Applies all changes since the last position, up to `upto`. Returns how many entries that dropped.
    pub fn apply(&self, events: &[Event], upto: Revision) -> u64 {
        let dropped = {
            let mut cache = self.cache();
            let before = cache.as_ref().map_or(0, |cache| cache.counts().invalidations);
            if let Some(cache) = &mut cache {
                cache.apply(events, upto);
            }
            // Inside the lock, so that a fill that sees the new position also sees its changes.
            self.coherence.advance(upto);
            cache.map_or(0, |cache| cache.counts().invalidations - before)
        };
        self.stream.send_modify(|stream| {
            *stream = Stream { position: upto.max(stream.position), live: true, last_frame: Instant::now(), ..*stream };
        });
        dropped
    }

    /// Drops everything and continues at `position`, because the changes before it are unknown.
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
        // The cache does not panic in the middle of a change, so a poisoned lock still protects a valid cache.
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
        assert!(matches!(state.lookup(&key, 0), Lookup::Hit(_)));
        // An `Instant` would not show this time.
        CLOCK.fetch_add(8 * 3_600_000, Ordering::Relaxed);
        assert!(matches!(state.lookup(&key, 0), Lookup::Miss));
        assert!(!state.is_fresh());
        state.coherence().prove(state.now(), 7);
        assert!(matches!(state.lookup(&key, 0), Lookup::Hit(_)), "the entry has not changed");
    }
}
