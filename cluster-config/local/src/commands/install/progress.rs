//! Waits until an installed machine serves, or says which machines it waits for.

use std::time::{Duration, Instant};

use anyhow::ensure;
use futures::future::join_all;
use local_cluster::{bundle, launch::Cluster};
use server_kit::{say, security::transport};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};

use super::units;
use crate::probe;

const POLL: Duration = Duration::from_millis(500);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const SAY_EVERY: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(5 * 60);

pub async fn wait(cluster: &Cluster, host: &str, units: &[String]) -> anyhow::Result<()> {
    if transport::tool_holder(&cluster.layout).is_none() {
        say!("check that they serve with the operator's catalogctl status");
        return Ok(());
    }
    let (began, mut said) = (Instant::now(), Instant::now());
    loop {
        let checked = check(cluster, host).await;
        units::ensure_running(units)?;
        let Err(why) = checked else {
            say!("{host} serves{}", if cluster.layout.archive.is_some() { ", and the store is archived" } else { "" });
            return Ok(());
        };
        if said.elapsed() >= SAY_EVERY {
            let absent = absent(cluster).await.join(" and ");
            if !absent.is_empty() && probe::leader(&probe::statuses(cluster).await).is_none() {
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

async fn check(cluster: &Cluster, host: &str) -> Result<(), String> {
    let nodes = bundle::nodes_on(&cluster.layout, host);
    for node in &nodes {
        probe::ready(cluster, node).await.map_err(|why| format!("{node}: {why}"))?;
    }
    let Some(replica) = cluster.layout.catalogs.iter().find(|node| nodes.contains(&node.name)) else { return Ok(()) };
    let status = probe::status(cluster, &replica.name).await.ok_or("the replica's status")?;
    if !status.voters.contains(&replica.id) {
        return Err(format!("the operator's cluster-config replace or add to give {} its vote", replica.name));
    }
    match status.archive {
        Some(archive) if archive.problem.is_some() || archive.revision.unwrap_or(0) == 0 => {
            Err(format!("the archive: {}", archive.problem.as_deref().unwrap_or("it has no base yet")))
        }
        None if cluster.layout.archive.is_some() => Err("sudo systemctl restart catalog-store".to_owned()),
        _ => Ok(()),
    }
}

/// The machines whose replicas do not listen. One that waits to restore a backup listens, but does not respond.
async fn absent(cluster: &Cluster) -> Vec<&str> {
    let tried = cluster.layout.catalogs.iter().map(|node| async {
        let listens = matches!(timeout(CONNECT_TIMEOUT, TcpStream::connect(&node.peer)).await, Ok(Ok(_)));
        (!listens).then(|| bundle::host_of(&cluster.layout, &node.name))
    });
    join_all(tried).await.into_iter().flatten().collect()
}
