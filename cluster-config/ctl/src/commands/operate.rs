//! `snapshot` and `transfer-leader`, which talk to the peer ports of replicas.

use std::time::Duration;

use catalog_model::NodeId;
use catalog_net::client::{CatalogClient, Error};
use futures::future::join_all;
use http_api::symptoms::{Finding, WRONG_CLOCK};
use serde::{Deserialize, Serialize};
use server_kit::security::transport;
use tokio::time::{Instant, sleep};

use super::Tools;
use crate::{failure::Failure, output::spinner};

/// The interval for polling whether a replica's snapshot is complete.
const POLL: Duration = Duration::from_millis(100);
/// Timeout for one status request to a replica.
pub(super) const LOOK: Duration = Duration::from_secs(1);

#[derive(Debug, Serialize)]
struct Built {
    node: String,
    /// The last revision in the snapshot.
    snapshot: u64,
    /// True if no snapshot was written, because the existing snapshot was already up to date.
    nothing_new: bool,
}

/// The parts of a replica's `GET /v1/status` that are needed here.
#[derive(Debug, Deserialize)]
struct Reported {
    role: String,
    last_log: u64,
    #[serde(default)]
    findings: Vec<Finding>,
    /// The error that keeps the replica from writing a snapshot, if any.
    snapshot_error: Option<String>,
}

pub async fn snapshot(tools: &mut Tools, node: &str) -> Result<(), Failure> {
    let catalog = catalog(tools)?;
    let timeout = tools.store.timeout();
    let known = replicas(&catalog, timeout).await;
    let wanted = if node == "all" { known } else { vec![named(&known, node)?] };
    let progress = spinner("entries in snapshots");
    let builds = wanted.iter().map(|(id, name)| build(tools, &catalog, *id, name, &progress));
    let built = join_all(builds).await;
    progress.finish_and_clear();
    let mut failed = None;
    for built in built {
        match built {
            Err(failure) => {
                failed.get_or_insert(failure);
            }
            Ok(built) if tools.out.is_json() => tools.out.json(&built)?,
            Ok(Built { node, snapshot, nothing_new: true }) => {
                tools.out.line(format_args!("{node}: the snapshot up to revision {snapshot} has everything already"))?
            }
            Ok(Built { node, snapshot, .. }) => {
                tools.out.line(format_args!("{node}: a snapshot up to revision {snapshot}"))?
            }
        }
    }
    failed.map_or(Ok(()), Err)
}

/// Makes a replica write a snapshot, and waits for it. A large snapshot may take minutes, so the wait continues as long
/// as the replica responds and reports no failure.
async fn build(
    tools: &Tools,
    catalog: &CatalogClient,
    id: NodeId,
    name: &str,
    progress: &indicatif::ProgressBar,
) -> Result<Built, Failure> {
    let timeout = tools.store.timeout();
    let requested = catalog.snapshot(id, Instant::now() + timeout).await.map_err(|error| unreachable_error(&error))?;
    if requested.is_there() {
        return Ok(Built { node: name.to_owned(), snapshot: requested.snapshot, nothing_new: true });
    }
    let mut last_answer = Instant::now();
    loop {
        match catalog.status(id, Instant::now() + LOOK).await {
            Ok(status) if status.snapshot >= requested.applied => {
                return Ok(Built { node: name.to_owned(), snapshot: status.snapshot, nothing_new: false });
            }
            Ok(_) => last_answer = Instant::now(),
            Err(error) if last_answer.elapsed() >= timeout => return Err(unreachable_error(&error)),
            Err(_) => {}
        }
        if let Some(why) = reported(tools, id).await.and_then(|status| status.snapshot_error) {
            return Err(Failure::unavailable(format_args!("{name}: {why}; see its log, and run it again")));
        }
        progress.tick();
        sleep(POLL).await;
    }
}

async fn reported(tools: &Tools, id: NodeId) -> Option<Reported> {
    let cluster = &tools.store.cluster;
    let node = cluster.layout.as_ref()?.catalogs.iter().find(|node| node.id == id)?;
    let request = tools.store.client().get(format!("{}://{}/v1/status", cluster.scheme(), node.client));
    request.timeout(LOOK).send().await.ok()?.json().await.ok()
}

/// Checks the clocks of the candidates for a leadership transfer, which the leader itself ignores. Returns `to`
/// unchanged if no clock is wrong. Otherwise returns the most up-to-date candidate with a correct clock, or fails if
/// there is none.
async fn with_right_clock(
    tools: &Tools,
    known: &[(NodeId, String)],
    to: Option<NodeId>,
) -> Result<Option<NodeId>, Failure> {
    let candidates = known.iter().filter(|(id, _)| to.is_none_or(|to| to == *id));
    let statuses =
        join_all(candidates.map(|(id, name)| async move { Some((*id, name, reported(tools, *id).await?)) })).await;
    let mut right = Vec::new();
    let mut wrong = Vec::new();
    for (id, name, status) in statuses.into_iter().flatten() {
        match status.findings.iter().find(|finding| finding.code == WRONG_CLOCK) {
            _ if matches!(status.role.as_str(), "leader" | "learner") => {}
            Some(warning) => wrong.push(format!("{name}: {warning}")),
            None => right.push((status.last_log, id)),
        }
    }
    match right.into_iter().max() {
        _ if wrong.is_empty() => Ok(to),
        Some((_, id)) => Ok(Some(id)),
        None => Err(Failure::refused(format_args!("{}; correct the clock, or add --force", wrong.join("; ")))),
    }
}

pub async fn transfer_leader(tools: &mut Tools, node: Option<&str>, force: bool) -> Result<(), Failure> {
    let catalog = catalog(tools)?;
    let timeout = tools.store.timeout();
    let known = replicas(&catalog, timeout).await;
    let to = node.map(|node| named(&known, node)).transpose()?.map(|(id, _)| id);
    let to = if force { to } else { with_right_clock(tools, &known, to).await? };
    match catalog.transfer_leader(to, Instant::now() + timeout).await {
        Ok(Ok(id)) => {
            let name = known.iter().find(|(of, _)| *of == id).map_or(catalog.name_of(id), |(_, name)| name.as_str());
            tools.out.json_or_line(&serde_json::json!({"leader": name}), format_args!("{name} leads now"))
        }
        Ok(Err(why)) => Err(Failure::refused(why)),
        Err(Error::Unknown) => Err(Failure::unknown(
            "the outcome is unknown: timed out waiting for a response; see who leads (catalogctl status), and run it again",
        )),
        Err(error @ Error::Refused(_)) => Err(unreachable_error(&error)),
    }
}

pub(super) fn unreachable_error(error: &Error) -> Failure {
    Failure::unavailable(format_args!("{error}: see which servers are up (catalogctl status), and run it again"))
}

/// Returns a client for the replicas' peer ports. Fails without a layout, because only the layout lists those ports.
pub(super) fn catalog(tools: &Tools) -> Result<CatalogClient, Failure> {
    let Some(layout) = &tools.store.cluster.layout else {
        return Err(Failure::usage(
            "this command needs the peer ports of the replicas, which are in the layout: use -c instead of an address",
        ));
    };
    Ok(transport::catalog_client(layout, "catalogctl", &transport::of_tool(layout)?))
}

/// Returns the ids and names of the Raft group's members, or of the layout's replicas if no leader responds.
pub(super) async fn replicas(catalog: &CatalogClient, timeout: Duration) -> Vec<(NodeId, String)> {
    match catalog.members(Instant::now() + timeout).await {
        Ok(members) if !members.all.is_empty() => {
            members.all.into_iter().map(|member| (member.id, member.name)).collect()
        }
        _ => catalog.replicas().map(|peer| (peer.id, peer.name.clone())).collect(),
    }
}

pub(super) fn named(known: &[(NodeId, String)], node: &str) -> Result<(NodeId, String), Failure> {
    known.iter().find(|(_, name)| name == node).cloned().ok_or_else(|| {
        let names: Vec<&str> = known.iter().map(|(_, name)| name.as_str()).collect();
        Failure::usage(format_args!("there is no replica `{node}`: name one of {}", names.join(", ")))
    })
}
