//! The front end put together: what every request needs. Knows nothing of HTTP.

use std::{
    sync::{Arc, OnceLock, Weak},
    time::Duration,
};

use catalog_model::NodeId;
use catalog_net::{
    client::{CatalogClient, ReplicaAddress},
    symptoms::Symptoms,
};
use cluster_config::Layout;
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
    refusals::Refusals,
    reply::CacheStatus,
    writes::Writes,
};

/// Clients that may watch at a time. They share one stream from a replica, so each costs little more than its connection.
pub const MAX_WATCHERS: usize = 2048;
/// Those of them that may have a stream of their own from a replica, because they are behind: replicas have 1,024
/// connections each, for each other too.
const MAX_BEHIND: usize = 256;
/// Clients that may look at the cluster live at a time.
pub const MAX_LOOKERS: usize = 64;
/// Clients that may follow the journal at a time. Each reads from replicas for itself.
pub const MAX_JOURNAL_STREAMS: usize = 64;
/// Item files that may arrive, wait or be read at a time. Each is kept in memory.
const MAX_FILE_UPLOADS: usize = 4;

/// A leader that has not proven for this long that a majority follows it does not count. It is asked five times a second.
const LEADS_FOR: Duration = Duration::from_secs(2);

/// What every request needs. A process has one until the cluster is reset or restored: revisions start again then, and all that
/// the front end knows of them is void. Another one takes its place, see [`Front::current`].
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
    /// Places for those of them that are behind.
    pub behind: Arc<Semaphore>,
    /// What the page shows over time.
    pub observer: Arc<Observer>,
    /// Places for those who look at the cluster live.
    pub lookers: Arc<Semaphore>,
    /// Permits for streams of the journal.
    pub journal_streams: Arc<Semaphore>,
    /// A permit for each item file in memory, from its first byte until it is read.
    pub file_uploads: Arc<Semaphore>,
    /// Held while an item file is read: one at a time bounds the memory.
    pub file_reading: Arc<Mutex<()>>,
    /// What requests pass before they are answered.
    pub gate: Gate,
    pub connections: Gauge,
    /// Refusals since the start, by reason.
    pub refusals: Arc<Refusals>,
    /// The responses that a dev store was asked to lose.
    pub losses: Arc<std::sync::Mutex<Losses>>,
    /// Cancelled when the process ends, or another has taken this one's place.
    pub stopping: CancellationToken,
    started: Instant,
    following: AbortHandle,
    next: OnceLock<Arc<Self>>,
}

/// What this front end knows of the catalog: all of it goes when that is reset or restored.
struct Known {
    upstream: Arc<Upstream>,
    writes: Writes,
    broadcast: Arc<Broadcast>,
    following: AbortHandle,
}

impl Known {
    /// Nothing yet; the catalog is followed from here on.
    fn new(layout: &Layout, catalog: &CatalogClient, orders: Orders) -> Self {
        let state = Arc::new(State::new(layout.cache.then_some(layout.cache_entries), layout.freshness));
        let isolation = Arc::new(Isolation::new(catalog.clone(), layout.frontends.len()));
        let upstream = Upstream::new(catalog.clone(), state.clone(), isolation.clone());
        let broadcast = Arc::<Broadcast>::default();
        let following = follow::run(catalog.clone(), upstream.clone(), broadcast.clone(), layout.freshness);
        let following = tokio::spawn(following).abort_handle();
        Self {
            upstream,
            writes: Writes::new(catalog.clone(), orders, state, isolation, layout.queue),
            broadcast,
            following,
        }
    }
}

impl Front {
    /// Connects to the catalog and the order servers and begins to follow the catalog, in the background. Must be
    /// called within a tokio runtime.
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
            refusals: Arc::default(),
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

    /// The one that requests go to: this one, unless the cluster was reset or restored since it was made.
    pub fn current(self: &Arc<Self>) -> &Arc<Self> {
        let mut front = self;
        while let Some(next) = front.next.get() {
            front = next;
        }
        front
    }

    /// Whether another has taken this one's place.
    pub fn is_outlived(&self) -> bool {
        self.next.get().is_some()
    }

    /// Has another take this one's place, which knows nothing of the catalog yet, and ends all streams of this one.
    fn give_way(&self) {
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
            refusals: self.refusals.clone(),
            losses: self.losses.clone(),
            stopping: CancellationToken::new(),
            started: Instant::now(),
            following,
            next: OnceLock::new(),
        };
        if self.next.set(Arc::new(next)).is_ok() {
            self.following.abort();
            // Connections of clients keep this one for as long as they live: what it holds goes now.
            self.state().restart(0);
            self.stopping.cancel();
        }
    }

    /// What this front end holds.
    pub fn state(&self) -> &State {
        self.upstream.state()
    }

    /// The replica that leads: it answers, and a majority follows it.
    pub fn leader(&self) -> Option<NodeId> {
        let is_proven = self.state().led_age().is_some_and(|age| age < LEADS_FOR);
        self.catalog.leader().filter(|id| is_proven && self.catalog.is_live(*id))
    }

    /// What the page shows over time, as it is now.
    fn observe(&self) -> (Look, Totals) {
        let orders = self.writes.orders();
        let stream = self.state().stream();
        let replica = |node: &ReplicaAddress| {
            (node.name.clone(), self.catalog.last_status(node.id).filter(|_| self.catalog.is_live(node.id)))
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

/// Starts over whenever the cluster is reset or restored.
async fn follow_resets(front: Weak<Front>, mut groups: watch::Receiver<u64>) {
    while groups.changed().await.is_ok() {
        let Some(front) = front.upgrade() else { return };
        tracing::warn!("dropped everything cached from the catalog");
        front.current().give_way();
    }
}
