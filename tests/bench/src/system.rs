//! What is measured: our store, and its peers, one of which runs at a time. Must not know loads.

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
    machine,
    process::{Folder, Server, find},
    store::Store,
};

/// Items of our catalogue: more than the front end's cache holds, so that items asked in turn are never there.
pub const ITEMS: u64 = 150_000;
/// The item that is looked up and that nobody buys.
pub const CACHED: u64 = 140_000;

/// Whose figure it is, in the order in which they have their turns.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// The disk below all of them.
    Disk,
    /// Three catalogs, two order servers, one front end.
    Ours,
    /// The same with TLS on all connections, and a token in each request.
    OursTls,
    /// nginx as below, with the certificate of that store's front end.
    NginxTls,
    /// axum, answering the bytes of our cached lookup, and nothing else.
    Bare,
    /// nginx in front of `Bare`, answering from its cache.
    Nginx,
    /// Redis with its log on disk before each answer, and a replica.
    Redis,
    /// PostgreSQL with one synchronous standby.
    Postgres,
    Etcd,
}

impl Kind {
    /// What of it is not installed, as Debian calls it if it has it.
    pub fn missing(self) -> Option<&'static str> {
        let there = |programs: &[&str]| programs.iter().all(|program| find(program).is_some());
        let (is_there, package) = match self {
            Self::Disk | Self::Ours | Self::OursTls | Self::Bare => (true, ""),
            Self::Nginx | Self::NginxTls => (there(&["nginx"]), "nginx-light"),
            Self::Etcd => (there(&["etcd"]), "etcd-server"),
            Self::Postgres => (there(&["pgbench"]) && postgres::programs().is_some(), "postgresql"),
            Self::Redis => (there(&["redis-server", "redis-cli", "redis-benchmark"]), "redis-server and redis-tools"),
        };
        (!is_there).then_some(package)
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
    /// Where it is asked: `host:port`, or the folder of its socket.
    pub address: String,
    /// Its servers, in the order in which they end.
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

/// Our store, and whatever runs beside it.
#[derive(Debug)]
pub struct Systems {
    pub folder: Arc<Folder>,
    /// Our store. Others start on new data each time; this one keeps its own.
    pub ours: Store,
    /// The peer that has its turn.
    pub peer: Option<Peer>,
    /// Made at its first turn.
    secure: Option<Store>,
    program: PathBuf,
    answer: PathBuf,
}

impl Systems {
    /// Our store comes up, and is stopped until its turn; no peer runs.
    pub async fn new(folder: Arc<Folder>) -> anyhow::Result<Self> {
        let (ours, _) = Store::start("bench", ITEMS, Options::new()).await?;
        let answer = folder.file("bare.json", &bare::answers(&ours.cluster).await)?;
        ours.stop().await?;
        let program = std::env::current_exe()?.with_file_name("bare");
        Ok(Self { folder, ours, peer: None, secure: None, program, answer })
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
            Kind::Bare => Some(bare::start(folder, &self.program, &self.answer).await?),
            Kind::OursTls => {
                match &self.secure {
                    Some(store) => store.cluster.start_all().await?,
                    None => self.secure = Some(Store::start("bench-tls", ITEMS, Options::new().secure()).await?.0),
                }
                None
            }
            Kind::Nginx | Kind::NginxTls => {
                let like = if kind == Kind::NginxTls { Some(&self.secure()?.cluster) } else { None };
                let bare = bare::start(folder, &self.program, &self.answer).await?;
                let nginx = nginx::start(folder, &bare.address, like).await?;
                // From now on only its cache can answer.
                bare.stop(Signal::TERM).await?;
                Some(nginx)
            }
            Kind::Etcd => Some(etcd::start(folder).await?),
            Kind::Postgres => Some(postgres::start(folder).await?),
            Kind::Redis => Some(redis::start(folder).await?),
        };
        Ok(())
    }

    /// Stops a system. The data of a peer is gone with it.
    pub async fn stop(&mut self, kind: Kind) -> anyhow::Result<()> {
        match (kind, self.peer.take()) {
            (Kind::Ours, _) => self.ours.stop().await?,
            (Kind::OursTls, _) => self.secure()?.stop().await?,
            (Kind::NginxTls, Some(peer)) => {
                SecurePort::set(&peer.address, None);
                peer.stop(Signal::TERM).await?;
            }
            // Where SIGTERM waits for clients.
            (Kind::Postgres, Some(peer)) => peer.stop(Signal::INT).await?,
            (_, Some(peer)) => peer.stop(Signal::TERM).await?,
            (_, None) => {}
        }
        self.folder.clear()
    }

    /// Our store with TLS and tokens.
    pub fn secure(&self) -> anyhow::Result<&Store> {
        self.secure.as_ref().context("the store with TLS has had no turn yet")
    }

    /// `host:port` of the peer that runs.
    pub fn address(&self) -> anyhow::Result<&str> {
        self.peer.as_ref().map(|peer| peer.address.as_str()).context("no peer runs")
    }

    /// Megabytes that all processes of the system that runs take.
    pub fn memory(&self) -> anyhow::Result<f64> {
        let cluster = &self.ours.cluster.cluster;
        let pids: Vec<i32> = match &self.peer {
            Some(peer) => peer.servers.iter().map(Server::pid).collect(),
            None => cluster.nodes().iter().filter_map(|node| cluster.pid(node)).collect(),
        };
        Ok(machine::memory(&pids)? / 1e6)
    }
}
