//! Follows the catalog: applies its changes to the cache and to the broadcast, and regularly proves that the cache is fresh.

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

/// How often freshness is proven.
const PROOF_EVERY: Duration = Duration::from_millis(200);
/// Time limit for one ReadIndex at the start, and the pause before the next.
const FIRST_TRY: Duration = Duration::from_secs(2);
const FIRST_PAUSE: Duration = Duration::from_millis(100);
/// The log has at most one line about dropped entries in this time.
const LINE_EVERY: Duration = Duration::from_secs(1);

/// Follows the catalog until the task is aborted. `freshness`: how old a default read may be. Changes go to the cache
/// first, then to `broadcast`.
pub async fn run(catalog: CatalogClient, upstream: Arc<Upstream>, broadcast: Arc<Broadcast>, freshness: Duration) {
    let position = begin(&upstream).await;
    broadcast.restart(position);
    tracing::info!(position, "ready: the cache follows the catalog from here");
    let proofs = prove(&upstream, freshness);
    let changes = follow(catalog, upstream.state(), &broadcast, position);
    tokio::join!(proofs, changes);
}

/// Waits for a quorum of the catalog, and starts at its revision.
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
                tracing::warn!(%refusal, "not ready: waiting for a quorum of the catalog");
            }
            Err(_) => {}
        }
        sleep(FIRST_PAUSE).await;
    }
}

/// Regularly proves that the cache is fresh, and logs when that changes.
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
            (true, false) => tracing::warn!("the cache is not fresh: each default read needs a ReadIndex"),
            (false, true) => tracing::info!(position = state.stream().position, "the cache is fresh again"),
            _ => {}
        }
        fresh = now_fresh;
    }
}

async fn follow(catalog: CatalogClient, state: &State, broadcast: &Broadcast, from: Revision) {
    let mut watch = Watch::new(catalog.clone(), Some(from)).with_stock();
    let mut log = DropLog::new();
    loop {
        match watch.next().await {
            Update::Connected { replica } => {
                state.connected();
                tracing::info!(position = watch.position(), "following changes from {}", catalog.name_of(replica));
            }
            Update::Events { upto, events, .. } => {
                state.apply_stock(watch.stock_events(), upto);
                let dropped = state.apply(&events, upto);
                broadcast.publish(&events, upto);
                log.add(dropped, upto);
            }
            Update::Compacted { oldest } => {
                let position = oldest.max(state.coherence().need(0));
                tracing::warn!(oldest, position, "changes are missing: the whole cache is dropped");
                state.restart(position);
                broadcast.restart(position);
                watch.restart(Some(position));
            }
            Update::Disconnected { replica, reason } => {
                if state.stream().live {
                    tracing::warn!(
                        position = watch.position(),
                        reason,
                        "lost the stream of changes from {}",
                        catalog.name_of(replica)
                    );
                }
                state.disconnected();
            }
        }
    }
}

/// Logs dropped entries, but not each of them.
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
            tracing::info!(entries = self.dropped, position, "invalidated");
            *self = Self { next: Instant::now() + LINE_EVERY, dropped: 0 };
        }
    }
}
