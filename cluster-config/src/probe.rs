//! Queries the servers of a cluster on this machine for their readiness and status.

use std::collections::BTreeMap;

use cluster_config::launch::{Cluster, State};
use cluster_layout::{
    Layout,
    hint::{NODE, TOOL},
};
use futures::future::join_all;
pub use server_kit::http_client::Answer;
use server_kit::replica_status::ReplicaStatus;
use tool_kit::outage::{
    self,
    sighting::{Reply, Sighting},
};
pub use tool_kit::probe::{agreed_leader, catalogs_seen_by, get, leader, ready, search_ready, status};

/// The status of each replica that responds. Skips replicas known to be down or paused, which would only time out.
pub async fn statuses(cluster: &Cluster) -> BTreeMap<String, ReplicaStatus> {
    tool_kit::probe::statuses(&cluster.layout, |node| cluster.may_answer(node)).await
}

/// Asks `node` whether it is ready, unless it is known to be down or paused.
pub async fn readiness(cluster: &Cluster, node: &str) -> Reply {
    match cluster.process(node).and_then(|process| process.state()) {
        None if cluster.is_local(node) => Reply::Failed("not running".into()),
        Some(State::Paused) => Reply::Failed(format!("paused; run {TOOL} resume {NODE}{node}")),
        _ => tool_kit::probe::readiness(&cluster.layout, node).await,
    }
}

/// All that the servers and their processes tell about the cluster at one moment.
#[derive(Debug)]
pub struct Survey {
    /// All nodes, in the order of [`Cluster::nodes`].
    pub sightings: Vec<Sighting>,
    pub statuses: BTreeMap<String, ReplicaStatus>,
}

impl Survey {
    pub async fn of(cluster: &Cluster) -> Self {
        let layout = &cluster.layout;
        let nodes = cluster.nodes();
        let (replies, statuses, mut views) = tokio::join!(
            join_all(nodes.iter().map(|node| readiness(cluster, node))),
            patient_statuses(layout, |node| cluster.may_answer(node)),
            tool_kit::probe::views(layout, |node| cluster.may_answer(node)),
        );
        let sightings = nodes.into_iter().zip(replies).map(|(node, reply)| Sighting {
            address: cluster.address(&node).unwrap_or_default().to_owned(),
            // No firewall is in the way of a local process, so a failed connection outweighs a front end's report.
            view: views.remove(&node).filter(|_| reply == Reply::TimedOut || !cluster.is_local(&node)),
            raft: statuses.get(&node).map(|status| (status.role.clone(), status.term)),
            runs: cluster.process(&node).and_then(|process| process.state()) == Some(State::Running),
            reply,
            node,
        });
        Self { sightings: sightings.collect(), statuses }
    }
}

/// The status of each replica for which `may_answer` is true, even if it responds late.
pub async fn patient_statuses(layout: &Layout, may_answer: impl Fn(&str) -> bool) -> BTreeMap<String, ReplicaStatus> {
    let replicas = layout.catalogs.iter().filter(|node| may_answer(&node.name));
    let asked = replicas
        .map(async |node| Some((node.name.clone(), tool_kit::probe::patient_status(layout, &node.name).await?)));
    join_all(asked).await.into_iter().flatten().collect()
}

/// Whether the replicas with these `statuses` are closed after a restore.
pub fn is_closed(statuses: &BTreeMap<String, ReplicaStatus>) -> bool {
    outage::is_closed(statuses.values().map(|status| (status.applied, &status.findings[..])))
}
