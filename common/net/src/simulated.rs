//! Sockets for the simulated network. turmoil would deliver a write of any size as one message, so these sockets add
//! packets and a send buffer.

use std::{
    cell::RefCell,
    collections::BTreeSet,
    io,
    net::{IpAddr, SocketAddr},
    ops::{Deref, DerefMut},
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    time::{Instant, sleep},
};
pub use turmoil::net::tcp::OwnedReadHalf;
use turmoil::{ToSocketAddrs, net};

/// The payload of a TCP segment on Ethernet.
const PACKET_BYTES: usize = 1_448;
/// After writing this many bytes in one simulation step, a writer waits for the next step, in which the simulation may
/// mark its send buffer as full.
const BURST_BYTES: usize = 64 << 10;
const STEP: Duration = Duration::from_millis(1);

thread_local! {
    /// The network faults that the simulation has injected. A thread-local suffices, because all simulated hosts run on
    /// one thread.
    pub static OBSTACLES: RefCell<Obstacles> = RefCell::default();
}

/// The injected faults that prevent simulated sockets from sending.
#[derive(Debug, Default)]
pub struct Obstacles {
    /// The sender and receiver of each connection whose send buffer is full.
    pub full: BTreeSet<(SocketAddr, SocketAddr)>,
    /// Pairs of a source host and a destination address at which a firewall rejects that host's packets.
    pub rejected: BTreeSet<(IpAddr, SocketAddr)>,
}

/// A simulated connection.
pub type TcpStream = InPackets<net::TcpStream>;
pub type OwnedWriteHalf = InPackets<net::tcp::OwnedWriteHalf>;

/// A simulated socket that splits its writes into packets.
#[derive(Debug)]
pub struct InPackets<S> {
    socket: S,
    local: SocketAddr,
    peer: SocketAddr,
    /// The simulated time of the last write, and the total bytes written at that same instant.
    burst: (Instant, usize),
}

/// A simulated listener.
pub struct TcpListener(net::TcpListener);

impl TcpListener {
    /// Listens at `address` on the simulated host that is currently running.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        net::TcpListener::bind(address).await.map(Self)
    }

    /// Waits for the next connection, and returns it with the peer's address.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let (socket, from) = self.0.accept().await?;
        Ok((TcpStream::new(socket)?, from))
    }

    /// The address at which the listener accepts connections.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

impl TcpStream {
    fn new(socket: net::TcpStream) -> io::Result<Self> {
        Ok(Self { local: socket.local_addr()?, peer: socket.peer_addr()?, burst: (Instant::now(), 0), socket })
    }

    /// Connects to `host:port`.
    pub async fn connect(address: &str) -> io::Result<Self> {
        let stream = Self::new(net::TcpStream::connect(address).await?)?;
        if stream.is_rejected() { Err(io::ErrorKind::ConnectionRefused.into()) } else { Ok(stream) }
    }

    /// Splits the stream into a read half and a write half, which different tasks can use.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        let (reader, socket) = self.socket.into_split();
        (reader, InPackets { socket, local: self.local, peer: self.peer, burst: self.burst })
    }
}

impl<S> InPackets<S> {
    fn is_rejected(&self) -> bool {
        OBSTACLES.with_borrow(|obstacles| obstacles.rejected.contains(&(self.local.ip(), self.peer)))
    }

    fn is_full(&self) -> bool {
        OBSTACLES.with_borrow(|obstacles| obstacles.full.contains(&(self.local, self.peer)))
    }
}

impl<S> Deref for InPackets<S> {
    type Target = S;

    fn deref(&self) -> &S {
        &self.socket
    }
}

impl<S> DerefMut for InPackets<S> {
    fn deref_mut(&mut self) -> &mut S {
        &mut self.socket
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_read(cx, bytes)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for InPackets<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        if self.is_rejected() {
            return Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()));
        }
        let now = Instant::now();
        let burst = if self.burst.0 == now { self.burst.1 } else { 0 };
        if burst >= BURST_BYTES || self.is_full() {
            let waker = cx.waker().clone();
            tokio::spawn(async move {
                sleep(STEP).await;
                waker.wake();
            });
            return Poll::Pending;
        }
        let written = ready!(Pin::new(&mut self.socket).poll_write(cx, &bytes[..bytes.len().min(PACKET_BYTES)]))?;
        self.burst = (now, burst + written);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(cx)
    }
}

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

/// The current time, and how long this simulated host has been running.
pub(crate) fn clock() -> (Instant, Duration) {
    (Instant::now(), turmoil::elapsed())
}
