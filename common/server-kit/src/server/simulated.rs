//! Replaces the operating system's listeners, signals and clock in a simulation.

use std::time::Duration;

use anyhow::Context;

use catalog_net::TcpListener;
use cluster_layout::layout::Layout;

/// Binds a listener to the port of `address` on the current simulated host.
pub async fn bind(_layout: &Layout, address: &str) -> anyhow::Result<TcpListener> {
    let port = address.rsplit(':').next().and_then(|port| port.parse::<u16>().ok()).context("an address has a port")?;
    TcpListener::bind(("0.0.0.0", port)).await.with_context(|| format!("cannot listen on {address}"))
}

/// The elapsed time of the simulation. Simulated hosts are never suspended.
pub fn up_for() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}

/// Never completes: simulated hosts are stopped by crashing them, not by signals.
pub async fn terminated() {
    std::future::pending().await
}

/// Does nothing, because a simulation has no signals.
pub(super) fn handle_hangups() -> std::io::Result<()> {
    Ok(())
}

/// Stands in for SIGUSR1, the request for a snapshot, which never arrives in a simulation.
#[derive(Debug)]
pub struct SnapshotSignal;

impl SnapshotSignal {
    /// Does nothing, because a simulation has no signals.
    pub fn listen() -> Self {
        Self
    }

    /// Never returns, because a simulation has no signals.
    pub async fn arrives(&mut self) {
        std::future::pending().await
    }
}
