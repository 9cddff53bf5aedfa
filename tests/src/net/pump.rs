//! Carries bytes in one direction of a connection, with the delays and losses of its link.

use std::{
    io,
    sync::atomic::{AtomicU64, Ordering::Relaxed},
};

use bytes::{Bytes, BytesMut};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::tcp::{OwnedReadHalf, OwnedWriteHalf},
    sync::{mpsc, watch},
    time::{Instant, sleep_until},
};

use super::{LONGEST_QUEUE, Link, Rules};

/// Bytes per piece, about what a network card takes at once.
const PIECE: usize = 16 << 10;
/// On a narrow link, a piece has the bytes of this fraction of a second, but at least a packet.
const PIECES_PER_SECOND: usize = 200;
const PACKET: usize = 1_448;
/// Most pieces in flight. Beyond that the sender waits, as for a full TCP window.
const IN_FLIGHT: usize = 64;

struct Piece {
    bytes: Bytes,
    due: Instant,
}

/// One direction of a connection.
#[derive(Debug, Clone)]
pub(super) struct Direction {
    pub from: String,
    pub to: String,
    pub rules: watch::Receiver<Rules>,
}

impl Direction {
    fn link(&self) -> Link {
        self.rules.borrow().link(&self.from, &self.to)
    }

    fn reverse_link(&self) -> Link {
        self.rules.borrow().link(&self.to, &self.from)
    }

    /// Waits until bytes can arrive.
    pub async fn open(&mut self) {
        self.open_for(0).await;
    }

    async fn open_for(&mut self, bytes: usize) {
        let (from, to) = (self.from.clone(), self.to.clone());
        let _ = self.rules.wait_for(|rules| rules.link(&from, &to).carries(bytes)).await;
    }
}

/// Carries `first` and everything from `from` to `to`, and passes on the end of the stream.
pub(super) async fn pump(
    direction: Direction,
    first: BytesMut,
    from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    carried: &AtomicU64,
) -> io::Result<()> {
    let (pieces, mut arriving) = mpsc::channel(IN_FLIGHT);
    let mut gate = direction.clone();
    let sending = send(direction, first, from, pieces);
    let receiving = async move {
        while let Some(Piece { bytes, due }) = arriving.recv().await {
            sleep_until(due).await;
            gate.open_for(bytes.len()).await;
            to.write_all(&bytes).await?;
            carried.fetch_add(bytes.len() as u64, Relaxed);
        }
        // The end of the stream travels like its bytes.
        gate.open().await;
        to.shutdown().await?;
        // A large piece on its way to the closed end would keep both sockets open until the link heals.
        if gate.reverse_link().largest.is_some() {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        Ok(())
    };
    tokio::try_join!(sending, receiving).map(drop)
}

async fn send(
    direction: Direction,
    first: BytesMut,
    mut from: OwnedReadHalf,
    pieces: mpsc::Sender<Piece>,
) -> io::Result<()> {
    let uplinks = direction.rules.borrow().uplinks.clone();
    let mut next = first;
    loop {
        while !next.is_empty() {
            let link = direction.link();
            let most = link.rate.map_or(usize::MAX, |rate| PACKET.max(rate as usize / PIECES_PER_SECOND));
            let bytes = next.split_to(most.min(next.len())).freeze();
            let sent = link.rate.map_or_else(Instant::now, |rate| uplinks.queue(&direction.from, bytes.len(), rate));
            if pieces.send(Piece { bytes, due: sent + link.delay() }).await.is_err() {
                return Ok(());
            }
            // Each connection has one piece beyond a full queue, so they take turns.
            if sent > Instant::now() + LONGEST_QUEUE {
                sleep_until(sent - LONGEST_QUEUE).await;
            }
        }
        next.reserve(PIECE);
        if from.read_buf(&mut next).await? == 0 {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::{
        net::{TcpListener, TcpStream},
        time::{sleep, timeout},
    };
    use tokio_util::task::AbortOnDropHandle;

    use super::*;
    use crate::net::{ANYBODY, ProxiedPort, proxy};

    #[tokio::test]
    async fn a_lost_packet_does_not_keep_a_closed_connection_open() {
        let public = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = ProxiedPort {
            name: "order-1".to_owned(),
            public: public.local_addr().unwrap().to_string(),
            real: server.local_addr().unwrap().to_string(),
            has_handshake: false,
            encrypted: None,
        };
        let mut client = TcpStream::connect(&port.public).await.unwrap();
        client.write_all(&[0; 2_000]).await.unwrap();
        let link = Link { largest: Some(1_300), ..Link::default() };
        let links = [((ANYBODY.to_owned(), port.name.clone()), link)].into();
        let rules = watch::Sender::new(Rules { links, ..Rules::default() });
        let serving = proxy::serve(public, port.into(), rules.subscribe(), AtomicU64::new(0).into());
        let _proxy = AbortOnDropHandle::new(tokio::spawn(serving));

        drop(server.accept().await.unwrap());
        let reset = async {
            while client.write_all(&[0]).await.is_ok() {
                sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(Duration::from_secs(20), reset).await.expect("the proxy has closed its socket");
    }
}
