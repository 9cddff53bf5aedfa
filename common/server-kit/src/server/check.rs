//! `--check`: queries whether a server on this machine is ready. Meant for the health checks of containers and
//! supervisors, where no other HTTP client is available.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs},
    time::Duration,
};

use anyhow::{Context, ensure};
use catalog_net::Transport;
use cluster_layout::Layout;
use tokio::{runtime::Builder, time::timeout};

use crate::{
    http_client::{self, Answer},
    say,
    security::transport,
};

/// The timeout of the readiness request. It is longer than the time that a server waits for a quorum.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Requests `/readyz` from the server `node` at `listen`. Prints the response if the server is ready, and fails
/// otherwise.
pub fn check(layout: &Layout, node: &str, listen: &str) -> anyhow::Result<()> {
    let transport = transport::of(layout, node)?;
    let asking = async { timeout(TIMEOUT, ask(&transport, node, listen)).await? };
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let answer = runtime.block_on(asking).with_context(|| format!("no answer from {listen}"))?;
    ensure!(answer.status == 200, "not ready ({}): {}", answer.status.as_u16(), answer.text.trim());
    say!("{}", answer.text.trim());
    Ok(())
}

async fn ask(transport: &Transport, node: &str, listen: &str) -> anyhow::Result<Answer> {
    let mut at = listen.to_socket_addrs()?.next().context("the address resolves to nothing: correct the layout")?;
    use_loopback(&mut at);
    let (stream, _) = transport.connect(node, &at.to_string()).await?;
    http_client::get(stream, listen, "/readyz", None).await
}

/// Replaces an unspecified address, such as `0.0.0.0`, with the loopback address.
fn use_loopback(at: &mut SocketAddr) {
    if at.ip().is_unspecified() {
        at.set_ip(match at.ip() {
            IpAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
            IpAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
        });
    }
}
