//! Starts and stops the archiver of a layout with `[archive]`. The archiver runs on the first replica's machine.

use std::{collections::BTreeMap, path::Path};

use anyhow::Context;
use cluster_config::launch::{ARCHIVER, Cluster};
use cluster_layout::hint::TOOL;
use server_kit::{archive_status::ArchiveStatus, replica_status::ReplicaStatus, say};

use super::{signals::STOP_TIMEOUT, supervisor};

/// Whether the archiver should run on this machine.
pub fn is_wanted(cluster: &Cluster) -> bool {
    cluster.layout.archive.is_some() && cluster.layout.catalogs.first().is_some_and(|node| cluster.is_local(&node.name))
}

/// Whether the archiver should run on this machine but is not running.
pub fn is_missing(cluster: &Cluster) -> bool {
    is_wanted(cluster) && cluster.process(ARCHIVER).is_none()
}

/// Validates the archiver's settings, using the program in the folder `from` or else the installed program.
pub fn check(cluster: &Cluster, from: Option<&Path>) -> anyhow::Result<()> {
    if is_wanted(cluster) { cluster.check_config(ARCHIVER, from) } else { Ok(()) }
}

/// Starts the archiver if it should run here and does not, and registers it with the supervisor for restarts.
pub fn start(cluster: &Cluster) -> anyhow::Result<()> {
    let (Some(archive), true) = (&cluster.layout.archive, is_wanted(cluster)) else { return Ok(()) };
    if cluster.start(ARCHIVER)? {
        say!("{ARCHIVER} started: it writes to {}", archive.url);
    }
    supervisor::supervise(cluster, [&ARCHIVER.to_owned()])
}

/// Stops the archiver if it is running, and starts it if it should run on this machine.
///
/// # Errors
/// If the archiver's settings are invalid. A running archiver is then left running.
pub fn restart(cluster: &Cluster) -> anyhow::Result<()> {
    check(cluster, None).context("the archiver was not restarted")?;
    if cluster.process(ARCHIVER).is_some() {
        cluster.stop(ARCHIVER, STOP_TIMEOUT)?;
        say!("{ARCHIVER} stopped");
    }
    start(cluster)
}

/// Prints the archive's lag, and whether the archiver is down.
pub fn print_status(cluster: &Cluster, statuses: &BTreeMap<String, ReplicaStatus>) {
    if let Some(line) = ArchiveStatus::of_group(statuses.values().filter_map(|status| status.archive.as_ref())) {
        say!("{line}");
    }
    if is_missing(cluster) {
        say!("the archiver is down: run {TOOL} up");
    }
}
