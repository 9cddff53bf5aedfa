//! etcd with three members and default settings, except for the ports.

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use futures::{StreamExt, stream::FuturesUnordered};
use local_cluster::launch::free_addresses;
use serde_json::Value;
use tests::{
    Client, Request, TIMEOUT,
    load::clients::{Clients, Plan},
    try_eventually,
};
use tokio::{
    process::Command,
    time::{interval, sleep},
};

use super::Peer;
use crate::{
    drive::RequestSpec,
    process::{Folder, Server, find},
};

const MEMBERS: usize = 3;
pub const PUT_PATH: &str = "/v3/kv/put";
/// The key `item` and the value `1`, in base64.
pub const PUT: &str = r#"{"key": "aXRlbQ==", "value": "MQ=="}"#;

/// Starts the cluster. The peer's address is the leader's, so that puts are not forwarded.
pub(super) async fn start(folder: &Folder) -> anyhow::Result<Peer> {
    Ok(start_members(folder).await?.0)
}

/// Starts a cluster, kills its leader while `clients` send puts, and returns the time until a put succeeds.
pub async fn failover(folder: &Folder, clients: u32, warm_up: Duration) -> anyhow::Result<Duration> {
    let (mut group, addresses) = start_members(folder).await?;
    let leader = addresses.iter().position(|address| *address == group.address).context("no leader")?;
    let follower = &addresses[(leader + 1) % MEMBERS];
    let _load =
        Clients::start(Plan::new(follower, RequestSpec::post(PUT_PATH, PUT.to_owned()).requests(follower)?, clients));
    sleep(warm_up).await;
    drop(group.servers.remove(leader));
    // A put that was forwarded to the dead leader hangs for seconds, so keep sending new ones.
    let (began, http) = (Instant::now(), Client::without_pool());
    let (mut puts, mut ticks) = (FuturesUnordered::new(), interval(Duration::from_millis(10)));
    while began.elapsed() < TIMEOUT {
        tokio::select! {
            _ = ticks.tick() => puts.push(http.try_send(Request::post(format!("http://{follower}{PUT_PATH}"), PUT))),
            Some(Ok(response)) = puts.next() => if response.status == 200 { return Ok(began.elapsed()) },
        }
    }
    anyhow::bail!("no put succeeded within {TIMEOUT:?}")
}

/// Returns the cluster and the client addresses of its members.
async fn start_members(folder: &Folder) -> anyhow::Result<(Peer, Vec<String>)> {
    let (program, home) = (find("etcd").context("etcd is not installed")?, folder.turn("etcd")?);
    let addresses = free_addresses(2 * MEMBERS)?;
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
        servers.push(Server::start(folder, &format!("etcd-{name}"), command)?);
    }
    let http = Client::without_pool();
    let leader = try_eventually("an etcd leader", TIMEOUT, || async {
        for client in clients {
            if is_leader(&http, client).await? {
                return Ok(client.clone());
            }
        }
        anyhow::bail!("no member is the leader")
    });
    let leader = leader.await?;
    servers.iter_mut().try_for_each(Server::check)?;
    Ok((Peer::new(leader, servers), clients.to_vec()))
}

async fn is_leader(http: &Client, client: &str) -> anyhow::Result<bool> {
    let response = http.try_send(Request::post(format!("http://{client}/v3/maintenance/status"), "{}")).await?;
    ensure!(response.status == 200, "{}", response.text());
    let status: Value = serde_json::from_slice(&response.body)?;
    let leader = status["leader"].as_str().context("no leader yet")?;
    Ok(status["header"]["member_id"].as_str() == Some(leader))
}
