//! `kill`, `stop`, `pause` and `resume`: signals a node, the leader, or all.

use std::time::Duration;

use anyhow::{Context, bail};
use local_cluster::launch::Cluster;
use server_kit::say;

use super::resolve;
use crate::probe;

/// How long a node may take to end after SIGTERM.
pub const STOP_TIMEOUT: Duration = Duration::from_secs(15);

/// Kills a node (SIGKILL). It stays down.
pub async fn kill(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    each(cluster, name, "killed", true, |node| cluster.kill(node)).await
}

/// SIGTERM, and waits for the end. The node stays down.
pub async fn stop(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    each(cluster, name, "stopped", true, |node| cluster.stop(node, STOP_TIMEOUT)).await
}

/// SIGSTOP.
pub async fn pause(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    each(cluster, name, "paused", false, |node| cluster.pause(node)).await
}

/// SIGCONT.
pub async fn resume(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    // A paused replica does not answer, so nobody can tell whether it leads.
    if name == "leader" {
        bail!("a paused leader cannot be found by asking: name the node, or all");
    }
    each(cluster, name, "resumed", false, |node| cluster.resume(node)).await
}

/// Runs `act` for each node that `name` means, all at the same time, and reports it as `done`. With `all`, nodes that
/// do not run are skipped. If `ends` is set, the nodes are not restarted afterwards.
async fn each(
    cluster: &Cluster,
    name: &str,
    done: &str,
    ends: bool,
    act: impl Fn(&str) -> anyhow::Result<()> + Sync,
) -> anyhow::Result<()> {
    let nodes = resolve(cluster, name).await?;
    let mut running = Vec::new();
    let mut had_ended = false;
    for node in nodes {
        let stays_down = ends && cluster.unsupervise(&node)?;
        match cluster.pid(&node) {
            Some(pid) => running.push((node, pid)),
            None if stays_down => {
                say!("{node} had exited unexpectedly, and stays down");
                had_ended = true;
            }
            None if name == "all" => {}
            None => bail!("{node} is not running"),
        }
    }
    if running.is_empty() && had_ended {
        return Ok(());
    }
    if running.is_empty() {
        bail!("nothing is running");
    }
    let statuses = probe::statuses(cluster).await;
    let results: Vec<anyhow::Result<()>> = std::thread::scope(|scope| {
        let acts: Vec<_> = running.iter().map(|(node, _)| scope.spawn(|| act(node))).collect();
        acts.into_iter().map(|act| act.join().unwrap_or_else(|_| bail!("a thread panicked"))).collect()
    });
    let mut failed = Vec::new();
    for ((node, pid), result) in running.iter().zip(results) {
        let role = statuses.get(node).map_or(String::new(), |status| format!("{}, ", status.role));
        match result {
            Ok(()) => say!("{node} ({role}pid {pid}) {done}"),
            Err(error) => failed.push(format!("{error:#}")),
        }
    }
    if failed.is_empty() { Ok(()) } else { Err(anyhow::anyhow!(failed.join("; "))).context("not all was done") }
}
