//! Clients that buy, order, change stock and read, and record it as a history. Each write has its own key and is sent
//! again until its outcome is known.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use catalog_net::client::CatalogClient;
use futures::future::join_all;
use rand::{
    RngExt, SeedableRng,
    rngs::StdRng,
    seq::{IndexedRandom, IteratorRandom},
};
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep},
};
use uuid::Uuid;

use crate::{
    history::{History, Item, Operation, Outcome, Write},
    release::Mix,
};

pub mod buyer;
pub mod catch_up;
pub mod importer;
pub mod selling;
mod skus;
mod visitor;

use buyer::Buyer;
use importer::Importer;
use selling::Selling;
use visitor::Visitor;

/// Pause between two tries of a write. `Retry-After` would be a second; the tests press harder.
const RETRY_PAUSE: Duration = Duration::from_millis(30);
/// How long clients may take to settle unknown outcomes after all servers are up again.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(10);
/// One in this many writes is sent again although its outcome is known.
const REPEAT_ONE_IN: u32 = 20;
/// Orders that are sent again at the end.
const REPEATED_LAST: usize = 50;
/// Clients that settle or repeat writes at the same time.
const SETTLERS: usize = 8;
/// The items of an import. Few enough that one page lists all items of the store.
const IMPORTED_ITEMS: usize = 250;

/// The work of the clients.
#[derive(Debug, Clone)]
pub struct Plan {
    /// `host:port` of each front end. The clients are spread over them.
    pub fronts: Vec<String>,
    /// `host:port` of each order server. A buy may be repeated there.
    pub orders: Vec<String>,
    /// Whether front ends may be killed. A broken connection is then expected.
    pub fronts_may_end: bool,
    pub mix: Mix,
    /// Seed of all random choices.
    pub seed: u64,
    /// Number of clients. Each has one request at a time.
    pub clients: u64,
    /// The items. The first is bought about as often as all others together.
    pub items: Vec<Item>,
    /// Each topic with its items.
    pub topics: Vec<(String, Vec<Item>)>,
    /// The items that customers hold, and how many hold them.
    pub selling: Option<(Vec<Item>, Selling)>,
}

#[derive(Debug)]
pub struct Workload {
    plan: Plan,
    began: Instant,
    enough: Arc<AtomicBool>,
    clients: Vec<JoinHandle<History>>,
    extra: History,
}

impl Plan {
    fn buyer(&self, front: usize, began: Instant) -> Buyer {
        Buyer::new(self.fronts.clone(), front, began).expect_broken_connections(self.fronts_may_end)
    }

    /// A random server that accepts this write: a front end, or for a buy also an order server.
    fn any_server_for(&self, write: &Write, rng: &mut StdRng) -> &str {
        let edges = if matches!(write.operation, Operation::Buy(_)) { self.orders.len() } else { 0 };
        let server = self.fronts.iter().chain(&self.orders).nth(rng.random_range(0..self.fronts.len() + edges));
        server.expect("there is a front end")
    }
}

impl Workload {
    pub fn began(&self) -> Instant {
        self.began
    }

    /// Starts the clients in the current runtime.
    pub fn start(plan: Plan) -> Self {
        let (began, enough) = (Instant::now(), Arc::new(AtomicBool::new(false)));
        let mut clients: Vec<_> = (0..plan.clients)
            .map(|at| {
                let rng = StdRng::seed_from_u64(plan.seed.wrapping_mul(1_000_003).wrapping_add(at));
                let buyer = plan.buyer(usize::try_from(at).unwrap_or(0), began);
                tokio::spawn(work(buyer, rng, plan.clone(), enough.clone()))
            })
            .collect();
        if let Some((items, selling)) = &plan.selling {
            clients.extend(selling.start(plan.seed, plan.mix, items, began, &enough, |front| plan.buyer(front, began)));
        }
        Self { plan, began, enough, clients, extra: History::default() }
    }

    /// Adds the clients of `serves_during`, whose requests must succeed `within` this time.
    pub fn demand_service(&mut self, within: Duration) {
        let (began, item) = (self.began, self.plan.items[0]);
        for front in 0..self.plan.fronts.len() {
            let (buyer, enough) = (Buyer::new(self.plan.fronts.clone(), front, began), self.enough.clone());
            self.clients.push(tokio::spawn(Visitor { buyer, front, item, within, began, enough }.run()));
        }
    }

    /// Adds an import of `bytes` that begins `after` this time.
    pub fn import(&mut self, after: Duration, bytes: usize) {
        let importer = Importer::new(self.plan.buyer(self.plan.seed as usize, self.began), IMPORTED_ITEMS);
        let enough = self.enough.clone();
        self.clients.push(tokio::spawn(async move {
            sleep(after).await;
            importer.paced(bytes, move || enough.load(Ordering::Relaxed)).await
        }));
    }

    /// Adds the client of `catches_up`, for a replica that returns `after` this time over a link with `rate`.
    pub fn demand_catch_up(&mut self, catalog: CatalogClient, after: Duration, rate: u64, grace: Duration) {
        self.clients.push(tokio::spawn(async move {
            sleep(after).await;
            match catch_up::measure(&catalog, rate, grace).await {
                Ok(catch_up) => History { catch_ups: vec![catch_up], ..History::default() },
                Err(error) => {
                    History { unserved: vec![format!("when a replica returned: {error:#}")], ..History::default() }
                }
            }
        }));
    }

    /// Time since the start of the history.
    pub fn now(&self) -> Duration {
        self.began.elapsed()
    }

    /// Sends a buy until it is acknowledged, and returns how long that took. `None` if it took longer than `timeout`.
    pub async fn first_buy(&mut self, timeout: Duration) -> Option<Duration> {
        self.first_buy_at(0, timeout).await
    }

    /// As [`Workload::first_buy`], at one front end.
    pub async fn first_buy_at(&mut self, front: usize, timeout: Duration) -> Option<Duration> {
        let mut buyer = self.plan.buyer(front, self.began);
        let began = Instant::now();
        let mut write = buyer.begin(Uuid::new_v4(), Operation::Buy(self.plan.items[0]));
        while !buyer.send(&mut write).await && began.elapsed() < timeout {
            sleep(RETRY_PAUSE).await;
        }
        let took = matches!(write.outcome, Outcome::Ok(_)).then(|| began.elapsed());
        buyer.history.writes.push(write);
        self.extra.merge(buyer.history);
        took
    }

    /// Lets all clients finish their current request, settles unknown outcomes by sending the same keys again, and
    /// repeats some of the placed orders. All servers should be up. Outcomes that cannot be settled stay unknown.
    ///
    /// # Panics
    /// When a client panicked.
    pub async fn finish(self) -> History {
        self.enough.store(true, Ordering::Relaxed);
        let mut all = self.extra;
        for client in join_all(self.clients).await {
            all.merge(client.expect("a client does not panic"));
        }
        let mut all = settle(&self.plan, self.began, all).await;
        let more = repeat_at_the_end(&self.plan, self.began, &all).await;
        all.merge(more);
        if let Some((_, selling)) = &self.plan.selling {
            all.merge(selling.all_ended(self.plan.buyer(0, self.began), self.began).await);
        }
        all
    }
}

async fn work(mut buyer: Buyer, mut rng: StdRng, plan: Plan, enough: Arc<AtomicBool>) -> History {
    let items = &plan.items;
    while !enough.load(Ordering::Relaxed) {
        match rng.random_range(0..14) {
            0..3 => {
                buyer.look(pick(&mut rng, items), false).await;
                continue;
            }
            3 => {
                buyer.look(pick(&mut rng, items), true).await;
                continue;
            }
            4..6 => {
                let (topic, linearizable) = (plan.topics.choose(&mut rng), rng.random_ratio(1, 5));
                match topic.filter(|_| rng.random()) {
                    Some((topic, of)) => buyer.list(Some(topic), of, linearizable).await,
                    None => buyer.list(None, items, linearizable).await,
                }
                continue;
            }
            _ => {}
        }
        let operation = choose(&mut rng, items);
        let patient = rng.random_bool(0.7);
        let mut write = buyer.begin(Uuid::from_u128(rng.random()), operation);
        while !buyer.send(&mut write).await {
            // An impatient client gives up after a refusal. The write must then never take effect.
            let gives_up = !patient && write.outcome == Outcome::Refused;
            if gives_up || enough.load(Ordering::Relaxed) {
                break;
            }
            if rng.random() {
                buyer.next_front();
            }
            sleep(RETRY_PAUSE.mul_f64(rng.random_range(0.5..1.5))).await;
        }
        if write.decided_at().is_some() && rng.random_range(0..REPEAT_ONE_IN) == 0 {
            buyer.repeat(&write, plan.any_server_for(&write, &mut rng)).await;
        }
        buyer.history.writes.push(write);
    }
    buyer.history
}

fn pick(rng: &mut StdRng, items: &[Item]) -> Item {
    if rng.random() { items[0] } else { items[rng.random_range(0..items.len())] }
}

fn choose(rng: &mut StdRng, items: &[Item]) -> Operation {
    match rng.random_range(0..10) {
        0..5 => Operation::Buy(pick(rng, items)),
        5..8 => {
            let lines = rng.random_range(1..=4);
            Operation::Order((0..lines).map(|_| (pick(rng, items), rng.random_range(1..=3))).collect())
        }
        8 => Operation::SetCost(pick(rng, items), rng.random_range(1..1_000_000)),
        _ => {
            // Never zero, and on average slightly positive.
            let delta = [-4, -2, -1, 1, 2, 3, 6][rng.random_range(0..7)];
            Operation::AddStock(pick(rng, items), delta)
        }
    }
}

/// Sends each write with an unknown outcome again, with the same key.
async fn settle(plan: &Plan, began: Instant, mut all: History) -> History {
    let unsettled: Vec<Write> = all.writes.extract_if(.., |write| write.outcome == Outcome::Unknown).collect();
    let give_up = Instant::now() + SETTLE_TIMEOUT;
    let mut shares = vec![Vec::new(); SETTLERS];
    for (at, write) in unsettled.into_iter().enumerate() {
        shares[at % SETTLERS].push(write);
    }
    let settled = shares.into_iter().map(|share| async move {
        let mut buyer = plan.buyer(0, began);
        for mut write in share {
            while !buyer.send(&mut write).await && Instant::now() < give_up {
                buyer.next_front();
                sleep(RETRY_PAUSE).await;
            }
            buyer.history.writes.push(write);
        }
        buyer.history
    });
    for history in join_all(settled).await {
        all.merge(history);
    }
    all
}

/// Sends some placed orders again to random servers. The store remembers orders for ever.
async fn repeat_at_the_end(plan: &Plan, began: Instant, all: &History) -> History {
    let mut rng = StdRng::seed_from_u64(plan.seed);
    let placed = all.writes.iter().filter(|write| write.is_order() && matches!(write.outcome, Outcome::Ok(_)));
    let chosen = placed.sample(&mut rng, REPEATED_LAST);
    let give_up = Instant::now() + SETTLE_TIMEOUT;
    let shares = chosen.chunks(REPEATED_LAST.div_ceil(SETTLERS)).map(|share| {
        let (mut buyer, mut rng) = (plan.buyer(0, began), StdRng::seed_from_u64(rng.random()));
        async move {
            for write in share {
                while !buyer.repeat(write, plan.any_server_for(write, &mut rng)).await {
                    if Instant::now() > give_up {
                        buyer.history.unserved.push(format!("no server repeats the outcome of {write:?}"));
                        break;
                    }
                    sleep(RETRY_PAUSE).await;
                }
            }
            buyer.history
        }
    });
    let mut repeated = History::default();
    for history in join_all(shares.collect::<Vec<_>>()).await {
        repeated.merge(history);
    }
    repeated
}
