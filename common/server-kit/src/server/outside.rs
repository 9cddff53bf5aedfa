//! A server's interface to the operating system: listeners, signals and a clock.

use std::{io::ErrorKind, net::SocketAddr, time::Duration};

use anyhow::{Context, bail, ensure};
use cluster_layout::layout::Layout;
use rustix::time::{ClockId, clock_gettime};
use tokio::{
    net::{TcpListener, TcpSocket},
    signal::unix::{Signal, SignalKind, signal},
    time::{Instant, sleep},
};

use crate::port::Holder;

/// The listen backlog: how many connections may wait to be accepted.
const BACKLOG: u32 = 4096;
/// How long to retry binding an address that another program listens on, such as this server's previous process. The
/// wait is longer if a connection occupies the port, which can happen because the default ports lie in the kernel's
/// ephemeral range.
const BIND_TIMEOUT: Duration = Duration::from_secs(3);
/// The pause between two attempts to bind an address.
const BIND_PAUSE: Duration = Duration::from_millis(50);

/// Binds a listener with `SO_REUSEADDR`. Refuses what [`Layout::check_exposure`] refuses, and likewise a host name that
/// resolves to an address beyond loopback.
pub async fn bind(layout: &Layout, address: &str) -> anyhow::Result<TcpListener> {
    layout.check_exposure()?;
    let mut resolved = tokio::net::lookup_host(address)
        .await
        .with_context(|| format!("cannot resolve {address}; correct the layout or the name service"))?;
    let Some(at) = resolved.next() else { bail!("{address} resolves to nothing; correct the layout") };
    if !at.ip().is_loopback() && !layout.is_secured() {
        if !layout.insecure && layout.published.is_none() {
            return Err(layout.refuse_exposure(&format!("{address} is {at}")).into());
        }
        // A dev store's launcher has its own warning.
        if layout.insecure && !layout.is_dev_store {
            tracing::warn!(
                "INSECURE: {address} is beyond loopback, and lacks TLS or tokens: whoever reaches it can read and change \
                 everything. The layout says `insecure = true`: keep strangers off this network"
            );
        }
    }
    let began = Instant::now();
    loop {
        match listen(at) {
            Ok(listener) => return Ok(listener),
            Err(error) if error.kind() == ErrorKind::AddrInUse && began.elapsed() < BIND_TIMEOUT => {}
            Err(error) if error.kind() == ErrorKind::AddrInUse => {
                let holder = Holder::of(at);
                ensure!(
                    !holder.stays(began.elapsed()),
                    "cannot listen on {address}: it is taken by {holder}; stop that program or give this server another port in the layout"
                );
            }
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => {
                bail!(
                    "cannot listen on {address}: it is not an address of this machine; correct the layout, or start this server on its own machine"
                )
            }
            Err(error) => return Err(error).with_context(|| format!("cannot listen on {address}")),
        }
        sleep(BIND_PAUSE).await;
    }
}

fn listen(at: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = if at.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(at)?;
    socket.listen(BACKLOG)
}

/// The machine's uptime, including time spent suspended. `Instant` stops during suspension, so old cached responses
/// would look fresh after the machine wakes up.
pub fn up_for() -> Duration {
    let since = clock_gettime(ClockId::Boottime);
    // The kernel never returns a negative time, and the nanoseconds are always less than a second.
    Duration::new(since.tv_sec.unsigned_abs(), since.tv_nsec as u32)
}

/// Completes when SIGTERM or SIGINT arrives. The call installs the handlers, so a signal before the first poll counts
/// too.
pub fn terminated() -> impl Future<Output = ()> {
    let handlers = (signal(SignalKind::terminate()), signal(SignalKind::interrupt()));
    async move {
        let (Ok(mut term), Ok(mut int)) = handlers else {
            // Without handlers, SIGTERM and SIGINT keep their default action, which also terminates the process.
            return std::future::pending().await;
        };
        tokio::select! {
            _ = term.recv() => tracing::info!("SIGTERM received"),
            _ = int.recv() => tracing::info!("SIGINT received"),
        }
    }
}

/// Stops SIGHUP from terminating the process. The signal needs no other handling: logs are reopened whenever they have
/// been moved, and certificates and tokens are polled. The handler has its own runtime, so that it is installed before
/// the server's runtime starts.
pub(super) fn handle_hangups() -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let mut hangups = {
        let _context = runtime.enter();
        signal(SignalKind::hangup())?
    };
    let listen = move || {
        while runtime.block_on(hangups.recv()).is_some() {
            tracing::info!("SIGHUP received: changed certificates and tokens are in use within a second");
        }
    };
    std::thread::Builder::new().name("hangup".to_owned()).spawn(listen).map(drop)
}

/// The signal SIGUSR1, with which an operator requests a snapshot from a replica.
#[derive(Debug)]
pub struct SnapshotSignal(Option<Signal>);

impl SnapshotSignal {
    /// Installs the handler for SIGUSR1. Until then, the signal terminates the process.
    pub fn listen() -> Self {
        Self(signal(SignalKind::user_defined1()).ok())
    }

    /// Waits for the next SIGUSR1. The future is cancel-safe.
    pub async fn arrives(&mut self) {
        match &mut self.0 {
            Some(signal) => _ = signal.recv().await,
            None => std::future::pending().await,
        }
    }
}
