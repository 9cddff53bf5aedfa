//! Waits until an installed machine serves, or says which machines it waits for.

use std::time::{Duration, Instant};

use anyhow::ensure;
use cluster_config::Layout;
use futures::future::join_all;
use server_kit::{probe, say, security::transport};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};

use super::units;
use crate::bundle;

const POLL: Duration = Duration::from_millis(500);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const LOG_INTERVAL: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(5 * 60);

pub async fn wait(layout: &Layout, host: &str, units: &[String]) -> anyhow::Result<()> {
    if transport::tool_holder(layout).is_none() {
        say!("check that they serve with the operator's catalogctl status");
        return Ok(());
    }
    let (began, mut said) = (Instant::now(), Instant::now());
    loop {
        let checked = check(layout, host).await;
        units::ensure_running(units)?;
        let Err(why) = checked else {
            say!("{host} serves{}", if layout.archive.is_some() { ", and the store is archived" } else { "" });
            return Ok(());
        };
        if said.elapsed() >= LOG_INTERVAL {
            let absent = absent(layout).await.join(" and ");
            if !absent.is_empty() && probe::leader(&probe::statuses(layout, |_| true).await).is_none() {
                say!("{host} waits for {absent}: run the command there too. If you have, check the firewall");
                return Ok(());
            }
            ensure!(
                began.elapsed() < TIMEOUT,
                "still waiting for {why}. The servers keep trying: see catalogctl status"
            );
            say!("waiting for {why}");
            said = Instant::now();
        }
        sleep(POLL).await;
    }
}

async fn check(layout: &Layout, host: &str) -> Result<(), String> {
    let nodes = bundle::nodes_on(layout, host);
    for node in &nodes {
        probe::ready(layout, node).await.map_err(|why| format!("{node}: {why}"))?;
    }
    let Some(replica) = layout.catalogs.iter().find(|node| nodes.contains(&node.name)) else { return Ok(()) };
    let status = probe::status(layout, &replica.name).await.ok_or("the replica's status")?;
    if !status.voters.contains(&replica.id) {
        return Err(format!("the operator's cluster-config replace or add to give {} its vote", replica.name));
    }
    match status.archive {
        Some(archive) if archive.problem.is_some() || archive.revision.unwrap_or(0) == 0 => {
            Err(format!("the archive: {}", archive.problem.as_deref().unwrap_or("it has no base yet")))
        }
        None if layout.archive.is_some() => Err("sudo systemctl restart catalog-store".to_owned()),
        _ => Ok(()),
    }
}

/// The machines whose replicas do not listen. One that waits to restore a backup listens, but does not respond.
async fn absent(layout: &Layout) -> Vec<&str> {
    let tried = layout.catalogs.iter().map(|node| async {
        let listens = matches!(timeout(CONNECT_TIMEOUT, TcpStream::connect(&node.peer)).await, Ok(Ok(_)));
        (!listens).then(|| bundle::host_of(layout, &node.name))
    });
    join_all(tried).await.into_iter().flatten().collect()
}
