//! hiqlite with three members, each behind a small HTTP server (`tests/bench/peers/hiqlite`): it is a library. Must not know what
//! is asked.

use anyhow::{Context, ensure};
use local_cluster::launch::free_addresses;
use tests::{Client, Request, TIMEOUT, try_eventually};
use tokio::process::Command;

use super::Peer;
use crate::process::{Folder, Server, find};

/// The program of a member, which `make bench-peers` builds.
pub const PROGRAM: &str = "hiqlite-node";
const MEMBERS: usize = 3;

/// Starts the members. It is asked at its leader, to which updates go without a detour.
pub(super) async fn start(folder: &Folder) -> anyhow::Result<Peer> {
    let (program, home) = (find(PROGRAM).context("hiqlite is not built")?, folder.turn("hiqlite")?);
    let addresses = free_addresses(3 * MEMBERS)?;
    let (clients, inner) = addresses.split_at(MEMBERS);
    let members: Vec<String> = inner.chunks(2).map(|pair| pair.join(",")).collect();
    let mut servers = Vec::new();
    for (client, id) in clients.iter().zip(1..) {
        let data = home.join(format!("m{id}"));
        std::fs::create_dir(&data)?;
        let mut command = Command::new(&program);
        command.arg(id.to_string()).arg(data).arg(client).args(&members);
        servers.push(Server::start(folder, &format!("hiqlite-{id}"), command)?);
    }
    let http = Client::without_pool();
    let leader = try_eventually("a leader of hiqlite", TIMEOUT, || async {
        let mut leader = None;
        for client in clients {
            // All have to be there, or the last would still join while the first is measured.
            match http.try_send(Request::get(format!("http://{client}/leads"))).await?.status {
                200 => leader = Some(client.clone()),
                status => ensure!(status == 421, "{client} answers {status}"),
            }
        }
        leader.context("no member leads")
    });
    let leader = leader.await?;
    servers.iter_mut().try_for_each(Server::check)?;
    Ok(Peer::new(leader, servers))
}
