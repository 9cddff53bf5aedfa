//! A layout as written in TOML, with units in the key names and with all defaults. Values are validated elsewhere.

use std::{path::Path, time::Duration};

use serde::{Deserialize, Serialize};

use super::{Archive, CatalogNode, EdgeNode, Layout, LogFormat, RaftTimes, Roles, Tls, Webhooks, origin};

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawLayout {
    #[serde(default = "cluster")]
    cluster: String,
    #[serde(default)]
    insecure: bool,
    items: Option<std::path::PathBuf>,
    currency: Option<String>,
    allow_new_store: Option<bool>,
    #[serde(default)]
    raft: RawRaft,
    #[serde(default = "deadline_ms")]
    deadline_ms: u64,
    #[serde(default = "freshness_ms")]
    freshness_ms: u64,
    #[serde(default = "cache")]
    cache: bool,
    #[serde(default = "cache_entries")]
    cache_entries: usize,
    #[serde(default = "queue")]
    queue: usize,
    #[serde(default)]
    log_requests: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    log_format: LogFormat,
    #[serde(default)]
    threads: usize,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    allowed_origins: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    image_origins: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    upgrade: Upgrade,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    preferred_leaders: Vec<u64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    blocked_requests: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    retired: Vec<u64>,
    #[serde(default)]
    catalog: Vec<RawCatalog>,
    #[serde(default)]
    order: Vec<RawEdge>,
    #[serde(default)]
    frontend: Vec<RawEdge>,
    archive: Option<Archive>,
    tls: Option<Tls>,
    roles: Option<Roles>,
    webhooks: Option<Webhooks>,
}

/// Whether an upgrade is finished automatically once all replicas run the new release, or held for the operator.
#[derive(Clone, Copy, PartialEq, Eq, Default, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
enum Upgrade {
    #[default]
    Finish,
    Hold,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

#[derive(Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct RawCatalog {
    id: u64,
    client: String,
    peer: String,
    listen_client: Option<String>,
    listen_peer: Option<String>,
    replaces: Option<u64>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct RawEdge {
    id: u64,
    address: String,
    listen: Option<String>,
    certificate: Option<std::path::PathBuf>,
    key: Option<std::path::PathBuf>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
struct RawRaft {
    heartbeat_ms: u64,
    election_min_ms: u64,
    election_max_ms: u64,
    snapshot_entries: u64,
    snapshot_bytes: u64,
    log_kept_entries: u64,
    log_cache_bytes: u64,
}

impl Default for RawRaft {
    fn default() -> Self {
        Self {
            heartbeat_ms: 50,
            election_min_ms: 200,
            election_max_ms: 350,
            snapshot_entries: 200_000,
            snapshot_bytes: 256 << 20,
            log_kept_entries: 50_000,
            log_cache_bytes: 8 << 20,
        }
    }
}

fn cluster() -> String {
    "bookshop".into()
}

fn deadline_ms() -> u64 {
    5000
}

fn freshness_ms() -> u64 {
    1000
}

fn cache() -> bool {
    true
}

fn cache_entries() -> usize {
    100_000
}

fn queue() -> usize {
    8192
}

impl RawLayout {
    /// Converts the raw TOML to a [`Layout`]: names and sorts the nodes, and converts the times. Relative paths are
    /// resolved from `folder`.
    pub(super) fn into_layout(self, folder: &Path) -> Result<Layout, String> {
        // The item file's existence is checked only when a new store loads its initial items.
        let items = self.items.map(|path| folder.join(path));
        let mut catalogs: Vec<CatalogNode> = self
            .catalog
            .into_iter()
            .map(|node| CatalogNode {
                id: node.id,
                name: format!("catalog-{}", node.id),
                listen_client: node.listen_client.unwrap_or_else(|| node.client.clone()),
                listen_peer: node.listen_peer.unwrap_or_else(|| node.peer.clone()),
                client: node.client,
                peer: node.peer,
                replaces: node.replaces,
            })
            .collect();
        catalogs.sort_by_key(|node| node.id);
        let currency = self.currency.as_deref().map(str::parse).transpose();
        let origins =
            |key, texts: &[String]| texts.iter().map(|text| origin::parse(key, text)).collect::<Result<_, _>>();
        Ok(Layout {
            file: None,
            cluster: self.cluster,
            insecure: self.insecure,
            published: None,
            tls: self.tls.map(|tls| Tls { folder: folder.join(tls.folder), ..tls }),
            roles: self.roles.map(|roles| Roles { tokens: folder.join(roles.tokens), ..roles }),
            items,
            currency: currency.map_err(|why| format!("`currency` is {why}"))?,
            allows_new_store: self.allow_new_store.unwrap_or(true),
            is_dev_store: false,
            raft: self.raft.into_times(),
            deadline: Duration::from_millis(self.deadline_ms),
            freshness: Duration::from_millis(self.freshness_ms),
            cache: self.cache,
            cache_entries: self.cache_entries,
            queue: self.queue,
            log_requests: self.log_requests,
            log_format: self.log_format,
            threads: self.threads,
            allowed_origins: origins("allowed_origins", &self.allowed_origins)?,
            image_origins: origins("image_origins", &self.image_origins)?,
            webhooks: self.webhooks.unwrap_or_default(),
            holds_upgrades: self.upgrade == Upgrade::Hold,
            archive: self.archive,
            preferred_leaders: self.preferred_leaders,
            blocked_requests: self.blocked_requests.iter().map(|entry| entry.trim().to_ascii_lowercase()).collect(),
            retired: self.retired,
            catalogs,
            orders: edges("order", self.order, folder),
            frontends: edges("frontend", self.frontend, folder),
        })
    }

    /// Serializes the layout `from` as TOML with new `addresses`, in the order that [`Layout::moved_to`] describes.
    pub(super) fn moved(from: &Layout, addresses: &[String]) -> Result<String, String> {
        let mut next = addresses.iter().cloned();
        let mut next = || next.next().ok_or("there are too few addresses for the layout");
        let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        let mut catalog = Vec::new();
        for node in &from.catalogs {
            catalog.push(RawCatalog { id: node.id, client: next()?, peer: next()?, ..RawCatalog::default() });
        }
        let mut edges = |nodes: &[EdgeNode]| {
            nodes
                .iter()
                .map(|node| Ok(RawEdge { id: node.id, address: next()?, listen: None, certificate: None, key: None }))
                .collect::<Result<Vec<_>, &str>>()
        };
        let raft = &from.raft;
        let layout = Self {
            cluster: from.cluster.clone(),
            insecure: from.insecure,
            items: from.items.as_ref().map(std::path::absolute).transpose().map_err(|error| error.to_string())?,
            currency: from.currency.map(|currency| currency.to_string()),
            allow_new_store: None,
            raft: RawRaft {
                heartbeat_ms: ms(raft.heartbeat),
                election_min_ms: ms(raft.election_min),
                election_max_ms: ms(raft.election_max),
                snapshot_entries: raft.snapshot_entries,
                snapshot_bytes: raft.snapshot_bytes,
                log_kept_entries: raft.log_kept_entries,
                log_cache_bytes: raft.log_cache_bytes,
            },
            deadline_ms: ms(from.deadline),
            freshness_ms: ms(from.freshness),
            cache: from.cache,
            cache_entries: from.cache_entries,
            queue: from.queue,
            log_requests: from.log_requests,
            log_format: from.log_format,
            threads: from.threads,
            allowed_origins: from.allowed_origins.clone(),
            image_origins: from.image_origins.clone(),
            upgrade: if from.holds_upgrades { Upgrade::Hold } else { Upgrade::Finish },
            preferred_leaders: from.preferred_leaders.clone(),
            blocked_requests: from.blocked_requests.clone(),
            retired: from.retired.clone(),
            order: edges(&from.orders)?,
            frontend: edges(&from.frontends)?,
            catalog,
            archive: None,
            tls: None,
            roles: None,
            webhooks: Some(from.webhooks.clone()).filter(|webhooks| !webhooks.allow.is_empty()),
        };
        toml::to_string(&layout).map_err(|error| error.to_string())
    }
}

impl RawRaft {
    fn into_times(self) -> RaftTimes {
        RaftTimes {
            heartbeat: Duration::from_millis(self.heartbeat_ms),
            election_min: Duration::from_millis(self.election_min_ms),
            election_max: Duration::from_millis(self.election_max_ms),
            snapshot_entries: self.snapshot_entries,
            snapshot_bytes: self.snapshot_bytes,
            log_kept_entries: self.log_kept_entries,
            log_cache_bytes: self.log_cache_bytes,
        }
    }
}

fn edges(kind: &str, nodes: Vec<RawEdge>, folder: &Path) -> Vec<EdgeNode> {
    let mut nodes: Vec<EdgeNode> = nodes
        .into_iter()
        .map(|node| EdgeNode {
            id: node.id,
            name: format!("{kind}-{}", node.id),
            listen: node.listen.unwrap_or_else(|| node.address.clone()),
            address: node.address,
            certificate: node.certificate.map(|path| folder.join(path)),
            key: node.key.map(|path| folder.join(path)),
        })
        .collect();
    nodes.sort_by_key(|node| node.id);
    nodes
}
