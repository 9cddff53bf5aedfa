//! A running store under test: its servers, their resource use, and timed restarts.

use std::{
    fmt::Write,
    fs,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant},
};

use ::tests::{Client, Options, Request, TestCluster, cluster::STOP_TIMEOUT, lab::Lab, watcher::direct_client};
use anyhow::{Context, anyhow, ensure};
use catalog_model::protocol::Status;
use catalog_net::client::CatalogClient;
use serde_json::Value;
use tokio::time::sleep;

use crate::machine;

/// Initial stock of each item, far more than a run buys.
pub const STOCK: u64 = 1_000_000_000;
/// Start timeout of a small store. Each million items adds as much again.
const START_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Timeout for a replica to restart and catch up, including a snapshot transfer.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(600);
/// Delay before memory is read, so that pending work finishes and allocators release pages.
const SETTLE: Duration = Duration::from_secs(1);
/// A period, and the CPU seconds within it below which a store counts as idle.
const IDLE: (Duration, f64) = (Duration::from_secs(3), 0.6);

/// Dropping a store stops its processes and deletes its data.
#[derive(Debug)]
pub struct Store {
    pub cluster: TestCluster,
    /// The initial number of items.
    pub items: u64,
    http: Client,
}

/// The times of a replica's restart, counted from the launch of its process.
#[derive(Debug, Clone)]
pub struct RestartTimes {
    pub serves: Duration,
    /// Until it had applied everything that was committed at its launch.
    pub caught_up: Duration,
}

impl Store {
    /// Starts a store with `items` items, and returns it with its start time.
    pub async fn start(name: &str, items: u64, options: Options) -> anyhow::Result<(Self, Duration)> {
        Self::start_programs(name, items, options, None).await
    }

    /// Like [`Store::start`], but with the programs in the folder `programs`, if given.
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
            // `start_all` can time out before a million items are loaded. Calling it again also restarts servers that
            // exited.
            ensure!(began.elapsed() < timeout, "{name} with {items} items did not become ready: {error:#}");
        }
        Ok((Self { cluster, items, http: Client::new() }, began.elapsed()))
    }

    /// Starts a store with one server of each kind on each of `hosts`. The thread must be on one of them to reach it.
    pub async fn start_on(lab: &Lab, hosts: &'static [&str], items: u64, options: Options) -> anyhow::Result<Self> {
        let mut cluster =
            TestCluster::prepare("zones", &options.on_hosts(hosts).quiet().items_csv(items_csv(items))).await;
        for (id, host) in (1..).zip(hosts) {
            let _entered = lab.enter(host);
            if cluster.token.is_some() {
                // This installs the certificates of the host that it runs on.
                cluster_config::secure::processes(&mut cluster.cluster)?;
            }
            for kind in ["catalog", "order", "frontend"] {
                cluster.start_node(&format!("{kind}-{id}"))?;
            }
        }
        cluster.wait_serving(&cluster.cluster.nodes()).await?;
        Ok(Self { cluster, items, http: Client::new() })
    }

    /// Stops all servers in parallel, and keeps their data.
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

    /// A client that connects directly to the replicas.
    pub fn catalog(&self) -> CatalogClient {
        direct_client(&self.cluster.cluster.layout)
    }

    pub fn pid(&self, node: &str) -> anyhow::Result<i32> {
        self.cluster.cluster.pid(node).with_context(|| format!("{node} is not running"))
    }

    pub fn pids(&self) -> anyhow::Result<Vec<i32>> {
        self.cluster.cluster.nodes().iter().map(|node| self.pid(node)).collect()
    }

    /// Total CPU time of all servers.
    pub fn cpu_seconds(&self) -> anyhow::Result<f64> {
        self.pids()?.into_iter().map(machine::cpu_seconds).sum()
    }

    /// Waits until the servers have finished their background work.
    pub async fn until_idle(&self) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let before = self.cpu_seconds()?;
            sleep(IDLE.0).await;
            if self.cpu_seconds()? - before < IDLE.1 {
                return Ok(());
            }
            ensure!(began.elapsed() < RECOVERY_TIMEOUT, "the store is still busy after {RECOVERY_TIMEOUT:?}");
        }
    }

    pub async fn follower(&self) -> anyhow::Result<String> {
        self.cluster.followers().await.pop().context("no follower is running")
    }

    pub async fn get(&self, path: &str) -> anyhow::Result<Value> {
        self.send(Request::get(self.cluster.front() + path)).await
    }

    pub async fn post(&self, path: &str, body: &str) -> anyhow::Result<Value> {
        self.send(Request::post(self.cluster.front() + path, body.to_owned())).await
    }

    /// Returns the JSON body of the response. An error status is an error.
    pub async fn send(&self, request: Request) -> anyhow::Result<Value> {
        let response = self.http.try_send(request).await?;
        ensure!(response.status < 300, "{}: {}", response.status, response.text());
        Ok(response.json())
    }

    /// An item's stock, by a linearizable read.
    pub async fn stock(&self, item: u64) -> anyhow::Result<u64> {
        let url = format!("{}/v1/items/{item}?read=linearizable", self.cluster.front());
        let response = Client::new().try_send(Request::get(url)).await?;
        ensure!(response.status == 200, "{}: {}", response.status, response.text());
        response.json()["quantity"].as_u64().with_context(|| format!("item {item} has no quantity"))
    }

    /// A server's memory in megabytes, after a short delay.
    pub async fn memory(&self, node: &str) -> anyhow::Result<f64> {
        sleep(SETTLE).await;
        Ok(machine::memory(&[self.pid(node)?])? / 1e6)
    }

    /// The size of one of a node's data folders, in bytes.
    pub fn disk(&self, node: &str, folder: &str) -> anyhow::Result<u64> {
        folder_size(&self.cluster.data(node).join(folder))
    }

    /// Starts a replica that was killed or stopped, and times its recovery.
    pub async fn timed_restart(&self, node: &str) -> anyhow::Result<RestartTimes> {
        let leader = self.cluster.leader().await;
        let target = self.cluster.try_status(&leader).await?.committed;
        let began = Instant::now();
        self.cluster.launch(node);
        self.until(node, |_| true).await?;
        while self.cluster.ready(node).await.is_err() {
            ensure!(began.elapsed() < RECOVERY_TIMEOUT, "{node} did not become ready: {}", self.cluster.log(node));
            sleep(POLL_INTERVAL).await;
        }
        let serves = began.elapsed();
        self.until(node, |status| status.applied >= target).await?;
        Ok(RestartTimes { serves, caught_up: began.elapsed() })
    }

    /// Polls a replica's status until it satisfies `condition`.
    async fn until(&self, node: &str, condition: impl Fn(&Status) -> bool) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            ensure!(self.cluster.cluster.process(node).is_some(), "{node} has exited: {}", self.cluster.log(node));
            // It may not respond while it installs a snapshot.
            match self.cluster.try_status(node).await {
                Ok(status) if condition(&status) => return Ok(()),
                other => {
                    ensure!(began.elapsed() < RECOVERY_TIMEOUT, "timed out waiting for {node}; last status: {other:?}")
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// A CSV file of `count` initial items.
pub fn items_csv(count: u64) -> String {
    let mut items = "item_number,title,topic,cost,quantity\n".to_owned();
    for item in 1..=count {
        // Writing to a string cannot fail.
        let _ = writeln!(items, "{item},A book of some length: {item},Topic_{},50,{STOCK}", item % 100);
    }
    items
}

fn folder_size(folder: &Path) -> anyhow::Result<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))? {
        let entry = entry?;
        // The database may have deleted the file since it was listed.
        let Ok(meta) = entry.metadata() else { continue };
        bytes += if meta.is_dir() { folder_size(&entry.path())? } else { meta.len() };
    }
    Ok(bytes)
}
