//! Checks whether a machine is serving, and whether the other machines keep a majority while it restarts.

use std::time::{Duration, Instant};

use anyhow::{anyhow, ensure};
use cluster_layout::Layout;
use futures::future::join_all;
use server_kit::{
    say,
    security::{inspect, report, token_file, transport},
};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};
use tool_kit::probe;

use super::{Machine, units};
use crate::bundle;

pub const TIMEOUT_SECONDS: u64 = 300;
const POLL: Duration = Duration::from_millis(300);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const LOG_INTERVAL: Duration = Duration::from_secs(5);
/// How long to retry a replica's check, because an election or a slow response can make a healthy replica fail once.
const ELECTION: Duration = Duration::from_secs(3);
/// How long to wait for the other replicas to become ready before this machine's replica may restart.
const OTHERS_TIMEOUT: Duration = Duration::from_secs(15);

/// Repeats `check` until it returns `Ok(Ok(()))`, for at most `limit`. An inner error names what is being waited for;
/// an outer error ends the wait.
pub async fn wait(
    limit: Duration,
    mut check: impl AsyncFnMut() -> anyhow::Result<Result<(), String>>,
) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut said = Instant::now();
    while let Err(why) = check().await? {
        ensure!(began.elapsed() < limit, "waited {} s for {why}", limit.as_secs());
        if said.elapsed() >= LOG_INTERVAL {
            say!("waiting for {why}");
            said = Instant::now();
        }
        sleep(POLL).await;
    }
    Ok(())
}

/// Checks that the servers of `host` are ready and use the installed tokens and certificates. The inner error names a
/// server that does not yet. The outer error means that a systemd unit has stopped.
pub async fn serves(layout: &Layout, host: &str) -> anyhow::Result<Result<(), String>> {
    let checked = async {
        for node in bundle::nodes_on(layout, host) {
            probe::ready(layout, &node).await.map_err(|why| format!("{node}: {why}"))?;
        }
        has_reloaded(layout, host).await
    };
    let checked = checked.await;
    units::ensure_running(&units::of_host(layout, host)).map(|()| checked)
}

/// Checks that the running servers of `host` use the installed tokens and certificate authorities; the error names one
/// that does not. Passes on a machine without a replica, which has no certificate that may query them.
pub async fn has_reloaded(layout: &Layout, host: &str) -> Result<(), String> {
    let Ok(transport) = transport::of_tool(layout) else { return Ok(()) };
    let nodes = bundle::nodes_on(layout, host);
    let mut own = layout.clone();
    own.catalogs.retain(|node| nodes.contains(&node.name));
    [&mut own.orders, &mut own.frontends].into_iter().for_each(|all| all.retain(|node| nodes.contains(&node.name)));
    let tokens = layout.roles.as_ref().map(|roles| token_file::read(&roles.tokens).map(|all| token_file::digest(&all)));
    let tokens = tokens.transpose().map_err(|error| format!("{error:#}"))?;
    let authorities = report::local_authorities(layout);
    for (node, report) in inspect::reports(&own, &transport, None).await {
        let report = match report {
            Ok(report) => report,
            Err(_) if !units::runs(&units::of_node(node)) => continue,
            Err(error) => return Err(format!("{node}: {error:#}")),
        };
        let has_authorities = authorities.as_ref().is_none_or(|(_, all)| *all == report.authorities);
        if report.tokens != tokens || !has_authorities || !report.failing.is_empty() {
            return Err(format!("{node} to read its tokens and certificates"));
        }
    }
    Ok(())
}

/// Checks that the servers of other machines can connect to the running servers of `host`, which a mistake in its
/// firewall would prevent. The error names the two servers.
pub async fn is_reached(layout: &Layout, host: &str) -> Result<(), String> {
    let Ok(transport) = transport::of_tool(layout) else { return Ok(()) };
    let own =
        Vec::from_iter(bundle::nodes_on(layout, host).into_iter().filter(|node| units::runs(&units::of_node(node))));
    for (node, report) in inspect::fresh_reports(layout, &transport).await {
        let peers = report.map(|report| report.peers).unwrap_or_default();
        if let Some((peer, _)) = peers.iter().find(|(peer, is_reached)| !is_reached && own.contains(peer)) {
            return Err(format!("{node} to reach {peer} through this machine's firewall"));
        }
    }
    Ok(())
}

/// Checks that the store is being archived, according to the replica on `host`. The error names what is missing.
pub async fn is_archived(layout: &Layout, host: &str) -> Result<(), String> {
    let replica = layout.catalogs.iter().find(|node| bundle::host_of(layout, &node.name) == host);
    let (Some(replica), Some(_)) = (replica, &layout.archive) else { return Ok(()) };
    let status = probe::status(layout, &replica.name).await.ok_or("the replica's status")?;
    let archive = status.archive.ok_or("a restart of the replica")?;
    let problem =
        archive.problem.or_else(|| (archive.revision.unwrap_or(0) == 0).then(|| "it has no base yet".to_owned()));
    problem.map_or(Ok(()), |problem| Err(format!("the archive: {problem}")))
}

/// Whether the replica `name` is ready. Tries both the installed and the new layout, because during a change different
/// replicas use different layouts.
async fn is_ready(machine: &Machine, name: &str) -> bool {
    let asked = machine.before.iter().chain([&machine.layout]).map(|layout| probe::ready(layout, name));
    join_all(asked).await.iter().any(Result::is_ok)
}

pub async fn replica_is_ready(machine: &Machine) -> bool {
    let Some(replica) = machine.replica().filter(|it| units::runs(&units::of_node(&it.name))) else { return false };
    let check = async || Ok(if is_ready(machine, &replica.name).await { Ok(()) } else { Err(String::new()) });
    wait(ELECTION, check).await.is_ok()
}

/// Fails if restarting this machine's replica would cost the store its majority. Passes with fewer than three replicas,
/// where every restart does.
pub async fn ensure_majority_without(machine: &Machine) -> anyhow::Result<()> {
    let all = &machine.layout.catalogs;
    if all.len() < 3 || !replica_is_ready(machine).await {
        return Ok(());
    }
    let check = async || {
        let others = all.iter().filter(|node| Some(*node) != machine.replica());
        let asked = others.map(async |node| (!is_ready(machine, &node.name).await).then_some(node.name.as_str()));
        let unready = Vec::from_iter(join_all(asked).await.into_iter().flatten());
        Ok(if all.len() - unready.len() - 1 > all.len() / 2 { Ok(()) } else { Err(unready.join(" and ")) })
    };
    let risk = "a restart of this machine would take the majority away, so it was not changed";
    wait(OTHERS_TIMEOUT, check).await.map_err(|error| anyhow!("{risk}: {error}. Repair or replace that first"))
}

async fn listens(address: &str) -> bool {
    matches!(timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await, Ok(Ok(_)))
}

/// The hosts whose replicas do not accept connections on their peer port.
pub async fn absent(layout: &Layout) -> Vec<&str> {
    let replicas = layout.catalogs.iter();
    let tried = replicas.map(async |node| (!listens(&node.peer).await).then(|| bundle::host_of(layout, &node.name)));
    join_all(tried).await.into_iter().flatten().collect()
}

/// Whether the first replica has staged a backup and is waiting for the other replicas. That is the only state in which
/// it listens on its peer port but does not respond to status requests.
pub async fn founder_waits(layout: &Layout) -> bool {
    let founder = &layout.catalogs[0];
    let began = Instant::now();
    while listens(&founder.peer).await && probe::status(layout, &founder.name).await.is_none() {
        if began.elapsed() >= ELECTION {
            return true;
        }
        sleep(POLL).await;
    }
    false
}
