//! A cluster of real processes with its own folder and ports.
//!
//! No process outlives the test, even if the test program is killed. `.config/nextest.toml` says how many tests run at
//! once; under `cargo test`, [`CLUSTERS_AT_ONCE`] limits them.

use std::{
    collections::BTreeMap,
    io::ErrorKind,
    path::{Path, PathBuf},
    process::Child,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, ensure};
use cluster_config::launch::{ARCHIVER, Cluster, Overrides, free_addresses};
use cluster_layout::Layout;
use tokio::sync::{Semaphore, SemaphorePermit};

pub use crate::binaries::binaries;
use crate::{
    client::{Client, Request},
    eventually::try_eventually,
    net::{Net, ProxiedPort},
    options::Options,
    secure,
};

mod acts;
pub mod file_limit;
mod guard;
pub mod restarter;
mod states;

/// Clusters that run at the same time in one test program.
pub const CLUSTERS_AT_ONCE: usize = 2;
/// How long a cluster may take until all servers serve.
pub const START_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a server may take to end after SIGTERM.
pub const STOP_TIMEOUT: Duration = Duration::from_secs(15);
/// How often a start is tried if another program takes a port.
const PORT_TRIES: usize = 5;
/// Log lines per server that a failed test prints.
const LOG_LINES: usize = 25;
/// How long a server may take to tell its state.
const STATE_TIMEOUT: Duration = Duration::from_millis(1000);

static SLOTS: Semaphore = Semaphore::const_new(CLUSTERS_AT_ONCE);

/// A cluster of processes. Dropping it kills them. After a failure it prints the ends of their logs and keeps the
/// folder.
#[derive(Debug)]
pub struct TestCluster {
    pub cluster: Cluster,
    /// A token that may do everything, if it was started with roles.
    pub token: Option<String>,
    name: String,
    overrides: Mutex<BTreeMap<String, Overrides>>,
    net: Option<Net>,
    guard: Option<Child>,
    failed: AtomicBool,
    quiet: bool,
    http: Client,
    _slot: SemaphorePermit<'static>,
}

impl TestCluster {
    /// Starts a cluster and waits until all servers serve and a majority agrees on a leader. `name` is part of the
    /// folder's name and of each printed line.
    ///
    /// # Panics
    /// When the cluster cannot be started.
    pub async fn start(name: &str, options: Options) -> Self {
        Self::start_after(name, options, |_| ()).await.0
    }

    /// As [`TestCluster::start`], but calls `prepare` before the servers start.
    ///
    /// # Panics
    /// When the cluster cannot be started.
    pub async fn start_after<T>(name: &str, options: Options, prepare: impl Fn(&Self) -> T) -> (Self, T) {
        let began = std::time::Instant::now();
        for _ in 1..PORT_TRIES {
            let cluster = Self::prepare(name, &options).await;
            let prepared = prepare(&cluster);
            match cluster.start_all().await {
                Ok(()) => {
                    cluster.say(&format!("serves after {:.2} s", began.elapsed().as_secs_f64()));
                    return (cluster, prepared);
                }
                Err(error) if cluster.lost_a_port(&error) => {
                    cluster.set_keep_folder(false);
                    cluster.say("a port was taken meanwhile: trying others");
                }
                Err(error) => panic!("{name}: {error:#}"),
            }
        }
        panic!("{name}: a port was taken at each of {PORT_TRIES} tries")
    }

    /// Creates the folder, the layout and the links to the programs. Starts nothing.
    ///
    /// # Panics
    /// When that fails.
    pub async fn prepare(name: &str, options: &Options) -> Self {
        let slot = SLOTS.acquire().await.expect("the semaphore is never closed");
        let mut cluster = Self::lay_out(name, options, slot).unwrap_or_else(|error| panic!("{name}: {error:#}"));
        if options.proxied {
            let net = Net::start(proxied_ports(&cluster.cluster)).await;
            cluster.net = Some(net.unwrap_or_else(|error| panic!("{name}: no proxies: {error}")));
        }
        cluster
    }

    fn lay_out(name: &str, options: &Options, slot: SemaphorePermit<'static>) -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new().prefix(&format!("catalog-{name}-")).tempdir()?.keep();
        let addresses = free_addresses(options.address_count())?;
        let items = options.items.as_ref().map(|text| ("items.csv", text));
        if let Some((file, text)) = items {
            std::fs::write(folder.join(file), text)?;
        }
        // Each cluster has its own name, so that servers of two test runs refuse each other if they mix up ports.
        let id = folder.file_name().and_then(|name| name.to_str()).context("a folder without a name")?;
        let selector = folder.join("layout.toml");
        std::fs::write(&selector, options.toml(id, items.map(|(file, _)| file), &addresses)?)?;
        let selector = selector.to_str().context("a folder whose name is no text")?.to_owned();
        let mut cluster = Cluster { layout: Layout::load(&selector)?, selector, run_dir: folder, is_installed: false };
        let token = if options.secure { cluster_config::secure::processes(&mut cluster)? } else { None };
        secure::announce(&cluster.layout, token.as_deref());
        link_binaries(&binaries()?, &cluster.run_dir.join("bin"))?;
        let guard = Some(guard::start(&cluster.run_dir)?);
        let http = Client::without_pool();
        let (name, overrides, failed) = (name.to_owned(), Mutex::default(), AtomicBool::new(false));
        Ok(Self { cluster, token, name, overrides, net: None, guard, failed, quiet: options.quiet, http, _slot: slot })
    }

    /// A cluster whose servers something else has started. They are reached by `layout`, and their processes are
    /// unknown.
    ///
    /// # Panics
    /// When the folder cannot be created.
    pub async fn elsewhere(name: &str, layout: Layout) -> Self {
        let slot = SLOTS.acquire().await.expect("the semaphore is never closed");
        let folder = tempfile::Builder::new().prefix(&format!("catalog-{name}-")).tempdir().expect("a folder").keep();
        let cluster = Cluster { layout, selector: String::new(), run_dir: folder, is_installed: false };
        let (name, overrides, failed) = (name.to_owned(), Mutex::default(), AtomicBool::new(false));
        let http = Client::without_pool();
        Self { cluster, token: None, name, overrides, net: None, guard: None, failed, quiet: false, http, _slot: slot }
    }

    /// The proxied network between the servers.
    ///
    /// # Panics
    /// When the cluster was started without [`Options::proxied`].
    pub fn net(&self) -> &Net {
        self.net.as_ref().expect("a cluster whose options say proxied()")
    }

    /// Loads the layout again after a command has changed its file.
    ///
    /// # Panics
    /// When the layout is invalid.
    pub fn reload_layout(&mut self) {
        self.cluster.layout = Layout::load(&self.cluster.selector).unwrap_or_else(|error| panic!("{error}"));
        secure::announce(&self.cluster.layout, self.token.as_deref());
    }

    /// Changes how `node` is started, from its next start on.
    pub fn override_start(&self, node: &str, change: impl FnOnce(&mut Overrides)) {
        let mut overrides = self.overrides.lock().unwrap_or_else(PoisonError::into_inner);
        change(overrides.entry(node.to_owned()).or_default());
    }

    /// Sets whether the folder is kept and the logs are printed on drop, as after a failed test.
    pub fn set_keep_folder(&self, keep: bool) {
        self.failed.store(keep, Ordering::Relaxed);
    }

    /// Starts a node on its own data unless it runs. Does not wait for it. Returns whether it was started.
    pub fn start_node(&self, node: &str) -> anyhow::Result<bool> {
        let overrides = self.overrides.lock().unwrap_or_else(PoisonError::into_inner).get(node).cloned();
        self.cluster.start_with(node, &overrides.unwrap_or_default())
    }

    /// Starts all nodes that do not run, and waits until all serve.
    pub async fn start_all(&self) -> anyhow::Result<()> {
        for node in self.cluster.nodes() {
            self.start_node(&node)?;
        }
        self.wait_serving(&self.cluster.nodes()).await
    }

    /// Waits until all of `nodes` serve. If a catalog is among them, a majority must also agree on a leader.
    pub async fn wait_serving<S: AsRef<str>>(&self, nodes: &[S]) -> anyhow::Result<()> {
        for node in nodes {
            let node = node.as_ref();
            let what = format!("{node} serves");
            let serves = try_eventually(&what, START_TIMEOUT, || async {
                match self.cluster.process(node) {
                    None => Ok(Err(format!("{node} has ended: {}", self.log_end(node)))),
                    Some(_) => self.ready(node).await.map(Ok),
                }
            });
            serves.await?.map_err(anyhow::Error::msg)?;
        }
        if nodes.iter().any(|node| self.is_catalog(node.as_ref())) {
            try_eventually("a leader that a majority agrees on", START_TIMEOUT, || self.agreed_leader()).await?;
        }
        Ok(())
    }

    /// Whether `node` answers `/readyz` with 200.
    pub async fn ready(&self, node: &str) -> anyhow::Result<()> {
        let asked = self.http.try_send(Request::get(format!("{}/readyz", self.url(node))));
        let answer = tokio::time::timeout(STATE_TIMEOUT, asked).await.context("no answer in time")??;
        ensure!(answer.status == 200, "{}: {}", answer.status, answer.text());
        Ok(())
    }

    /// `http://host:port` of a node, or with `https`.
    ///
    /// # Panics
    /// When there is no such node.
    pub fn url(&self, node: &str) -> String {
        format!(
            "{}://{}",
            self.cluster.layout.scheme(),
            self.cluster.address(node).unwrap_or_else(|| panic!("no node {node}"))
        )
    }

    /// `http://host:port` of `frontend-1`.
    pub fn front(&self) -> String {
        self.url("frontend-1")
    }

    pub fn catalogs(&self) -> Vec<String> {
        self.cluster.layout.catalogs.iter().map(|node| node.name.clone()).collect()
    }

    fn is_catalog(&self, node: &str) -> bool {
        self.cluster.layout.catalogs.iter().any(|known| known.name == node)
    }

    /// A node's current log file and its output.
    pub fn log(&self, node: &str) -> String {
        let read = |kind| {
            let bytes = std::fs::read(self.cluster.run_dir.join(format!("{node}.{kind}")));
            bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
        };
        read("log") + &read("out")
    }

    /// The data folder of a node.
    pub fn data(&self, node: &str) -> PathBuf {
        self.cluster.run_dir.join(node)
    }

    /// Prints a step of the test.
    pub fn say(&self, what: &str) {
        if !self.quiet {
            println!("[{}] {what}", self.name);
        }
    }

    fn log_end(&self, node: &str) -> String {
        let log = self.log(node);
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(LOG_LINES)..].join("\n")
    }

    /// Whether the start failed because another program took a port between its choice and the bind.
    fn lost_a_port(&self, error: &anyhow::Error) -> bool {
        format!("{error:#}").contains("is taken by another program")
    }
}

/// Hard links, where the file system allows them: copies would keep the disk busy whose syncs the servers wait for.
fn link_binaries(from: &Path, to: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(to)?;
    for name in cluster_config::launch::BINARIES {
        let (program, link) = (from.join(name), to.join(name));
        std::fs::hard_link(&program, &link).or_else(|_| std::fs::copy(&program, &link).map(drop))?;
    }
    Ok(())
}

/// The ports through which servers reach each other.
fn proxied_ports(cluster: &Cluster) -> Vec<ProxiedPort> {
    let layout = &cluster.layout;
    let catalogs = layout.catalogs.iter().map(|node| (&node.name, &node.peer, &node.listen_peer, true));
    let orders = layout.orders.iter().map(|node| (&node.name, &node.address, &node.listen, false));
    let target = |(name, public, real, has_handshake): (&String, &String, &String, bool)| ProxiedPort {
        name: name.clone(),
        public: public.clone(),
        real: real.clone(),
        has_handshake,
        encrypted: layout.tls.as_ref().map(|_| cluster.clone()),
    };
    catalogs.chain(orders).map(target).collect()
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        let failed = std::thread::panicking() || self.failed.load(Ordering::Relaxed);
        // An interrupted command may have added servers to the layout.
        if let Ok(layout) = Layout::load(&self.cluster.selector) {
            self.cluster.layout = layout;
        }
        secure::announce(&self.cluster.layout, None);
        if failed {
            let archiver = self.cluster.layout.archive.as_ref().map(|_| ARCHIVER.to_owned());
            for node in self.cluster.nodes().into_iter().chain(archiver) {
                println!("--- [{}] the end of {node}'s log ---\n{}", self.name, self.log_end(&node));
            }
        }
        for node in self.cluster.nodes().into_iter().chain([ARCHIVER.to_owned()]) {
            // A command may have put it under supervision.
            let _ = self.cluster.unsupervise(&node);
            if self.cluster.process(&node).is_some()
                && let Err(error) = self.cluster.kill(&node)
            {
                println!("[{}] {error:#}", self.name);
            }
        }
        if let Some(mut guard) = self.guard.take() {
            // All servers are down, so the guard has nothing to do.
            let _ = guard.kill().and_then(|()| guard.wait());
        }
        if failed {
            println!("[{}] kept {}", self.name, self.cluster.run_dir.display());
        } else if let Err(error) = std::fs::remove_dir_all(&self.cluster.run_dir)
            && error.kind() != ErrorKind::NotFound
        {
            println!("[{}] cannot remove {}: {error}", self.name, self.cluster.run_dir.display());
        }
    }
}
