//! Queues orders, batches them, and submits the batches to the leading replica. Also tracks whether there is a leader,
//! and the newest revision.

use std::{
    convert::Infallible,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use catalog_model::{
    Revision,
    protocol::{MAX_SUBMIT, Refusal},
    v2::{Command, Outcome},
};
use catalog_net::{
    batch::{Batcher, Limits},
    client::CatalogClient,
    next_tick,
    timing::{Stage, Timing},
};
use futures::future::join_all;
use order_link::{
    NotPlaced, not_placed,
    v2::{Placed, parts_by_lines},
};
use server_kit::{http::trace, metrics::ByCode};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::{
    results::{SUCCESSES, name_of},
    sales_log::SalesLog,
};

/// The limit on orders in flight, measured in full batches.
const IN_FLIGHT: usize = 2;
/// The leader must respond this long before an order's deadline, so that the response can still be passed on in time.
const HEARD_BEFORE: Duration = Duration::from_millis(50);
/// How often to poll the leader while no responses to orders arrive.
const PROBE_EVERY: Duration = Duration::from_millis(500);
/// Timeout for one poll of the leader.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// How long after its last response a leader is assumed to exist. This is longer than an election, which would
/// otherwise make all order servers unready at once.
const LEADER_KNOWN_FOR: Duration = Duration::from_secs(3);

/// One result for each order, and the time that their batch spent in each stage.
type Timed = (Vec<Result<Placed, NotPlaced>>, Timing);

/// A handle to the queue that submits orders to the leader. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Checkout {
    pub(crate) catalog: CatalogClient,
    /// Queues the orders of each request as one entry, which counts towards the limits with its number of orders.
    batcher: Batcher<Vec<Command>, Timed, Infallible>,
    seen: Arc<Seen>,
    results: Arc<ByCode>,
    sold: Arc<SalesLog>,
    /// The tasks that poll the leader and log sales. They are aborted when the last handle is dropped.
    _tasks: Arc<[AbortOnDropHandle<()>; 2]>,
}

/// What this server has learned from the replicas' responses: the newest revision, and when a leader last responded.
#[derive(Debug, Default)]
struct Seen {
    /// The [`CatalogClient::group`] of the latest responses, and the highest revision seen from that group. The
    /// revision is 0 before the first response.
    revision: Mutex<(u64, Revision)>,
    /// When a leader last responded.
    leader: Mutex<Option<Instant>>,
}

impl Seen {
    /// Records a response from the leader. `group` is the [`CatalogClient::group`] at the time of the request. It
    /// changes when the store is started afresh, and revisions then start again.
    fn note(&self, group: u64, revision: Revision) {
        let mut seen = self.revision.lock().unwrap_or_else(PoisonError::into_inner);
        *seen = (*seen).max((group, revision));
        drop(seen);
        *self.leader.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
    }

    /// Requests the leader's current revision, and records it. Returns whether the leader responded.
    async fn refresh(&self, catalog: &CatalogClient, deadline: Instant) -> bool {
        let group = catalog.group();
        catalog.read_index(deadline).await.map(|revision| self.note(group, revision)).is_ok()
    }

    fn leader_within(&self, age: Duration) -> bool {
        self.leader.lock().unwrap_or_else(PoisonError::into_inner).is_some_and(|at| at.elapsed() <= age)
    }
}

impl Checkout {
    /// Creates a checkout whose queue holds at most `queue` orders. Must be called within a Tokio runtime.
    pub(crate) fn new(catalog: CatalogClient, queue: usize) -> Self {
        let seen = Arc::new(Seen::default());
        let limits = Limits { queued: queue, batch: MAX_SUBMIT, in_flight: IN_FLIGHT, gather: false };
        let sold = Arc::<SalesLog>::default();
        let batcher = Batcher::pipelined(limits, {
            let submitter = Submitter { catalog: catalog.clone(), seen: seen.clone(), sold: sold.clone() };
            move |requests: Vec<Vec<Command>>, deadline| {
                let submitter = submitter.clone();
                async move { Ok(submitter.submit_all(requests, heard_before(deadline)).await) }
            }
        });
        let tasks = [tokio::spawn(probe(catalog.clone(), seen.clone())), tokio::spawn(sold.clone().run())];
        Self {
            catalog,
            batcher,
            seen,
            sold,
            results: Arc::new(ByCode::new(&SUCCESSES)),
            _tasks: Arc::new(tasks.map(AbortOnDropHandle::new)),
        }
    }

    /// Returns the highest revision seen in any response, which new commands use as their `issued_at`. `None` before
    /// the first response.
    pub(crate) fn revision(&self) -> Option<Revision> {
        let (group, revision) = *self.seen.revision.lock().unwrap_or_else(PoisonError::into_inner);
        (group == self.catalog.group() && revision > 0).then_some(revision)
    }

    /// Whether a leader has responded within [`LEADER_KNOWN_FOR`].
    pub(crate) fn has_leader(&self) -> bool {
        self.seen.leader_within(LEADER_KNOWN_FOR)
    }

    pub(crate) fn queued(&self) -> usize {
        self.batcher.queued()
    }

    /// Places one order, batched with other waiting orders.
    pub(crate) async fn place(&self, command: Command, deadline: Instant) -> Result<Placed, NotPlaced> {
        let (mut results, _) = self.place_all(vec![command], deadline).await;
        results.pop().unwrap_or(Err(NotPlaced::Unknown))
    }

    /// Places at most [`order_link::MAX_BATCH`] orders, batched with other waiting orders. Returns one result for each
    /// order.
    pub(crate) async fn place_all(&self, commands: Vec<Command>, deadline: Instant) -> Timed {
        let count = commands.len();
        if count == 0 {
            return Timed::default();
        }
        trace::begin_write(commands.iter().map(|command| command.id));
        let mut timing = Timing::default();
        let results = self.batcher.run_timed(count, commands, deadline, Stage::OrderQueue, &mut timing).await;
        let results = results.unwrap_or_else(|why| vec![Err(not_placed(&why, "timed out in the queue")); count]);
        results.iter().for_each(|result| self.results.count(name_of(result)));
        trace::end_write(&timing, &results);
        (results, timing)
    }

    /// Returns the counters of the orders' results, for metrics.
    pub(crate) fn results(&self) -> &ByCode {
        &self.results
    }

    /// Stops accepting orders, and returns once every accepted order has its outcome.
    pub(crate) async fn close(&self) {
        self.batcher.close().await;
        self.sold.flush();
    }
}

/// Returns the earlier deadline for the leader, so that its response can be passed on by `deadline`. If the response
/// came too late, a refused order would be reported as unknown.
fn heard_before(deadline: Instant) -> Instant {
    let left = deadline.saturating_duration_since(Instant::now());
    deadline - HEARD_BEFORE.min(left / 4)
}

/// Submits batches of orders to the leader, and passes the placed orders to the sales log.
#[derive(Clone)]
struct Submitter {
    catalog: CatalogClient,
    seen: Arc<Seen>,
    sold: Arc<SalesLog>,
}

impl Submitter {
    /// Submits the orders of many requests together, and returns the results of each request separately.
    async fn submit_all(&self, requests: Vec<Vec<Command>>, deadline: Instant) -> Vec<Timed> {
        let counts: Vec<usize> = requests.iter().map(Vec::len).collect();
        let parts = parts_by_lines(requests.into_iter().flatten().collect(), |command| command);
        let submitted = join_all(parts.into_iter().map(|part| self.submit(part, deadline))).await;
        let mut timing = Timing::default();
        submitted.iter().for_each(|(_, of_part)| timing.keep_slower(*of_part));
        let mut results = submitted.into_iter().flat_map(|(results, _)| results);
        counts.into_iter().map(|count| (results.by_ref().take(count).collect(), timing)).collect()
    }

    async fn submit(&self, commands: Vec<Command>, deadline: Instant) -> Timed {
        let count = commands.len();
        let group = self.catalog.group();
        let mut timing = Timing::default();
        let results = match self.catalog.submit_timed(commands, deadline, &mut timing).await {
            Ok(submitted) => {
                let leader = submitted.leader;
                let newest = submitted.answers.iter().map(|answer| answer.version.revision).max();
                newest.into_iter().for_each(|revision| self.seen.note(group, revision));
                let sales = submitted.answers.iter().filter_map(|answer| match answer.outcome.plain() {
                    Outcome::Placed(details) => Some(details.order.clone()),
                    _ => None,
                });
                self.sold.add(sales);
                let is_other_store = self.catalog.group() != group;
                // The store was replaced during this request, so the old or the new store may have responded. Fetch the
                // new store's revision, so that later reads include these orders if it placed them.
                if is_other_store && !self.seen.refresh(&self.catalog, deadline).await {
                    return (vec![Err(NotPlaced::Unknown); count], timing);
                }
                let placed = submitted.answers.into_iter().map(|answer| Placed { leader, answer });
                placed.map(|placed| if is_other_store { placed.after_reset() } else { Ok(placed) }).collect()
            }
            Err(error) => vec![Err(Refusal::from(error).into()); count],
        };
        (results, timing)
    }
}

/// Polls the leader's revision while no responses to orders arrive, so that new commands get a recent `issued_at` and
/// `/readyz` stays accurate.
async fn probe(catalog: CatalogClient, seen: Arc<Seen>) {
    loop {
        if !seen.leader_within(PROBE_EVERY) {
            seen.refresh(&catalog, Instant::now() + PROBE_TIMEOUT).await;
        }
        next_tick(PROBE_EVERY).await;
    }
}
