//! Whether this server can open a connection to each server that it may need.
//!
//! The connections in use do not show that: a firewall that drops only new ones leaves them open, and two followers need each other
//! only after their leader is lost. Reading `/metrics` starts the next check, so an unwatched server does nothing.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_net::Transport;
use cluster_config::Layout;
use futures::future::join_all;
use tokio::{
    runtime::Handle,
    time::{Instant, timeout},
};

use crate::{firewall::Firewall, metrics::Exposition};

/// It covers one lost packet.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The shortest time between the beginnings of two checks.
const MIN_INTERVAL: Duration = Duration::from_millis(250);

/// The servers to which `node` connects, with their addresses.
pub fn peers_of<'a>(layout: &'a Layout, node: &str) -> Vec<(&'a str, &'a str)> {
    let replicas = layout.catalogs.iter().map(|it| (it.name.as_str(), it.peer.as_str()));
    let is_frontend = layout.frontends.iter().any(|it| it.name == node);
    let orders = layout.orders.iter().filter(|_| is_frontend).map(|it| (it.name.as_str(), it.address.as_str()));
    replicas.chain(orders).filter(|(name, _)| *name != node).collect()
}

/// The default checks nothing.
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

    /// Writes the result of the last check, and begins the next.
    pub fn write(&self, transport: &Transport, server: &str, page: &mut Exposition<'_>) {
        let (age, peers) = self.0.as_ref().map(|checks| checks.next(transport)).unwrap_or_default();
        let help = "1 if the last check could open a connection to this peer.";
        let peers = peers.iter().map(|(name, is_reached)| (name.as_str(), u64::from(*is_reached)));
        page.gauges(&format!("{server}_peer_reachable"), help, "peer", peers);
        page.seconds(&format!("{server}_peer_check_age_seconds"), "Time since that check began.", age);
        let firewall = self.0.as_ref().and_then(|checks| checks.last().firewall);
        let help = "Whether that check found the tables of the machine's firewall.nft loaded.";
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
        // Replicas come and go without a restart.
        let current = tokio::task::spawn_blocking(move || Layout::load(&file?.to_string_lossy()).ok()).await;
        let layout = current.ok().flatten().unwrap_or_else(|| self.layout.clone());
        let tried = peers_of(&layout, &self.node).into_iter().map(async |(name, address)| {
            (name.to_owned(), matches!(timeout(TIMEOUT, transport.connect(name, address)).await, Ok(Ok(_))))
        });
        let tried = Vec::from_iter(tried);
        let peers = join_all(tried).await;
        let file = self.layout.file.clone().unwrap_or_default();
        let firewall = tokio::task::spawn_blocking(move || Firewall::of_server(&file)).await.ok();
        *self.last() = Last { began, peers, firewall, is_checking: false };
    }

    fn last(&self) -> MutexGuard<'_, Last> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
