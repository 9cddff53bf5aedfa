//! Checks whether this server can open a new connection to each server that it may need.
//!
//! Existing connections do not prove that: a firewall may drop only new connections, and two followers need each other
//! only after they lose their leader. Each request for `/metrics` starts the next check, so an unmonitored server runs
//! no checks.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_net::Transport;
use cluster_layout::Layout;
use futures::future::join_all;
use tokio::{
    runtime::Handle,
    time::{Instant, timeout},
};

use crate::{firewall::Firewall, metrics::Exposition};

/// The timeout for connecting to a peer. Long enough for one retransmitted packet.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The minimum time between the starts of two reachability checks.
const MIN_INTERVAL: Duration = Duration::from_millis(250);

/// The names and addresses of the servers to which the server `node` connects.
pub fn peers_of<'a>(layout: &'a Layout, node: &str) -> Vec<(&'a str, &'a str)> {
    let replicas = layout.catalogs.iter().map(|it| (it.name.as_str(), it.peer.as_str()));
    let is_frontend = layout.frontends.iter().any(|it| it.name == node);
    let orders = if is_frontend { &layout.orders[..] } else { &[] };
    let orders = orders.iter().map(|it| (it.name.as_str(), it.address.as_str()));
    replicas.chain(orders).filter(|(name, _)| *name != node).collect()
}

/// Checks whether a server can connect to its peers. The default value checks nothing.
#[derive(Debug, Default)]
pub(super) struct Reachability(Option<Arc<Checks>>);

#[derive(Debug)]
struct Checks {
    layout: Layout,
    node: String,
    last: Mutex<Last>,
}

#[derive(Debug, Default)]
struct Last {
    began: Option<Instant>,
    peers: Vec<(String, bool)>,
    firewall: Option<Firewall>,
    is_checking: bool,
}

impl Reachability {
    pub fn of(layout: &Layout, node: &str) -> Self {
        let checks = || Checks { layout: layout.clone(), node: node.to_owned(), last: Mutex::default() };
        Self(layout.tls.is_some().then(checks).map(Arc::new))
    }

    /// Writes the metrics of the last reachability check, and starts the next check.
    pub fn write(&self, transport: &Transport, server: &str, page: &mut Exposition<'_>) {
        let (age, peers) = self.0.as_ref().map(|checks| checks.next(transport)).unwrap_or_default();
        let help = "1 if the last check could open a connection to this peer.";
        let peers = peers.iter().map(|(name, is_reached)| (name.as_str(), u64::from(*is_reached)));
        page.gauges(&format!("{server}_peer_reachable"), help, "peer", peers);
        page.seconds(&format!("{server}_peer_check_age_seconds"), "Time since the last peer check began.", age);
        let firewall = self.0.as_ref().and_then(|checks| checks.last().firewall);
        let help = "Whether the last peer check found the tables of the machine's firewall.nft loaded.";
        page.info(&format!("{server}_firewall_info"), help, firewall.map(|state| [("state", state.label())]));
    }
}

impl Checks {
    fn next(self: &Arc<Self>, transport: &Transport) -> (Option<Duration>, Vec<(String, bool)>) {
        let mut last = self.last();
        let age = last.began.map(|at| at.elapsed());
        if let Ok(runtime) = Handle::try_current()
            && !last.is_checking
            && age.is_none_or(|age| age >= MIN_INTERVAL)
        {
            last.is_checking = true;
            runtime.spawn(self.clone().check(transport.clone()));
        }
        (age, last.peers.clone())
    }

    async fn check(self: Arc<Self>, transport: Transport) {
        let began = Some(Instant::now());
        let file = self.layout.file.clone();
        // Read the layout again, because replicas are added and removed without a restart of this server.
        let current = tokio::task::spawn_blocking(move || Layout::load(&file?.to_string_lossy()).ok()).await;
        let layout = current.ok().flatten().unwrap_or_else(|| self.layout.clone());
        let tried = peers_of(&layout, &self.node).into_iter().map(async |(name, address)| {
            (name.to_owned(), matches!(timeout(TIMEOUT, transport.connect(name, address)).await, Ok(Ok(_))))
        });
        let peers = join_all(Vec::from_iter(tried)).await;
        let file = self.layout.file.clone().unwrap_or_default();
        let firewall = tokio::task::spawn_blocking(move || Firewall::of_server(&file)).await.ok();
        *self.last() = Last { began, peers, firewall, is_checking: false };
    }

    fn last(&self) -> MutexGuard<'_, Last> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
