//! Opens and accepts connections: plain, with TLS, or both while a cluster migrates to TLS.

use std::{error::Error, future::pending, io, sync::Arc, time::Duration};

use cluster_tls::{ALPN, Credentials, Peer, role_name};
use rustls::{pki_types::ServerName, server::Acceptor};
use tokio::time::sleep;
use tokio_rustls::{LazyConfigAcceptor, TlsConnector};

use super::{
    sockets::{self, TcpStream},
    stream::Stream,
};

/// The first two bytes of a TLS ClientHello record. Neither HTTP nor the store's own handshake begins with them.
const GREETING: [u8; 2] = [0x16, 0x03];
/// The delay before peeking again at a new connection that has sent only one byte, too few to detect TLS.
const PEEK_PAUSE: Duration = Duration::from_millis(20);

/// The kind of port at which a connection arrives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Port {
    /// A replica's peer port, where every TLS client must present a certificate.
    Peer,
    /// An HTTP port, where a TLS client must present a certificate only if it offers the store's ALPN protocol.
    Http,
}

/// The TLS settings with which a server or a tool opens and accepts connections. The default uses no TLS. Cheap to
/// clone.
#[derive(Debug, Clone, Default)]
pub struct Transport {
    credentials: Option<Arc<Credentials>>,
    is_tls_only: bool,
}

impl Transport {
    /// Creates a transport that uses TLS. With `also_plain`, it also allows unencrypted connections with peers that
    /// have no TLS.
    pub fn tls(credentials: Credentials, also_plain: bool) -> Self {
        Self { credentials: Some(Arc::new(credentials)), is_tls_only: !also_plain }
    }

    /// The transport's TLS certificates and key; `None` if it uses no TLS.
    #[doc(hidden)]
    pub fn credentials(&self) -> Option<&Arc<Credentials>> {
        self.credentials.as_ref()
    }

    /// Whether plain connections must be refused.
    #[doc(hidden)]
    pub fn is_tls_only(&self) -> bool {
        self.is_tls_only
    }

    /// The timeout for connecting, given the timeout `plain` for an unencrypted connection. It is doubled with TLS,
    /// which needs more round trips.
    #[doc(hidden)]
    pub fn connect_timeout(&self, plain: Duration) -> Duration {
        if self.credentials.is_some() { plain * 2 } else { plain }
    }

    /// Connects to the server named `server`, such as `order-1`, at `address` (`host:port`). With TLS, the peer's
    /// certificate must belong to that server.
    #[doc(hidden)]
    pub async fn connect(&self, server: &str, address: &str) -> io::Result<(Stream, Option<Peer>)> {
        let open = async || {
            let socket = sockets::connect(address).await?;
            socket.set_nodelay(true).map(|()| socket)
        };
        if let Some(credentials) = &self.credentials {
            // The future is boxed because the TLS state would otherwise add kilobytes to the future of every caller.
            match Box::pin(connect_tls(credentials, server, open().await?)).await {
                // Fall back to a plain connection, except after a certificate error: a wrong certificate must be
                // noticed now, and not only when plain connections are turned off.
                Err(error) if !self.is_tls_only && !is_certificate_error(&error) => {}
                connected => return connected,
            }
        }
        Ok((open().await?.into(), None))
    }

    /// Performs the TLS handshake if the client starts one, and otherwise returns a plain stream. The caller must apply
    /// a timeout, and must refuse unwanted plain connections with an error in the client's own protocol.
    #[doc(hidden)]
    pub async fn accept(&self, mut socket: TcpStream, port: Port) -> io::Result<(Stream, Option<Peer>)> {
        // Disable Nagle's algorithm, which would delay a response by up to 40 ms until the client has acknowledged the
        // previous response.
        socket.set_nodelay(true)?;
        match &self.credentials {
            Some(credentials) if greets(&mut socket).await? => Box::pin(accept_tls(credentials, socket, port)).await,
            _ => Ok((socket.into(), None)),
        }
    }

    /// Waits until the certificate of `peer` is no longer trusted. Never returns if the peer presented no certificate.
    #[doc(hidden)]
    pub async fn distrusts(&self, peer: Option<&Peer>) {
        match self.credentials.as_ref().zip(peer) {
            Some((credentials, peer)) => credentials.distrusts(peer).await,
            None => pending().await,
        }
    }
}

/// Whether a connection failed because one side rejected the other's certificate, and not because of the network or
/// malformed data.
pub fn is_certificate_error(error: &io::Error) -> bool {
    use rustls::Error::{InvalidCertificate, NoCertificatesPresented};
    let Some(cause) = error.get_ref() else { return false };
    cause.is::<Impostor>()
        || matches!(cause.downcast_ref(), Some(InvalidCertificate(_) | NoCertificatesPresented))
        || is_refusal_by_peer(error)
}

/// Whether a connection failed because the peer rejected this side with a TLS alert.
pub fn is_refusal_by_peer(error: &io::Error) -> bool {
    matches!(error.get_ref().and_then(|cause| cause.downcast_ref()), Some(rustls::Error::AlertReceived(_)))
}

/// Finds the error of the TLS library among the causes of `error`.
pub fn tls_error<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a rustls::Error> {
    // An `io::Error` skips the error that it wraps when it is asked for its source.
    let wrapped = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref).map(|inner| inner as &dyn Error);
    error.downcast_ref().or_else(|| tls_error(wrapped.or(error.source())?))
}

/// Whether the server refused this client's certificate. In TLS 1.3, a client receives that alert only after it has
/// sent its first request. Servers send it only during the handshake, so the request was never read.
pub fn is_own_certificate_refused(error: &(dyn Error + 'static)) -> bool {
    use rustls::AlertDescription::*;
    let Some(rustls::Error::AlertReceived(alert)) = tls_error(error) else { return false };
    matches!(alert, BadCertificate | CertificateExpired | CertificateRequired | CertificateRevoked | CertificateUnknown)
        || matches!(alert, DecryptError | UnknownCA | UnsupportedCertificate)
}

/// The error for a certificate that is valid, but does not belong to the expected peer.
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
