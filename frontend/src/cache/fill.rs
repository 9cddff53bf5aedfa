//! Reads from the replicas on a cache miss: determines the required revision, and shares one request among concurrent
//! reads of the same key.

mod flights;
mod uncached;

use std::{sync::Arc, time::Duration};

use catalog_model::{
    Revision,
    protocol::{ReadAt, Refusal},
    v2::{self, ReadScope},
};
use catalog_net::{
    batch::{Batcher, Limits, NoResult},
    client::{self, CatalogClient},
};
use http_api::backend::ReadOptions;
use hyper::header::HeaderValue;
use server_kit::{
    bulk::{BulkPool, is_bulk},
    metrics::Histogram,
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    time::Instant,
};

use self::flights::Flights;
use crate::{
    cache::{
        entries::CacheKey,
        response::{CachedValue, view_of, whole_view_of},
        state::State,
    },
    isolation::Isolation,
};

/// The maximum number of concurrent read requests to replicas. Further reads are rejected at once.
const MAX_CALLS: usize = 4096;
/// The maximum number of concurrent requests to replicas for searches, lists and long pages. The limit leaves capacity
/// for lookups of single items.
const MAX_BULK_CALLS: usize = 512;
/// The maximum number of lists that are streamed concurrently. Each uses one of a replica's connections, which Raft
/// needs too.
const MAX_STREAMS: usize = 128;
/// The maximum number of reads that wait for a Raft ReadIndex. Further reads are rejected at once.
const MAX_INDEX_WAITERS: usize = 16_384;
/// Limits the reads whose ReadIndex request is in flight, as a multiple of the maximum batch size.
const IN_FLIGHT: usize = 2;

/// How long a linearizable read of a cached key waits for the cache to reach the ReadIndex before reading from a
/// replica instead. The cache is usually as up to date as the replicas.
const CATCH_UP: Duration = Duration::from_millis(20);

/// Where a response came from, as reported in the `Cache-Status` header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    Hit,
    /// The response came from a replica, because the cache had no usable entry.
    Miss,
    /// The response came from a replica, because the cache is off or does not apply to this read.
    Bypass,
    /// The response came from a replica, because the cache has no recent proof of freshness.
    Stale,
}

/// Serves the front end's reads, from the cache or from the replicas.
#[derive(Debug)]
pub struct Upstream {
    catalog: CatalogClient,
    state: Arc<State>,
    pub isolation: Arc<Isolation>,
    flights: Arc<Flights>,
    calls: Semaphore,
    bulk_calls: Semaphore,
    streams: Arc<Semaphore>,
    pub bulk: BulkPool,
    indexes: Batcher<(), Revision, client::Error>,
    /// The latencies of successful read requests to replicas.
    pub times: Histogram,
}

impl Upstream {
    /// Creates the reader and starts its background tasks. Must be called within a tokio runtime.
    pub fn new(catalog: CatalogClient, state: Arc<State>, isolation: Arc<Isolation>) -> Arc<Self> {
        let limits = Limits { queued: MAX_INDEX_WAITERS, batch: MAX_INDEX_WAITERS, in_flight: IN_FLIGHT, gather: true };
        let asked = catalog.clone();
        let group = catalog.group();
        let indexes = Batcher::pipelined(limits, move |waiting: Vec<()>, deadline| {
            let catalog = asked.clone();
            async move {
                let index = catalog.read_index(deadline).await?;
                // After a reset or restore, the index belongs to another Raft group, and proves nothing about the
                // cached entries.
                if catalog.group() != group {
                    let why = "the cluster was reset or restored";
                    return Err(client::Error::Refused(Refusal::Unavailable(why.to_owned())));
                }
                Ok(vec![index; waiting.len()])
            }
        });
        let followed = state.clone();
        Arc::new(Self {
            bulk: BulkPool::start(move || followed.activity()),
            bulk_calls: Semaphore::new(MAX_BULK_CALLS),
            streams: Arc::new(Semaphore::new(MAX_STREAMS)),
            catalog,
            state,
            isolation,
            flights: Arc::default(),
            calls: Semaphore::new(MAX_CALLS),
            indexes,
            times: Histogram::times(),
        })
    }

    /// The number of read requests to replicas that are in flight.
    pub fn calls(&self) -> usize {
        MAX_CALLS - self.calls.available_permits()
    }

    pub fn state(&self) -> &Arc<State> {
        &self.state
    }

    /// Gets a Raft ReadIndex: a revision that includes every write that was acknowledged anywhere before this call. One
    /// request serves all reads that are waiting when it is sent. A read that begins later must not share that request,
    /// because the leader may have responded before the later read began.
    pub async fn read_index(&self, deadline: Instant) -> Result<Revision, Refusal> {
        let asked = self.state.now();
        let index = self.indexes.run((), deadline).await.map_err(|failed| match failed {
            NoResult::Full => Refusal::Overloaded,
            NoResult::Failed(client::Error::Refused(refusal)) => refusal,
            _ => Refusal::Unavailable("no leader with a quorum answered in time".to_owned()),
        })?;
        self.state.led(asked);
        self.state.coherence().prove(asked, index);
        Ok(index)
    }

    /// Reads `key` from the cache, or from a replica on a miss.
    pub async fn read_cached(
        self: &Arc<Self>,
        key: CacheKey,
        options: ReadOptions,
        deadline: Instant,
    ) -> Result<(CachedValue, Source), Refusal> {
        if !options.linearizable
            && let Some(value) = self.state.lookup(&key, options.min_revision)
        {
            return Ok((value, Source::Hit));
        }
        let (required, source) = self.required_revision(options.linearizable, deadline).await?;
        if options.linearizable
            && options.min_revision <= required
            && let Some(value) = self.cached_at(&key, required, deadline).await
        {
            return Ok((value, Source::Hit));
        }
        self.state.count_miss();
        // A read with a higher `X-Min-Revision` gets its own request, because that revision may never exist, and other
        // reads must not wait for it. With the cache off, no requests are shared, so that the cache's benefit can be
        // measured.
        let value = if self.state.has_cache() && options.min_revision <= required {
            let upstream = self.clone();
            let fetch = move |key| {
                let upstream = upstream.clone();
                async move { upstream.fetch(key, required, deadline).await }
            };
            self.flights.get(key, required, deadline, fetch).await?
        } else {
            self.fetch(key, required.max(options.min_revision), deadline).await?
        };
        Ok((value, source))
    }

    /// The cached value of `key` for a linearizable read whose ReadIndex is `known`. Waits briefly until the cache has
    /// applied all changes up to `known`. An entry that is still cached then has not changed since it was read, so
    /// serving it is linearizable.
    async fn cached_at(&self, key: &CacheKey, known: Revision, deadline: Instant) -> Option<CachedValue> {
        if !self.state.holds(key) || !self.state.reaches(known, deadline.min(Instant::now() + CATCH_UP)).await {
            return None;
        }
        let CachedValue::Response(response) = self.state.lookup(key, known)? else { return None };
        Some(CachedValue::Response(Arc::new(response.valid_at(known))))
    }

    /// Acquires the permit that the caller must hold while it streams a list. Fails with `Overloaded` if none is free.
    pub fn stream_permit(&self) -> Result<OwnedSemaphorePermit, Refusal> {
        self.streams.clone().try_acquire_owned().map_err(|_| Refusal::Overloaded)
    }

    /// Reads a whole `/list` or `/search` result from a replica. Returns the first part, and a channel with the
    /// remaining parts.
    pub async fn stream(
        &self,
        key: &CacheKey,
        options: ReadOptions,
        deadline: Instant,
    ) -> Result<(v2::ReadAnswer, mpsc::Receiver<Result<v2::Data, client::Error>>, Source), Refusal> {
        let (required, source) = self.required_revision(options.linearizable, deadline).await?;
        let at = ReadAt::AtLeast(required.max(options.min_revision));
        let parts = self.catalog.read_parts(None, &whole_view_of(key), at, deadline).await;
        let (first, rest) = parts.map_err(refusal_of)?;
        self.state.settle(first.revision, deadline).await;
        Ok((first, rest, source))
    }

    /// The minimum revision for a read from a replica that begins now, ignoring `X-Min-Revision`. Also returns the
    /// reason for not using the cache, for `Cache-Status`.
    async fn required_revision(&self, linearizable: bool, deadline: Instant) -> Result<(Revision, Source), Refusal> {
        let coherence = self.state.coherence();
        if !linearizable && self.state.is_fresh() {
            let source = if self.state.has_cache() { Source::Miss } else { Source::Bypass };
            return Ok((coherence.need(0), source));
        }
        self.isolation.check()?;
        let index = self.read_index(deadline).await?;
        let source = if linearizable || !self.state.has_cache() { Source::Bypass } else { Source::Stale };
        Ok((index.max(coherence.need(0)), source))
    }

    /// Reads `key` from a replica at revision `at` or later. Waits until the cache has reached the revision that was
    /// read, and then caches the value.
    async fn fetch(&self, key: CacheKey, at: Revision, deadline: Instant) -> Result<CachedValue, Refusal> {
        let answer = self.call(&view_of(&key), at, deadline).await?;
        if answer.data == v2::Data::UpgradeRequired {
            return Err(Refusal::Unavailable("this query needs replicas of a later version".to_owned()));
        }
        let served_by = self.catalog.name_of(answer.replica);
        let header = HeaderValue::from_str(served_by).unwrap_or(HeaderValue::from_static(""));
        let rows = if let v2::Data::Items { items, .. } = &answer.data { items.len() } else { 1 };
        let rendered = key.clone();
        let render = move || CachedValue::of(&rendered, &answer.data, answer.revision, header);
        let Some(value) = self.bulk.render(rows, deadline, render).await? else {
            tracing::warn!("{served_by} answered a read with data of another kind: if this repeats, report a bug");
            return Err(Refusal::Unavailable(format!("{served_by} answered with data of another kind")));
        };
        if self.state.settle(answer.revision, deadline).await {
            // A replica first selects the items of a list, and then reads their stock, possibly at a later revision.
            // The selection is only known to be as new as `at`, so any change after `at` must prevent caching the
            // value.
            let read_from = if key.shows_stock() { at } else { answer.revision };
            self.state.fill(key, read_from, value.clone());
        }
        Ok(value)
    }

    async fn call(&self, view: &ReadScope, at: Revision, deadline: Instant) -> Result<v2::ReadAnswer, Refusal> {
        let bulk_permit = is_bulk(view).then(|| self.bulk_calls.try_acquire());
        let _bulk_permit = bulk_permit.transpose().map_err(|_| Refusal::Overloaded)?;
        let _permit = self.calls.try_acquire().map_err(|_| Refusal::Overloaded)?;
        let begun = Instant::now();
        let answer = self.catalog.read_v2(None, view, ReadAt::AtLeast(at), deadline).await.map_err(refusal_of)?;
        self.times.time(begun.elapsed());
        Ok(answer)
    }
}

fn refusal_of(error: client::Error) -> Refusal {
    match error {
        client::Error::Refused(refusal) => refusal,
        client::Error::Unknown => Refusal::Unavailable("no answer in time".to_owned()),
    }
}
