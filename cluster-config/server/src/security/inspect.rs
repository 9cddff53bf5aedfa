//! Asks running servers which certificates they present.

use std::time::{Duration, SystemTime};

use anyhow::Context;
use catalog_client::net::{Transport, send};
use cluster_config::Layout;
use cluster_tls::{Certificate, ending_soon};
use futures::future::join_all;
use tokio::{io::AsyncReadExt, time::timeout};

use super::transport;

/// How long a server may take.
const PATIENCE: Duration = Duration::from_secs(2);
/// The most bytes of its metrics.
const MAX_ANSWER: u64 = 1 << 20;

/// What a server presents.
#[derive(Debug, Clone)]
pub struct Presented {
    /// Its certificate within the cluster.
    pub certificate: Certificate,
    /// The end of that one, or of the one for browsers if that comes first.
    pub ends: SystemTime,
}

/// Asks every server of the layout. An answer also proves that it accepts the certificate of `transport`.
pub async fn presented<'a>(layout: &'a Layout, transport: &Transport) -> Vec<(&'a str, anyhow::Result<Presented>)> {
    let asked = layout.http_addresses().map(|(node, address)| async move {
        let answer = timeout(PATIENCE, ask(transport, node, address)).await;
        (node, answer.context("it does not answer").and_then(|answer| answer))
    });
    join_all(asked).await
}

/// A line for each certificate that ends soon, of this tool and of the servers that answer.
pub async fn warnings(layout: &Layout) -> Vec<String> {
    let transport = transport::of_tool(layout).unwrap_or_default();
    let Some(credentials) = transport.credentials() else { return Vec::new() };
    let servers = presented(layout, &transport).await.into_iter();
    let servers = servers.filter_map(|(node, presented)| ending_soon(node, presented.ok()?.ends));
    servers.chain(ending_soon("this command", credentials.configs().ends)).collect()
}

async fn ask(transport: &Transport, node: &str, address: &str) -> anyhow::Result<Presented> {
    let (mut stream, peer) = transport.connect(node, address).await?;
    let certificate = peer.context("it runs without TLS")?.certificate;
    send(&mut stream, format!("GET /metrics HTTP/1.0\r\nHost: {address}\r\n\r\n").as_bytes()).await?;
    let mut metrics = String::new();
    stream.take(MAX_ANSWER).read_to_string(&mut metrics).await?;
    let left = metrics.lines().find_map(|line| line.split_once("_certificate_left_seconds ")?.1.parse().ok());
    let left = Duration::try_from_secs_f64(left.context("it has refused the connection: see its log")?)?;
    Ok(Presented { certificate, ends: SystemTime::now() + left })
}
