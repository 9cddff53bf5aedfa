//! One of our stores: its servers, what they take of memory and disk, and how long one of them takes to come back. Must not
//! know loads.

use std::{
    fmt::Write,
    fs,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

use ::tests::{Client, Options, Request, TestCluster, cluster::STOP_TIMEOUT, watcher::direct_client};
use anyhow::{Context, anyhow, ensure};
use catalog_model::protocol::Status;
use catalog_net::client::CatalogClient;
use serde_json::Value;
use tokio::time::sleep;

use crate::machine;

/// Of each item. What is bought in a run is far less.
const STOCK: u64 = 1_000_000_000;
/// How long a store may take until it serves, for each million of items, and at least.
const START_TIMEOUT: Duration = Duration::from_secs(120);
/// Between two looks at a replica that comes back.
const LOOK: Duration = Duration::from_millis(5);
/// How long a replica may take to come back, whatever it has to read or to be sent.
const RETURN_TIMEOUT: Duration = Duration::from_secs(600);
/// Before memory is read: what was begun ends, and allocators give back what they do not need.
const SETTLE: Duration = Duration::from_secs(1);
/// A store is idle if in this time it uses fewer seconds of CPU time than this.
const IDLE: (Duration, f64) = (Duration::from_secs(3), 0.3);

/// A store. Its processes and data are gone when this is dropped.
#[derive(Debug)]
pub struct Store {
    pub cluster: TestCluster,
    /// How many items it began with.
    pub items: u64,
    http: Client,
}

/// How a replica came back, from the start of its process on.
#[derive(Debug, Clone)]
pub struct Return {
    pub serves: Duration,
    /// Until it had applied all that was committed when it was started.
    pub caught_up: Duration,
}

impl Store {
    /// Brings one up with so many items, and says how long it took.
    pub async fn start(name: &str, items: u64, options: Options) -> anyhow::Result<(Self, Duration)> {
        Self::start_programs(name, items, options, None).await
    }

    /// The same, with the programs of another folder if there is one.
    pub async fn start_programs(
        name: &str,
        items: u64,
        options: Options,
        programs: Option<PathBuf>,
    ) -> anyhow::Result<(Self, Duration)> {
        let cluster = TestCluster::prepare(name, &options.quiet().items_csv(items_csv(items))).await;
        if let Some(programs) = programs {
            cluster.cluster.install_binaries(&programs)?;
        }
        let began = Instant::now();
        let timeout = START_TIMEOUT * u32::try_from(items / 1_000_000 + 1)?;
        while let Err(error) = cluster.start_all().await {
            // It is given up earlier than a million items take on a slow machine; servers that have ended are started again.
            ensure!(began.elapsed() < timeout, "{name} with {items} items does not serve: {error:#}");
        }
        Ok((Self { cluster, items, http: Client::new() }, began.elapsed()))
    }

    /// Stops all servers at once; their data stays.
    pub async fn stop(&self) -> anyhow::Result<()> {
        let cluster = self.cluster.cluster.clone();
        let stopped = tokio::task::spawn_blocking(move || {
            thread::scope(|scope| {
                let cluster = &cluster;
                let running = cluster.nodes().into_iter().filter(|node| cluster.process(node).is_some());
                let stop = |node: String| scope.spawn(move || cluster.stop(&node, STOP_TIMEOUT));
                let stopping: Vec<_> = running.map(stop).collect();
                stopping.into_iter().try_for_each(|one| one.join().map_err(|_| anyhow!("stopping panicked"))?)
            })
        });
        stopped.await?
    }

    /// `host:port` of the front end.
    pub fn front(&self) -> String {
        self.address("frontend-1")
    }

    /// `host:port` of a node's client port.
    pub fn address(&self, node: &str) -> String {
        self.cluster.url(node).trim_start_matches("http://").trim_start_matches("https://").to_owned()
    }

    /// A client of its replicas.
    pub fn catalog(&self) -> CatalogClient {
        direct_client(&self.cluster.cluster.layout)
    }

    /// The process id of a node.
    pub fn pid(&self, node: &str) -> anyhow::Result<i32> {
        self.cluster.cluster.pid(node).with_context(|| format!("{node} does not run"))
    }

    /// The process ids of all its servers.
    pub fn pids(&self) -> anyhow::Result<Vec<i32>> {
        self.cluster.cluster.nodes().iter().map(|node| self.pid(node)).collect()
    }

    /// The CPU time that all its servers have used.
    pub fn cpu_seconds(&self) -> anyhow::Result<f64> {
        self.pids()?.into_iter().map(machine::cpu_seconds).sum()
    }

    /// Waits until its servers have finished their work in the background.
    pub async fn until_idle(&self) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let before = self.cpu_seconds()?;
            sleep(IDLE.0).await;
            if self.cpu_seconds()? - before < IDLE.1 {
                return Ok(());
            }
            ensure!(began.elapsed() < RETURN_TIMEOUT, "the store is still busy after {RETURN_TIMEOUT:?}");
        }
    }

    pub async fn follower(&self) -> anyhow::Result<String> {
        self.cluster.followers().await.pop().context("no follower runs")
    }

    /// The front end's answer to a GET, which must succeed.
    pub async fn get(&self, path: &str) -> anyhow::Result<Value> {
        self.send(Request::get(self.cluster.front() + path)).await
    }

    /// The front end's answer to a POST, which must succeed.
    pub async fn post(&self, path: &str, body: &str) -> anyhow::Result<Value> {
        self.send(Request::post(self.cluster.front() + path, body.to_owned())).await
    }

    /// The front end's answer to any request, which must succeed.
    pub async fn send(&self, request: Request) -> anyhow::Result<Value> {
        let answer = self.http.try_send(request).await?;
        ensure!(answer.status < 300, "{}: {}", answer.status, answer.text());
        Ok(answer.json())
    }

    /// What is left of an item, as of now.
    pub async fn stock(&self, item: u64) -> anyhow::Result<u64> {
        let url = format!("{}/v1/items/{item}?read=linearizable", self.cluster.front());
        let answer = Client::new().try_send(Request::get(url)).await?;
        ensure!(answer.status == 200, "{}: {}", answer.status, answer.text());
        answer.json()["quantity"].as_u64().with_context(|| format!("no quantity of item {item}"))
    }

    /// Megabytes of memory of a server, once it has settled.
    pub async fn memory(&self, node: &str) -> anyhow::Result<f64> {
        sleep(SETTLE).await;
        Ok(machine::memory(&[self.pid(node)?])? / 1e6)
    }

    /// Bytes on the disk of a node below one of its folders.
    pub fn disk(&self, node: &str, folder: &str) -> anyhow::Result<u64> {
        bytes_below(&self.cluster.data(node).join(folder))
    }

    /// Starts a replica that was killed or stopped, and watches it come back.
    pub async fn bring_back(&self, node: &str) -> anyhow::Result<Return> {
        let leader = self.cluster.leader().await;
        let target = self.cluster.try_status(&leader).await?.committed;
        let began = Instant::now();
        self.cluster.launch(node);
        self.until(node, |_| true).await?;
        while self.cluster.ready(node).await.is_err() {
            ensure!(began.elapsed() < RETURN_TIMEOUT, "{node} does not serve: {}", self.cluster.log(node));
            sleep(LOOK).await;
        }
        let serves = began.elapsed();
        self.until(node, |status| status.applied >= target).await?;
        Ok(Return { serves, caught_up: began.elapsed() })
    }

    /// Waits until what a replica says of itself is as wanted.
    async fn until(&self, node: &str, wanted: impl Fn(&Status) -> bool) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            ensure!(self.cluster.cluster.process(node).is_some(), "{node} has ended: {}", self.cluster.log(node));
            // While it installs a snapshot it may not answer.
            match self.cluster.try_status(node).await {
                Ok(status) if wanted(&status) => return Ok(()),
                other => ensure!(began.elapsed() < RETURN_TIMEOUT, "{node} is not as it should be: {other:?}"),
            }
            sleep(LOOK).await;
        }
    }
}

/// So many items as the CSV that a layout names.
fn items_csv(count: u64) -> String {
    let mut items = "item_number,title,topic,cost,quantity\n".to_owned();
    for item in 1..=count {
        // Writing to a string cannot fail.
        let _ = writeln!(items, "{item},A book of some length: {item},Topic_{},50,{STOCK}", item % 100);
    }
    items
}

fn bytes_below(folder: &Path) -> anyhow::Result<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))? {
        let entry = entry?;
        // A file of the database may go between the two looks.
        let Ok(meta) = entry.metadata() else { continue };
        bytes += if meta.is_dir() { bytes_below(&entry.path())? } else { meta.len() };
    }
    Ok(bytes)
}
