//! [`Front`], the shared state that all of a front end's requests use. This module is independent of HTTP.

use std::{
    sync::{Arc, OnceLock, Weak},
    time::Duration,
};

use catalog_model::NodeId;
use catalog_net::{
    client::{CatalogClient, ReplicaAddress},
    symptoms::Symptoms,
};
use cluster_layout::Layout;
use http_api::dev_store::Losses;
use order_link::{Orders, Server};
use server_kit::{
    http::Gate,
    metrics::Gauge,
    security::{Security, transport::catalog_client},
};
use tokio::{
    sync::{Mutex, Semaphore, watch},
    task::AbortHandle,
    time::Instant,
};
use tokio_util::sync::CancellationToken;

use crate::{
    broadcast::Broadcast,
    cache::{fill::Upstream, follow, state::State},
    isolation::Isolation,
    observer::{self, Counted, Look, Observer, Totals, answers},
    reply::CacheStatus,
    writes::Writes,
};

/// The maximum number of concurrent `/v1/watch` clients. They share one stream from a replica, so each client costs
/// little more than its connection.
pub const MAX_WATCHERS: usize = 2048;
/// The maximum number of watch clients that have a dedicated stream from a replica because they are behind. Each
/// replica accepts 1,024 connections, including those from other replicas.
const MAX_BEHIND: usize = 256;
/// The maximum number of clients that stream `/v1/cluster` at the same time.
pub const MAX_LOOKERS: usize = 64;
/// The maximum number of clients that stream the journal at the same time. Each stream makes its own reads from
/// replicas.
pub const MAX_JOURNAL_STREAMS: usize = 64;
/// The maximum number of item files that are being uploaded, queued or parsed at the same time. Each file is held in
/// memory.
const MAX_FILE_UPLOADS: usize = 4;

/// A replica is reported as the leader only if a ReadIndex has succeeded within this time. The front end requests a
/// ReadIndex five times a second.
const LEADS_FOR: Duration = Duration::from_secs(2);

/// The shared state that all of a front end's requests use. A reset or restore of the cluster invalidates all cached
/// data and revisions, so a new `Front` then replaces this one. See [`Front::current`].
#[derive(Debug)]
pub struct Front {
    pub node: String,
    pub layout: Layout,
    pub catalog: CatalogClient,
    pub symptoms: Arc<Symptoms>,
    pub upstream: Arc<Upstream>,
    pub writes: Writes,
    pub cache_status: CacheStatus,
    pub broadcast: Arc<Broadcast>,
    pub watchers: Arc<Semaphore>,
    /// Permits for the watch clients that are behind, and need a dedicated stream from a replica.
    pub behind: Arc<Semaphore>,
    /// Collects the recent samples and events that the web page's Cluster view shows.
    pub observer: Arc<Observer>,
    /// Permits for the clients that stream `/v1/cluster`.
    pub lookers: Arc<Semaphore>,
    /// Permits for streams of the journal.
    pub journal_streams: Arc<Semaphore>,
    /// Permits for item files in memory. A request holds its permit from the start of the upload until the file is
    /// parsed.
    pub file_uploads: Arc<Semaphore>,
    /// Locked while an item file is parsed. Parsing only one file at a time limits memory use.
    pub file_reading: Arc<Mutex<()>>,
    /// The checks, such as authentication, that every request passes before it is handled.
    pub gate: Gate,
    pub connections: Gauge,
    /// In a dev store: how many responses to writes a test has asked to drop, and how many were dropped.
    pub losses: Arc<std::sync::Mutex<Losses>>,
    /// Cancelled when the process stops, or when a new `Front` replaces this one.
    pub stopping: CancellationToken,
    started: Instant,
    following: AbortHandle,
    next: OnceLock<Arc<Self>>,
}

/// The parts of a front end that depend on the catalog's data. They are replaced when the cluster is reset or restored.
struct Known {
    upstream: Arc<Upstream>,
    writes: Writes,
    broadcast: Arc<Broadcast>,
    following: AbortHandle,
}

impl Known {
    /// Creates an empty cache, and starts a background task that follows the catalog's changes.
    fn new(layout: &Layout, catalog: &CatalogClient, orders: Orders) -> Self {
        let state = Arc::new(State::new(layout.cache.then_some(layout.cache_entries), layout.freshness));
        let isolation = Arc::new(Isolation::new(catalog.clone(), layout.frontends.len()));
        let upstream = Upstream::new(catalog.clone(), state.clone(), isolation.clone());
        let broadcast = Arc::<Broadcast>::default();
        let following = follow::run(catalog.clone(), upstream.clone(), broadcast.clone(), layout.freshness);
        let following = tokio::spawn(following).abort_handle();
        let writes = Writes::new(catalog.clone(), orders, state, isolation, layout.queue);
        Self { upstream, writes, broadcast, following }
    }
}

impl Front {
    /// Creates the front end, and starts background tasks that connect to the replicas and order servers and follow the
    /// catalog's changes. Must be called within a tokio runtime.
    pub fn start(layout: Layout, node: &str, security: Arc<Security>) -> Arc<Self> {
        let catalog = catalog_client(&layout, node, &security.transport);
        catalog.use_relays();
        security.follow_removed_tokens(&catalog);
        let servers = layout.orders.iter().map(|o| Server { name: o.name.clone(), address: o.address.clone() });
        let orders =
            Orders::with_transport(node.to_owned(), servers.collect(), layout.queue, security.transport.clone());
        let groups = catalog.groups();
        let Known { upstream, writes, broadcast, following } = Known::new(&layout, &catalog, orders);
        let front = Arc::new(Self {
            node: node.to_owned(),
            writes,
            cache_status: CacheStatus::new(node),
            broadcast,
            watchers: Arc::new(Semaphore::new(MAX_WATCHERS)),
            behind: Arc::new(Semaphore::new(MAX_BEHIND)),
            observer: Arc::default(),
            lookers: Arc::new(Semaphore::new(MAX_LOOKERS)),
            journal_streams: Arc::new(Semaphore::new(MAX_JOURNAL_STREAMS)),
            file_uploads: Arc::new(Semaphore::new(MAX_FILE_UPLOADS)),
            file_reading: Arc::default(),
            gate: Gate::new(&layout, security, None),
            connections: Gauge::default(),

            losses: Arc::default(),
            stopping: CancellationToken::new(),
            symptoms: Arc::new(Symptoms::follow(catalog.clone())),
            catalog,
            upstream,
            layout,
            started: Instant::now(),
            following,
            next: OnceLock::new(),
        });
        tokio::spawn(observer::run(front.observer.clone(), {
            let front = Arc::downgrade(&front);
            move || Some(front.upgrade()?.current().observe())
        }));
        tokio::spawn(follow_resets(Arc::downgrade(&front), groups));
        front
    }

    /// The `Front` that handles new requests: `self`, or its latest replacement if the cluster has been reset or
    /// restored.
    pub fn current(self: &Arc<Self>) -> &Arc<Self> {
        let mut front = self;
        while let Some(next) = front.next.get() {
            front = next;
        }
        front
    }

    /// Whether a new `Front` has replaced this one, because the cluster was reset or restored.
    pub fn is_replaced(&self) -> bool {
        self.next.get().is_some()
    }

    /// Replaces this `Front` with a new one that has an empty cache, and ends all event streams of this `Front`.
    fn replace(&self) {
        let Known { upstream, writes, broadcast, following } =
            Known::new(&self.layout, &self.catalog, self.writes.orders().clone());
        let next = Self {
            node: self.node.clone(),
            layout: self.layout.clone(),
            catalog: self.catalog.clone(),
            symptoms: self.symptoms.clone(),
            upstream,
            writes,
            cache_status: CacheStatus::new(&self.node),
            broadcast,
            watchers: self.watchers.clone(),
            behind: self.behind.clone(),
            observer: self.observer.clone(),
            lookers: self.lookers.clone(),
            journal_streams: self.journal_streams.clone(),
            file_uploads: self.file_uploads.clone(),
            file_reading: self.file_reading.clone(),
            gate: self.gate.clone(),
            connections: self.connections.clone(),

            losses: self.losses.clone(),
            stopping: CancellationToken::new(),
            started: Instant::now(),
            following,
            next: OnceLock::new(),
        };
        if self.next.set(Arc::new(next)).is_ok() {
            self.following.abort();
            // Open client connections keep this `Front` alive, so free its cache now.
            self.state().restart(0);
            self.stopping.cancel();
        }
    }

    /// The state of this front end's cache.
    pub fn state(&self) -> &State {
        self.upstream.state()
    }

    /// The current leader. `None` unless the leader responds, and has recently confirmed that it has a majority.
    pub fn leader(&self) -> Option<NodeId> {
        let is_proven = self.state().led_age().is_some_and(|age| age < LEADS_FOR);
        self.catalog.leader().filter(|id| is_proven && self.catalog.is_live(*id))
    }

    /// Takes a snapshot of the servers' states and of this front end's counters, for the observer.
    fn observe(&self) -> (Look, Totals) {
        let orders = self.writes.orders();
        let stream = self.state().stream();
        let replica = |node: &ReplicaAddress| {
            (node.name.clone(), if self.catalog.is_live(node.id) { self.catalog.last_status(node.id) } else { None })
        };
        let look = Look {
            replicas: self.catalog.replicas().map(replica).collect(),
            orders: orders.health().into_iter().map(|(server, trouble)| (server.name, answers(&trouble))).collect(),
            leader: self.leader().map(|id| self.catalog.name_of(id).to_owned()),
            stream: stream.live,
        };
        let totals = Totals {
            since: self.started,
            at: Instant::now(),
            hits: self.state().hits(),
            orders: orders.deliveries().sizes.sum(),
            changes: self.catalog.deliveries().sizes.sum(),
            reads: Counted::of(&self.upstream.times),
            order_times: Counted::of(&orders.deliveries().round_trips),
            position: stream.position,
        };
        (look, totals)
    }
}

/// Replaces the `Front` each time the cluster is reset or restored.
async fn follow_resets(front: Weak<Front>, mut groups: watch::Receiver<u64>) {
    while groups.changed().await.is_ok() {
        let Some(front) = front.upgrade() else { return };
        tracing::warn!("the store was reset or restored, so the cache was emptied; reads will refill it");
        front.current().replace();
    }
}
