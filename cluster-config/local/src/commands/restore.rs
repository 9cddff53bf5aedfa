//! `restore`: lays a backup ready for the next `up`.

use std::{path::Path, process::Command};

use anyhow::{Context, ensure};
use cluster_config::hint::TOOL;
use local_cluster::{launch::Cluster, run_folder};

use super::down;

/// Has the replica that founds groups check the backup and take it.
pub fn restore(cluster: &Cluster, from: &Path, backup: &Path) -> anyhow::Result<()> {
    if let Some(node) = down::running_in(&cluster.run_dir) {
        anyhow::bail!("{node} runs: stop all servers first with {TOOL} down");
    }
    stage(cluster, Command::new(from.join("catalog-raft")), backup)
}

/// `program` is `catalog-raft`.
pub(super) fn stage(cluster: &Cluster, mut program: Command, backup: &Path) -> anyhow::Result<()> {
    let founder = cluster.layout.catalogs.iter().map(|node| node.id).min().context("the layout has no catalogs")?;
    let status = program
        .args(["-c", &cluster.selector, "-i", &founder.to_string(), "--run-dir"])
        .arg(&cluster.run_dir)
        .arg("--restore")
        .arg(backup)
        .status()
        .with_context(|| format!("{} cannot be started", program.get_program().display()))?;
    ensure!(status.success(), "nothing was restored");
    // The next `up` must use this layout: with another, a replica without the backup may found the group.
    run_folder::remember(cluster)
}
