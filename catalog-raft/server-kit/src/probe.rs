//! Asks servers over HTTP whether they are ready and how they are. It never looks at processes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::Context;
use catalog_net::{Transport, is_certificate_error};
use cluster_config::Layout;
use futures::future::join_all;
use hyper::StatusCode;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::time::timeout;

use crate::{
    http_client::{self, Answer},
    security::transport,
};

/// How long a server may take to tell its status, two round trips included.
pub const STATUS_TIMEOUT: Duration = Duration::from_millis(400);
/// How long a server may take to say whether it is ready. A front end looks for a quorum for one second before it says
/// why it is not.
const READY_TIMEOUT: Duration = Duration::from_millis(1_500);

/// The fields of a catalog's `GET /v1/status` that the tools use.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Status {
    pub role: String,
    /// The leader, if the replica knows one.
    pub leader: Option<u64>,
    pub term: u64,
    /// Index of the last log entry.
    pub last_log: u64,
    /// Index of the last entry known to be committed.
    pub committed: u64,
    /// Index of the last entry applied.
    pub applied: u64,
    /// Hash over the state at `applied`.
    pub state_hash: String,
    /// The voters. Empty before the group is founded.
    #[serde(default, skip_serializing)]
    pub voters: Vec<u64>,
    /// What an operator should mend.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The ids and fingerprints of the requests that it refuses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub blocked_requests: Vec<String>,
    /// The entry at which it has halted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_entry: Option<crate::failed_entry::FailedEntry>,
    /// With `failed_entry`: the code of the operator's next step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_step: Option<String>,
    /// How far the archive has come, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub archive: Option<crate::archive_status::ArchiveStatus>,
}

/// Sends `GET path` to the plain server at `address`. Returns `None` if there is no answer within `time_limit`. Each request
/// has its own connection and closes it, so that no open connection blocks the port of a server that is restarted.
pub async fn get(address: &str, path: &str, time_limit: Duration) -> anyhow::Result<Option<Answer>> {
    timeout(time_limit, exchange(&Transport::default(), "", address, path))
        .await
        .map_or(Ok(None), |answer| answer.map(Some))
}

/// The same for a node of a cluster, with TLS if that has it.
async fn ask(layout: &Layout, node: &str, path: &str, time_limit: Duration) -> anyhow::Result<Option<Answer>> {
    let (_, address) = layout.http_addresses().find(|(name, _)| *name == node).context("not in the layout")?;
    // A machine without a replica has only the certificates of its own servers.
    let transport = transport::of_tool(layout).or_else(|error| transport::of(layout, node).map_err(|_| error))?;
    let answer = timeout(transport.connect_timeout(time_limit), exchange(&transport, node, address, path)).await;
    answer.map_or(Ok(None), |answer| answer.map(Some))
}

pub async fn ready(layout: &Layout, node: &str) -> Result<(), String> {
    succeeds(layout, node, "/readyz").await
}

/// Whether the catalog `node` answers searches. After a start it does so later than it answers everything else.
pub async fn search_ready(layout: &Layout, node: &str) -> Result<(), String> {
    succeeds(layout, node, "/v1/items?topic=any&limit=1").await
}

async fn succeeds(layout: &Layout, node: &str, path: &str) -> Result<(), String> {
    match ask(layout, node, path, READY_TIMEOUT).await {
        Ok(Some(answer)) if answer.status.is_success() => Ok(()),
        // With roles and without TLS this program has no way to prove who it is.
        Ok(Some(answer)) if answer.status == StatusCode::UNAUTHORIZED => Ok(()),
        Ok(Some(answer)) => Err(why(&answer.text)),
        Ok(None) => Err("no answer yet".into()),
        Err(error)
            if error.is::<hyper::Error>() || error.downcast_ref().is_some_and(|error| !is_certificate_error(error)) =>
        {
            Err("not listening yet".into())
        }
        Err(error) => Err(format!("{error:#}")),
    }
}

/// Status of the catalog `node`, if it answers.
pub async fn status(layout: &Layout, node: &str) -> Option<Status> {
    get_json(layout, node, "/v1/status").await
}

/// The JSON document at `path`, if it arrives in time.
async fn get_json<T: DeserializeOwned>(layout: &Layout, node: &str, path: &str) -> Option<T> {
    let answer = ask(layout, node, path, STATUS_TIMEOUT).await.ok()??;
    serde_json::from_str(&answer.text).ok().filter(|_| answer.status.is_success())
}

/// Names of the catalogs that the front end `node` knows, if it answers.
pub async fn catalogs_seen_by(layout: &Layout, node: &str) -> Option<BTreeSet<String>> {
    let cluster: serde_json::Value = get_json(layout, node, "/v1/cluster").await?;
    let catalogs = cluster.get("catalogs")?.as_array()?.iter();
    catalogs.map(|catalog| catalog.get("node")?.as_str().map(str::to_owned)).collect()
}

/// Status of each catalog that answers, by name. Only those are asked for which `may_answer` holds.
pub async fn statuses(layout: &Layout, may_answer: impl Fn(&str) -> bool) -> BTreeMap<String, Status> {
    let requests = layout.catalogs.iter().map(|node| async {
        let status = if may_answer(&node.name) { status(layout, &node.name).await } else { None };
        Some((node.name.clone(), status?))
    });
    join_all(requests).await.into_iter().flatten().collect()
}

async fn exchange(transport: &Transport, node: &str, address: &str, path: &str) -> anyhow::Result<Answer> {
    http_client::get(transport.connect(node, address).await?.0, address, path, None).await
}

/// The reason in the body of a refusal: `error`, `detail` or `why` of a JSON document, otherwise the whole text.
fn why(body: &str) -> String {
    let document: serde_json::Value = serde_json::from_str(body).unwrap_or_default();
    let reason = ["error", "detail", "why"].iter().find_map(|field| document.get(field)?.as_str());
    match reason.unwrap_or(body.trim()) {
        "" => "not ready".into(),
        why => why.into(),
    }
}

/// The current leader: of the replicas that claim to lead, the one with the highest term.
pub fn leader(statuses: &BTreeMap<String, Status>) -> Option<(&str, &Status)> {
    let leaders = statuses.iter().filter(|(_, status)| status.role == "leader");
    leaders.max_by_key(|(_, status)| status.term).map(|(name, status)| (name.as_str(), status))
}

/// The leader, if a majority of all `voters` agrees that it leads in its term.
pub fn agreed_leader(statuses: &BTreeMap<String, Status>, voters: usize) -> Option<&str> {
    let (name, leads) = leader(statuses)?;
    let agree = |status: &&Status| status.term == leads.term && status.leader == leads.leader;
    (statuses.values().filter(agree).count() > voters / 2).then_some(name)
}
