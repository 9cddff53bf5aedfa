//! Asks the servers of a cluster on this machine how they are.

use std::collections::BTreeMap;

use local_cluster::launch::Cluster;
pub use server_kit::{
    http_client::Answer,
    probe::{Status, agreed_leader, catalogs_seen_by, get, leader, ready, search_ready, status},
};

/// Skips the replicas that are known to be down or paused: they would only cost the timeout.
pub async fn statuses(cluster: &Cluster) -> BTreeMap<String, Status> {
    server_kit::probe::statuses(&cluster.layout, |node| cluster.may_answer(node)).await
}
