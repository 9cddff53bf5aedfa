//! Determines the state of each server, from its own status and from what the front ends report about it.

use std::{collections::BTreeMap, time::Duration};

use catalog_model::protocol::DIFFERS;
use futures::future::join_all;
use http_api::symptoms::{Finding, HALTED, UNREADY, Unready};
use reqwest::Client;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use server_kit::{
    agreement::{self, ReplicaState},
    archive_status::ArchiveStatus,
    failed_entry::FailedEntry,
};

use crate::commands::Tools;

/// Timeout for one status request to a server.
pub(super) const QUICK: Duration = Duration::from_secs(1);

/// The parts of a front end's `GET /v1/cluster` that are needed here.
#[derive(Debug, Default, Deserialize)]
struct ClusterView {
    frontend: FrontView,
    catalogs: Vec<ServerView>,
    orders: Vec<ServerView>,
}

#[derive(Debug, Default, Deserialize)]
struct FrontView {
    node: String,
}

/// A server, as a front end reports it.
#[derive(Debug, Clone, Default, Deserialize)]
struct ServerView {
    node: String,
    address: String,
    active: bool,
    role: Option<String>,
    term: Option<u64>,
    applied: Option<u64>,
    #[serde(default)]
    halted: bool,
    why: Option<String>,
    /// Whether the server is known only from the layout, because no front end has reported on it.
    #[serde(skip)]
    is_unseen: bool,
}

/// What came of catalogctl's own request to a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Contact {
    Responds,
    /// The server does not respond here, but a front end reaches it.
    ThroughFront,
    /// The request timed out, and no front end has reported on the server.
    Silent,
    /// The connection failed, or the front ends do not reach the server either.
    Failed,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Status {
    pub role: String,
    pub leader: Option<u64>,
    pub term: u64,
    pub last_log: u64,
    pub committed: u64,
    pub applied: u64,
    pub state_hash: String,
    /// The cluster's feature level.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub level: Option<u8>,
    pub last_backup: Option<LastBackup>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archive: Option<ArchiveStatus>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocked_requests: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed_entry: Option<FailedEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_step: Option<String>,
    /// The replica's warnings. They are not serialised here, because they are merged into [`Server::warnings`].
    #[serde(default, skip_serializing)]
    pub warnings: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Finding>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LastBackup {
    pub revision: u64,
    pub age_seconds: u64,
}

/// The state of one server. `make status` prints the same JSON fields.
#[derive(Debug, Serialize)]
pub(super) struct Server {
    pub node: String,
    /// `up` or `down`, or, for a server that responds but does not serve requests: `starting`, `stalled`, `sick`,
    /// `halted` or `unready`.
    pub state: &'static str,
    pub address: String,
    /// Why the server does not serve requests, if it gives a reason.
    pub why: Option<String>,
    /// The response of `/readyz`, if it was an error.
    #[serde(skip)]
    pub unready: Option<Unready>,
    #[serde(skip)]
    pub contact: Contact,
    /// The number of the leader's log entries that this replica has not applied yet.
    pub lag: Option<u64>,
    /// Warnings about the server's certificates, tokens, roles, clock or snapshots.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    #[serde(flatten)]
    pub replica: Option<Replica>,
}

/// A replica's Raft state, as reported by the replica itself or by a front end.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
pub(super) enum Replica {
    Reported(Box<Status>),
    /// The state that a front end reports, used if catalogctl cannot reach the replica itself.
    Viewed {
        role: Option<String>,
        term: Option<u64>,
        applied: Option<u64>,
    },
}

pub(super) async fn look(tools: &Tools) -> Vec<Server> {
    let http = tools.store.client();
    let asked = &tools.store.cluster;
    let clusters = join_all(asked.fronts.iter().map(|front| get::<ClusterView>(http, front, "/v1/cluster"))).await;
    let mut catalogs: BTreeMap<String, ServerView> = BTreeMap::new();
    let mut orders = BTreeMap::new();
    let mut fronts = BTreeMap::new();
    let not_seen = |node: &str, address: &str| ServerView {
        node: node.to_owned(),
        address: address.to_owned(),
        is_unseen: true,
        ..ServerView::default()
    };
    if let Some(layout) = &asked.layout {
        catalogs.extend(layout.catalogs.iter().map(|node| (node.name.clone(), not_seen(&node.name, &node.client))));
        orders.extend(layout.orders.iter().map(|node| (node.name.clone(), not_seen(&node.name, &node.address))));
        fronts.extend(layout.frontends.iter().map(|node| (node.name.clone(), not_seen(&node.name, &node.address))));
    }
    for (address, cluster) in asked.fronts.iter().zip(clusters) {
        let address = address.trim_start_matches("http://").trim_start_matches("https://");
        let Some(cluster) = cluster else {
            if asked.layout.is_none() {
                fronts.insert(address.to_owned(), not_seen(address, address));
            }
            continue;
        };
        let front = ServerView { active: true, ..not_seen(&cluster.frontend.node, address) };
        fronts.insert(cluster.frontend.node, front);
        // A server is up if any front end reaches it.
        for (known, seen) in [(&mut catalogs, cluster.catalogs), (&mut orders, cluster.orders)] {
            for seen in seen {
                let before = known.entry(seen.node.clone()).or_default();
                if seen.active || seen.halted || before.node.is_empty() {
                    *before = seen;
                }
                before.is_unseen = false;
            }
        }
    }
    let catalogs = join_all(catalogs.into_values().map(|seen| replica(http, asked.scheme(), seen)));
    let others =
        join_all(orders.into_values().chain(fronts.into_values()).map(|seen| server(http, asked.scheme(), seen)));
    let (mut servers, others) = tokio::join!(catalogs, others);
    let last = leader(&servers).map(|leads| leads.last_log);
    for server in &mut servers {
        let applied = match &server.replica {
            Some(Replica::Reported(status)) => Some(status.applied),
            Some(Replica::Viewed { applied, .. }) => *applied,
            None => None,
        };
        server.lag = last.zip(applied).map(|(last, applied)| last.saturating_sub(applied));
    }
    servers.extend(others);
    servers
}

async fn replica(http: &Client, scheme: &str, seen: ServerView) -> Server {
    let front = format!("{scheme}://{}", seen.address);
    let (said, server) =
        tokio::join!(get::<Box<Status>>(http, &front, "/v1/status"), server(http, scheme, seen.clone()));
    let ServerView { active, role, term, applied, .. } = seen;
    let seen = Replica::Viewed { role, term, applied };
    let replica = said.map(Replica::Reported).or(active.then_some(seen));
    Server { replica, ..server }
}

/// Checks a server's `/readyz`. If the server cannot be reached from this machine, the front ends' view (`seen`) is
/// used instead.
async fn server(http: &Client, scheme: &str, seen: ServerView) -> Server {
    let ServerView { node, address, active, halted, why: reported_why, is_unseen, .. } = seen;
    let sent = http.get(format!("{scheme}://{address}/readyz")).timeout(QUICK).send().await;
    let contact = match &sent {
        Ok(_) => Contact::Responds,
        Err(_) if active => Contact::ThroughFront,
        Err(error) if error.is_timeout() && is_unseen => Contact::Silent,
        Err(_) => Contact::Failed,
    };
    let (state, unready) = match sent {
        Ok(answer) if answer.status().is_success() => ("up", None),
        Ok(answer) => {
            let unready = Unready::parse(&answer.bytes().await.unwrap_or_default());
            (unready.state.unwrap_or(UNREADY), Some(unready))
        }
        Err(_) if active => ("up", None),
        Err(_) if halted => (HALTED, reported_why.map(Unready::from)),
        Err(_) => ("down", None),
    };
    let why = unready.as_ref().map(ToString::to_string);
    Server { node, state, address, why, unready, contact, lag: None, warnings: Vec::new(), replica: None }
}

async fn get<T: DeserializeOwned>(http: &Client, front: &str, path: &str) -> Option<T> {
    let answer = http.get(format!("{front}{path}")).timeout(QUICK).send().await.ok()?;
    answer.error_for_status().ok()?.json().await.ok()
}

pub(super) fn reported(servers: &[Server]) -> impl Iterator<Item = &Status> {
    servers.iter().filter_map(|server| match &server.replica {
        Some(Replica::Reported(status)) => Some(&**status),
        _ => None,
    })
}

/// The name and the findings of each replica that has responded.
pub(super) fn findings(servers: &[Server]) -> Vec<(&str, Vec<Finding>)> {
    let reports = servers.iter().filter_map(|Server { node, replica, .. }| match replica {
        Some(Replica::Reported(status)) => Some((&**node, status.findings.clone())),
        _ => None,
    });
    reports.collect()
}

/// Returns the leader's status. If several replicas claim to lead, the replica with the highest term is chosen.
fn leader(servers: &[Server]) -> Option<&Status> {
    reported(servers).filter(|status| status.role == "leader").max_by_key(|status| status.term)
}

/// Whether there is a leader, and a majority of the replicas is in the leader's term. The front ends' reports may be
/// stale, so they are used only if no replica can be reached directly.
pub(super) fn is_led(servers: &[Server]) -> bool {
    let replicas = servers.iter().filter(|server| server.node.starts_with("catalog-"));
    let can_say = reported(servers).count();
    let running = replicas.clone().filter(|server| server.state != HALTED);
    let states = running.filter_map(|server| match server.replica.as_ref()? {
        Replica::Reported(said) => Some((said.role.as_str(), said.term)),
        Replica::Viewed { role, term, .. } if can_say == 0 => Some((role.as_deref()?, (*term)?)),
        Replica::Viewed { .. } => None,
    });
    let led = states.clone().filter(|(role, _)| *role == "leader").map(|(_, term)| term).max();
    led.is_some_and(|led| states.filter(|(_, term)| *term == led).count() > replicas.count() / 2)
}

pub(super) fn answers(server: &Server) -> bool {
    server.state != "down"
}

/// Whether there is no leader although enough replicas are up to elect one.
pub(super) fn is_electing(servers: &[Server]) -> bool {
    let replicas = servers.iter().filter(|server| server.node.starts_with("catalog-"));
    !is_led(servers)
        && replicas.clone().filter(|server| answers(server) && server.state != HALTED).count() > replicas.count() / 2
}

pub(super) fn disagreement(servers: &[Server]) -> Option<String> {
    let states = servers.iter().filter_map(|server| match &server.replica {
        // Skip a replica that has already detected that its state differs, because it shows that in its role.
        Some(Replica::Reported(said)) if said.role != DIFFERS => {
            Some(ReplicaState { name: &server.node, applied: said.applied, state_hash: &said.state_hash })
        }
        _ => None,
    });
    agreement::find_disagreement(states)
}
