//! Queries servers over HTTP for their readiness and status. This module never inspects processes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::Context;
use catalog_net::{Transport, is_certificate_error};
use cluster_layout::Layout;
use futures::future::join_all;
use http_api::symptoms::Unready;
use hyper::StatusCode;
use serde::de::DeserializeOwned;
use tokio::time::timeout;

use crate::outage::sighting::{Reply, View, merge_views};
use server_kit::{
    http_client::{self, Answer},
    replica_status::ReplicaStatus,
    security::transport,
};

/// The timeout of a status request, including two network round trips.
pub const STATUS_TIMEOUT: Duration = Duration::from_millis(400);
/// The timeout of a readiness request. A front end waits one second for a quorum before it reports why it is not ready.
const READY_TIMEOUT: Duration = Duration::from_millis(1_500);

/// Sends `GET path` to `address` without TLS. Returns `None` if there is no response within `time_limit`. Each request
/// opens and closes its own connection, so that no open connection blocks the port of a restarting server.
pub async fn get(address: &str, path: &str, time_limit: Duration) -> anyhow::Result<Option<Answer>> {
    timeout(time_limit, exchange(&Transport::default(), "", address, path)).await.ok().transpose()
}

/// Sends `GET path` to the layout's server `node`, with TLS if the layout has it. Returns `None` after a timeout.
async fn ask(layout: &Layout, node: &str, path: &str, time_limit: Duration) -> anyhow::Result<Option<Answer>> {
    let (_, address) = layout.http_addresses().find(|(name, _)| *name == node).context("not in the layout")?;
    // Fall back to the server's own certificate: a machine without a replica has no certificate for tools.
    let transport = transport::of_tool(layout).or_else(|error| transport::of(layout, node).map_err(|_| error))?;
    timeout(transport.connect_timeout(time_limit), exchange(&transport, node, address, path)).await.ok().transpose()
}

pub async fn ready(layout: &Layout, node: &str) -> Result<(), Unready> {
    readiness(layout, node).await.into_result()
}

pub async fn readiness(layout: &Layout, node: &str) -> Reply {
    reply(layout, node, "/readyz").await
}

/// Checks that the replica `node` can serve searches, which after a start takes longer than for other requests.
pub async fn search_ready(layout: &Layout, node: &str) -> Result<(), Unready> {
    reply(layout, node, "/v1/items?topic=any&limit=1").await.into_result()
}

async fn reply(layout: &Layout, node: &str, path: &str) -> Reply {
    match ask(layout, node, path, READY_TIMEOUT).await {
        Ok(Some(answer)) if answer.status.is_success() => Reply::Ready,
        // With `[roles]` but without TLS this program cannot authenticate, so a 401 counts as ready.
        Ok(Some(answer)) if answer.status == StatusCode::UNAUTHORIZED => Reply::Ready,
        Ok(Some(answer)) => Reply::Unready(Unready::parse(answer.text.as_bytes())),
        Ok(None) => Reply::TimedOut,
        Err(error)
            if error.is::<hyper::Error>() || error.downcast_ref().is_some_and(|error| !is_certificate_error(error)) =>
        {
            Reply::Failed("not listening yet".into())
        }
        Err(error) => Reply::Failed(format!("{error:#}")),
    }
}

/// The status of the replica `node`, or `None` if it does not respond.
pub async fn status(layout: &Layout, node: &str) -> Option<ReplicaStatus> {
    get_json(layout, node, "/v1/status", STATUS_TIMEOUT).await
}

/// Like [`status`], but waits as long as for a readiness request, for callers that do not ask again.
pub async fn patient_status(layout: &Layout, node: &str) -> Option<ReplicaStatus> {
    get_json(layout, node, "/v1/status", READY_TIMEOUT).await
}

/// What the layout's front ends report about the servers, by name. Front ends for which `may_answer` is false are not
/// queried.
pub async fn views(layout: &Layout, may_answer: impl Fn(&str) -> bool) -> BTreeMap<String, View> {
    let fronts = layout.frontends.iter().filter(|front| may_answer(&front.name));
    let requests = fronts.map(|front| async {
        Some((front.address.as_str(), get_json(layout, &front.name, "/v1/cluster", READY_TIMEOUT).await?))
    });
    merge_views(join_all(requests).await.into_iter().flatten())
}

/// Fetches and parses the JSON at `path` on `node`. Returns `None` on any error or timeout.
async fn get_json<T: DeserializeOwned>(layout: &Layout, node: &str, path: &str, time_limit: Duration) -> Option<T> {
    let answer = ask(layout, node, path, time_limit).await.ok()??;
    if answer.status.is_success() { serde_json::from_str(&answer.text).ok() } else { None }
}

/// The names of the replicas that the front end `node` knows of, or `None` if it does not respond.
pub async fn catalogs_seen_by(layout: &Layout, node: &str) -> Option<BTreeSet<String>> {
    let cluster: serde_json::Value = get_json(layout, node, "/v1/cluster", STATUS_TIMEOUT).await?;
    let catalogs = cluster.get("catalogs")?.as_array()?.iter();
    catalogs.map(|catalog| catalog.get("node")?.as_str().map(str::to_owned)).collect()
}

/// The status of each replica that responds, by name. Replicas for which `may_answer` is false are not queried.
pub async fn statuses(layout: &Layout, may_answer: impl Fn(&str) -> bool) -> BTreeMap<String, ReplicaStatus> {
    let requests = layout.catalogs.iter().map(|node| async {
        let status = if may_answer(&node.name) { status(layout, &node.name).await } else { None };
        Some((node.name.clone(), status?))
    });
    join_all(requests).await.into_iter().flatten().collect()
}

async fn exchange(transport: &Transport, node: &str, address: &str, path: &str) -> anyhow::Result<Answer> {
    http_client::get(transport.connect(node, address).await?.0, address, path, None).await
}

/// The current leader: of the replicas that claim to lead, the one with the highest term.
pub fn leader(statuses: &BTreeMap<String, ReplicaStatus>) -> Option<(&str, &ReplicaStatus)> {
    let leaders = statuses.iter().filter(|(_, status)| status.role == "leader");
    leaders.max_by_key(|(_, status)| status.term).map(|(name, status)| (name.as_str(), status))
}

/// The leader's name, if a majority of the `voters` replicas reports the same leader and term.
pub fn agreed_leader(statuses: &BTreeMap<String, ReplicaStatus>, voters: usize) -> Option<&str> {
    let (name, leads) = leader(statuses)?;
    let agree = |status: &&ReplicaStatus| status.term == leads.term && status.leader == leads.leader;
    (statuses.values().filter(agree).count() > voters / 2).then_some(name)
}
