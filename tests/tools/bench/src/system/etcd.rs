//! etcd with three members and default settings, except for the ports.

mod grpc;
pub mod h2load;

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use cluster_config::launch::free_addresses;
use futures::{StreamExt, stream::FuturesUnordered};
use serde_json::Value;
use tests::{Client, Request, TIMEOUT, lab::Lab, try_eventually};
use tokio::{
    process::Command,
    task::JoinSet,
    time::{interval, sleep},
};

pub use self::grpc::{putters, readers};
use super::Peer;
use crate::{
    process::{Folder, Server, find},
    writers::Writer,
};

const MEMBERS: usize = 3;

/// Starts the cluster. The peer's address is the leader's, so that puts are not forwarded.
pub(super) async fn start(folder: &Folder) -> anyhow::Result<Peer> {
    Ok(start_members(folder, None).await?.0)
}

/// Starts a cluster, kills its leader while `clients` send puts, and returns the time until a put succeeds.
pub async fn failover(folder: &Folder, clients: u32, warm_up: Duration) -> anyhow::Result<Duration> {
    let (mut group, addresses) = start_members(folder, None).await?;
    let leader = addresses.iter().position(|address| *address == group.address).context("no leader")?;
    let follower = &addresses[(leader + 1) % MEMBERS];
    let (writers, mut load) = (putters(follower, clients).await?, JoinSet::new());
    for mut writer in writers.clone() {
        load.spawn(async move { while writer.write().await.is_ok() {} });
    }
    sleep(warm_up).await;
    drop(group.servers.remove(leader));
    // A put that was forwarded to the dead leader hangs for seconds, so keep sending new ones.
    let began = Instant::now();
    let (mut puts, mut ticks) = (FuturesUnordered::new(), interval(Duration::from_millis(10)));
    while began.elapsed() < TIMEOUT {
        tokio::select! {
            _ = ticks.tick() => puts.push(async { writers[0].clone().write().await }),
            Some(Ok(())) = puts.next() => return Ok(began.elapsed()),
        }
    }
    anyhow::bail!("no put succeeded within {TIMEOUT:?}")
}

/// Returns the cluster and the client addresses of its members. With `zones`, each member is on one of these hosts.
pub async fn start_members(folder: &Folder, zones: Option<(&Lab, &[&str])>) -> anyhow::Result<(Peer, Vec<String>)> {
    let (program, home) = (find("etcd").context("etcd is not installed")?, folder.turn("etcd")?);
    let mut addresses = free_addresses(2 * MEMBERS)?;
    for (address, host) in addresses.iter_mut().zip(zones.iter().flat_map(|(_, hosts)| hosts.iter().cycle())) {
        *address = address.replace("127.0.0.1", host);
    }
    let (clients, peers) = addresses.split_at(MEMBERS);
    let all: Vec<String> = peers.iter().enumerate().map(|(at, peer)| format!("m{at}=http://{peer}")).collect();
    let mut servers = Vec::new();
    for (at, (client, peer)) in clients.iter().zip(peers).enumerate() {
        let (name, client, peer) = (format!("m{at}"), format!("http://{client}"), format!("http://{peer}"));
        let mut command = Command::new(&program);
        command
            .args(["--name", &name, "--data-dir"])
            .arg(home.join(&name))
            .args(["--listen-client-urls", &client, "--advertise-client-urls", &client])
            .args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer])
            .args(["--initial-cluster", &all.join(","), "--initial-cluster-state", "new"])
            .args(["--logger", "zap", "--log-outputs", "stderr"]);
        let _entered = zones.map(|(lab, hosts)| lab.enter(hosts[at]));
        servers.push(Server::start(folder, &format!("etcd-{name}"), command)?);
    }
    let leader = leader(clients).await?;
    servers.iter_mut().try_for_each(Server::check)?;
    Ok((Peer::new(leader, servers), clients.to_vec()))
}

/// The one of these client addresses whose member leads.
pub async fn leader(clients: &[String]) -> anyhow::Result<String> {
    let http = Client::without_pool();
    let leader = try_eventually("an etcd leader", TIMEOUT, || async {
        for client in clients {
            if is_leader(&http, client).await? {
                return Ok(client.clone());
            }
        }
        anyhow::bail!("no member is the leader")
    });
    leader.await
}

async fn status(http: &Client, client: &str) -> anyhow::Result<Value> {
    let response = http.try_send(Request::post(format!("http://{client}/v3/maintenance/status"), "{}")).await?;
    ensure!(response.status == 200, "{}", response.text());
    Ok(serde_json::from_slice(&response.body)?)
}

async fn is_leader(http: &Client, client: &str) -> anyhow::Result<bool> {
    let status = status(http, client).await?;
    let leader = status["leader"].as_str().context("no leader yet")?;
    Ok(status["header"]["member_id"].as_str() == Some(leader))
}
