//! Determines the state of each server, from its own status and from what the front ends report about it.

use std::{collections::BTreeMap, time::Duration};

use catalog_model::protocol::DIFFERS;
use futures::future::join_all;
use http_api::symptoms::{Finding, Unready};
use serde::{Serialize, de::DeserializeOwned};
use server_kit::replica_status::ReplicaStatus;
use tool_kit::{
    agreement::{self, ReplicaState},
    outage::{
        self,
        sighting::{Reply, Sighting, View, merge_views},
    },
};

use crate::{commands::Tools, http::Client};

/// Timeout for one status request to a server.
pub(super) const QUICK: Duration = Duration::from_secs(1);

/// The state of one server. `make status` prints the same JSON fields.
#[derive(Debug, Serialize)]
pub(super) struct Server {
    pub node: String,
    /// See [`Sighting::state`].
    pub state: &'static str,
    pub address: String,
    /// Why the server does not serve requests, if it gives a reason.
    pub why: Option<String>,
    #[serde(skip)]
    pub sighting: Sighting,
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
    #[serde(serialize_with = "tool_kit::status_json::serialize")]
    Reported(Box<ReplicaStatus>),
    /// The state that a front end reports, used if catalogctl cannot reach the replica itself.
    Viewed { role: Option<String>, term: Option<u64>, applied: Option<u64> },
}

pub(super) async fn look(tools: &Tools) -> Vec<Server> {
    let http = tools.store.client();
    let asked = &tools.store.cluster;
    let fronts = asked.fronts.iter().map(|front| async move {
        let address = front.trim_start_matches("http://").trim_start_matches("https://");
        (address, get(http, front, "/v1/cluster").await)
    });
    let mut addresses = BTreeMap::new();
    let mut reports = Vec::new();
    for (address, report) in join_all(fronts).await {
        match report {
            Some(report) => reports.push((address, report)),
            None if asked.layout.is_none() => drop(addresses.insert(address, address)),
            None => {}
        }
    }
    let views = merge_views(reports);
    addresses.extend(asked.layout.iter().flat_map(|layout| layout.http_addresses()));
    for view in views.values() {
        if view.active || view.halted || !addresses.contains_key(view.node.as_str()) {
            addresses.insert(&view.node, &view.address);
        }
    }
    let asked =
        addresses.into_iter().map(|(node, address)| server(http, asked.scheme(), node, address, views.get(node)));
    let mut servers = join_all(asked).await;
    servers.sort_by_key(|server| (!server.node.starts_with("catalog-"), !server.node.starts_with("order-")));
    let last = leader(&servers).map(|leads| leads.last_log);
    for server in &mut servers {
        let applied = match &server.replica {
            Some(Replica::Reported(status)) => Some(status.applied),
            Some(Replica::Viewed { applied, .. }) => *applied,
            None => None,
        };
        server.lag = last.zip(applied).map(|(last, applied)| last.saturating_sub(applied));
    }
    servers
}

/// Asks one server for its readiness, and a replica also for its status. `view` is what the front ends report.
async fn server(http: &Client, scheme: &str, node: &str, address: &str, view: Option<&View>) -> Server {
    let url = format!("{scheme}://{address}");
    let is_replica = node.starts_with("catalog-");
    let status = async { if is_replica { get::<Box<ReplicaStatus>>(http, &url, "/v1/status").await } else { None } };
    let (status, reply) = tokio::join!(status, readiness(http, &url));
    let sighting = Sighting {
        node: node.to_owned(),
        address: address.to_owned(),
        reply,
        view: view.cloned(),
        raft: status.as_ref().map(|status| (status.role.clone(), status.term)),
        runs: false,
    };
    let viewed = sighting.active_view().filter(|_| is_replica);
    let viewed = viewed.map(|view| Replica::Viewed { role: view.role.clone(), term: view.term, applied: view.applied });
    Server {
        node: node.to_owned(),
        state: sighting.state(),
        address: address.to_owned(),
        why: sighting.unready().map(|unready| unready.why),
        sighting,
        lag: None,
        warnings: Vec::new(),
        replica: status.map(Replica::Reported).or(viewed),
    }
}

async fn readiness(http: &Client, url: &str) -> Reply {
    match http.get(format!("{url}/readyz")).timeout(QUICK).send().await {
        Ok(answer) if answer.status().is_success() => Reply::Ready,
        Ok(answer) => Reply::Unready(Unready::parse(&answer.bytes().await.unwrap_or_default())),
        Err(error) if error.is_timeout() => Reply::TimedOut,
        Err(error) => Reply::Failed(error.to_string()),
    }
}

/// Whether the store is closed after a restore. Asks the front ends if no replica has responded here.
pub(super) async fn is_closed(tools: &Tools, servers: &[Server]) -> bool {
    if reported(servers).next().is_some() || !servers.iter().any(answers) {
        return is_reported_closed(servers);
    }
    let fronts = tools.store.cluster.fronts.iter();
    let shops = join_all(fronts.map(|front| get::<serde_json::Value>(tools.store.client(), front, "/v1/shop"))).await;
    shops.into_iter().flatten().any(|shop| shop["closed"] == true)
}

pub(super) fn is_reported_closed(servers: &[Server]) -> bool {
    outage::is_closed(reported(servers).map(|status| (status.applied, &status.findings[..])))
}

async fn get<T: DeserializeOwned>(http: &Client, front: &str, path: &str) -> Option<T> {
    let answer = http.get(format!("{front}{path}")).timeout(QUICK).send().await.ok()?;
    answer.error_for_status().ok()?.json().await.ok()
}

pub(super) fn reported(servers: &[Server]) -> impl Iterator<Item = &ReplicaStatus> {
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
fn leader(servers: &[Server]) -> Option<&ReplicaStatus> {
    reported(servers).filter(|status| status.role == "leader").max_by_key(|status| status.term)
}

pub(super) fn sightings(servers: &[Server]) -> Vec<Sighting> {
    servers.iter().map(|server| server.sighting.clone()).collect()
}

pub(super) fn answers(server: &Server) -> bool {
    server.sighting.answers()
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
