//! The clients of a simulation, all on one host: the workload, watchers and sampler of the fault tests. Checks what
//! they saw.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use catalog_model::Revision;
use catalog_net::TcpStream;
use cluster_layout::Layout;
use futures::{StreamExt, future::join_all};
use http_body_util::{BodyStream, Empty};
use hyper::{Request, body::Bytes, client::conn::http1};
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use tests::{
    checks::{self, Violation},
    faults,
    history::{Final, History, Item, Outcome, Sample, selling::is_held},
    load::connection::Connection,
    observe::{self, Ledgers},
    trial::{self, SERVES_WITHIN},
    watcher::{self, Watchers},
    workload::{self, Workload, selling::Selling},
};
use tokio::time::{Instant, sleep, timeout};
use turmoil::Sim;

use crate::{runner::Report, world::CLIENTS};

/// How long the cluster may take to serve at first.
const FIRST_SERVES_WITHIN: Duration = Duration::from_secs(20);
/// How long one request may take.
const LOOK_TIMEOUT: Duration = Duration::from_secs(3);
const PAUSE: Duration = Duration::from_millis(50);
/// Most clients of the workload. Few are enough, because simulated clients work as fast as real ones.
const CLIENTS_AT_MOST: u64 = 8;

/// State shared by the clients and the driver of the simulation.
#[derive(Debug, Default)]
pub struct SharedState {
    pub is_working: bool,
    /// The driver has ended all faults.
    pub faults_are_over: bool,
    pub leader: Option<String>,
    /// How often the leader has changed.
    pub elections: u64,
    /// The terms in which a leader was seen.
    pub terms: BTreeSet<u64>,
    /// Replicas that the leader is yet to be asked to hand over to.
    pub successors: Vec<String>,
    /// The machines that need not serve, according to the last fault.
    pub excused: Vec<u64>,
    pub verdict: Option<CheckedHistory>,
}

/// The result of the checks, with the history.
#[derive(Debug)]
pub struct CheckedHistory {
    history: History,
    violations: Vec<Violation>,
    /// How much each check of holds, returns and the like has looked at.
    selling_checked: BTreeMap<&'static str, u64>,
}

impl CheckedHistory {
    /// Adds the result to a report. Keeps the history after a violation.
    pub fn add_to(self, report: &mut Report, plan: &faults::Plan, folder: &Path) {
        let Self { history, violations, selling_checked } = self;
        report.selling_checked = selling_checked.into_iter().map(|(name, count)| (name.to_owned(), count)).collect();
        report.operations = (history.writes.len() + history.reads.len()) as u64 + history.refused + history.unknown;
        if let Some((demands, slowest)) = plan.demands.as_ref().zip(checks::serves_during::slowest(&history)) {
            let faults: Vec<_> = plan.faults.iter().map(|planned| planned.fault.kind.name()).collect();
            report.slowest.insert(format!("{} (at most {:?})", faults.join(", then "), demands.within), slowest.took);
        }
        report.imported_bytes = history.imports.iter().map(|batch| batch.bytes).sum();
        report.reads = checks::reads_judged(&history);
        if !violations.is_empty()
            && let Err(error) = fs::write(folder.join("history.txt"), format!("{history:#?}"))
        {
            tracing::error!("cannot keep the history: {error}");
        }
        violations.into_iter().for_each(|violation| report.broken(violation));
    }
}

/// Adds the host of the clients.
pub fn join(sim: &mut Sim<'static>, layout: &Layout, plan: &faults::Plan, shared: &Arc<Mutex<SharedState>>) {
    let (layout, plan, shared) = (layout.clone(), plan.clone(), shared.clone());
    sim.client(CLIENTS, async move {
        let verdict = run(&layout, &plan, &shared).await.unwrap_or_else(|error| CheckedHistory {
            history: History::default(),
            violations: vec![Violation { property: "judged", what: format!("{error:#}") }],
            selling_checked: BTreeMap::new(),
        });
        shared.lock().expect("nobody panics with it").verdict = Some(verdict);
        Ok(())
    });
}

/// All items from a front end as soon as it serves, which is after the first items were loaded.
async fn first_items(front: &str) -> anyhow::Result<BTreeMap<Item, (i64, u64)>> {
    serves(front, "/readyz", FIRST_SERVES_WITHIN).await.context("the cluster did not come up")?;
    let items = observe::parse_items(&get(front, "/list").await?)?;
    ensure!(!items.is_empty(), "{front} serves without the first items");
    Ok(items)
}

async fn run(layout: &Layout, plan: &faults::Plan, shared: &Arc<Mutex<SharedState>>) -> anyhow::Result<CheckedHistory> {
    let front = &layout.frontends[0].address;
    let before = first_items(front).await?;
    for other in &layout.frontends[1..] {
        first_items(&other.address).await?;
    }
    let addresses = |nodes: &[cluster_layout::EdgeNode]| nodes.iter().map(|node| node.address.clone()).collect();
    let (held, items): (Vec<Item>, _) = before.keys().partition(|item| is_held(**item));
    let mut load = Workload::start(workload::Plan {
        fronts: addresses(&layout.frontends),
        orders: addresses(&layout.orders),
        fronts_may_end: plan.fronts_may_end(),
        mix: tests::release::Mix::Unmixed,
        seed: plan.seed,
        clients: plan.clients.min(CLIENTS_AT_MOST),
        topics: trial::topics(items.iter().copied()),
        items,
        selling: (!plan.is_quiet()).then_some((held, Selling::SIMULATED)),
    });
    plan.add_clients(&mut load, layout, Duration::ZERO);
    let fronts = layout.frontends.iter().map(|node| Front(node.address.clone())).collect();
    let (replicas, noted) = (catalogs(layout), shared.clone());
    let watchers = Watchers::start_with(fronts, watcher::each_replica(layout), plan.seed, |enough| {
        sample(replicas, noted, enough)
    });
    shared.lock().expect("nobody panics with it").is_working = true;
    while !shared.lock().expect("nobody panics with it").faults_are_over {
        let successors = std::mem::take(&mut shared.lock().expect("nobody panics with it").successors);
        successors.iter().for_each(|name| faults::effect::request_handover(watcher::direct_client(layout), name));
        sleep(PAUSE).await;
    }
    tracing::info!("FAULTS are over");
    let unserved = serve_again(layout, &mut load).await;
    let mut history = load.finish().await;
    history.unserved.extend(unserved);
    history.excused.clone_from(&shared.lock().expect("nobody panics with it").excused);
    let last = history.writes.iter().filter_map(|write| match write.outcome {
        Outcome::Ok(revision) => Some(revision),
        _ => None,
    });
    history.merge(watchers.finish(last.max().unwrap_or(0)).await);
    if let Some(differ) = differ(layout).await? {
        let violation = Violation { property: "replicas_agree", what: differ };
        return Ok(CheckedHistory { history, violations: vec![violation], selling_checked: BTreeMap::new() });
    }
    let end = end(layout, &before).await?;
    let mut violations = checks::violations(&history, &end);
    let (more, selling_checked) = checks::selling::judge(&history, &end);
    violations.extend(more);
    Ok(CheckedHistory { history, violations, selling_checked })
}

fn catalogs(layout: &Layout) -> Vec<(String, String)> {
    layout.catalogs.iter().map(|node| (node.name.clone(), node.client.clone())).collect()
}

/// Servers that do not serve within [`SERVES_WITHIN`], each as a sentence.
async fn serve_again(layout: &Layout, load: &mut Workload) -> Vec<String> {
    let mut asked: Vec<(String, &str)> =
        catalogs(layout).into_iter().map(|(_, address)| (address, "/readyz")).collect();
    asked.extend(layout.orders.iter().map(|node| (node.address.clone(), "/readyz")));
    asked.extend(layout.frontends.iter().map(|node| (node.address.clone(), "/lookup/1?read=linearizable")));
    let looks = asked.iter().map(|(address, path)| serves(address, path, SERVES_WITHIN));
    let mut unserved: Vec<String> =
        join_all(looks).await.into_iter().filter_map(|serves| Some(format!("{:#}", serves.err()?))).collect();
    for front in 0..layout.frontends.len() {
        if load.first_buy_at(front, SERVES_WITHIN).await.is_none() {
            unserved.push(format!(
                "no buy was acknowledged at front end {front} within {SERVES_WITHIN:?} after the faults"
            ));
        }
    }
    unserved
}

/// Waits until all replicas have the same state. Returns the difference if they do not reach it.
async fn differ(layout: &Layout) -> anyhow::Result<Option<String>> {
    let until = Instant::now() + SERVES_WITHIN;
    loop {
        let mut states = Vec::new();
        for (name, address) in catalogs(layout) {
            let Status { applied, state_hash, .. } = status(&address).await?;
            states.push((name, applied, state_hash));
        }
        let (_, applied, hash) = &states[0];
        if states.iter().all(|(_, others, its)| (others, its) == (applied, hash)) {
            return Ok(None);
        }
        if Instant::now() > until {
            return Ok(Some(format!("{states:?}")));
        }
        sleep(PAUSE).await;
    }
}

async fn end(layout: &Layout, before: &std::collections::BTreeMap<u64, (i64, u64)>) -> anyhow::Result<Final> {
    let mut replicas = Vec::new();
    for node in &layout.catalogs {
        let Status { applied, state_hash, .. } = status(&node.client).await?;
        let items = observe::parse_items(&get(&node.client, "/list").await?)?;
        replicas.push(observe::replica(layout, node, applied, state_hash, &items).await?);
    }
    let front = &layout.frontends[0].address;
    let mut ledgers = Ledgers::default();
    let mut page = Some(observe::first_page());
    while let Some(path) = page {
        page = ledgers.add_page(&get(front, &path).await?)?;
    }
    Ok(observe::whole(before, ledgers, replicas))
}

#[derive(Debug, Deserialize)]
struct Status {
    role: String,
    term: u64,
    applied: Revision,
    state_hash: String,
}

async fn status(address: &str) -> anyhow::Result<Status> {
    Ok(serde_json::from_slice(&get(address, "/v1/status").await?)?)
}

async fn get(address: &str, path: &str) -> anyhow::Result<Vec<u8>> {
    let (status, _, body) = ask(address, path).await?;
    ensure!(status == 200, "{address}{path}: {status} {}", String::from_utf8_lossy(&body));
    Ok(body)
}

/// Status, revision and body of an answer.
async fn ask(address: &str, path: &str) -> anyhow::Result<(u16, Option<Revision>, Vec<u8>)> {
    let asked = async {
        let mut connection = Connection::open(address).await?;
        let request = format!("GET {path} HTTP/1.1\r\nhost: {address}\r\n\r\n");
        let answer = connection.ask(request.as_bytes()).await?;
        Ok((answer.status, answer.revision, answer.body.to_vec()))
    };
    timeout(LOOK_TIMEOUT, asked).await.with_context(|| format!("{address}{path}: no answer"))?
}

pub async fn serves(address: &str, path: &str, within: Duration) -> anyhow::Result<()> {
    let until = Instant::now() + within;
    loop {
        match get(address, path).await {
            Ok(_) => return Ok(()),
            Err(error) if Instant::now() > until => return Err(error.context(format!("not within {within:?}"))),
            Err(_) => sleep(PAUSE).await,
        }
    }
}

/// Samples the state hashes of all replicas and the leader.
async fn sample(replicas: Vec<(String, String)>, shared: Arc<Mutex<SharedState>>, enough: Arc<AtomicBool>) -> History {
    let mut samples = Vec::new();
    let mut newest = 0;
    while !enough.load(Relaxed) {
        let looks = replicas.iter().map(async |(name, address)| {
            let seen = timeout(4 * PAUSE, status(address)).await.ok()?.ok()?;
            Some((name.clone(), seen))
        });
        for (name, Status { role, term, applied, state_hash }) in join_all(looks).await.into_iter().flatten() {
            if role == "leader" && term >= newest {
                let mut shared = shared.lock().expect("nobody panics with it");
                if shared.leader.as_ref() != Some(&name) {
                    shared.elections += u64::from(shared.leader.is_some());
                    tracing::info!("{name} leads in term {term}");
                }
                shared.terms.insert(term);
                (shared.leader, newest) = (Some(name.clone()), term);
            }
            samples.push(Sample { name, applied, state_hash });
        }
        sleep(PAUSE).await;
    }
    History { samples, ..History::default() }
}

/// A front end at `host:port`.
struct Front(String);

impl watcher::Front for Front {
    fn name(&self) -> &str {
        &self.0
    }

    async fn current_revision(&self) -> anyhow::Result<Revision> {
        let (_, revision, _) = ask(&self.0, "/lookup/1?read=linearizable").await?;
        revision.context("no X-Revision")
    }

    async fn open(&self, after: Revision) -> anyhow::Result<(u16, watcher::Body)> {
        let stream = TcpStream::connect(self.0.as_str()).await?;
        let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        let request = Request::get("/v1/watch").header("host", &self.0).header("last-event-id", after);
        let answer = sender.send_request(request.body(Empty::<Bytes>::new())?).await?;
        let status = answer.status().as_u16();
        let body = BodyStream::new(answer.into_body()).map(|frame| match frame?.into_data() {
            Ok(bytes) => Ok(bytes),
            Err(_) => bail!("trailers"),
        });
        Ok((status, body.boxed()))
    }
}
