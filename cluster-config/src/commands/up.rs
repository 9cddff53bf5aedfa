//! `up`: starts the nodes that are not running, and waits until the cluster serves.

use std::{path::Path, process::ExitCode};

use anyhow::{Context, anyhow, ensure};
use cluster_config::{
    clusters,
    launch::{Cluster, State},
    run_files, secure,
};
use cluster_layout::hint::{NODE, TOOL};
use server_kit::{say, table::table};
use tokio::signal::unix::{SignalKind, signal};

use super::{archiver, down::stop_together, level, serving, supervisor};
use crate::probe;

/// Exit code of `up --check` if a node has to be started.
const INCOMPLETE: u8 = 3;

/// Starts the cluster. If any node has to be started, first installs the programs from the folder `from`. With `check`,
/// starts nothing and only reports by the exit code.
pub async fn up(cluster: &Cluster, from: Option<&Path>, check: bool) -> anyhow::Result<ExitCode> {
    let here: Vec<String> = cluster.nodes().into_iter().filter(|node| cluster.is_local(node)).collect();
    ensure!(
        !here.is_empty(),
        "no address of layout {} belongs to this machine: edit the layout, or use layout 4, which needs one machine",
        cluster.selector
    );
    let down: Vec<&String> = here.iter().filter(|node| cluster.process(node).is_none()).collect();
    let needs_archiver = archiver::is_missing(cluster);
    if down.is_empty() && !needs_archiver && serving::missing(cluster, &here).await.is_empty() {
        supervisor::supervise(cluster, &here)?;
        say!("the cluster is up already; nothing was changed");
        print_nodes(cluster);
        return Ok(ExitCode::SUCCESS);
    }
    let is_paused = |node: &&String| cluster.process(node).and_then(|process| process.state()) == Some(State::Paused);
    if let Some(paused) = here.iter().find(is_paused) {
        anyhow::bail!("{paused} is paused: run {TOOL} resume {NODE}{paused} first");
    }
    if check {
        return Ok(ExitCode::from(INCOMPLETE));
    }
    cluster.layout.check_exposure()?;
    if from.is_some() {
        level::refuse_old_store(cluster).await?;
    }
    // Check all ports before starting anything, so that a failure leaves nothing to clean up.
    for &node in &down {
        match cluster.wait_for_ports(node) {
            // A taken port is no error if a concurrent `up` has started the node meanwhile.
            Err(error) if cluster.process(node).is_none() => return Err(error),
            _ => {}
        }
    }
    if needs_archiver {
        archiver::check(cluster, from)?;
    }
    if !down.is_empty() || needs_archiver {
        if let Some(from) = from {
            install(cluster, from)?;
        }
        clusters::remember(cluster)?;
        run_files::make_private(&cluster.run_dir)?;
    }
    let mut started = Vec::new();
    // From here on Ctrl-C must be handled, because the started servers would otherwise keep running.
    let mut interrupt = signal(SignalKind::interrupt())?;
    let (brought_up, wanted) = tokio::select! {
        brought_up = start(cluster, &down, &here, &mut started) => (brought_up, true),
        _ = interrupt.recv() => (Err(anyhow!("interrupted")), false),
    };
    let are_slow = wanted && here.iter().all(|node| cluster.process(node).is_some());
    let left = if brought_up.is_err() { after_failure(cluster, &started, are_slow).await? } else { String::new() };
    // Start supervising only now, so that a crash during startup is reported instead of causing a restart.
    supervisor::supervise(cluster, &here)?;
    if let Err(error) = brought_up {
        return Err(anyhow!("{error:#}{left}"));
    }
    archiver::start(cluster)?;
    say!("the cluster of layout {} is up", cluster.selector);
    print_nodes(cluster);
    Ok(ExitCode::SUCCESS)
}

/// Starts the cluster with TLS and tokens, and prints how to connect.
pub async fn up_secure(mut cluster: Cluster, from: Option<&Path>) -> anyhow::Result<ExitCode> {
    let token = secure::processes(&mut cluster)?;
    let brought_up = up(&cluster, from, false).await;
    // Print the token even after a failure, because it cannot be shown again later.
    say!("{}", secure::directions(&cluster.layout, token.as_deref(), "run/bin/catalogctl"));
    brought_up
}

async fn start(cluster: &Cluster, down: &[&String], all: &[String], started: &mut Vec<String>) -> anyhow::Result<()> {
    for &node in down {
        if cluster.start(node)? {
            say!("{node} started");
            started.push(node.clone());
        }
    }
    serving::wait(cluster, all).await
}

/// After a failed `up`, stops the `started` nodes or leaves them running, and returns a sentence that says which. They
/// are stopped if the Raft group does not exist yet, unless they `are_slow`. In an existing group they may form the
/// majority that a repair needs.
async fn after_failure(cluster: &Cluster, started: &[String], are_slow: bool) -> anyhow::Result<String> {
    if !started.iter().any(|node| cluster.process(node).is_some()) {
        return Ok(String::new());
    }
    let is_founded = probe::statuses(cluster).await.values().any(|status| !status.voters.is_empty());
    if is_founded || are_slow {
        return Ok(format!("\nthe started servers keep running: {TOOL} status shows them, {TOOL} down stops them"));
    }
    stop_together(cluster, started, &|_| ())?;
    Ok(format!("\nthe started servers are stopped again: correct the error, and run {TOOL} up once more"))
}

/// The name of the command-line client, which is installed if it was built together with the servers.
const CLIENT: &str = "catalogctl";

/// Installs the servers, this program and the command-line client.
pub fn install(cluster: &Cluster, from: &Path) -> anyhow::Result<()> {
    cluster.install_binaries(from)?;
    let this = std::env::current_exe().context("cannot find this program's own file")?;
    cluster.install(&this)?;
    let client = from.join(CLIENT);
    if client.is_file() { cluster.install(&client) } else { Ok(()) }
}

fn print_nodes(cluster: &Cluster) {
    let rows = Vec::from_iter(cluster.nodes().into_iter().map(|node| {
        let pid = cluster.pid(&node).map_or("-".into(), |pid| pid.to_string());
        let address = cluster.address(&node).unwrap_or("-").to_owned();
        let peer = cluster.layout.catalogs.iter().find(|known| known.name == node).map_or("-", |known| &known.peer);
        [node, address, peer.to_owned(), pid]
    }));
    say!("{}", table(["NODE", "ADDRESS", "PEER", "PID"], &rows));
    for front_end in &cluster.layout.frontends {
        say!("open {}://{}/", cluster.layout.scheme(), front_end.address);
    }
    let client = cluster.run_dir.join("bin").join(CLIENT);
    if client.is_file() {
        let here = std::env::current_dir().unwrap_or_default();
        say!("or use the command line: {} --help", client.strip_prefix(here).unwrap_or(&client).display());
    }
}
