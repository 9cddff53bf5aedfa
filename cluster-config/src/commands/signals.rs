//! `kill`, `stop`, `pause` and `resume`: send a signal to one node, the leader, or all nodes.

use std::time::Duration;

use anyhow::{bail, ensure};
use cluster_config::launch::Cluster;
use cluster_layout::hint::TOOL;
use server_kit::say;

use super::resolve;
use crate::probe;

/// How long a node may take to exit after SIGTERM.
pub const STOP_TIMEOUT: Duration = Duration::from_secs(15);

/// Sends SIGKILL to the nodes that `name` selects. The supervisor does not restart them.
pub async fn kill(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    each(cluster, name, "killed", true, |node| cluster.kill(node)).await
}

/// Sends SIGTERM to the nodes that `name` selects, and waits until they exit. The supervisor does not restart them.
pub async fn stop(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    each(cluster, name, "stopped", true, |node| cluster.stop(node, STOP_TIMEOUT)).await
}

/// Freezes the nodes that `name` selects, with SIGSTOP.
pub async fn pause(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    each(cluster, name, "paused", false, |node| cluster.pause(node)).await
}

/// Resumes the paused nodes that `name` selects, with SIGCONT.
pub async fn resume(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    // A paused replica does not respond, so there is no way to find out whether it is the leader.
    ensure!(name != "leader", "a paused leader cannot be found, because it does not respond: name the node, or all");
    each(cluster, name, "resumed", false, |node| cluster.resume(node)).await
}

/// Runs `act` in parallel for each node that `name` selects, and prints `done` for each. With `all`, nodes that are not
/// running are skipped. If `ends` is set, the supervisor will not restart the nodes.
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
            None => bail!("{node} is not running: {TOOL} status shows which servers are"),
        }
    }
    if running.is_empty() {
        ensure!(had_ended, "nothing is running");
        return Ok(());
    }
    let statuses = probe::statuses(cluster).await;
    let results: Vec<anyhow::Result<()>> = std::thread::scope(|scope| {
        let acts: Vec<_> = running.iter().map(|(node, _)| scope.spawn(|| act(node))).collect();
        acts.into_iter().map(installer::join).collect()
    });
    let mut failed = Vec::new();
    for ((node, pid), result) in running.iter().zip(results) {
        let role = statuses.get(node).map_or(String::new(), |status| format!("{}, ", status.role));
        match result {
            Ok(()) => say!("{node} ({role}pid {pid}) {done}"),
            Err(error) => failed.push(format!("{error:#}")),
        }
    }
    ensure!(
        failed.is_empty(),
        "the command failed for some nodes: {}\n{TOOL} status shows the state of each server",
        failed.join("; ")
    );
    Ok(())
}
