//! `dev --listen`: a fixed address for the front end, such as the one that a container publishes.

use std::{
    io::ErrorKind,
    net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener},
    os::{
        linux::net::SocketAddrExt,
        unix::net::{self, UnixDatagram},
    },
    str::FromStr,
    time::Duration,
};

use anyhow::{Context, bail, ensure};
use server_kit::port::Holder;

#[derive(Debug, Clone, Copy)]
pub struct Listen(pub SocketAddr);

impl FromStr for Listen {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let numeric =
            text.strip_prefix("localhost:").map_or_else(|| text.to_owned(), |port| format!("127.0.0.1:{port}"));
        match numeric.parse::<SocketAddr>() {
            Ok(at) if at.port() == 0 => Err("name a port from 1 to 65535, or leave out --listen to get a free one"),
            Ok(at) => Ok(Self(at)),
            Err(_) => Err("write an IP address and a port, such as 127.0.0.1:35303, or 0.0.0.0:35303 in a container"),
        }
    }
}

impl Listen {
    /// The address to which a client on this machine connects.
    pub fn reached_at(self) -> SocketAddr {
        match self.0 {
            at if !at.ip().is_unspecified() => at,
            SocketAddr::V4(at) => (Ipv4Addr::LOCALHOST, at.port()).into(),
            SocketAddr::V6(at) => (Ipv6Addr::LOCALHOST, at.port()).into(),
        }
    }

    pub fn is_beyond_loopback(self) -> bool {
        !self.0.ip().is_loopback()
    }

    /// Reserves the address against dev stores that start at the same time, for as long as the returned socket is open.
    pub fn reserve(self) -> anyhow::Result<UnixDatagram> {
        self.check_free()?;
        let name = net::SocketAddr::from_abstract_name(format!("catalog-store-dev-{}", self.reached_at()))?;
        UnixDatagram::bind_addr(&name)
            .with_context(|| format!("another dev store is starting at {}: give --listen another port", self.0))
    }

    /// Fails if the front end cannot listen here. Otherwise another store on this port would respond to the readiness
    /// check, and tests would write to that store.
    pub fn check_free(self) -> anyhow::Result<()> {
        let at = self.0;
        match TcpListener::bind(at) {
            Ok(_) => Ok(()),
            Err(error) if error.kind() == ErrorKind::AddrInUse => {
                // The front end waits for a port that only a connection occupies.
                let holder = Holder::of(at);
                let is_taken = holder.stays(Duration::ZERO);
                ensure!(!is_taken, "cannot listen on {at}: it is taken by {holder}; give --listen another port");
                Ok(())
            }
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => {
                bail!("cannot listen on {at}: that is not an address of this machine; correct --listen")
            }
            Err(error) => bail!("cannot listen on {at}: {error}; correct --listen"),
        }
    }

    pub fn warning(self) -> String {
        format!(
            "WARNING: this dev store listens on {}, beyond loopback, without TLS. Its test routes are open, even with \
             tokens: whoever reaches it can move its clock and drop its responses. Keep real data out of it, and publish \
             a container's port on loopback only, as in -p 127.0.0.1:{port}:{port}",
            self.0,
            port = self.0.port()
        )
    }
}
