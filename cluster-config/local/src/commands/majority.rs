//! Checks that the store keeps selling while a replica restarts.

use std::{collections::BTreeMap, time::Duration};

use futures::future::join_all;
use local_cluster::launch::Cluster;

use super::serving::Progress;
use crate::{deadline::Deadline, probe};

/// How long the other replicas get to become ready.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between two checks.
const POLL: Duration = Duration::from_millis(100);

/// The replicas that are not ready, each with the reason.
pub async fn unready(cluster: &Cluster) -> BTreeMap<String, String> {
    let checks = cluster.layout.catalogs.iter().map(|node| async {
        let ready = match cluster.may_answer(&node.name) {
            true => probe::ready(&cluster.layout, &node.name).await,
            false => Err("down or paused".to_owned()),
        };
        Some((node.name.clone(), ready.err()?))
    });
    join_all(checks).await.into_iter().flatten().collect()
}

/// Why stopping `node` now would stop the sales. A node that is not ready counts as lost already only if it `was_unready` before
/// too: an election or a slow answer makes a healthy one fail a single check.
pub async fn at_risk(cluster: &Cluster, node: &str, was_unready: bool) -> Option<String> {
    let replicas = &cluster.layout.catalogs;
    // Fewer than three replicas never survive the loss of one.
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

/// As [`at_risk`], after the other replicas have had some time.
pub async fn still_at_risk(cluster: &Cluster, node: &str, was_unready: bool) -> Option<String> {
    let deadline = Deadline::within(TIMEOUT);
    let mut progress = Progress::default();
    loop {
        let why = at_risk(cluster, node, was_unready).await?;
        if deadline.is_over() {
            return Some(why);
        }
        progress.say(&deadline, [("the other replicas", &why)]);
        tokio::time::sleep(POLL).await;
    }
}
