//! `status`: shows the state of all nodes.

use std::collections::BTreeMap;

use catalog_model::protocol::DIFFERS;
use cluster_config::hint::TOOL;
use http_api::symptoms::{HALTED, UNREADY, Unready, diagnose, is_unready};
use local_cluster::launch::{Cluster, State, supervised_in};
use serde::Serialize;
use server_kit::{
    agreement::{self, ReplicaState},
    failed_entry::blocked_line,
    outage, say,
    table::table,
    text::shown_json,
};

use super::{serving, supervisor};
use crate::probe::{self, Status};

/// One node's row in the output of `status`.
#[derive(Debug, Serialize)]
struct NodeState {
    node: String,
    /// The node's state: `up`, `down` or `paused`. A node that runs but does not serve is `starting`, `stalled`,
    /// `sick`, `halted` or `unready`.
    state: &'static str,
    pid: Option<i32>,
    address: Option<String>,
    /// Why the node is not serving.
    why: Option<String>,
    /// Whether the supervisor restarts the node if it crashes.
    #[serde(skip)]
    is_supervised: bool,
    /// How many of the leader's log entries this replica has not applied yet.
    lag: Option<u64>,
    #[serde(flatten)]
    catalog: Option<Status>,
}

/// Prints a table of all nodes, or with `json` a JSON document.
pub async fn status(cluster: &Cluster, json: bool) -> anyhow::Result<()> {
    let nodes = cluster.nodes();
    let (statuses, missing) = tokio::join!(probe::statuses(cluster), serving::missing(cluster, &nodes));
    let states: Vec<NodeState> = nodes.into_iter().map(|node| state_of(cluster, node, &statuses, &missing)).collect();
    if json {
        say!("{}", shown_json(&serde_json::to_string_pretty(&states)?));
    } else {
        print(&states, &missing);
        let told = states.iter().filter_map(|node| Some((&node.node, node.catalog.as_ref()?)));
        // Skip replicas that have detected a state mismatch themselves: they print their own warning.
        let told = told.filter(|(_, status)| status.role != DIFFERS);
        let told =
            told.map(|(name, Status { applied, state_hash, .. })| ReplicaState { name, applied: *applied, state_hash });
        if let Some(why) = agreement::find_disagreement(told) {
            say!("{why}");
        }
        super::archiver::print_status(cluster, &statuses);
        if let Some(line) = blocked_line(statuses.values().map(|status| &status.blocked_requests[..])) {
            say!("{line}");
        }
        let reports = Vec::from_iter(statuses.iter().map(|(node, status)| (node.as_str(), status.findings.clone())));
        for (node, findings) in &reports {
            findings.iter().filter(|finding| !finding.is_symptom()).for_each(|finding| say!("{node}: {finding}"));
        }
        for diagnosis in diagnose(&reports) {
            if !diagnosis.is_among(missing.values()) {
                say!("{diagnosis}");
            }
        }
        for warning in server_kit::security::inspect::warnings(&cluster.layout).await {
            say!("{warning}");
        }
        let leader = probe::agreed_leader(&statuses, cluster.layout.catalogs.len());
        let servers = states.iter().map(|NodeState { node, state, address, .. }| outage::Server {
            name: node,
            address: address.as_deref().unwrap_or_default(),
            answers: *state == "up" || is_unready(state),
            has_halted: *state == HALTED,
            is_ready: !missing.contains_key(node),
            is_silent: missing.get(node).is_some_and(|unready| unready.is_silent),
        });
        if let Some(why) = outage::explain(&servers.collect::<Vec<_>>(), leader.is_some(), cluster.is_installed) {
            say!("{why}");
        }
        if states.iter().any(|node| node.is_supervised) && !supervisor::is_running(&cluster.run_dir) {
            say!(
                "crashed servers are not restarted, because the supervisor has ended: run {TOOL} up to start it again"
            );
        }
    }
    Ok(())
}

fn state_of(
    cluster: &Cluster,
    node: String,
    statuses: &BTreeMap<String, Status>,
    missing: &BTreeMap<String, Unready>,
) -> NodeState {
    let catalog = statuses.get(&node).cloned();
    let is_supervised = supervised_in(&cluster.run_dir).iter().any(|(name, _)| *name == node);
    let mut why = missing.get(&node).map(ToString::to_string);
    if let (Some(why), true) = (&mut why, is_supervised)
        && let Some(word) = supervisor::last_message(&cluster.run_dir, &node)
    {
        *why = format!("{why}; {word}");
    }
    let process = cluster.process(&node);
    let state =
        match (process.and_then(|process| process.state()), missing.get(&node).and_then(|unready| unready.state)) {
            (Some(State::Paused), _) => "paused",
            (_, Some(state)) => state,
            (Some(State::Running), _) if why.is_some() => UNREADY,
            (None, _) if cluster.is_local(&node) || why.is_some() => "down",
            _ => "up",
        };
    let last = probe::leader(statuses).map(|(_, leads)| leads.last_log);
    let lag = last.zip(catalog.as_ref()).map(|(last, status)| last.saturating_sub(status.applied));
    let address = cluster.address(&node).map(str::to_owned);
    NodeState { state, pid: process.map(|process| process.pid()), address, why, is_supervised, lag, catalog, node }
}

fn print(states: &[NodeState], missing: &BTreeMap<String, Unready>) {
    fn shown(value: Option<impl ToString>) -> String {
        value.map_or("-".into(), |value| value.to_string())
    }
    let rows = Vec::from_iter(states.iter().map(|node| {
        let catalog = node.catalog.as_ref();
        [
            node.node.clone(),
            node.state.into(),
            shown(catalog.map(|status| &status.role)),
            shown(catalog.map(|status| status.term)),
            shown(catalog.map(|status| status.applied)),
            shown(node.lag),
            shown(node.pid),
            shown(node.address.as_ref()),
            shown(catalog.map(|status| &status.state_hash)),
        ]
    }));
    say!("{}", table(["NODE", "STATE", "ROLE", "TERM", "APPLIED", "LAG", "PID", "ADDRESS", "STATE HASH"], &rows));
    for node in states.iter().filter(|node| is_unready(node.state) || (node.state == "down" && node.is_supervised)) {
        if missing.get(&node.node).is_some_and(|unready| unready.is_silent) {
            say!("{} runs, but does not respond to a new connection: see its log", node.node);
        } else {
            say!("{} does not serve: {}", node.node, node.why.as_deref().unwrap_or("not ready"));
        }
    }
}
