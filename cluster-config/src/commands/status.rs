//! `status`: shows the state of all nodes.

use catalog_model::protocol::DIFFERS;
use cluster_config::launch::{Cluster, State, supervised_in};
use cluster_layout::hint::TOOL;
use http_api::symptoms::{diagnose, is_unready};
use plain_text::shown_json;
use serde::Serialize;
use server_kit::{failed_entry::blocked_line, replica_status::ReplicaStatus, say, table::table};
use tool_kit::{
    agreement::{self, ReplicaState},
    outage::{
        self, REOPEN, STORE_CLOSED,
        sighting::{DOWN, Reply, Sighting, UP, indirect_line},
    },
};

use super::supervisor;
use crate::probe::{self, Survey};

/// One node's row in the output of `status`.
#[derive(Debug, Serialize)]
struct NodeState {
    node: String,
    /// The node's state: `paused`, or else that of [`Sighting::state`].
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
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    #[serde(flatten, serialize_with = "tool_kit::status_json::serialize")]
    catalog: Option<ReplicaStatus>,
}

/// Prints a table of all nodes, or with `json` a JSON document.
pub async fn status(cluster: &Cluster, json: bool) -> anyhow::Result<()> {
    let survey = Survey::of(cluster).await;
    let Survey { sightings, statuses } = &survey;
    let states = Vec::from_iter(sightings.iter().map(|sighting| state_of(cluster, sighting, &survey)));
    if json {
        say!("{}", shown_json(&serde_json::to_string_pretty(&states)?));
    } else {
        print(&states, sightings);
        let told = states.iter().filter_map(|node| Some((&node.node, node.catalog.as_ref()?)));
        // Skip replicas that have detected a state mismatch themselves: they print their own warning.
        let told = told.filter(|(_, status)| status.role != DIFFERS);
        let told =
            told.map(|(name, status)| ReplicaState { name, applied: status.applied, state_hash: &status.state_hash });
        if let Some(why) = agreement::find_disagreement(told) {
            say!("{why}");
        }
        super::archiver::print_status(cluster, statuses);
        if let Some(line) = blocked_line(statuses.values().map(|status| &status.blocked_requests[..])) {
            say!("{line}");
        }
        let reports = Vec::from_iter(statuses.iter().map(|(node, status)| (node.as_str(), status.findings.clone())));
        for (node, findings) in &reports {
            // All replicas report a closed store, and `outage` says it once.
            let own = findings.iter().filter(|finding| !finding.is_symptom() && finding.code != STORE_CLOSED);
            own.for_each(|finding| say!("{node}: {finding}"));
        }
        let unready = Vec::from_iter(sightings.iter().filter_map(Sighting::unready));
        for diagnosis in diagnose(&reports) {
            if !diagnosis.is_among(unready.iter()) {
                say!("{diagnosis}");
            }
        }
        for warning in server_kit::security::inspect::warnings(&cluster.layout).await {
            say!("{warning}");
        }
        if let Some(why) = outage::explain(sightings, probe::is_closed(statuses), cluster.is_installed) {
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

/// Prints how to reopen the store if it is closed, for a command that has just found or made it serving.
pub async fn print_if_closed(cluster: &Cluster) {
    if probe::is_closed(&probe::patient_statuses(&cluster.layout, |_| true).await) {
        say!("the store is closed after a restore, and takes no new orders: {REOPEN}");
    }
}

fn state_of(cluster: &Cluster, sighting: &Sighting, Survey { statuses, .. }: &Survey) -> NodeState {
    let node = sighting.node.clone();
    let catalog = statuses.get(&node).cloned();
    let is_supervised = supervised_in(&cluster.run_dir).iter().any(|(name, _)| *name == node);
    let unready = sighting.unready().or_else(|| sighting.reply.clone().into_result().err());
    let mut why = unready.filter(|_| sighting.state() != UP).map(|unready| unready.why);
    if let (Some(why), true) = (&mut why, is_supervised)
        && let Some(word) = supervisor::last_message(&cluster.run_dir, &node)
    {
        *why = format!("{why}; {word}");
    }
    let process = cluster.process(&node);
    let is_paused = process.and_then(|process| process.state()) == Some(State::Paused);
    let state = if is_paused { "paused" } else { sighting.state() };
    let last = probe::leader(statuses).map(|(_, leads)| leads.last_log);
    let lag = last.zip(catalog.as_ref()).map(|(last, status)| last.saturating_sub(status.applied));
    let address = cluster.address(&node).map(str::to_owned);
    let warnings = catalog.as_ref().map(|status| status.warnings.clone()).unwrap_or_default();
    let pid = process.map(|process| process.pid());
    NodeState { state, pid, address, why, is_supervised, lag, warnings, catalog, node }
}

fn print(states: &[NodeState], sightings: &[Sighting]) {
    fn shown(value: Option<impl ToString>) -> String {
        value.map_or("-".into(), |value| value.to_string())
    }
    let rows = Vec::from_iter(states.iter().zip(sightings).map(|(node, sighting)| {
        let catalog = node.catalog.as_ref();
        let view = sighting.active_view();
        [
            node.node.clone(),
            node.state.into(),
            shown(catalog.map(|status| &status.role).or_else(|| view?.role.as_ref())),
            shown(catalog.map(|status| status.term).or_else(|| view?.term)),
            shown(catalog.map(|status| status.applied).or_else(|| view?.applied)),
            shown(node.lag),
            shown(node.pid),
            shown(node.address.as_ref()),
            shown(catalog.map(|status| &status.state_hash)),
        ]
    }));
    say!("{}", table(["NODE", "STATE", "ROLE", "TERM", "APPLIED", "LAG", "PID", "ADDRESS", "STATE HASH"], &rows));
    for (node, sighting) in states.iter().zip(sightings) {
        if sighting.runs && sighting.reply == Reply::TimedOut && node.state != UP {
            say!("{} runs, but does not respond to a new connection: see its log", node.node);
        } else if is_unready(node.state) || (node.state == DOWN && node.is_supervised) {
            say!("{} does not serve: {}", node.node, node.why.as_deref().unwrap_or("not ready"));
        }
    }
    if let Some(line) = indirect_line(sightings) {
        say!("{line}");
    }
}
