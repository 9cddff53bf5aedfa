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
    let (pieces, mut arriving) = mpsc::channel::<(Instant, Bytes)>(IN_FLIGHT);
    let mut gate = direction.clone();
    let sending = send(direction, first, from, pieces);
    let receiving = async move {
        while let Some((due, piece)) = arriving.recv().await {
            sleep_until(due).await;
            gate.open_for(piece.len()).await;
            to.write_all(&piece).await?;
            carried.fetch_add(piece.len() as u64, Relaxed);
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
    pieces: mpsc::Sender<(Instant, Bytes)>,
) -> io::Result<()> {
    let mut last = Instant::now();
    let mut next = first;
    loop {
        if !next.is_empty() {
            let now = Instant::now();
            last = now + direction.link().transit(next.len(), last - now);
            if pieces.send((last, next.split().freeze())).await.is_err() {
                return Ok(());
            }
        }
        next.reserve(PIECE);
        if from.read_buf(&mut next).await? == 0 {
            return Ok(());
        }
    }
}
