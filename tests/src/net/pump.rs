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

use super::{Link, Rules};

/// Bytes per piece, about what a network card takes at once.
const PIECE: usize = 16 << 10;
/// Most pieces in flight. Beyond that the sender waits, as for a full TCP window.
const IN_FLIGHT: usize = 64;

struct Piece {
    bytes: Bytes,
    due: Instant,
    /// Whether a narrow link has set `due`. Its queue drains at once when it widens, like a router's.
    is_throttled: bool,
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

    /// Waits until bytes can arrive.
    pub async fn open(&mut self) {
        self.open_for(0).await;
    }

    async fn widened(&mut self) {
        let (from, to) = (self.from.clone(), self.to.clone());
        let _ = self.rules.wait_for(|rules| rules.link(&from, &to).rate.is_none()).await;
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
        while let Some(Piece { bytes, due, is_throttled }) = arriving.recv().await {
            tokio::select! {
                () = sleep_until(due) => {}
                () = gate.widened(), if is_throttled => {}
            }
            gate.open_for(bytes.len()).await;
            to.write_all(&bytes).await?;
            carried.fetch_add(bytes.len() as u64, Relaxed);
        }
        // The end of the stream travels like its bytes.
        gate.open().await;
        to.shutdown().await
    };
    tokio::try_join!(sending, receiving).map(drop)
}

async fn send(
    direction: Direction,
    first: BytesMut,
    mut from: OwnedReadHalf,
    pieces: mpsc::Sender<Piece>,
) -> io::Result<()> {
    let (mut last, mut is_throttled) = (Instant::now(), false);
    let mut next = first;
    loop {
        if !next.is_empty() {
            let (now, link) = (Instant::now(), direction.link());
            if is_throttled && link.rate.is_none() {
                last = now;
            }
            (last, is_throttled) = (now + link.transit(next.len(), last - now), link.rate.is_some());
            if pieces.send(Piece { bytes: next.split().freeze(), due: last, is_throttled }).await.is_err() {
                return Ok(());
            }
        }
        next.reserve(PIECE);
        if from.read_buf(&mut next).await? == 0 {
            return Ok(());
        }
    }
}
