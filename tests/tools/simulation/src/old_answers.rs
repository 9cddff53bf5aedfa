//! A leader is cut off while its followers' answers wait in buffers. It gets them after another leader has sold
//! something. Its linearizable reads must then not be older than that sale.
//!
//! A leader that counts such an answer for a later request would take it as proof that it still leads.

use std::{
    collections::BTreeSet,
    fs,
    net::IpAddr,
    path::Path,
    process::ExitCode,
    sync::{Arc, Mutex},
    time::Duration,
};

use anyhow::{Context, ensure};
use catalog_model::{
    Action, Command, CommandId, KeyOrigin, Line, NodeId,
    protocol::ReadAt,
    v2::{Data, ReadScope},
};
use catalog_net::client::{CatalogClient, Options, ReplicaAddress};
use catalog_raft::new_store::Permission;
use cluster_layout::Layout;
use tests::{checks::Violation, disk::Layer};
use tokio::time::{Instant, sleep};
use turmoil::{Builder, Sim};

use crate::{
    one::{self, NOW_MS},
    runner::{REPORT, Report},
    world::CLIENTS,
};

/// The item that is sold.
const ITEM: u64 = 1;
/// The test must finish before this time.
const LONGEST: Duration = Duration::from_secs(60);
/// Time until sent entries are stored and answered.
const STORED: Duration = Duration::from_millis(40);
/// Time between the old answers of the two followers.
const APART: Duration = Duration::from_millis(12);

/// The steps of the test. Client and network each do their part and go to the next step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum Step {
    #[default]
    Begins,
    Led(NodeId),
    /// The answers of its followers are held back.
    Unanswered,
    /// It has sent them an entry.
    Sent,
    /// Nothing passes between it and the followers.
    CutOff,
    /// Another replica leads and has sold. The old leader is asked for a linearizable read.
    Asked,
    Over,
}

/// Runs the test once with `seed`, and leaves its report in `folder`.
pub fn run(folder: &Path, seed: u64) -> anyhow::Result<ExitCode> {
    one::trace(folder)?;
    let layer = Layer::of_this_process()?;
    let layout = one::layout(3, 2, false, folder)?;
    let mut sim = Builder::new()
        .rng_seed(seed)
        .enable_random_order()
        .simulation_duration(LONGEST)
        .tick_duration(Duration::from_millis(1))
        .min_message_latency(Duration::ZERO)
        .max_message_latency(Duration::from_millis(3))
        .tcp_capacity(4096)
        .build();
    for node in &layout.catalogs {
        let (layout, node, run_dir) = (layout.clone(), node.clone(), layer.root().to_owned());
        sim.host(node.name.clone(), move || {
            let (layout, node, run_dir) = (layout.clone(), node.clone(), run_dir.clone());
            async move { Ok(catalog_raft::replica::run(layout, node, &run_dir, Permission::GRANTED).await?) }
        });
    }
    let step = Arc::new(Mutex::new(Step::default()));
    let outcome = Arc::new(Mutex::new(None));
    let (asks, told) = ((layout.clone(), step.clone()), outcome.clone());
    sim.client(CLIENTS, async move {
        let result = client(&asks.0, &asks.1).await;
        *told.lock().expect("nobody panics with it") = Some(result);
        Ok(())
    });
    let ended = network(&mut sim, &step);
    let mut report = Report { operations: 4, reads: 1, faults: 1, ..Report::default() };
    report.simulated_ms = u64::try_from(sim.elapsed().as_millis())?;
    let result = outcome.lock().expect("nobody panics with it").take();
    let what = match (ended, result) {
        (Err(error), _) => Some(format!("a server ended by itself: {error}")),
        (_, Some(Err(error))) => Some(format!("{error:#}")),
        (_, None) => Some("the story did not come to its end".to_owned()),
        (_, Some(Ok(()))) => None,
    };
    if let Some(what) = what {
        report.broken(Violation { property: "linearizable", what });
    }
    fs::write(folder.join(REPORT), serde_json::to_vec(&report)?)?;
    Ok(ExitCode::SUCCESS)
}

fn now(step: &Mutex<Step>) -> Step {
    *step.lock().expect("nobody panics with it")
}

fn set(step: &Mutex<Step>, next: Step) {
    *step.lock().expect("nobody panics with it") = next;
}

/// Advances the simulation and sets the links for the current step.
fn network(sim: &mut Sim<'static>, step: &Mutex<Step>) -> turmoil::Result<()> {
    let name = |id: NodeId| format!("catalog-{id}");
    let mut leader = String::new();
    let mut followers: Vec<String> = Vec::new();
    // Sender and receiver of messages that pass although their link is held.
    let mut open: BTreeSet<(IpAddr, IpAddr)> = BTreeSet::new();
    let mut heard: Option<Duration> = None;
    loop {
        NOW_MS
            .store(u64::try_from(sim.elapsed().as_millis()).unwrap_or(u64::MAX), std::sync::atomic::Ordering::Relaxed);
        match now(step) {
            Step::Led(id) => {
                leader = name(id);
                followers = (1..=3).filter(|other| *other != id).map(name).collect();
                for follower in &followers {
                    sim.hold(leader.as_str(), follower.as_str());
                    open.insert((sim.lookup(leader.as_str()), sim.lookup(follower.as_str())));
                }
                set(step, Step::Unanswered);
            }
            Step::Sent => {
                open.clear();
                set(step, Step::CutOff);
            }
            // The followers' old answers arrive one after the other. The followers receive nothing from the old leader
            // yet, so nobody tells it that there is a new leader.
            Step::Asked if heard.is_none_or(|at| sim.elapsed() >= at + APART) => {
                if let Some(follower) = followers.pop() {
                    open.insert((sim.lookup(follower.as_str()), sim.lookup(leader.as_str())));
                    heard = Some(sim.elapsed());
                }
            }
            _ => {}
        }
        if !open.is_empty() {
            sim.links(|links| {
                for sent in links.flatten() {
                    let (from, to) = sent.pair();
                    if open.contains(&(from.ip(), to.ip())) {
                        sent.deliver();
                    }
                }
            });
        }
        if sim.step()? || now(step) == Step::Over || sim.elapsed() + Duration::from_secs(1) > LONGEST {
            return Ok(());
        }
    }
}

async fn client(layout: &Layout, step: &Mutex<Step>) -> anyhow::Result<()> {
    let within = |seconds| Instant::now() + Duration::from_secs(seconds);
    let all = catalogs(layout, |_| true);
    // This also waits for the first items.
    all.read_index(within(20)).await.context("no leader")?;
    buy(&all, 1).await.context("the first sale")?;
    let leader = all.leader().context("who leads?")?;
    let others = catalogs(layout, |id| id != leader);
    let old = catalogs(layout, |id| id == leader);

    set(step, Step::Led(leader));
    reached(step, Step::Unanswered).await;
    let lost = tokio::spawn({
        let old = old.clone();
        async move { buy(&old, 1).await }
    });
    sleep(STORED).await;
    set(step, Step::Sent);
    reached(step, Step::CutOff).await;

    buy(&others, 3).await.context("the sale at the new leader")?;
    let sold = left(&others, None).await?;
    let asked = tokio::spawn(async move { left(&old, Some(leader)).await });
    sleep(Duration::from_millis(5)).await;
    set(step, Step::Asked);
    // A refusal is a correct answer.
    let read = asked.await?;
    lost.abort();
    set(step, Step::Over);
    tracing::info!("{sold} left after the sale; the old leader says {read:?}");
    ensure!(
        read.as_ref().map_or(true, |left| *left == sold),
        "after a sale that left {sold}, the old leader answered a linearizable read with {read:?}"
    );
    Ok(())
}

async fn reached(step: &Mutex<Step>, wanted: Step) {
    while now(step) != wanted {
        sleep(Duration::from_millis(1)).await;
    }
}

pub fn catalogs(layout: &Layout, which: impl Fn(NodeId) -> bool) -> CatalogClient {
    let chosen = layout.catalogs.iter().filter(|node| which(node.id));
    let peer = |node: &cluster_layout::CatalogNode| ReplicaAddress {
        id: node.id,
        name: node.name.clone(),
        address: node.peer.clone(),
    };
    CatalogClient::new(Options {
        cluster: layout.cluster.clone(),
        sender: CLIENTS.to_owned(),
        replicas: chosen.map(peer).collect(),
    })
}

pub async fn buy(catalog: &CatalogClient, quantity: u64) -> anyhow::Result<()> {
    let action = Action::PlaceOrder { lines: vec![Line { item_number: ITEM, quantity }] };
    let command = Command { id: CommandId::new(), origin: KeyOrigin::Made, born: 0, action };
    catalog.submit_v2(vec![command.into()], Instant::now() + Duration::from_secs(10)).await?;
    Ok(())
}

/// Units left, by a linearizable read.
pub async fn left(catalog: &CatalogClient, replica: Option<NodeId>) -> anyhow::Result<u64> {
    let deadline = Instant::now() + Duration::from_secs(2);
    let answer = catalog.read_v2(replica, &ReadScope::Item(ITEM), ReadAt::Linearizable, deadline).await?;
    match answer.data {
        Data::Item(Some(details)) => Ok(details.item.quantity),
        other => anyhow::bail!("no item: {other:?}"),
    }
}
