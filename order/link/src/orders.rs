//! The client of the order servers: queues orders, groups them into batches, and delivers the batches.

use std::{convert::Infallible, fmt, sync::Arc};

use catalog_model::v2;
use catalog_net::{
    Transport,
    batch::{Batcher, Limits, NoResult},
    deliveries::Deliveries,
    timing::{Stage, Timing},
};
use futures::future::join_all;
use tokio::{task::JoinSet, time::Instant};

use crate::{
    MAX_BATCH, NotPlaced, Server,
    delivery::{Item, Tries, deliver},
    servers::{Servers, Trouble},
    v2::Results,
};

/// The limit on orders in flight, measured in full batches.
const IN_FLIGHT: usize = 2;
/// The most orders of one request that are queued as a group, sharing one queue entry, timer and wake-up. A group's
/// orders stay in order, which is not guaranteed across batches.
const GROUP: usize = MAX_BATCH;

/// A client of the order servers. It is cheap to clone, and its background tasks end when the last clone is dropped.
#[derive(Clone)]
pub struct Orders(Arc<Inner>);

struct Inner {
    servers: Arc<Servers>,
    /// Queues groups of orders. Each group counts towards the limits with its number of orders.
    batcher: Batcher<Vec<Item>, (Results, Timing), Infallible>,
    /// The most orders that may wait in the queue.
    queue: usize,
    /// The health-check tasks, which are aborted when this field is dropped.
    _health: JoinSet<()>,
}

impl fmt::Debug for Orders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Orders").field("servers", &self.0.servers).field("batcher", &self.0.batcher).finish()
    }
}

impl Orders {
    /// Creates a client whose queue holds at most `queue` orders. Must be called within a Tokio runtime. The client
    /// checks the servers' health in the background, and logs each change.
    pub fn new(sender: String, servers: Vec<Server>, queue: usize) -> Self {
        Self::with_transport(sender, servers, queue, Transport::default())
    }

    /// Like [`Orders::new`], but connects through `transport`, which may use TLS.
    pub fn with_transport(sender: String, servers: Vec<Server>, queue: usize, transport: Transport) -> Self {
        let servers = Arc::new(Servers::new(&sender, servers, transport));
        let mut health = JoinSet::new();
        for index in 0..servers.len() {
            let servers = servers.clone();
            health.spawn(async move { servers.watch(index).await });
        }
        let limits = Limits { queued: queue, batch: MAX_BATCH, in_flight: IN_FLIGHT, gather: true };
        let to = servers.clone();
        let batcher = Batcher::pipelined(limits, move |groups: Vec<Vec<Item>>, deadline| {
            let servers = to.clone();
            async move {
                let sizes: Vec<_> = groups.iter().map(Vec::len).collect();
                let (results, timing) = deliver(servers, groups.into_iter().flatten().collect(), deadline).await;
                let mut results = results.into_iter();
                Ok(sizes.into_iter().map(|size| (results.by_ref().take(size).collect(), timing)).collect())
            }
        });
        Self(Arc::new(Inner { servers, batcher, queue, _health: health }))
    }

    /// Places one order. The order is batched with other waiting orders and sent to the nearest live server. If that
    /// server fails, the order is retried at another server with the same id, until `deadline`. A command that no order
    /// server supports gets the outcome [`v2::Outcome::UpgradeRequired`].
    ///
    /// # Errors
    /// [`NotPlaced`] says whether the command may have taken effect.
    pub async fn place_v2(&self, command: v2::Command, deadline: Instant) -> Result<crate::v2::Placed, NotPlaced> {
        without_notes(self.place_with_notes(command, deadline).await)
    }

    /// Like [`Orders::place_v2`], but keeps the notes, such as stock warnings, that are attached to the outcome.
    #[doc(hidden)]
    pub async fn place_with_notes(
        &self,
        command: v2::Command,
        deadline: Instant,
    ) -> Result<crate::v2::Placed, NotPlaced> {
        self.place_timed(command, deadline, &mut Timing::default()).await
    }

    /// Like [`Orders::place_with_notes`], and also records the time spent in each stage in `timing`.
    #[doc(hidden)]
    pub async fn place_timed(
        &self,
        command: v2::Command,
        deadline: Instant,
        timing: &mut Timing,
    ) -> Result<crate::v2::Placed, NotPlaced> {
        self.place_group([command], deadline, timing).await.pop().unwrap_or(Err(NotPlaced::Unknown))
    }

    async fn place_group(
        &self,
        commands: impl IntoIterator<Item = v2::Command>,
        deadline: Instant,
        timing: &mut Timing,
    ) -> Results {
        let items: Vec<_> = commands.into_iter().map(|command| Item { command, tries: Tries::default() }).collect();
        let tries: Vec<_> = items.iter().map(|item| item.tries.clone()).collect();
        let no_result = match self.0.batcher.run_timed(items.len(), items, deadline, Stage::Queue, timing).await {
            Ok(results) => return results,
            Err(no_result) => no_result,
        };
        let why = |tries: &Tries| match no_result {
            NoResult::InFlight if tries.withdraw() => {
                NotPlaced::Unavailable("no order server took it in time".to_owned())
            }
            _ => crate::not_placed(&no_result, "timed out in the queue"),
        };
        tries.iter().map(|tries| Err(why(tries))).collect()
    }

    /// Places many orders, each independently as with [`Orders::place_v2`]. They share batches as far as there is room.
    pub async fn place_all_v2(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
    ) -> Vec<Result<crate::v2::Placed, NotPlaced>> {
        self.place_all_with_notes(commands, deadline).await.into_iter().map(without_notes).collect()
    }

    /// Like [`Orders::place_all_v2`], but keeps the notes, such as stock warnings, that are attached to the outcomes.
    #[doc(hidden)]
    pub async fn place_all_with_notes(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
    ) -> Vec<Result<crate::v2::Placed, NotPlaced>> {
        self.place_all_timed(commands, deadline, &mut Timing::default()).await
    }

    /// Like [`Orders::place_all_with_notes`], and also records the time spent in each stage in `timing`.
    #[doc(hidden)]
    pub async fn place_all_timed(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
        timing: &mut Timing,
    ) -> Vec<Result<crate::v2::Placed, NotPlaced>> {
        // If the queue lacks room for all orders, queue them one by one, so that as many as possible are accepted.
        let size = if self.queued() + commands.len() <= self.0.queue { GROUP } else { 1 };
        let mut timings = vec![Timing::default(); commands.len().div_ceil(size)];
        let mut commands = commands.into_iter();
        let mut groups = Vec::new();
        for of_group in &mut timings {
            groups.push(self.place_group(commands.by_ref().take(size).collect::<Vec<_>>(), deadline, of_group));
        }
        let results = join_all(groups).await.into_iter().flatten().collect();
        timings.into_iter().for_each(|of_group| timing.keep_slower(of_group));
        results
    }

    /// Returns each order server, and whether it is live.
    #[doc(hidden)]
    pub fn servers(&self) -> Vec<(Server, bool)> {
        self.0.servers.view()
    }

    /// Returns each order server, with the reason if it cannot take orders.
    #[doc(hidden)]
    pub fn health(&self) -> Vec<(Server, Option<Trouble>)> {
        self.0.servers.health()
    }

    /// Returns the metrics of batch deliveries: their sizes, attempts and round-trip times.
    #[doc(hidden)]
    pub fn deliveries(&self) -> &Deliveries {
        &self.0.servers.deliveries
    }

    /// Returns the number of orders in the queue.
    #[doc(hidden)]
    pub fn queued(&self) -> usize {
        self.0.batcher.queued()
    }

    /// Stops accepting orders, and returns once every accepted order has its result.
    pub async fn close(&self) {
        self.0.batcher.close().await;
    }
}

fn without_notes(mut result: Result<crate::v2::Placed, NotPlaced>) -> Result<crate::v2::Placed, NotPlaced> {
    if let Ok(placed) = &mut result {
        placed.answer.outcome.take_notes();
    }
    result
}
