//! The operating system's sockets and clock. `simulated.rs` replaces this module in simulations.

use std::{
    io,
    net::{SocketAddr, UdpSocket},
    sync::OnceLock,
    time::Duration,
};

pub use tokio::net::{
    TcpListener, TcpStream,
    tcp::{OwnedReadHalf, OwnedWriteHalf},
};
use tokio::{net::TcpSocket, time::Instant};

use crate::{
    resolver::resolve,
    shortage::{Resource, is_out_of_files},
};

/// How long sent data may stay unacknowledged before the connection is closed. This allows two retransmissions within a
/// data centre.
const ACKNOWLEDGED: Duration = Duration::from_millis(500);

/// Connects to `host:port`.
///
/// The servers' default ports are in the range of ephemeral ports. The socket sets `SO_REUSEADDR`, so that a server can
/// still listen on the local port that this connection was assigned.
pub async fn connect(address: &str) -> io::Result<TcpStream> {
    let mut failed = io::Error::new(io::ErrorKind::InvalidInput, format!("{address} resolves to nothing"));
    for at in resolve(address).await? {
        match connect_by(socket_for(at).map_err(|error| explained(error, at))?, at).await {
            Ok(stream) => return Ok(stream),
            Err(error) => failed = explained(error, at),
        }
    }
    Err(failed)
}

/// If a connection to `at` failed because this process has run out of something, records that, and returns an error
/// that says so. The kernel's own words would seem to blame the peer.
fn explained(error: io::Error, at: SocketAddr) -> io::Error {
    let lacking = match error.kind() {
        io::ErrorKind::AddrNotAvailable if has_address_for(at) => Resource::Ports,
        _ if is_out_of_files(&error) => Resource::Files,
        _ => return error,
    };
    lacking.note_failure();
    io::Error::new(error.kind(), format!("the connecting program {lacking}"))
}

/// Whether this machine has a source address for `peer`. The lack of one, as without IPv6, gives the same error as a
/// lack of ports. Connecting a UDP socket chooses that address, takes no TCP port, and sends nothing.
fn has_address_for(peer: SocketAddr) -> bool {
    let any = if peer.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" };
    UdpSocket::bind(any).and_then(|socket| socket.connect(peer)).is_ok()
}

/// Looks up the host of `host:port`, so that a later [`connect`] does not wait for the name service. A failure is
/// logged.
pub async fn resolve_ahead(address: &str) {
    let _ = resolve(address).await;
}

/// The current time, and the time elapsed since this process first called this function.
pub(crate) fn clock() -> (Instant, Duration) {
    static START: OnceLock<std::time::Instant> = OnceLock::new();
    let now = Instant::now();
    (now, now.into_std().saturating_duration_since(*START.get_or_init(std::time::Instant::now)))
}

fn socket_for(peer: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if peer.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true).map(|()| socket)
}

/// Connects `socket` to `at`, and treats a self-connection as refused. If nothing listens on a local port, the kernel
/// may pick that same port as the source port and connect the socket to itself.
async fn connect_by(socket: TcpSocket, at: SocketAddr) -> io::Result<TcpStream> {
    let stream = socket.connect(at).await?;
    if stream.local_addr()? == at { Err(io::ErrorKind::ConnectionRefused.into()) } else { Ok(stream) }
}

/// Makes the connection close soon after the peer's machine stops responding, so that a request can be retried at
/// another replica. A server that is busy, suspended or waiting for its disk stays connected only while its receive
/// buffer has room, because the timeout also covers data that cannot be sent (tcp(7), `TCP_USER_TIMEOUT`). So use this
/// only for requests that can be retried elsewhere. Connections for Raft, snapshots and backups must tolerate a slow
/// receiver, and do not use it.
pub fn detect_dead_peer(stream: &TcpStream) -> io::Result<()> {
    socket2::SockRef::from(stream).set_tcp_user_timeout(Some(ACKNOWLEDGED))
}

/// Turns off Nagle's algorithm, which would delay small frames, and turns on keep-alive, which detects hosts that
/// vanished.
pub(crate) fn prepare(stream: &TcpStream) -> io::Result<()> {
    let alive = socket2::TcpKeepalive::new()
        .with_time(Duration::from_secs(15))
        .with_interval(Duration::from_secs(5))
        .with_retries(3);
    stream.set_nodelay(true)?;
    socket2::SockRef::from(stream).set_tcp_keepalive(&alive)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If a connection held the server's port, the server could not listen for a minute after the connection closed.
    #[tokio::test]
    async fn a_server_can_listen_on_the_local_port_of_a_connection() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = listener.local_addr().unwrap();
        let socket = socket_for(server).unwrap();
        // Without the bind, connections of other tests could have the same local port.
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let stream = connect_by(socket, server).await.unwrap();
        let near = stream.local_addr().unwrap();
        drop(TcpListener::bind(near).await.expect("while it is open"));
        drop(stream);
        drop(listener.accept().await.unwrap());
        TcpListener::bind(near).await.expect("once it is closed");
    }

    #[tokio::test]
    async fn a_snapshot_connection_outlasts_a_receiver_that_stalls() {
        use crate::{
            client::Options,
            frame::{self, Purpose},
        };
        use tokio::io::AsyncWriteExt;

        /// More than the buffers of both sockets hold.
        const CHUNKS: usize = 64;
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let options = Options { cluster: "shop".into(), sender: "test".into(), replicas: Vec::new() };
        let send = async |purpose: Purpose| {
            let hello = frame::Hello { version: purpose.version(), ..options.hello(1, purpose) };
            let (connected, receiver) =
                tokio::join!(frame::connect(&address, &hello, Duration::from_secs(30)), async {
                    let (_, reader, mut writer) = frame::accept(listener.accept().await.unwrap().0).await.unwrap();
                    frame::welcome(&mut writer, 1, 1, catalog_model::levels::NEWEST_LEVEL).await.unwrap();
                    (reader, writer)
                });
            let sending = tokio::spawn(async move {
                let mut connected = connected?;
                for _ in 0..CHUNKS {
                    frame::write_frame(&mut connected.writer, 1, &vec![0; frame::MAX_CHUNK]).await?;
                }
                connected.writer.shutdown().await
            });
            (sending, receiver)
        };
        let (snapshot, (mut reader, _writer)) = send(Purpose::RaftSnapshot).await;
        tokio::time::sleep(ACKNOWLEDGED * 4).await;
        assert!(!snapshot.is_finished(), "the sender waits");
        for _ in 0..CHUNKS {
            assert!(reader.next().await.unwrap().is_some());
        }
        snapshot.await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn a_socket_never_connects_to_itself() {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let own = socket.local_addr().unwrap();
        let error = connect_by(socket, own).await.expect_err("nobody listens there");
        assert_eq!(error.kind(), io::ErrorKind::ConnectionRefused);
    }
}
