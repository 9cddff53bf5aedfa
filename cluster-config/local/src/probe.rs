//! Queries the servers of a cluster on this machine for their readiness and status.

use std::collections::BTreeMap;

use local_cluster::launch::Cluster;
pub use server_kit::{
    http_client::Answer,
    probe::{Status, agreed_leader, catalogs_seen_by, get, leader, ready, search_ready, status},
};

/// The status of each replica that responds. Skips replicas known to be down or paused, which would only time out.
pub async fn statuses(cluster: &Cluster) -> BTreeMap<String, Status> {
    server_kit::probe::statuses(&cluster.layout, |node| cluster.may_answer(node)).await
}
