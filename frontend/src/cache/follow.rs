//! Follows the catalog's stream of changes: applies the changes to the cache and to the watch broadcast buffer, and
//! periodically proves that the cache is fresh.

use std::{sync::Arc, time::Duration};

use catalog_model::Revision;
use catalog_net::{
    client::CatalogClient,
    watch::{Update, Watch},
};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep};

use crate::{
    broadcast::Broadcast,
    cache::{fill::Upstream, state::State},
};

/// The interval between proofs that the cache is fresh.
const PROOF_EVERY: Duration = Duration::from_millis(200);
/// The timeout of each ReadIndex request while the front end starts. A failed request is retried after `FIRST_PAUSE`.
const FIRST_TRY: Duration = Duration::from_secs(2);
const FIRST_PAUSE: Duration = Duration::from_millis(100);
/// The minimum time between two log lines about invalidated cache entries.
const LINE_EVERY: Duration = Duration::from_secs(1);

/// Follows the catalog's changes until the task is aborted. Each change is applied to the cache first, and then to
/// `broadcast`. `freshness` is the maximum staleness of a non-linearizable read.
pub async fn run(catalog: CatalogClient, upstream: Arc<Upstream>, broadcast: Arc<Broadcast>, freshness: Duration) {
    let position = begin(&upstream).await;
    broadcast.restart(position);
    tracing::info!(position, "ready: the cache follows the catalog from here");
    let proofs = prove(&upstream, freshness);
    let changes = follow(catalog, upstream.state(), &broadcast, position);
    tokio::join!(proofs, changes);
}

/// Retries a ReadIndex until a quorum of replicas responds, then starts the cache at that revision and returns it.
async fn begin(upstream: &Upstream) -> Revision {
    let mut is_logged = false;
    loop {
        let asked = upstream.state().now();
        let index = upstream.read_index(Instant::now() + FIRST_TRY).await;
        upstream.isolation.note(index.is_ok());
        match index {
            Ok(index) => {
                upstream.state().begin(index, asked);
                return index;
            }
            Err(refusal) if !std::mem::replace(&mut is_logged, true) => {
                tracing::warn!(%refusal, "not ready: waiting for a quorum of the catalog; check that the replicas run");
            }
            Err(_) => {}
        }
        sleep(FIRST_PAUSE).await;
    }
}

/// Periodically proves with a ReadIndex that the cache is fresh. Logs when the cache stops or starts being fresh.
async fn prove(upstream: &Upstream, freshness: Duration) {
    let state = upstream.state();
    let mut ticks = interval(PROOF_EVERY.min(freshness / 4).max(Duration::from_millis(1)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut fresh = true;
    loop {
        ticks.tick().await;
        let asked = state.now();
        let until = Instant::now() + freshness;
        let index = upstream.read_index(until).await;
        upstream.isolation.note(index.is_ok());
        if let Ok(index) = index {
            state.wait_for_position(index, until).await;
            state.coherence().prove(asked, index);
        }
        let now_fresh = state.is_fresh();
        match (fresh, now_fresh) {
            (true, false) => tracing::warn!(
                "the cache is not fresh, so reads go to the replicas: if this lasts, see catalogctl status"
            ),
            (false, true) => tracing::info!(position = state.stream().position, "the cache is fresh again"),
            _ => {}
        }
        fresh = now_fresh;
    }
}

async fn follow(catalog: CatalogClient, state: &State, broadcast: &Broadcast, from: Revision) {
    let mut watch = Watch::new(catalog.clone(), Some(from));
    let mut log = DropLog::new();
    loop {
        match watch.next().await {
            Update::Connected { replica } => {
                state.connected();
                tracing::info!(position = watch.position(), "following changes from {}", catalog.name_of(replica));
            }
            Update::Events { upto, events, .. } => {
                state.apply_stock(watch.stock_events());
                let dropped = state.apply(&events, upto);
                broadcast.publish(&events, upto);
                log.add(dropped, upto);
            }
            Update::Compacted { oldest } => {
                let position = oldest.max(state.coherence().need(0));
                tracing::warn!(oldest, position, "the cache missed changes, so it was emptied; reads will refill it");
                state.restart(position);
                broadcast.restart(position);
                watch.restart(Some(position));
            }
            Update::Disconnected { replica, reason } => {
                if state.stream().live {
                    let name = catalog.name_of(replica);
                    let position = watch.position();
                    tracing::warn!(position, reason, "lost the stream of changes from {name}; reconnecting");
                }
                state.disconnected();
            }
        }
    }
}

/// Logs the number of invalidated cache entries, at most once per `LINE_EVERY`.
struct DropLog {
    next: Instant,
    dropped: u64,
}

impl DropLog {
    fn new() -> Self {
        Self { next: Instant::now(), dropped: 0 }
    }

    fn add(&mut self, dropped: u64, position: Revision) {
        self.dropped += dropped;
        if self.dropped > 0 && Instant::now() >= self.next {
            tracing::info!(entries = self.dropped, position, "invalidated cache entries after changes");
            *self = Self { next: Instant::now() + LINE_EVERY, dropped: 0 };
        }
    }
}
