//! Sockets of the simulated network.

use std::{io, time::Duration};

use tokio::time::Instant;
pub use turmoil::net::{
    TcpListener, TcpStream,
    tcp::{OwnedReadHalf, OwnedWriteHalf},
};

/// Connects to `host:port`.
pub async fn connect(address: &str) -> io::Result<TcpStream> {
    TcpStream::connect(address).await
}

/// Does nothing: simulated names resolve at once.
pub async fn resolve_ahead(_address: &str) {}

/// Does nothing: the simulated network has no acknowledgement timeout.
pub fn detect_dead_peer(_stream: &TcpStream) -> io::Result<()> {
    Ok(())
}

/// Turns off Nagle's algorithm, which would delay small frames.
pub(crate) fn prepare(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)
}

/// The time, and how long this simulated host has run.
pub(crate) fn clock() -> (Instant, Duration) {
    (Instant::now(), turmoil::elapsed())
}
