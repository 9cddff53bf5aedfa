//! The same in a simulation.

use std::time::Duration;

use anyhow::Context;

use catalog_net::TcpListener;
use cluster_config::layout::Layout;

/// Binds a listener on the host that runs.
pub async fn bind(_layout: &Layout, address: &str) -> anyhow::Result<TcpListener> {
    let port = address.rsplit(':').next().and_then(|port| port.parse::<u16>().ok()).context("an address has a port")?;
    TcpListener::bind(("0.0.0.0", port)).await.with_context(|| format!("cannot listen on {address}"))
}

/// The time of the simulation: its hosts never sleep.
pub fn up_for() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}

/// Never: hosts of a simulation are crashed.
pub async fn terminated() {
    std::future::pending().await
}

/// A simulation has no signals.
pub(super) fn handle_hangups() -> std::io::Result<()> {
    Ok(())
}

/// The signal that asks for a snapshot, which never comes.
#[derive(Debug)]
pub struct SnapshotSignal;

impl SnapshotSignal {
    /// Listens for nothing.
    pub fn listen() -> Self {
        Self
    }

    /// Never returns.
    pub async fn arrives(&mut self) {
        std::future::pending().await
    }
}
