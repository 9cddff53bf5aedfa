//! `restart`: restarts nodes with their existing data, and waits until they serve and have caught up.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};
use cluster_config::{
    launch::{ARCHIVER, Cluster},
    run_files,
};
use cluster_layout::hint::TOOL;
use http_api::symptoms::HALTED;
use server_kit::{replica_status::ReplicaStatus, say};

use super::{
    archiver, down, level, majority, resolve,
    serving::{self, Progress, log_end},
    signals::STOP_TIMEOUT,
    supervisor, up,
};
use crate::probe;

const POLL: Duration = Duration::from_millis(10);

/// Restarts the nodes that `name` selects, after installing the programs from the folder `from`. Nodes that are down
/// start together, because serving needs a majority. The others then restart one by one: unready replicas first, the
/// leader last.
///
/// # Errors
/// If the store is too old for new programs, or a configuration is invalid, or a node cannot be started, or does not
/// serve or catch up in time. When restarting several nodes, also if stopping the next node would cost the store its
/// majority.
pub async fn restart(cluster: &Cluster, name: &str, from: Option<&Path>) -> anyhow::Result<()> {
    let nodes = resolve(cluster, name).await?;
    if from.is_some() {
        level::refuse_old_store(cluster).await?;
    }
    // Check the files first: a running server keeps its last valid tokens and certificates, but a restarted one needs
    // the files.
    for node in &nodes {
        cluster.check_config(node, from).context("nothing was restarted")?;
    }
    if let Some(from) = from {
        up::install(cluster, from)?;
    }
    run_files::make_private(&cluster.run_dir)?;
    if name == ARCHIVER {
        return archiver::restart(cluster);
    }
    let is_rolling = nodes.len() > 1;
    if is_rolling {
        stop_halted(cluster).await?;
    }
    let (mut running, down): (Vec<String>, Vec<String>) =
        nodes.into_iter().partition(|node| cluster.process(node).is_some());
    start_together(cluster, &down).await?;
    let (statuses, unready) = tokio::join!(probe::statuses(cluster), majority::unready(cluster));
    let leader = probe::leader(&statuses).map(|(name, _)| name);
    running.sort_by_key(|node| (!unready.contains_key(node), leader == Some(node)));
    for node in running {
        let was_unready = unready.contains_key(&node);
        if is_rolling {
            if let Some(why) = majority::still_at_risk(cluster, &node, was_unready).await {
                bail!("{why}; repair those replicas, and run this again");
            }
        } else if let Some(why) = majority::at_risk(cluster, &node, was_unready).await {
            say!("sales stop until it is back: {why}");
        }
        cluster.stop(&node, STOP_TIMEOUT)?;
        say!("{node} stopped");
        start_together(cluster, &[node]).await?;
    }
    if name == "all" { archiver::restart(cluster) } else { Ok(()) }
}

/// Stops the replicas that have halted at a log entry, so that they start together. If no replica is ready, stops all
/// replicas: with their old program, the others would fail on the same entry as soon as a majority is back.
async fn stop_halted(cluster: &Cluster) -> anyhow::Result<()> {
    let unready = majority::unready(cluster).await;
    let halted = Vec::from_iter(unready.keys().filter(|node| unready[*node].state == Some(HALTED)).cloned());
    let stops_all = !halted.is_empty() && unready.len() == cluster.layout.catalogs.len();
    let replicas = if stops_all { unready.into_keys().collect() } else { halted };
    down::stop_together(cluster, &replicas, &|line| say!("{line}"))
}

/// Starts `nodes`, waits until they serve, and then registers them with the supervisor. A node that exits during the
/// wait stays down, and the error says why.
async fn start_together(cluster: &Cluster, nodes: &[String]) -> anyhow::Result<()> {
    let served = start_and_wait(cluster, nodes).await;
    supervisor::supervise(cluster, nodes)?;
    served
}

async fn start_and_wait(cluster: &Cluster, nodes: &[String]) -> anyhow::Result<()> {
    let began = Instant::now();
    for node in nodes {
        // `start` does nothing if the supervisor has already restarted the node.
        cluster.start(node)?;
    }
    for node in nodes {
        let caught_up = wait_until_caught_up(cluster, node).await?;
        let seconds = began.elapsed().as_secs_f64();
        match caught_up {
            Some(status) => say!(
                "{node} serves and has caught up after {seconds:.2} s: {}, applied {}, state hash {}",
                status.role,
                status.applied,
                status.state_hash
            ),
            None => say!("{node} serves after {seconds:.2} s"),
        }
    }
    Ok(())
}

/// Waits until `node` serves. A replica must also serve searches and have applied everything that was committed when
/// the wait began. Returns the status if `node` is a replica.
pub async fn wait_until_caught_up(cluster: &Cluster, node: &str) -> anyhow::Result<Option<ReplicaStatus>> {
    let is_catalog = cluster.layout.catalogs.iter().any(|known| known.name == node);
    ensure!(cluster.address(node).is_some(), "there is no node {node}: name one of {}", cluster.nodes().join(", "));
    let mut target = None;
    let mut progress = Progress::begin();
    loop {
        if is_catalog && target.is_none() {
            let statuses = probe::statuses(cluster).await;
            target = probe::leader(&statuses).map(|(_, leads)| leads.committed);
        }
        let why = match probe::ready(&cluster.layout, node).await {
            Err(why) => why,
            Ok(()) if !is_catalog => return Ok(None),
            Ok(()) => match (probe::status(&cluster.layout, node).await, target) {
                (Some(status), Some(target)) if status.applied >= target => {
                    match probe::search_ready(&cluster.layout, node).await {
                        Ok(()) => return Ok(Some(status)),
                        Err(why) => why,
                    }
                }
                (Some(status), Some(target)) => format!("applied {} of {target}", status.applied).into(),
                (_, None) => "there is no leader to catch up with; a majority of the catalogs must be up".into(),
                (None, _) => "it does not answer /v1/status".into(),
            },
        };
        let has_ended = cluster.is_local(node) && cluster.process(node).is_none();
        ensure!(!has_ended, "{node} has ended{}", log_end(&cluster.run_dir, node));
        ensure!(
            why.state != Some(HALTED),
            "{node} has halted, because it cannot apply a log entry: {TOOL} status has the next step"
        );
        if progress.elapsed() >= serving::TIMEOUT {
            let is_not = if is_catalog { "has not caught up" } else { "does not serve" };
            let end = log_end(&cluster.run_dir, node);
            bail!("{node} {is_not} after {} s: {why}; see its log and {TOOL} status{end}", serving::TIMEOUT.as_secs());
        }
        progress.say([(node, &why)]);
        tokio::time::sleep(POLL).await;
    }
}
