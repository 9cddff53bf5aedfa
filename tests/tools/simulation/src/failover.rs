//! Fast failover: a leader that refuses a majority is replaced before any timeout, and one that refuses a minority
//! stays.
//!
//! Each replica stands behind a relay that plays its firewall. To refuse a follower, the relay closes that follower's
//! connections, and the network then rejects new ones. Time is simulated, so the bounds do not depend on the machine.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    fs,
    future::pending,
    path::Path,
    process::ExitCode,
    rc::Rc,
    sync::atomic::Ordering::Relaxed,
    time::Duration,
};

use anyhow::{Context, ensure};
use catalog_model::NodeId;
use catalog_net::client::CatalogClient;
use catalog_raft::new_store::Permission;
use cluster_layout::Layout;
use rand::seq::SliceRandom;
use tests::{checks::Violation, disk::Layer};
use tokio::{
    io::copy_bidirectional,
    sync::watch,
    time::{Instant, sleep},
};
use turmoil::{
    Builder,
    net::{TcpListener, TcpStream},
};

use crate::{
    old_answers::{buy, catalogs, left},
    one::{self, NOW_MS},
    runner::{REPORT, Report},
    world::CLIENTS,
};

/// Raft's timeouts start no election within this time: the lease alone lasts so long.
const LEASE: Duration = Duration::from_millis(300);
/// Enough for all connections to be made again.
const RECOVERY: Duration = Duration::from_millis(1200);
/// Enough for the end of a connection to reach the other side.
const DELIVERY: Duration = Duration::from_millis(6);
/// Where a replica listens behind its relay.
const INNER_PORT: u16 = 51001;

/// What the scenario shares with the hosts.
#[derive(Default)]
struct Faults {
    /// Pairs of replicas between which connections are closed.
    refused: watch::Sender<BTreeSet<(NodeId, NodeId)>>,
    /// The replica whose process is gone, while its host is up.
    killed: Cell<Option<NodeId>>,
    report: RefCell<Report>,
}

/// Runs the scenario once with `seed`, and leaves its report in `folder`. Odd seeds have three replicas, even ones
/// five.
pub fn run(folder: &Path, seed: u64) -> anyhow::Result<ExitCode> {
    one::trace(folder)?;
    let layer = Layer::of_this_process()?;
    let layout = one::layout(if seed.is_multiple_of(2) { 5 } else { 3 }, 2, false, folder)?;
    let mut sim = Builder::new()
        .rng_seed(seed)
        .enable_random_order()
        .simulation_duration(Duration::from_secs(120))
        .tick_duration(Duration::from_millis(1))
        .min_message_latency(Duration::ZERO)
        .max_message_latency(Duration::from_millis(3))
        .tcp_capacity(4096)
        .build();
    let faults = Rc::<Faults>::default();
    for mut node in layout.catalogs.clone() {
        node.listen_peer = format!("0.0.0.0:{INNER_PORT}");
        let host = (layout.clone(), node.clone(), layer.root().to_owned(), faults.clone());
        sim.host(node.name, move || {
            let (layout, node, run_dir, faults) = host.clone();
            async move {
                if faults.killed.get() == Some(node.id) {
                    return pending().await;
                }
                tokio::spawn(relay(node.id, faults.refused.subscribe()));
                Ok(catalog_raft::replica::run(layout, node, &run_dir, Permission::GRANTED).await?)
            }
        });
    }
    sim.client(CLIENTS, {
        let faults = faults.clone();
        async move { Ok(scenario(&layout, &faults).await.map_err(|error| format!("{error:#}"))?) }
    });
    let mut is_killed = false;
    let ended = loop {
        NOW_MS.store(u64::try_from(sim.elapsed().as_millis())?, Relaxed);
        if let Some(id) = faults.killed.get().filter(|_| !is_killed) {
            sim.bounce(host(id));
            is_killed = true;
        }
        match sim.step() {
            Ok(false) => {}
            ended => break ended,
        }
    };
    let mut report = Report { simulated_ms: NOW_MS.load(Relaxed), ..faults.report.take() };
    if let Err(error) = ended {
        report.broken(Violation { property: "failover", what: error.to_string() });
    }
    fs::write(folder.join(REPORT), serde_json::to_vec(&report)?)?;
    Ok(ExitCode::SUCCESS)
}

async fn scenario(layout: &Layout, faults: &Faults) -> anyhow::Result<()> {
    let all = catalogs(layout, |_| true);
    all.read_index(Instant::now() + Duration::from_secs(20)).await.context("no leader")?;
    sleep(RECOVERY).await;
    let stock = left(&all, None).await?;
    let (leader, term) = leadership(&all).await?;
    let mut followers: Vec<_> = layout.catalogs.iter().map(|node| node.id).filter(|id| *id != leader).collect();
    let minority = layout.catalogs.len() / 2;

    // Nothing is written meanwhile, so a refused follower has a log with which it could win. The minority changes, so
    // evidence that outlived its cause would add up to a majority.
    for (times, longest_ms) in [(1, 1500), (6, 60), (1, 1500), (6, 60)] {
        followers.rotate_left(minority);
        for _ in 0..times {
            faults.refuse(leader, &followers[..minority]).await;
            sleep(Duration::from_millis(rand::random_range(longest_ms / 3..longest_ms))).await;
            faults.heal();
            sleep(Duration::from_millis(rand::random_range(10..60))).await;
        }
        sleep(RECOVERY).await;
        ensure!(leadership(&all).await? == (leader, term), "a minority unseated replica {leader}");
    }

    // This also shows that the firewall above gave the followers evidence.
    followers.shuffle(&mut rand::rng());
    faults.refuse(leader, &followers[..=minority]).await;
    sleep(LEASE).await;
    let status = all.status(followers[0], Instant::now() + RECOVERY).await?;
    ensure!(status.term > term && status.leader.is_some(), "a refused majority elected nobody within {LEASE:?}");
    faults.heal();
    sleep(RECOVERY).await;

    // The leader dies somewhere on the way of a buy, so the followers' logs may differ.
    let (leader, _) = leadership(&all).await?;
    let (bought, killed_at) = tokio::join!(buy(&all, 1), async {
        sleep(Duration::from_millis(rand::random_range(0..8))).await;
        faults.killed.set(Some(leader));
        Instant::now()
    });
    bought?;
    buy(&all, 1).await?;
    let took = killed_at.elapsed();
    tracing::info!("buys resumed after {took:?}");
    ensure!(took < LEASE, "buys resumed only {took:?} after the leader was killed");
    let now = left(&all, None).await?;
    ensure!(now + 2 == stock, "two buys left {now} of {stock}");
    let elections = leadership(&all).await?.1 - term;
    let mut report = faults.report.borrow_mut();
    (report.operations, report.reads, report.elections) = (4, 1, elections);
    Ok(())
}

/// The leader that a majority confirms, and its term.
pub async fn leadership(all: &CatalogClient) -> anyhow::Result<(NodeId, u64)> {
    let deadline = Instant::now() + Duration::from_secs(10);
    all.read_index(deadline).await?;
    let leader = all.leader().context("no leader")?;
    Ok((leader, all.status(leader, deadline).await?.term))
}

impl Faults {
    async fn refuse(&self, leader: NodeId, followers: &[NodeId]) {
        tracing::info!("FAULT replica {leader} refuses {followers:?}");
        self.report.borrow_mut().faults += 1;
        self.refused.send_replace(followers.iter().flat_map(|id| [(leader, *id), (*id, leader)]).collect());
        sleep(DELIVERY).await;
        followers.iter().for_each(|id| turmoil::partition(host(leader), host(*id)));
    }

    fn heal(&self) {
        for (one, other) in self.refused.send_replace(BTreeSet::new()) {
            turmoil::repair(host(one), host(other));
        }
    }
}

/// Passes connections on to replica `own` for as long as their sender is not refused.
async fn relay(own: NodeId, refused: watch::Receiver<BTreeSet<(NodeId, NodeId)>>) -> std::io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:51000").await?;
    loop {
        let (mut outer, from) = listener.accept().await?;
        let mut refused = refused.clone();
        tokio::spawn(async move {
            let Ok(mut inner) = TcpStream::connect(("127.0.0.1", INNER_PORT)).await else { return };
            let is_this = |&(to, sender): &(NodeId, NodeId)| to == own && turmoil::lookup(host(sender)) == from.ip();
            tokio::select! {
                biased;
                _ = refused.wait_for(|refused| refused.iter().any(is_this)) => {}
                _ = copy_bidirectional(&mut outer, &mut inner) => {}
            }
        });
    }
}

fn host(id: NodeId) -> String {
    format!("catalog-{id}")
}
