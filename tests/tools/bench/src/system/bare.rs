//! Runs the program `bare` with the bytes of our cached responses, to show the cost of HTTP alone.

use std::path::Path;

use cluster_config::launch::free_addresses;
use serde_json::{Value, json};
use tests::{Client, TestCluster, eventually};
use tokio::{net::TcpStream, process::Command};

use super::Peer;
use crate::{
    process::{Folder, Server},
    rows::Workload,
};

/// Headers that each server generates itself.
const GENERATED_HEADERS: [&str; 2] = ["date", "content-length"];

/// The front end's cached responses by path, as JSON for `bare`.
pub async fn responses(cluster: &TestCluster) -> String {
    let mut responses = json!({});
    for path in Workload::CACHED.map(Workload::cached_path) {
        responses[&path] = cached_response(cluster, &path).await;
    }
    responses.to_string()
}

async fn cached_response(cluster: &TestCluster, path: &str) -> Value {
    let (http, url) = (Client::new(), format!("{}{path}", cluster.front()));
    // A search is refused until the replicas have indexed the items.
    eventually(path, || async { Some(http.get(&url).await.status).filter(|status| *status == 200).ok_or("not yet") })
        .await;
    let response = http.get(&url).await.expect(200);
    let headers = response.headers.iter().filter(|(name, _)| !GENERATED_HEADERS.contains(&name.as_str()));
    let headers: Vec<_> =
        headers.map(|(name, value)| (name.as_str(), String::from_utf8_lossy(value.as_bytes()))).collect();
    json!({ "headers": headers, "body": response.text() })
}

pub(super) async fn start(folder: &Folder, program: &Path, file: &Path) -> anyhow::Result<Peer> {
    let address = free_addresses(1)?.remove(0);
    let mut command = Command::new(program);
    command.arg(&address).arg(file);
    let mut server = Server::start(folder, "bare", command)?;
    accepts(&mut server, &address).await?;
    Ok(Peer::new(address, vec![server]))
}

/// Waits until a server accepts connections.
pub(super) async fn accepts(server: &mut Server, address: &str) -> anyhow::Result<()> {
    server.until(|| async { Ok(TcpStream::connect(address).await?) }).await.map(drop)
}
