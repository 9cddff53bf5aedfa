//! Watchers of the stream of changes and a sampler of state hashes. They run beside the clients of a trial and record
//! what they receive. Watchers close and resume their streams now and then.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use anyhow::{Context, bail};
use bytes::Bytes;
use catalog_model::{Change, Event, NodeId, Revision};
use catalog_net::{
    client::{CatalogClient, Options, ReplicaAddress},
    watch::{Update, Watch},
};
use cluster_layout::Layout;
use futures::{StreamExt, TryStreamExt, stream::BoxStream};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use serde::Deserialize;
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep, timeout, timeout_at},
};

use crate::{
    Client, Request,
    history::{History, Item, MAX_UNEXPECTED, Sample, WatchRecord, selling::Selling},
    sse,
};

mod stocks;

/// How long a stream stays open, in milliseconds.
const OPEN_MS: std::ops::Range<u64> = 300..4000;
/// Pause before a stream is opened again.
const PAUSE: Duration = Duration::from_millis(100);
/// How long watchers may take to receive the last change.
const LAST_CHANGES_WITHIN: Duration = Duration::from_secs(20);
/// Pause between two samples of all replicas.
const SAMPLE_EVERY: Duration = Duration::from_millis(100);
/// How long a replica may take to answer with its hash.
const SAMPLE_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a stream may take to open.
const OPEN_TIMEOUT: Duration = Duration::from_secs(8);

#[derive(Deserialize)]
struct EventJson {
    revision: Revision,
    #[serde(default)]
    changes: Vec<ChangeJson>,
}

#[derive(Deserialize)]
struct ChangeJson {
    item_number: Item,
    quantity: Option<i64>,
    cost: Option<u64>,
}

/// Running watchers and the sampler.
#[derive(Debug)]
pub struct Watchers {
    enough: Arc<AtomicBool>,
    /// How far each watcher has received the changes.
    received_upto: Vec<Arc<AtomicU64>>,
    tasks: Vec<JoinHandle<History>>,
}

impl Watchers {
    /// Starts one watcher per front end, one of the catalog itself, and the sampler. Times count from `began`.
    pub fn start(layout: &Layout, seed: u64, began: Instant) -> Self {
        let front = |listen: &str| OverHttp { client: Client::without_pool(), front: format!("http://{listen}") };
        let fronts = layout.frontends.iter().map(|node| front(&node.listen)).collect();
        let replicas = layout.catalogs.iter().map(|node| (node.name.clone(), node.listen_client.clone())).collect();
        Self::start_with(fronts, each_replica(layout), seed, |enough| sample(replicas, began, enough))
    }

    /// As [`Watchers::start`], with other connections to the servers.
    pub fn start_with<F, S>(
        fronts: Vec<F>,
        (catalog, replicas): (CatalogClient, Vec<NodeId>),
        seed: u64,
        sample: impl FnOnce(Arc<AtomicBool>) -> S,
    ) -> Self
    where
        F: Front + Sync + 'static,
        S: Future<Output = History> + Send + 'static,
    {
        let enough = Arc::new(AtomicBool::new(false));
        let rng = |at: u64| StdRng::seed_from_u64(seed ^ (0x5eed_0000 + at));
        let received_upto: Vec<_> = (0..=fronts.len()).map(|_| Arc::new(AtomicU64::new(0))).collect();
        let mut upto = received_upto.iter().cloned();
        let mut upto = || upto.next().expect("one for each watcher");
        let mut tasks = Vec::new();
        for (at, front) in (0..).zip(fronts) {
            tasks.push(tokio::spawn(watch_front(front, rng(at), enough.clone(), upto())));
        }
        tasks.push(tokio::spawn(stocks::look(catalog.clone(), replicas, enough.clone())));
        tasks.push(tokio::spawn(watch_catalog(catalog, rng(1000), enough.clone(), upto())));
        tasks.push(tokio::spawn(sample(enough.clone())));
        Self { enough, received_upto, tasks }
    }

    /// Waits until all watchers have received everything up to `last`, for a limited time, and ends them.
    ///
    /// # Panics
    /// When a task panicked.
    pub async fn finish(self, last: Revision) -> History {
        let mut all = History::default();
        let give_up = Instant::now() + LAST_CHANGES_WITHIN;
        let behind = || self.received_upto.iter().filter(|upto| upto.load(Relaxed) < last).count();
        while behind() > 0 && Instant::now() < give_up {
            sleep(PAUSE).await;
        }
        if behind() > 0 {
            let received = &self.received_upto;
            all.unserved.push(format!("watchers received changes up to {received:?} only, not up to revision {last}"));
        }
        self.enough.store(true, Relaxed);
        for task in self.tasks {
            all.merge(task.await.expect("a watcher does not panic"));
        }
        all
    }
}

/// A client of the catalog that bypasses the proxies.
pub fn direct_client(layout: &Layout) -> CatalogClient {
    let peer = |node: &cluster_layout::CatalogNode| ReplicaAddress {
        id: node.id,
        name: node.name.clone(),
        address: node.listen_peer.clone(),
    };
    let replicas = layout.catalogs.iter().map(peer).collect();
    let options = Options { cluster: layout.cluster.clone(), sender: "tests".to_owned(), replicas };
    CatalogClient::with_transport(options, crate::secure::operator(layout))
}

/// A client as [`direct_client`] makes it, and the replicas that it is to ask one by one.
pub fn each_replica(layout: &Layout) -> (CatalogClient, Vec<NodeId>) {
    (direct_client(layout), layout.catalogs.iter().map(|node| node.id).collect())
}

/// A front end's stream of changes.
pub trait Front: Send {
    fn name(&self) -> &str;
    fn current_revision(&self) -> impl Future<Output = anyhow::Result<Revision>> + Send;
    /// Opens a stream after a revision. Returns the status and the body.
    fn open(&self, after: Revision) -> impl Future<Output = anyhow::Result<(u16, Body)>> + Send;
}

/// The body of a stream.
pub type Body = BoxStream<'static, anyhow::Result<Bytes>>;

struct OverHttp {
    client: Client,
    front: String,
}

impl Front for OverHttp {
    fn name(&self) -> &str {
        &self.front
    }

    async fn current_revision(&self) -> anyhow::Result<Revision> {
        let url = format!("{}/lookup/1?read=linearizable", self.front);
        let answer = self.client.try_send(Request::get(url)).await?;
        let revision = answer.headers.get("x-revision").context("no X-Revision")?;
        Ok(revision.to_str()?.parse()?)
    }

    async fn open(&self, after: Revision) -> anyhow::Result<(u16, Body)> {
        let url = format!("{}/v1/watch", self.front);
        let answer = self.client.request(reqwest::Method::GET, &url).header("last-event-id", after).send().await?;
        let status = answer.status().as_u16();
        Ok((status, answer.bytes_stream().map_err(anyhow::Error::from).boxed()))
    }
}

async fn watch_front(
    front: impl Front + Sync,
    mut rng: StdRng,
    enough: Arc<AtomicBool>,
    upto: Arc<AtomicU64>,
) -> History {
    let mut received = Vec::new();
    let mut unexpected = Vec::new();
    let mut position = None;
    while !enough.load(Relaxed) {
        let until = Instant::now() + Duration::from_millis(rng.random_range(OPEN_MS));
        // After any other error, the next stream continues from the position.
        if let Err(error) = watch_stream(&front, &mut position, &mut received, until, &enough, &upto).await
            && let Some(UnexpectedAnswer(what)) = error.downcast_ref()
            && unexpected.len() < MAX_UNEXPECTED
        {
            unexpected.push(format!("a watcher of {}: {what}", front.name()));
        }
        sleep(PAUSE).await;
    }
    History { watched: vec![received], unexpected, ..History::default() }
}

/// An answer that no watcher should get.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct UnexpectedAnswer(String);

async fn watch_stream(
    front: &(impl Front + Sync),
    position: &mut Option<Revision>,
    received: &mut Vec<WatchRecord>,
    until: Instant,
    enough: &AtomicBool,
    upto: &AtomicU64,
) -> anyhow::Result<()> {
    let after = match *position {
        Some(after) => {
            received.push(WatchRecord::Resumed(after));
            after
        }
        None => {
            let from = front.current_revision().await?;
            received.push(WatchRecord::From(from));
            *position = Some(from);
            from
        }
    };
    let (status, mut bytes) = timeout(OPEN_TIMEOUT, front.open(after)).await.context("no stream in time")??;
    if status == 410 {
        *position = None;
        received.push(WatchRecord::Compacted);
    }
    match status {
        200 => {}
        status @ (410 | 429 | 503) => bail!("{status}"),
        status => return Err(UnexpectedAnswer(format!("status {status}")).into()),
    }
    let mut text = String::new();
    while !enough.load(Relaxed) {
        let Ok(Some(more)) = timeout_at(until, bytes.next()).await else { break };
        text.push_str(std::str::from_utf8(&more?)?);
        while let Some(message) = sse::take_message(&mut text) {
            let next = read_message(&message).map_err(|error| UnexpectedAnswer(format!("{error:#}: {message}")))?;
            if next == WatchRecord::Compacted {
                *position = None;
                received.push(next);
                return Ok(());
            }
            if let WatchRecord::Changes(revision, _) | WatchRecord::Bookmark(revision) = next {
                *position = Some(revision);
                upto.store(revision, Relaxed);
            }
            received.push(next);
        }
    }
    Ok(())
}

/// Parses one message of the stream.
fn read_message(message: &str) -> anyhow::Result<WatchRecord> {
    let field = |name: &str| sse::field(message, name);
    let data = field("data").context("a message without data")?;
    let id: Revision = field("id").context("a message without id")?.parse()?;
    match field("event") {
        Some("bookmark") => Ok(WatchRecord::Bookmark(id)),
        Some("compacted") => Ok(WatchRecord::Compacted),
        Some("change") => {
            let event: EventJson = serde_json::from_str(data)?;
            anyhow::ensure!(event.revision == id, "event {} under id {id}", event.revision);
            let change = |change: &ChangeJson| Some((change.item_number, change.quantity?, change.cost?));
            let changes = event.changes.iter().map(change).collect::<Option<_>>();
            Ok(WatchRecord::Changes(id, changes.context("a change without stock or cost")?))
        }
        other => bail!("a message of the kind {other:?}"),
    }
}

async fn watch_catalog(
    catalog: CatalogClient,
    mut rng: StdRng,
    enough: Arc<AtomicBool>,
    received_upto: Arc<AtomicU64>,
) -> History {
    let mut received = Vec::new();
    let mut position: Option<Revision> = None;
    while !enough.load(Relaxed) {
        let until = Instant::now() + Duration::from_millis(rng.random_range(OPEN_MS));
        if position.is_none() {
            let Ok(current_revision) = catalog.read_index(until).await else { continue };
            received.push(WatchRecord::From(current_revision));
            position = Some(current_revision);
        }
        let mut watch = Watch::new(catalog.clone(), position);
        while !enough.load(Relaxed) {
            match timeout_at(until, watch.next()).await {
                Ok(Update::Events { upto, events, .. }) => {
                    received.extend(events.iter().map(changes_of));
                    received.push(WatchRecord::Bookmark(upto));
                    received_upto.store(upto, Relaxed);
                    position = Some(upto);
                }
                Ok(Update::Disconnected { .. }) => received.extend(position.map(WatchRecord::Resumed)),
                Ok(Update::Connected { .. }) => {}
                Ok(Update::Compacted { .. }) => {
                    received.push(WatchRecord::Compacted);
                    position = None;
                    break;
                }
                Err(_) => break,
            }
        }
    }
    History { watched: vec![received], ..History::default() }
}

fn changes_of(event: &Event) -> WatchRecord {
    let change = |change: &Change| match change {
        Change::Put { item, .. } => {
            Some((item.item_number, i64::try_from(item.quantity).unwrap_or(i64::MAX), item.cost))
        }
        Change::Withdrawn { .. } => None,
    };
    WatchRecord::Changes(event.revision, event.changes.iter().filter_map(change).collect())
}

async fn sample(replicas: Vec<(String, String)>, began: Instant, enough: Arc<AtomicBool>) -> History {
    #[derive(Deserialize)]
    struct Status {
        term: u64,
        applied: Revision,
        state_hash: String,
    }
    let client = Client::new();
    let mut samples = Vec::new();
    let mut terms = Vec::new();
    while !enough.load(Relaxed) {
        let requests = replicas.iter().map(|(name, address)| {
            let request = Request::get(format!("http://{address}/v1/status"));
            let client = &client;
            async move {
                let answer = timeout(SAMPLE_TIMEOUT, client.try_send(request)).await.ok()?.ok()?;
                let Status { term, applied, state_hash } = serde_json::from_slice(&answer.body).ok()?;
                Some((Sample { name: name.clone(), applied, state_hash }, term))
            }
        });
        let answers = futures::future::join_all(requests).await;
        let (seen, of): (Vec<_>, Vec<u64>) = answers.into_iter().flatten().unzip();
        samples.extend(seen);
        terms.extend(of.into_iter().max().map(|term| (began.elapsed(), term)));
        sleep(SAMPLE_EVERY).await;
    }
    History { samples, selling: Selling { terms, ..Selling::default() }, ..History::default() }
}
