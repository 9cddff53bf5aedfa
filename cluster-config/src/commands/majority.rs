//! Checks that the store keeps a majority of ready replicas while one replica restarts.

use std::{collections::BTreeMap, time::Duration};

use cluster_config::launch::Cluster;
use futures::future::join_all;
use http_api::symptoms::Unready;

use super::serving::Progress;
use crate::probe;

/// How long to wait for the other replicas to become ready before a restart.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between two checks of the replicas' readiness.
const POLL: Duration = Duration::from_millis(100);

/// The replicas that are not ready, each with the reason.
pub async fn unready(cluster: &Cluster) -> BTreeMap<String, Unready> {
    let checks = cluster.layout.catalogs.iter().map(|node| async {
        let ready = match cluster.may_answer(&node.name) {
            true => probe::ready(&cluster.layout, &node.name).await,
            false => Err("down or paused".into()),
        };
        Some((node.name.clone(), ready.err()?))
    });
    join_all(checks).await.into_iter().flatten().collect()
}

/// Why stopping `node` now would cost the store its majority, or `None` if that is safe. An unready `node` counts as
/// already lost only if it also `was_unready` earlier, because an election or a slow response can fail a single check.
pub async fn at_risk(cluster: &Cluster, node: &str, was_unready: bool) -> Option<String> {
    let replicas = &cluster.layout.catalogs;
    // With fewer than three replicas every restart interrupts the store, so there is nothing to check.
    if replicas.len() < 3 || replicas.iter().all(|replica| replica.name != node) {
        return None;
    }
    let mut unready = unready(cluster).await;
    let is_lost = unready.remove(node).is_some() && was_unready;
    if is_lost || replicas.len() - unready.len() - 1 > replicas.len() / 2 {
        return None;
    }
    let others: Vec<_> = unready.iter().map(|(name, why)| format!("{name} is not ready ({why})")).collect();
    Some(format!("without {node} no majority of the replicas is ready: {}", others.join(", ")))
}

/// Like [`at_risk`], but waits up to `TIMEOUT` for the other replicas to become ready.
pub async fn still_at_risk(cluster: &Cluster, node: &str, was_unready: bool) -> Option<String> {
    let mut progress = Progress::begin();
    loop {
        let why = at_risk(cluster, node, was_unready).await?;
        if progress.elapsed() >= TIMEOUT {
            return Some(why);
        }
        progress.say([("the other replicas", &why)]);
        tokio::time::sleep(POLL).await;
    }
}
