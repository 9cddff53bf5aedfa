//! `down`: stops the cluster.

use std::path::Path;

use anyhow::bail;
use cluster_config::launch::{ARCHIVER, Cluster, Process, supervised_in};
use cluster_layout::hint::TOOL;
use server_kit::say;

use super::{signals::STOP_TIMEOUT, supervisor};
use crate::probe;

/// Stops all servers of the cluster, and keeps its data.
pub async fn down(cluster: &Cluster) -> anyhow::Result<()> {
    let runs = cluster.nodes().iter().map(String::as_str).chain([ARCHIVER]).any(|node| cluster.process(node).is_some());
    if supervised_in(&cluster.run_dir).is_empty() && !runs {
        ensure_none_left(cluster)?;
        say!("nothing is running");
        return Ok(());
    }
    stop_in_order(cluster, |line| say!("{line}")).await?;
    ensure_none_left(cluster)?;
    supervisor::wait_for_end(&cluster.run_dir).await;
    say!("the cluster is down; its data is kept in {}", cluster.run_dir.display());
    Ok(())
}

/// Fails if a server is still running that was deleted from the layout after it started.
fn ensure_none_left(cluster: &Cluster) -> anyhow::Result<()> {
    let is_left = |node: &String| cluster.address(node).is_none() && cluster.process(node).is_some();
    let Some(node) = running_in(&cluster.run_dir).filter(is_left) else { return Ok(()) };
    bail!(
        "{node} still runs, and is not in layout {}: put it back into the layout, and run {TOOL} down again",
        cluster.selector
    )
}

/// Stops all servers, and reports each through `say`. Front ends stop first, so that no request is lost, then order
/// servers, the archiver and the replicas. The leader stops last, so that it does not hand over to a replica that is
/// about to stop.
pub async fn stop_in_order(cluster: &Cluster, say: impl Fn(String) + Sync) -> anyhow::Result<()> {
    let layout = &cluster.layout;
    let names = |nodes: &[cluster_layout::EdgeNode]| nodes.iter().map(|node| node.name.clone()).collect::<Vec<_>>();
    stop_together(cluster, &names(&layout.frontends), &say)?;
    stop_together(cluster, &names(&layout.orders), &say)?;
    stop_together(cluster, &[ARCHIVER.to_owned()], &say)?;
    let statuses = probe::statuses(cluster).await;
    let leader = probe::leader(&statuses).map(|(name, _)| name.to_owned());
    let catalogs = layout.catalogs.iter().map(|node| node.name.clone());
    let (leader, followers): (Vec<_>, Vec<_>) = catalogs.partition(|name| leader.as_ref() == Some(name));
    stop_together(cluster, &followers, &say)?;
    stop_together(cluster, &leader, &say)
}

/// Stops those of `nodes` that are running, in parallel, and reports each through `say`. Nodes that have crashed are
/// not restarted.
pub fn stop_together(cluster: &Cluster, nodes: &[String], say: &(impl Fn(String) + Sync)) -> anyhow::Result<()> {
    for node in nodes {
        if cluster.unsupervise(node)? {
            say(format!("{node} had exited unexpectedly, and stays down"));
        }
    }
    std::thread::scope(|scope| {
        let running = nodes.iter().filter(|node| cluster.process(node).is_some());
        let stops: Vec<_> = running.map(|node| scope.spawn(move || stop_or_kill(cluster, node, say))).collect();
        stops.into_iter().try_for_each(installer::join)
    })
}

fn stop_or_kill(cluster: &Cluster, node: &str, say: &impl Fn(String)) -> anyhow::Result<()> {
    match cluster.stop(node, STOP_TIMEOUT) {
        Ok(()) => say(format!("{node} stopped")),
        Err(_) if cluster.process(node).is_none() => say(format!("{node} stopped")),
        Err(error) => {
            say(format!("{error:#}; killing it"));
            cluster.kill(node)?;
        }
    }
    Ok(())
}

/// The name of a node in the run folder `folder` that is running or about to be restarted, whichever layout it is from.
pub fn running_in(folder: &Path) -> Option<String> {
    if let Some((node, _)) = supervised_in(folder).pop()
        && supervisor::is_running(folder)
    {
        return Some(node);
    }
    let files = std::fs::read_dir(folder).ok()?.flatten();
    files.map(|file| file.path()).filter(|path| path.extension().is_some_and(|ext| ext == "pid")).find_map(|path| {
        let text = std::fs::read_to_string(&path).ok()?;
        Process::parse(&text).filter(Process::is_alive)?;
        Some(path.file_stem()?.to_string_lossy().into_owned())
    })
}
