//! `logs`: follows the logs of nodes, across rotation.

use std::{os::unix::process::CommandExt, process::Command};

use anyhow::{anyhow, ensure};
use cluster_config::launch::Cluster;

use super::resolve;

/// Follows the logs of the nodes that `name` selects, by replacing this process with `tail -F`.
pub async fn logs(cluster: &Cluster, name: &str) -> anyhow::Result<()> {
    let nodes = resolve(cluster, name).await?;
    let paths = nodes.iter().map(|node| cluster.run_dir.join(format!("{node}.log")));
    let logs: Vec<_> = paths.filter(|path| path.is_file()).collect();
    ensure!(!logs.is_empty(), "{name} has no log yet in {}: start it first", cluster.run_dir.display());
    let error = Command::new("tail").args(["-n", "100", "-F", "--"]).args(&logs).exec();
    Err(anyhow!("cannot run tail: {error}; install coreutils, or read the logs in {}", cluster.run_dir.display()))
}
