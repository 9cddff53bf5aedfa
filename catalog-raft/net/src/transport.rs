//! Makes and accepts connections: plain, with TLS, or both while a cluster changes over.

use std::{future::pending, io, sync::Arc, time::Duration};

use cluster_tls::{ALPN, Credentials, Peer, role_name};
use rustls::{pki_types::ServerName, server::Acceptor};
use tokio::time::sleep;
use tokio_rustls::{LazyConfigAcceptor, TlsConnector};

use super::{
    sockets::{self, TcpStream},
    stream::Stream,
};

/// How a greeting of TLS begins. Neither HTTP nor our handshake does.
const GREETING: [u8; 2] = [0x16, 0x03];
/// The pause before another look at a connection that has sent a single byte.
const PEEK_PAUSE: Duration = Duration::from_millis(20);

/// The kind of port at which a connection arrives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    /// Everybody must show a certificate.
    Peer,
    /// Only those who offer to.
    Http,
}

/// How one server or tool connects and is connected to. The default is plain. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Transport {
    credentials: Option<Arc<Credentials>>,
    is_tls_only: bool,
}

impl Transport {
    /// With TLS. `also_plain`: without it where the other side has none.
    pub fn tls(credentials: Credentials, also_plain: bool) -> Self {
        Self { credentials: Some(Arc::new(credentials)), is_tls_only: !also_plain }
    }

    /// Its certificates.
    pub fn credentials(&self) -> Option<&Arc<Credentials>> {
        self.credentials.as_ref()
    }

    /// Whether plain connections must be refused.
    pub fn is_tls_only(&self) -> bool {
        self.is_tls_only
    }

    /// How long it may take to connect, if a plain connection may take `plain`. TLS needs more round trips.
    pub fn connect_timeout(&self, plain: Duration) -> Duration {
        if self.credentials.is_some() { plain * 2 } else { plain }
    }

    /// The old name of [`Transport::connect_timeout`].
    #[doc(hidden)]
    pub fn patience(&self, plain: Duration) -> Duration {
        self.connect_timeout(plain)
    }

    /// Connects to `server`, such as `order-1`, at `host:port`. With TLS it must prove to be that one.
    pub async fn connect(&self, server: &str, address: &str) -> io::Result<(Stream, Option<Peer>)> {
        let open = async || {
            let socket = sockets::connect(address).await?;
            socket.set_nodelay(true).map(|()| socket)
        };
        if let Some(credentials) = &self.credentials {
            // Boxed, as in `accept`: the state of TLS would make the future of each caller larger by kilobytes.
            match Box::pin(connect_tls(credentials, server, open().await?)).await {
                // A wrong certificate must show now, and not when plain connections are turned off.
                Err(error) if !self.is_tls_only && !is_certificate_error(&error) => {}
                connected => return connected,
            }
        }
        Ok((open().await?.into(), None))
    }

    /// Answers the greeting of TLS if there is one. The caller limits the time, and refuses a plain connection in words that its
    /// client understands.
    pub async fn accept(&self, mut socket: TcpStream, port: Port) -> io::Result<(Stream, Option<Peer>)> {
        // Otherwise an answer waits up to 40 ms until the client has acknowledged the one before.
        socket.set_nodelay(true)?;
        match &self.credentials {
            Some(credentials) if greets(&mut socket).await? => Box::pin(accept_tls(credentials, socket, port)).await,
            _ => Ok((socket.into(), None)),
        }
    }

    /// Returns when `peer` is no longer trusted. Never, if it has shown no certificate.
    pub async fn distrusts(&self, peer: Option<&Peer>) {
        match self.credentials.as_ref().zip(peer) {
            Some((credentials, peer)) => credentials.distrusts(peer).await,
            None => pending().await,
        }
    }
}

/// Whether a connection failed because one side did not accept the other, and not because of the network or of garbage.
pub fn is_certificate_error(error: &io::Error) -> bool {
    use rustls::Error::{InvalidCertificate, NoCertificatesPresented};
    let Some(cause) = error.get_ref() else { return false };
    cause.is::<Impostor>()
        || matches!(cause.downcast_ref(), Some(InvalidCertificate(_) | NoCertificatesPresented))
        || is_refusal_by_peer(error)
}

/// Whether it was the other side that did not accept this one.
pub fn is_refusal_by_peer(error: &io::Error) -> bool {
    matches!(error.get_ref().and_then(|cause| cause.downcast_ref()), Some(rustls::Error::AlertReceived(_)))
}

/// A valid certificate of somebody else.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Impostor(String);

fn impostor(why: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, Impostor(why.to_string()))
}

async fn greets(socket: &mut TcpStream) -> io::Result<bool> {
    let mut first = [0; 2];
    while socket.peek(&mut first).await? == 1 && first[0] == GREETING[0] {
        sleep(PEEK_PAUSE).await;
    }
    Ok(first == GREETING)
}

async fn connect_tls(credentials: &Credentials, server: &str, socket: TcpStream) -> io::Result<(Stream, Option<Peer>)> {
    let name = ServerName::try_from(role_name(server, credentials.cluster())).map_err(io::Error::other)?;
    let stream = TlsConnector::from(credentials.configs().client.clone()).connect(name, socket).await?;
    let peer = credentials.peer(stream.get_ref().1.peer_certificates().unwrap_or_default()).map_err(impostor)?;
    if peer.holder.to_string() != server {
        return Err(impostor(format_args!("its certificate is that of {}, not of {server}", peer.holder)));
    }
    Ok((Stream::Tls(Box::new(stream.into())), Some(peer)))
}

async fn accept_tls(credentials: &Credentials, socket: TcpStream, port: Port) -> io::Result<(Stream, Option<Peer>)> {
    let greeted = LazyConfigAcceptor::new(Acceptor::default(), socket).await?;
    let offers = greeted.client_hello().alpn().is_some_and(|mut protocols| protocols.any(|name| name == ALPN));
    let configs = credentials.configs();
    let config = if offers || port == Port::Peer { &configs.mutual } else { &configs.public };
    let stream = greeted.into_stream(config.clone()).await?;
    let peer = stream.get_ref().1.peer_certificates().map(|chain| credentials.peer(chain));
    Ok((Stream::Tls(Box::new(stream.into())), peer.transpose().map_err(impostor)?))
}
