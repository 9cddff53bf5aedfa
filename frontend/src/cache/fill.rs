//! Reads that ask a replica: which revision they need, and one shared call for reads of the same key.

mod flights;
mod uncached;

use std::{sync::Arc, time::Duration};

use catalog_model::{
    Revision,
    protocol::{Data, ReadAt, Refusal},
    v2::{self, ReadScope},
};
use catalog_net::{
    batch::{Batcher, Limits, NoResult},
    client::{self, CatalogClient, ReadAnswer},
};
use http_api::backend::ReadOptions;
use hyper::header::HeaderValue;
use server_kit::{
    bulk::{BulkPool, is_bulk},
    metrics::Histogram,
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit, mpsc},
    time::Instant,
};

use self::flights::Flights;
use crate::{
    cache::{
        entries::CacheKey,
        response::{CachedValue, view_of, whole_view_of},
        state::{Lookup, State},
    },
    isolation::Isolation,
};

/// The most calls to replicas at the same time. A read beyond them is refused at once.
const MAX_CALLS: usize = 4096;
/// The most searches, lists and long pages among them, so that they leave room for lookups.
const MAX_BULK_CALLS: usize = 512;
/// The most lists that are streamed at the same time. Each takes one of a replica's connections, which Raft needs too.
const MAX_STREAMS: usize = 128;
/// Reads that may wait for a ReadIndex. A read beyond them is refused at once.
const MAX_INDEX_WAITERS: usize = 16_384;
/// The reads whose ReadIndex is in flight, in full batches.
const IN_FLIGHT: usize = 2;

/// How long a linearizable read of a cached key waits for the stream of changes before it asks a replica. Most of the
/// time the stream is as far as the replicas.
const CATCH_UP: Duration = Duration::from_millis(20);

/// Where an answer comes from, as `Cache-Status` reports it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    Hit,
    /// A replica, because the cache had no suitable entry.
    Miss,
    /// A replica, because the cache is off or could not be used for this read.
    Bypass,
    /// A replica, because nothing proves that the cache is fresh.
    Stale,
}

/// Reads from the cache and the replicas. One for each process.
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
    /// Times of successful calls to replicas.
    pub times: Histogram,
}

impl Upstream {
    /// Must be made within a tokio runtime.
    pub fn new(catalog: CatalogClient, state: Arc<State>, isolation: Arc<Isolation>) -> Arc<Self> {
        let limits =
            Limits { queued: MAX_INDEX_WAITERS, batch: MAX_INDEX_WAITERS, in_flight: IN_FLIGHT, gather: true, few: 0 };
        let asked = catalog.clone();
        let group = catalog.group();
        let indexes = Batcher::pipelined(limits, move |waiting: Vec<()>, deadline| {
            let catalog = asked.clone();
            async move {
                let index = catalog.read_index(deadline).await?;
                // The index of another Raft group proves nothing about entries of this one.
                if catalog.group() != group {
                    let why = "the cluster was reset or restored";
                    return Err(client::Error::Refused(Refusal::Unavailable(why.to_owned())));
                }
                Ok(vec![index; waiting.len()])
            }
        });
        let followed = state.clone();
        Arc::new(Self {
            bulk: BulkPool::start(move || followed.coherence().position()),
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

    /// Number of calls to replicas under way.
    pub fn calls(&self) -> usize {
        MAX_CALLS - self.calls.available_permits()
    }

    /// The state of the cache.
    pub fn state(&self) -> &Arc<State> {
        &self.state
    }

    /// A revision that includes every write that was acknowledged anywhere before the call. One question serves all
    /// reads that wait for it when it is sent. A later read must not use it: the leader may have answered before that read began.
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

    /// Reads a key from the cache, or else from a replica.
    pub async fn read_cached(
        self: &Arc<Self>,
        key: CacheKey,
        options: ReadOptions,
        deadline: Instant,
    ) -> Result<(CachedValue, Source), Refusal> {
        if !options.linearizable
            && let Lookup::Hit(value) = self.state.lookup(&key, options.min_revision)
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
        // A client may ask for a revision that will never exist, so other reads do not join such a call. Without a
        // cache every read makes its own call, so that the benefit of the cache can be measured.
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

    /// The cached value of `key`, if it is valid at `known`. All changes up to `known` have been applied, so an entry
    /// that is still there has not changed since its fill. As `known` comes from a ReadIndex, the answer is
    /// linearizable.
    async fn cached_at(&self, key: &CacheKey, known: Revision, deadline: Instant) -> Option<CachedValue> {
        if !self.state.holds(key) || !self.state.reaches(known, deadline.min(Instant::now() + CATCH_UP)).await {
            return None;
        }
        match self.state.lookup(key, known) {
            Lookup::Hit(CachedValue::Response(response)) => {
                Some(CachedValue::Response(Arc::new(response.valid_at(known))))
            }
            _ => None,
        }
    }

    /// A permit to hold for as long as a list is streamed.
    pub fn stream_permit(&self) -> Result<OwnedSemaphorePermit, Refusal> {
        self.streams.clone().try_acquire_owned().map_err(|_| Refusal::Overloaded)
    }

    /// Reads a whole list, in parts.
    pub async fn stream(
        &self,
        key: &CacheKey,
        options: ReadOptions,
        deadline: Instant,
    ) -> Result<(ReadAnswer, mpsc::Receiver<Result<Data, client::Error>>, Source), Refusal> {
        let (required, source) = self.required_revision(options.linearizable, deadline).await?;
        let at = ReadAt::AtLeast(required.max(options.min_revision));
        let parts = self.catalog.read_parts(None, &whole_view_of(key), at, deadline).await;
        let (first, rest) = parts.map_err(refusal_of)?;
        self.state.settle(first.revision, deadline).await;
        Ok((first, rest, source))
    }

    /// The least revision for a read that begins now, without its `min_revision`, and why it asks a replica.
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

    /// Reads a key from a replica. Waits until the stream of changes is as far, and caches the value.
    async fn fetch(&self, key: CacheKey, at: Revision, deadline: Instant) -> Result<CachedValue, Refusal> {
        let answer = self.call(&view_of(&key), at, deadline).await?;
        if answer.data == v2::Data::UpgradeRequired {
            return Err(Refusal::Unavailable("this query needs replicas of a later version".to_owned()));
        }
        let served_by = self.catalog.name_of(answer.replica);
        let header = HeaderValue::from_str(served_by).unwrap_or(HeaderValue::from_static(""));
        let rows = if let v2::Data::Items { items, .. } = &answer.data { items.len() } else { 1 };
        let rendered = key.clone();
        let data = answer.data;
        let revision = answer.revision;
        let render = move || CachedValue::of(&rendered, &data, revision, header);
        let Some(value) = self.bulk.render(rows, deadline, render).await? else {
            tracing::warn!("{served_by} answered with data of another kind");
            return Err(Refusal::Unavailable(format!("{served_by} answered with data of another kind")));
        };
        if self.state.settle(answer.revision, deadline).await {
            // A replica selects the items of a list, and then reads their stock, maybe at a later revision. The selection is
            // only known to be as new as `at`, so any change since then must refuse the fill.
            let read_from = if key.shows_stock() { at } else { answer.revision };
            self.state.fill(key, read_from, value.clone());
        }
        Ok(value)
    }

    fn bulk_permit(&self, is_bulk: bool) -> Result<Option<SemaphorePermit<'_>>, Refusal> {
        is_bulk.then(|| self.bulk_calls.try_acquire().map_err(|_| Refusal::Overloaded)).transpose()
    }

    async fn call(&self, view: &ReadScope, at: Revision, deadline: Instant) -> Result<v2::ReadAnswer, Refusal> {
        let _bulk_permit = self.bulk_permit(is_bulk(view))?;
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
