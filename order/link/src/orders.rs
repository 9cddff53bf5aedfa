//! The client: queues orders, batches them, and has the batches delivered.

use std::{convert::Infallible, fmt, sync::Arc};

use catalog_model::{
    Command,
    v2::{self, legacy::OrderForm},
};
use catalog_net::{
    Transport,
    batch::{Batcher, Limits, NoResult},
    deliveries::Deliveries,
    timing::{Stage, Timing},
};
use futures::future::join_all;
use tokio::{task::JoinSet, time::Instant};

use crate::{
    MAX_BATCH, NotPlaced, Placed, Server,
    delivery::{Item, Tries, deliver},
    servers::{Servers, Trouble},
    v2::Results,
};

/// The orders in flight, in full batches.
const IN_FLIGHT: usize = 2;
/// The most orders of one request that share a place in the queue, a timer and a wake-up. They stay in order, which two
/// batches need not.
const GROUP: usize = MAX_BATCH;

/// A handle on the order service. Cheap to clone; its background tasks end with the last handle.
#[derive(Clone)]
pub struct Orders(Arc<Inner>);

struct Inner {
    servers: Arc<Servers>,
    /// Groups of orders, weighed by their number.
    batcher: Batcher<Vec<Item>, (Results, Timing), Infallible>,
    /// How many orders may wait.
    queue: usize,
    /// Aborted when dropped.
    _health: JoinSet<()>,
}

impl fmt::Debug for Orders {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Orders").field("servers", &self.0.servers).field("batcher", &self.0.batcher).finish()
    }
}

impl Orders {
    /// A client of which `queue` orders at most may wait; must be called within a tokio runtime. Watches the
    /// health of the servers in the background and logs changes of it.
    pub fn new(sender: String, servers: Vec<Server>, queue: usize) -> Self {
        Self::with_transport(sender, servers, queue, Transport::default())
    }

    /// The same for a cluster that may have TLS.
    pub fn with_transport(sender: String, servers: Vec<Server>, queue: usize, transport: Transport) -> Self {
        let servers = Arc::new(Servers::new(&sender, servers, transport));
        let mut health = JoinSet::new();
        for index in 0..servers.len() {
            let servers = servers.clone();
            health.spawn(async move { servers.watch(index).await });
        }
        let limits = Limits { queued: queue, batch: MAX_BATCH, in_flight: IN_FLIGHT, gather: true, few: 0 };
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

    /// Places one order: coalesced with others that wait, sent to the nearest live server, re-issued to another
    /// under the same id when one fails, until `deadline`.
    ///
    /// # Errors
    /// [`NotPlaced`] says whether it may have been placed.
    pub async fn place(&self, command: Command, deadline: Instant) -> Result<Placed, NotPlaced> {
        let form = OrderForm::of_action(&command.action);
        Ok(crate::v2::into_legacy(self.place_v2(command.into(), deadline).await?, form))
    }

    /// As [`Orders::place`], for a [`v2`] command. One that no order server understands gets [`v2::Outcome::UpgradeRequired`].
    ///
    /// # Errors
    /// As [`Orders::place`].
    pub async fn place_v2(&self, command: v2::Command, deadline: Instant) -> Result<crate::v2::Placed, NotPlaced> {
        without_notes(self.place_with_notes(command, deadline).await)
    }

    /// As [`Orders::place_v2`], but the outcome keeps its notes.
    #[doc(hidden)]
    pub async fn place_with_notes(
        &self,
        command: v2::Command,
        deadline: Instant,
    ) -> Result<crate::v2::Placed, NotPlaced> {
        self.place_timed(command, deadline, &mut Timing::default()).await
    }

    /// As [`Orders::place_with_notes`], and `timing` gets the stages.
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
            NoResult::Full => NotPlaced::Overloaded,
            NoResult::NotSent => NotPlaced::Unavailable("timed out in the queue".to_owned()),
            NoResult::Closed => NotPlaced::Unavailable("shutting down".to_owned()),
            NoResult::InFlight if tries.withdraw() => {
                NotPlaced::Unavailable("no order server took it in time".to_owned())
            }
            NoResult::InFlight => NotPlaced::Unknown,
            NoResult::Failed(never) => match never {},
        };
        tries.iter().map(|tries| Err(why(tries))).collect()
    }

    /// Places many orders, each for itself as [`Orders::place`] does: they travel together as far as there is room.
    pub async fn place_all(&self, commands: Vec<Command>, deadline: Instant) -> Vec<Result<Placed, NotPlaced>> {
        join_all(commands.into_iter().map(|command| self.place(command, deadline))).await
    }

    /// As [`Orders::place_all`], for [`v2`] commands.
    pub async fn place_all_v2(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
    ) -> Vec<Result<crate::v2::Placed, NotPlaced>> {
        self.place_all_with_notes(commands, deadline).await.into_iter().map(without_notes).collect()
    }

    /// As [`Orders::place_all_v2`], but outcomes keep their notes.
    #[doc(hidden)]
    pub async fn place_all_with_notes(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
    ) -> Vec<Result<crate::v2::Placed, NotPlaced>> {
        self.place_all_timed(commands, deadline, &mut Timing::default()).await
    }

    /// As [`Orders::place_all_with_notes`], and `timing` gets the stages.
    #[doc(hidden)]
    pub async fn place_all_timed(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
        timing: &mut Timing,
    ) -> Vec<Result<crate::v2::Placed, NotPlaced>> {
        // Near the end of the queue, each order takes its own place, so that as many get in as there is room for.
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

    /// Each server and whether it is live.
    pub fn servers(&self) -> Vec<(Server, bool)> {
        self.0.servers.view()
    }

    /// Each server, and why it takes no orders if it does not.
    pub fn health(&self) -> Vec<(Server, Option<Trouble>)> {
        self.0.servers.health()
    }

    /// What was counted of the batches on their way.
    pub fn deliveries(&self) -> &Deliveries {
        &self.0.servers.deliveries
    }

    /// How many orders wait.
    pub fn queued(&self) -> usize {
        self.0.batcher.queued()
    }

    /// Takes no more, and returns when all that was taken has its answer.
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
