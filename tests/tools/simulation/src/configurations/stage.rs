//! The cluster of a directed case, with its customers. Replica 1 leads at first.

use std::{cell::RefCell, pin::pin, time::Duration};

use anyhow::{Context, anyhow, ensure};
use catalog_model::{NodeId, protocol::Status};
use catalog_net::client::CatalogClient;
use cluster_layout::Layout;
use tests::{
    checks::serves_during,
    faults::effect::{Effect, Servers},
    history::{Final, History, Operation, Visit},
    net::Link,
    workload::{
        buyer::Buyer,
        importer::{Importer, MAX_ROWS},
    },
};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep, timeout},
};
use uuid::Uuid;

use crate::{clients::serves, failover::leadership, old_answers::catalogs, runner::Report};

pub const ORDER: &str = "an order";
const READ: &str = "a read";
const LINEARIZABLE_READ: &str = "a linearizable read";
/// Longer than any case allows for a request.
pub const TIMEOUT: Duration = Duration::from_secs(15);
const IMPORT_TIMEOUT: Duration = Duration::from_secs(60);
/// Until all servers know the leader, and have measured their links.
const SETTLE: Duration = Duration::from_secs(2);
const BETWEEN_CUSTOMERS: Duration = Duration::from_millis(100);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// What a case shares with the driver of the simulation.
#[derive(Default)]
pub struct Shared {
    pub next_effect: RefCell<Option<Effect>>,
    pub report: RefCell<Report>,
}

pub struct Stage<'a> {
    pub layout: Layout,
    pub catalog: CatalogClient,
    shared: &'a Shared,
    first_term: u64,
    began: Instant,
}

impl<'a> Stage<'a> {
    pub async fn open(layout: Layout, shared: &'a Shared) -> anyhow::Result<Self> {
        let began = Instant::now();
        for front in &layout.frontends {
            serves(&front.address, "/readyz", TIMEOUT).await?;
        }
        let catalog = catalogs(&layout, |_| true);
        let stage = Self { layout, catalog, shared, first_term: 0, began };
        stage.hand_over(1).await?;
        sleep(SETTLE).await;
        let (leader, first_term) = leadership(&stage.catalog).await?;
        ensure!(leader == 1, "replica {leader} leads at the start");
        Ok(Self { first_term, ..stage })
    }

    pub async fn hand_over(&self, to: NodeId) -> anyhow::Result<()> {
        if leadership(&self.catalog).await?.0 != to {
            sleep(SETTLE / 2).await;
            self.catalog.transfer_leader(Some(to), Instant::now() + TIMEOUT).await?.map_err(|why| anyhow!(why))?;
        }
        Ok(())
    }

    /// Replaces all faults, from the next step on.
    pub fn impose(&self, what: &str, effect: Effect) {
        tracing::info!("FAULT {what}");
        self.shared.report.borrow_mut().faults += 1;
        self.shared.next_effect.replace(Some(effect));
    }

    /// `link` between any two machines that are `chosen`.
    pub fn links(&self, link: Link, chosen: impl Fn(NodeId, NodeId) -> bool) -> Effect {
        Effect::links(Servers::of(&self.layout).between(chosen), link)
    }

    pub fn slow_disks(&self, sync: Duration) -> Effect {
        Effect {
            slow: self.layout.catalogs.iter().map(|node| (node.name.clone(), sync)).collect(),
            ..Effect::default()
        }
    }

    pub async fn status(&self, replica: NodeId) -> anyhow::Result<Status> {
        Ok(self.catalog.status(replica, Instant::now() + TIMEOUT).await?)
    }

    /// Fails unless so many terms have begun since the start. Returns the leader.
    pub async fn expect_elections(&self, expected: u64) -> anyhow::Result<NodeId> {
        let (leader, term) = leadership(&self.catalog).await.context("no leader at the end")?;
        let elections = term - self.first_term;
        self.shared.report.borrow_mut().elections = elections;
        ensure!(elections == expected, "{elections} elections instead of {expected}; replica {leader} leads");
        Ok(leader)
    }

    /// Imports `bytes` as catalogctl would, on a machine that does not lead.
    pub async fn import(&self, bytes: usize) -> anyhow::Result<History> {
        let import = Importer::new(self.buyer(3), MAX_ROWS).paced(bytes, || false);
        self.count(timeout(IMPORT_TIMEOUT, import).await.context("the import did not end")?)
    }

    /// Sends a batch of 4 MB on the leader's machine. Its outcome may be unknown.
    pub async fn import_at_once(&self) -> anyhow::Result<History> {
        self.count(Importer::new(self.buyer(1), MAX_ROWS).at_once().await)
    }

    /// Customers come to `machines` in turn until `work` is done, without waiting for each other. Each request must
    /// succeed `within` that time.
    pub async fn sell_during<T>(
        &self,
        machines: &[NodeId],
        within: Duration,
        work: impl Future<Output = T>,
    ) -> anyhow::Result<(History, T)> {
        let mut work = pin!(work);
        let mut customers = JoinSet::new();
        let mut machines = machines.iter().cycle();
        let result = loop {
            let machine = *machines.next().context("no machine")?;
            for what in [ORDER, READ, LINEARIZABLE_READ] {
                let front = machine as usize - 1;
                let planned = Visit { what, front, start: self.began.elapsed(), took: Duration::ZERO, within };
                customers.spawn(visit(self.buyer(machine), planned));
            }
            if let Ok(result) = timeout(BETWEEN_CUSTOMERS.mul_f64(rand::random_range(0.5..1.5)), &mut work).await {
                break result;
            }
        };
        let mut history = History::default();
        customers.join_all().await.into_iter().for_each(|more| history.merge(more));
        serves_during::check(&history, &Final::default())?;
        Ok((self.count(history)?, result))
    }

    fn buyer(&self, machine: NodeId) -> Buyer {
        Buyer::new(vec![self.layout.frontends[machine as usize - 1].address.clone()], 0, self.began)
    }

    fn count(&self, history: History) -> anyhow::Result<History> {
        ensure!(history.unexpected.is_empty(), "{}", history.unexpected[0]);
        let mut report = self.shared.report.borrow_mut();
        report.operations += history.visits.len() as u64;
        report.reads += history.reads.len() as u64;
        report.imported_bytes += history.imports.iter().map(|batch| batch.bytes).sum::<usize>();
        Ok(history)
    }
}

/// Retries a request until it succeeds or is late.
async fn visit(mut buyer: Buyer, planned: Visit) -> History {
    let began = Instant::now();
    let mut order = buyer.begin(Uuid::new_v4(), Operation::Order(vec![(1, 1)]));
    while began.elapsed() <= planned.within {
        let succeeded = if planned.what == ORDER {
            buyer.send(&mut order).await
        } else {
            buyer.look(1, planned.what == LINEARIZABLE_READ).await;
            !buyer.history.reads.is_empty()
        };
        if succeeded {
            break;
        }
        sleep(RETRY_PAUSE).await;
    }
    buyer.history.visits.push(Visit { took: began.elapsed(), ..planned });
    buyer.history
}
