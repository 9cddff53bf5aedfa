//! `--check`: asks a server on this machine whether it is ready. For health checks of containers and supervisors, where
//! there is no other program to ask with.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs},
    time::Duration,
};

use anyhow::{Context, bail};
use catalog_net::Transport;
use cluster_config::Layout;
use tokio::{runtime::Builder, time::timeout};

use crate::{
    http_client::{self, Answer},
    say,
    security::transport,
};

/// How long a server may take to say whether it is ready: more than it takes to look for a quorum.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Asks `node`, which listens at `listen`, for `/readyz`, and prints what it says.
pub fn check(layout: &Layout, node: &str, listen: &str) -> anyhow::Result<()> {
    let transport = transport::of(layout, node)?;
    let asking = async { timeout(TIMEOUT, ask(&transport, node, listen)).await? };
    let answer = Builder::new_current_thread()
        .enable_all()
        .build()?
        .block_on(asking)
        .with_context(|| format!("no answer from {listen}"))?;
    let status = answer.status.as_u16();
    let body = answer.text;
    if status != 200 {
        bail!("not ready ({status}): {}", body.trim());
    }
    say!("{}", body.trim());
    Ok(())
}

async fn ask(transport: &Transport, node: &str, listen: &str) -> anyhow::Result<Answer> {
    let mut at = listen.to_socket_addrs()?.next().context("it resolves to nothing")?;
    own(&mut at);
    let (stream, _) = transport.connect(node, &at.to_string()).await?;
    http_client::get(stream, listen, "/readyz", None).await
}

/// Who listens on all interfaces is asked on loopback.
fn own(at: &mut SocketAddr) {
    if at.ip().is_unspecified() {
        at.set_ip(match at.ip() {
            IpAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
            IpAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
        });
    }
}
