//! Starts and stops the measured systems: our store and its peers. Only one peer runs at a time.

pub mod bare;
pub mod etcd;
pub mod nginx;
pub mod postgres;
pub mod redis;

use std::{fmt, path::PathBuf, sync::Arc};

use ::tests::{Options, secure::SecurePort};
use anyhow::Context;
use rustix::process::Signal;

use crate::{
    process::{Folder, Server, find},
    store::Store,
};

/// More items than the front end's cache holds, so that round-robin lookups always miss.
pub const ITEMS: u64 = 150_000;
/// The item for cached lookups. It is never bought.
pub const CACHED: u64 = 140_000;

/// The systems, in order of measurement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// The disk alone.
    Disk,
    /// Three catalogs, two order servers, one front end.
    Ours,
    /// The same with TLS on all connections, and a token in each request.
    OursTls,
    /// nginx as below, with the certificate of that store's front end.
    NginxTls,
    /// A plain axum server that returns the bytes of our cached lookup.
    Bare,
    /// nginx, serving the responses of `Bare` from its cache.
    Nginx,
    /// Redis with a replica, syncing its log before each response.
    Redis,
    /// PostgreSQL with one synchronous standby.
    Postgres,
    Etcd,
}

impl Kind {
    /// The Debian package to install, if the system is missing.
    pub fn missing(self) -> Option<&'static str> {
        let installed = |programs: &[&str]| programs.iter().all(|program| find(program).is_some());
        let (is_installed, package) = match self {
            Self::Disk | Self::Ours | Self::OursTls | Self::Bare => (true, ""),
            Self::Nginx | Self::NginxTls => (installed(&["nginx"]), "nginx-light"),
            Self::Etcd => (installed(&["etcd"]), "etcd-server"),
            Self::Postgres => (installed(&["pgbench"]) && postgres::programs().is_some(), "postgresql"),
            Self::Redis => {
                (installed(&["redis-server", "redis-cli", "redis-benchmark"]), "redis-server and redis-tools")
            }
        };
        (!is_installed).then_some(package)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Disk => "disk",
            Self::Ours => "ours",
            Self::OursTls => "with TLS and tokens",
            Self::NginxTls => "nginx with TLS",
            Self::Bare => "bare server",
            Self::Nginx => "nginx",
            Self::Redis => "Redis",
            Self::Postgres => "PostgreSQL",
            Self::Etcd => "etcd",
        })
    }
}

#[derive(Debug)]
pub struct Peer {
    /// `host:port`, or for Redis the port, or for PostgreSQL the folder of its socket.
    pub address: String,
    /// In shutdown order.
    servers: Vec<Server>,
}

impl Peer {
    fn new(address: impl Into<String>, servers: Vec<Server>) -> Self {
        Self { address: address.into(), servers }
    }

    async fn stop(self, signal: Signal) -> anyhow::Result<()> {
        for server in self.servers {
            server.stop(signal).await?;
        }
        Ok(())
    }
}

/// Our stores, and the peer that is running.
#[derive(Debug)]
pub struct Systems {
    pub folder: Arc<Folder>,
    /// Keeps its data between turns, unlike the peers.
    pub ours: Store,
    pub peer: Option<Peer>,
    /// The store with TLS, created at its first turn.
    secure: Option<Store>,
    bare_program: PathBuf,
    bare_responses: PathBuf,
}

impl Systems {
    /// Creates our store and stops it until its first turn.
    pub async fn new(folder: Arc<Folder>) -> anyhow::Result<Self> {
        let (ours, _) = Store::start("bench", ITEMS, Options::new()).await?;
        let bare_responses = folder.file("bare.json", &bare::responses(&ours.cluster).await)?;
        ours.stop().await?;
        let bare_program = std::env::current_exe()?.with_file_name("bare");
        Ok(Self { folder, ours, peer: None, secure: None, bare_program, bare_responses })
    }

    /// Starts a system, and waits until it serves.
    pub async fn start(&mut self, kind: Kind) -> anyhow::Result<()> {
        let folder = &self.folder;
        self.peer = match kind {
            Kind::Disk => None,
            Kind::Ours => {
                self.ours.cluster.start_all().await?;
                None
            }
            Kind::Bare => Some(bare::start(folder, &self.bare_program, &self.bare_responses).await?),
            Kind::OursTls => {
                match &self.secure {
                    Some(store) => store.cluster.start_all().await?,
                    None => self.secure = Some(Store::start("bench-tls", ITEMS, Options::new().secure()).await?.0),
                }
                None
            }
            Kind::Nginx | Kind::NginxTls => {
                let tls_from = if kind == Kind::NginxTls { Some(&self.secure()?.cluster) } else { None };
                let bare = bare::start(folder, &self.bare_program, &self.bare_responses).await?;
                let nginx = nginx::start(folder, &bare.address, tls_from).await?;
                // With the upstream gone, every response must come from the cache.
                bare.stop(Signal::TERM).await?;
                Some(nginx)
            }
            Kind::Etcd => Some(etcd::start(folder).await?),
            Kind::Postgres => Some(postgres::start(folder).await?),
            Kind::Redis => Some(redis::start(folder).await?),
        };
        Ok(())
    }

    /// Stops a system. A peer's data is deleted.
    pub async fn stop(&mut self, kind: Kind) -> anyhow::Result<()> {
        match (kind, self.peer.take()) {
            (Kind::Ours, _) => self.ours.stop().await?,
            (Kind::OursTls, _) => self.secure()?.stop().await?,
            (Kind::NginxTls, Some(peer)) => {
                SecurePort::set(&peer.address, None);
                peer.stop(Signal::TERM).await?;
            }
            // On SIGTERM, PostgreSQL would wait for its clients.
            (Kind::Postgres, Some(peer)) => peer.stop(Signal::INT).await?,
            // On SIGTERM, its last leader would try for seconds to hand over.
            (Kind::Etcd, Some(peer)) => peer.stop(Signal::KILL).await?,
            (_, Some(peer)) => peer.stop(Signal::TERM).await?,
            (_, None) => {}
        }
        self.folder.clear()
    }

    pub fn secure(&self) -> anyhow::Result<&Store> {
        self.secure.as_ref().context("the store with TLS has not been started yet")
    }

    /// The address of the running peer.
    pub fn address(&self) -> anyhow::Result<&str> {
        self.peer.as_ref().map(|peer| peer.address.as_str()).context("no peer is running")
    }

    /// The servers of the running system.
    pub fn pids(&self) -> Vec<i32> {
        let cluster = &self.ours.cluster.cluster;
        match &self.peer {
            Some(peer) => peer.servers.iter().map(Server::pid).collect(),
            None => cluster.nodes().iter().filter_map(|node| cluster.pid(node)).collect(),
        }
    }
}
