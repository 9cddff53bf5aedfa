//! What a server needs of the operating system: listeners, signals and a clock.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context, bail, ensure};
use cluster_config::layout::Layout;
use rustix::time::{ClockId, clock_gettime};
use tokio::{
    net::{TcpListener, TcpSocket},
    signal::unix::{Signal, SignalKind, signal},
    time::{Instant, sleep},
};

use crate::port::Holder;

/// Connections that may wait to be accepted.
const BACKLOG: u32 = 4096;
/// How long a bind waits for an address that is still in use: by the process before it, or as the near end of an
/// outgoing connection, since the default ports lie in the range from which the kernel takes those.
const BIND_TIMEOUT: Duration = Duration::from_secs(3);
/// Between two tries to bind.
const BIND_PAUSE: Duration = Duration::from_millis(50);

/// Binds a listener, with `SO_REUSEADDR`; refuses an address beyond loopback unless the layout has TLS or says `insecure`.
pub async fn bind(layout: &Layout, address: &str) -> anyhow::Result<TcpListener> {
    let resolved: Vec<SocketAddr> = tokio::net::lookup_host(address)
        .await
        .with_context(|| format!("cannot resolve {address}; correct the layout or the name service"))?
        .collect();
    if let Some(open) = resolved.iter().find(|at| !layout.insecure && !layout.is_tls_only() && !at.ip().is_loopback()) {
        bail!(
            "{address} is {open}, beyond loopback, and traffic is neither encrypted nor authenticated; \
             use a loopback address, add [tls], or say `insecure = true` in the layout if the network is trusted"
        );
    }
    let Some(&at) = resolved.first() else { bail!("{address} resolves to nothing; correct the layout") };
    if !at.ip().is_loopback() && layout.is_tls_only() && layout.roles.is_none() {
        tracing::warn!(
            "{address} is beyond loopback, and without [roles] whoever reaches an HTTP port can change everything"
        );
    }
    if !at.ip().is_loopback() && !layout.is_tls_only() {
        tracing::warn!(
            "INSECURE: {address} is beyond loopback, and traffic is neither encrypted nor authenticated: whoever reaches \
             it can read and change everything. The layout says `insecure = true`: keep strangers off this network"
        );
    }
    let began = Instant::now();
    loop {
        match listen(at) {
            Ok(listener) => return Ok(listener),
            Err(error) if error.kind() == std::io::ErrorKind::AddrInUse && began.elapsed() < BIND_TIMEOUT => {
                sleep(BIND_PAUSE).await
            }
            Err(error) if error.kind() == std::io::ErrorKind::AddrInUse => {
                let holder = Holder::of(at);
                ensure!(
                    !holder.stays(began.elapsed()),
                    "cannot listen on {address}: it is taken by {holder}; stop that program or give this server another port in the layout"
                );
                sleep(BIND_PAUSE).await;
            }
            Err(error) if error.kind() == std::io::ErrorKind::AddrNotAvailable => {
                bail!(
                    "cannot listen on {address}: it is not an address of this machine; correct the layout, or start this server on its own machine"
                )
            }
            Err(error) => return Err(error).with_context(|| format!("cannot listen on {address}")),
        }
    }
}

fn listen(at: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = if at.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(at)?;
    socket.listen(BACKLOG)
}

/// How long this machine has been up, including the time that it was suspended. `Instant` stops then, and cached answers would look
/// fresh after a night.
pub fn up_for() -> Duration {
    let since = clock_gettime(ClockId::Boottime);
    // The kernel's clock is neither negative nor denormal.
    Duration::new(since.tv_sec.unsigned_abs(), since.tv_nsec as u32)
}

/// Completes when SIGTERM or SIGINT arrives. The call installs the handlers, so a signal before the first poll counts too.
pub fn terminated() -> impl Future<Output = ()> {
    let handlers = (signal(SignalKind::terminate()), signal(SignalKind::interrupt()));
    async move {
        let (Ok(mut term), Ok(mut int)) = handlers else {
            // Without handlers both signals keep their default effect, which ends the process as well.
            return std::future::pending().await;
        };
        tokio::select! {
            _ = term.recv() => tracing::info!("SIGTERM received"),
            _ = int.recv() => tracing::info!("SIGINT received"),
        }
    }
}

/// Keeps SIGHUP from ending the process. What it asks for happens unasked too: logs are reopened as soon as they have moved, and
/// certificates and tokens are polled. It has a runtime of its own, to be in place before the server's.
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

/// SIGUSR1, by which an operator asks a catalog for a snapshot.
#[derive(Debug)]
pub struct SnapshotSignal(Option<Signal>);

impl SnapshotSignal {
    /// Listens from now on; before, the signal ends the process.
    pub fn listen() -> Self {
        Self(signal(SignalKind::user_defined1()).ok())
    }

    /// Returns when it arrives. May be dropped and called again.
    pub async fn arrives(&mut self) {
        match &mut self.0 {
            Some(signal) => {
                signal.recv().await;
            }
            None => std::future::pending().await,
        }
    }
}
