//! The archiver of a layout with `[archive]`. It runs on the machine of the first replica.

use std::{collections::BTreeMap, path::Path};

use anyhow::Context;
use cluster_config::hint::TOOL;
use local_cluster::launch::{ARCHIVER, Cluster};
use server_kit::{archive_status::ArchiveStatus, say};

use super::{signals::STOP_TIMEOUT, supervisor};
use crate::probe::Status;

/// Whether the archiver belongs on this machine.
pub fn is_wanted(cluster: &Cluster) -> bool {
    cluster.layout.archive.is_some() && cluster.layout.catalogs.first().is_some_and(|node| cluster.is_local(&node.name))
}

/// Whether it has to be started.
pub fn is_missing(cluster: &Cluster) -> bool {
    is_wanted(cluster) && cluster.process(ARCHIVER).is_none()
}

/// Checks its settings, with the program in the folder `from` or the installed one.
pub fn check(cluster: &Cluster, from: Option<&Path>) -> anyhow::Result<()> {
    if is_wanted(cluster) { cluster.check_config(ARCHIVER, from).map(drop) } else { Ok(()) }
}

/// Starts it if it is missing, and has it restarted if it crashes.
pub fn start(cluster: &Cluster) -> anyhow::Result<()> {
    let Some(archive) = cluster.layout.archive.as_ref().filter(|_| is_wanted(cluster)) else { return Ok(()) };
    if cluster.start(ARCHIVER)? {
        say!("{ARCHIVER} started: it writes to {}", archive.url);
    }
    supervisor::supervise(cluster, [&ARCHIVER.to_owned()])
}

/// Stops it if it runs, and starts it if it is wanted.
///
/// # Errors
/// When it would not start. Then it keeps running.
pub fn restart(cluster: &Cluster) -> anyhow::Result<()> {
    check(cluster, None).context("the archiver was not restarted")?;
    if cluster.process(ARCHIVER).is_some() {
        cluster.stop(ARCHIVER, STOP_TIMEOUT)?;
        say!("{ARCHIVER} stopped");
    }
    start(cluster)
}

/// Prints the lag, and whether the archiver is down.
pub fn print_status(cluster: &Cluster, statuses: &BTreeMap<String, Status>) {
    if let Some(line) = ArchiveStatus::of_group(statuses.values().filter_map(|status| status.archive.as_ref())) {
        say!("{line}");
    }
    if is_missing(cluster) {
        say!("the archiver is down: run {TOOL} up");
    }
}
