//! A validated layout: a cluster's servers and all its settings. The module `raw` parses the TOML, `check` validates
//! it, and `edit` modifies a layout file.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

pub use archive::{Archive, ArchiveUrl};
pub use check::is_loopback;
use check::{host, is_unspecified};
use raw::RawLayout;
pub use security::{Right, Roles, Tls};
pub use webhooks::{PUBLIC, Webhooks};

mod archive;
mod check;
pub mod edit;
mod exposure;
mod origin;
mod raw;
mod security;
mod settings;
mod webhooks;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    /// The file that the layout was loaded from. `None` if it cannot be read again, as for a built-in layout or a pipe.
    pub file: Option<PathBuf>,
    /// Name of the cluster. Servers of another cluster are refused. TOML `cluster`, default `bookshop`.
    pub cluster: String,
    /// Whether servers may be reached from beyond loopback without TLS or without tokens. TOML `insecure`, default
    /// false.
    pub insecure: bool,
    /// For a container on private networks: the only address at which other machines could reach it, or `none`. A
    /// server's `--published` sets this, never a file.
    pub published: Option<String>,
    /// The TLS settings. TOML table `tls`; without it, all connections are unencrypted.
    pub tls: Option<Tls>,
    /// The settings for tokens and rights. TOML table `roles`; without it, everybody may do everything.
    pub roles: Option<Roles>,
    /// The file with a new store's initial items, in the format of `catalogctl import`. `None` loads seven example
    /// books. TOML `items`, relative to the layout's file.
    pub items: Option<PathBuf>,
    /// The currency of a new store, and of the prices in `items`. TOML `currency`.
    pub currency: Option<money::Currency>,
    /// Whether the first start of a local cluster or of Compose gives the one-time permission to found a store. This
    /// alone permits nothing. TOML `allow_new_store`, default true.
    pub allows_new_store: bool,
    /// Whether this is a dev store, which has extra routes for tests. Only `cluster-config dev` sets this, never a
    /// file.
    pub is_dev_store: bool,
    /// Settings of Raft. TOML table `raft`.
    pub raft: RaftTimes,
    /// The timeout of a request, including all retries. TOML `deadline_ms`, default 5000.
    pub deadline: Duration,
    /// How stale the result of a default (cached) read may be. TOML `freshness_ms`, default 1000.
    pub freshness: Duration,
    /// Whether front ends cache reads. TOML `cache`, default true.
    pub cache: bool,
    /// The maximum number of entries in a front end's cache. TOML `cache_entries`, default 100000.
    pub cache_entries: usize,
    /// The maximum number of orders queued at an order server or a front end. TOML `queue`, default 8192.
    pub queue: usize,
    /// Whether each request gets a line in the log. TOML `log_requests`, default false.
    pub log_requests: bool,
    /// The format of the servers' logs. TOML `log_format`, default `"text"`.
    pub log_format: LogFormat,
    /// The number of worker threads of each server. 0 means half of the processors, at least 1, because servers share a
    /// machine and extra threads only add hand-offs. TOML `threads`, default 0.
    pub threads: usize,
    /// Other origins whose web pages may read and write here, in the form that browsers use: `https://shop.example`.
    /// TOML `allowed_origins`, default none.
    pub allowed_origins: Vec<String>,
    /// The origins from which the shop's web page may load pictures, such as `https://cdn.shop.example`. TOML
    /// `image_origins`, default none.
    pub image_origins: Vec<String>,
    /// Where webhooks may be sent. TOML table `webhooks`; without it, no webhook is allowed.
    pub webhooks: Webhooks,
    /// Whether the store keeps its old feature level after an upgrade until `catalogctl upgrade finish` is run. TOML
    /// `upgrade = "hold"`; the default, `"finish"`, raises the level automatically after a day.
    pub holds_upgrades: bool,
    /// The archive, which is the continuous backup. TOML table `archive`; `None` without that table.
    pub archive: Option<Archive>,
    /// Ids of the replicas that lead whenever they are healthy. TOML `preferred_leaders`, default none.
    pub preferred_leaders: Vec<u64>,
    /// The ids and fingerprints of requests that the leader refuses, in lower case. TOML `blocked_requests`, default
    /// none.
    pub blocked_requests: Vec<String>,
    /// Ids of removed replicas, which are never used again. TOML `retired`, default none.
    pub retired: Vec<u64>,
    /// The replicas, sorted by id. TOML `[[catalog]]`.
    pub catalogs: Vec<CatalogNode>,
    /// The order servers, sorted by id. TOML `[[order]]`.
    pub orders: Vec<EdgeNode>,
    /// The front ends, sorted by id. TOML `[[frontend]]`.
    pub frontends: Vec<EdgeNode>,
}

/// The format of a server's log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

/// A replica of the catalog.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CatalogNode {
    /// Id in the Raft group, also the instance number. TOML `id`.
    pub id: u64,
    /// The replica's name, `catalog-<id>`.
    pub name: String,
    /// `host:port` of the client port. TOML `client`.
    pub client: String,
    /// `host:port` of the peer port. TOML `peer`.
    pub peer: String,
    /// The `host:port` to bind for the client port. It differs from `client` behind a forwarder or on all interfaces.
    /// TOML `listen_client`, default `client`.
    pub listen_client: String,
    /// The `host:port` to bind for the peer port. TOML `listen_peer`, default `peer`.
    pub listen_peer: String,
    /// The id of the lost replica that this replica replaces. TOML `replaces`, default none.
    pub replaces: Option<u64>,
}

/// An order server or a front end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EdgeNode {
    /// Instance number. TOML `id`.
    pub id: u64,
    /// The server's name, `order-<id>` or `frontend-<id>`.
    pub name: String,
    /// The `host:port` at which others reach the server. TOML `address`.
    pub address: String,
    /// The `host:port` that the server binds. TOML `listen`, default `address`.
    pub listen: String,
    /// A front end's certificate for browsers, from a public authority. TOML `certificate`, relative to the layout's
    /// file.
    pub certificate: Option<PathBuf>,
    /// The private key of the front end's `certificate`. TOML `key`.
    pub key: Option<PathBuf>,
}

/// Timing and log sizes of the Raft group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RaftTimes {
    /// Time between two heartbeats. TOML `heartbeat_ms`, default 50.
    pub heartbeat: Duration,
    /// Shortest election timeout. TOML `election_min_ms`, default 200.
    pub election_min: Duration,
    /// Longest election timeout, and the leader's lease. TOML `election_max_ms`, default 350.
    pub election_max: Duration,
    /// A snapshot is written after this many applied log entries. TOML `snapshot_entries`, default 200000.
    pub snapshot_entries: u64,
    /// A snapshot is written after this many bytes of log. TOML `snapshot_bytes`, default 268435456.
    pub snapshot_bytes: u64,
    /// Log entries kept after a snapshot for replicas that lag. TOML `log_kept_entries`, default 50000.
    pub log_kept_entries: u64,
    /// Bytes of decoded log entries kept in memory. TOML `log_cache_bytes`, default 8388608.
    pub log_cache_bytes: u64,
}

/// Why a layout cannot be used, and what to do.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file is missing or not readable.
    #[error("{0}")]
    Read(String),
    /// The text is not a valid layout.
    #[error("{0}")]
    Invalid(String),
}

/// The included layouts 1 to 4, compiled in so that the programs can run in any folder.
const BUILT_IN: [&str; 4] = [
    include_str!("../../../cluster-config/config_1.toml"),
    include_str!("../../../cluster-config/config_2.toml"),
    include_str!("../../../cluster-config/config_3.toml"),
    include_str!("../../../cluster-config/config_4.toml"),
];

impl Layout {
    /// Loads the layout that `selector` names. A number N means `cluster-config/config_N.toml` below the current
    /// folder, or else the built-in copy. Anything else is a path.
    pub fn load(selector: &str) -> Result<Self, Error> {
        let (text, path) = Self::text(selector)?;
        let layout = Self::parse(&text, &path)?;
        Ok(Self { file: path.is_file().then_some(path), ..layout })
    }

    /// The text of the layout that `selector` names, and its path for error messages.
    pub fn text(selector: &str) -> Result<(String, PathBuf), Error> {
        let Ok(number) = selector.parse::<usize>() else {
            let text = std::fs::read_to_string(selector).map_err(|error| {
                Error::Read(format!(
                    "{selector}: cannot read this layout ({error}); give a number from 1 to 4 or the path of a layout's file"
                ))
            })?;
            return Ok((text, selector.into()));
        };
        let path = PathBuf::from(format!("cluster-config/config_{number}.toml"));
        match std::fs::read_to_string(&path) {
            Ok(text) => Ok((text, path)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                match number.checked_sub(1).and_then(|at| BUILT_IN.get(at)) {
                    Some(text) => Ok(((*text).into(), path)),
                    None => Err(Error::Read(format!(
                        "there is no layout {number}: give a number from 1 to 4, the path of a layout's file, or write {}",
                        path.display()
                    ))),
                }
            }
            Err(error) => Err(Error::Read(format!("{}: cannot read this layout: {error}", path.display()))),
        }
    }

    /// Returns this layout as TOML with new addresses, and without TLS, roles and archive. `addresses` lists the client
    /// and peer address of each replica, then one address per order server and per front end.
    pub fn moved_to(&self, addresses: &[String]) -> Result<String, Error> {
        RawLayout::moved(self, addresses).map_err(Error::Invalid)
    }

    /// The names of all nodes: replicas, order servers and front ends.
    pub fn names(&self) -> Vec<String> {
        let edges = self.orders.iter().chain(&self.frontends).map(|node| &node.name);
        self.catalogs.iter().map(|node| &node.name).chain(edges).cloned().collect()
    }

    /// How many addresses [`Layout::moved_to`] needs.
    pub fn address_count(&self) -> usize {
        self.addresses().count()
    }

    /// Parses and validates a layout. `path` appears in errors, and relative paths in the layout are resolved from its
    /// folder.
    pub fn parse(text: &str, path: &Path) -> Result<Self, Error> {
        let invalid = |what: String| Error::Invalid(format!("{}: {}", path.display(), crate::syntax::shorten(&what)));
        let raw: RawLayout = crate::syntax::parse(text).map_err(|error| invalid(format!("not a layout: {error}")))?;
        let layout = raw.into_layout(path.parent().unwrap_or(Path::new(""))).map_err(invalid)?;
        check::check(&layout).map_err(invalid)?;
        Ok(layout)
    }

    /// Host names and addresses of all nodes, as others reach them. IPv6 addresses have no brackets.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        self.addresses().filter_map(|(_, address)| host(address).ok())
    }

    /// The hosts at which others reach `node`. For a replica, the client port's host comes before the peer port's.
    pub fn hosts_of<'a>(&'a self, node: &'a str) -> impl Iterator<Item = &'a str> {
        self.addresses().filter(move |(name, _)| *name == node).filter_map(|(_, address)| host(address).ok())
    }

    /// Each node with the address of its HTTP port.
    pub fn http_addresses(&self) -> impl Iterator<Item = (&str, &str)> {
        let edges = self.orders.iter().chain(&self.frontends).map(|node| (node.name.as_str(), node.address.as_str()));
        self.catalogs.iter().map(|node| (node.name.as_str(), node.client.as_str())).chain(edges)
    }

    /// Whether servers refuse plain connections.
    pub fn is_tls_only(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| !tls.also_plain)
    }

    /// The URL scheme that all servers accept: `https` if TLS is required, and otherwise `http`, even while migrating
    /// to TLS.
    pub fn scheme(&self) -> &'static str {
        if self.is_tls_only() { "https" } else { "http" }
    }

    /// Every `host:port` at which a node is reached or listens.
    pub(crate) fn own_addresses(&self) -> impl Iterator<Item = &str> {
        self.addresses().chain(self.listen_addresses()).map(|(_, address)| address)
    }

    /// Each node with each address at which others reach it.
    fn addresses(&self) -> impl Iterator<Item = (&str, &str)> {
        let catalogs =
            self.catalogs.iter().flat_map(|it| [(it.name.as_str(), it.client.as_str()), (&it.name, &it.peer)]);
        let edges = self.orders.iter().chain(&self.frontends).map(|node| (node.name.as_str(), node.address.as_str()));
        catalogs.chain(edges)
    }

    /// Each node's listen addresses that differ from the addresses at which others reach it, paired with the node's
    /// name.
    fn listen_addresses(&self) -> impl Iterator<Item = (&str, &str)> {
        let catalogs = self.catalogs.iter().flat_map(|node| {
            [(&node.name, &node.client, &node.listen_client), (&node.name, &node.peer, &node.listen_peer)]
        });
        let edges = self.orders.iter().chain(&self.frontends).map(|node| (&node.name, &node.address, &node.listen));
        catalogs
            .chain(edges)
            .filter(|(_, public, listen)| public != listen)
            .map(|(name, _, listen)| (name.as_str(), listen.as_str()))
    }
}

/// The address at which a program on the same machine reaches a server: `listen`, unless that means all interfaces, in
/// which case the server's `public` address.
pub fn reachable<'a>(listen: &'a str, public: &'a str) -> &'a str {
    if host(listen).is_ok_and(is_unspecified) { public } else { listen }
}
