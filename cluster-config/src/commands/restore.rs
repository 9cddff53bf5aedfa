//! `restore`: stages a backup, from which the next `up` starts the store.

use std::{path::Path, process::Command};

use anyhow::{Context, ensure};
use cluster_config::{clusters, launch::Cluster};
use cluster_layout::hint::TOOL;

use super::down;

/// Verifies `backup` and stages it in the folder of the first replica, which starts the new Raft group.
pub fn restore(cluster: &Cluster, from: &Path, backup: &Path) -> anyhow::Result<()> {
    if let Some(node) = down::running_in(&cluster.run_dir) {
        anyhow::bail!("{node} runs: stop all servers first with {TOOL} down");
    }
    stage(cluster, Command::new(from.join("catalog-raft")), backup)
}

/// Stages `backup` for the replica with the lowest id, by running `program`, which is `catalog-raft`.
pub(super) fn stage(cluster: &Cluster, mut program: Command, backup: &Path) -> anyhow::Result<()> {
    let founder = cluster.layout.catalogs.iter().map(|node| node.id).min().context("the layout has no catalogs")?;
    program.args(["-c", &cluster.selector, "-i", &founder.to_string(), "--run-dir"]).arg(&cluster.run_dir);
    program.arg("--restore").arg(backup);
    let status = program.status().with_context(|| format!("{} cannot be started", program.get_program().display()))?;
    ensure!(status.success(), "nothing was restored: correct the error above, and run this again");
    // Record the layout for the next `up`: with another layout, a replica without the backup might start the Raft
    // group.
    clusters::remember(cluster)
}
