//! Receives the leader's appends, whole or in parts, passes them to Raft, and responds.

use std::{io, mem::take, pin::pin, sync::Arc};

use bytes::BytesMut;
use catalog_model::frame::MAX_PAYLOAD;
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, write_frame},
    send,
};
use futures::{StreamExt, stream};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, sleep, sleep_until},
};

use super::{
    Failover,
    pending_acks::PendingAcks,
    raft_timeout::RAFT_TIMEOUT,
    wire::{AppendRequest, decode_append, kind},
};
use crate::disk::Db;

/// The maximum number of append responses that are sent in one write.
const MAX_ANSWERS_PER_WRITE: usize = 64;
/// Reading from the leader pauses while this many receipts for parts of an append are waiting to be sent.
const MAX_RECEIPTS: usize = 4;

/// Serves one connection on which the leader sends log entries.
pub(super) async fn serve(
    failover: &Arc<Failover>,
    reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    let mut pending = PendingAcks::new();
    let (ended, has_ended) = oneshot::channel();
    let (receipts, mut due_receipts) = mpsc::channel(MAX_RECEIPTS);
    let appends = Appends { failover: failover.clone(), reader, receipts };
    let requests = stream::unfold((appends, ended), |(mut appends, ended)| async move {
        match appends.next().await {
            Ok(Some(request)) => Some((request, (appends, ended))),
            end => {
                // The send fails harmlessly if the connection has already ended because writing a response failed.
                let _ = ended.send(end.map(drop));
                None
            }
        }
    });
    let mut answers = pin!(failover.raft().stream_append(requests.boxed()).ready_chunks(MAX_ANSWERS_PER_WRITE));
    let mut given_up = pin!(async {
        let end = has_ended.await.unwrap_or(Ok(()));
        sleep(RAFT_TIMEOUT).await;
        end
    });
    loop {
        let chunk = tokio::select! {
            chunk = answers.next() => match chunk {
                Some(chunk) => chunk,
                None => return Ok(()),
            },
            Some(()) = due_receipts.recv() => {
                write_frame(&mut writer, kind::APPEND_RECEIPT, &[]).await?;
                continue;
            }
            () = sleep_until(pending.due()), if !pending.is_empty() => Vec::new(),
            end = &mut given_up => return end,
        };
        for answer in chunk {
            pending.add(answer.map_err(io::Error::other)?.into(), Instant::now());
        }
        if pending.due() <= Instant::now() {
            send(&mut writer, &pending.take()).await?;
        }
    }
}

struct Appends {
    failover: Arc<Failover>,
    reader: FrameReader<OwnedReadHalf>,
    receipts: mpsc::Sender<()>,
}

impl Appends {
    /// Reads the next complete append request, and returns it once the fence lets it pass to Raft.
    async fn next(&mut self) -> io::Result<Option<AppendRequest>> {
        let mut parts = BytesMut::new();
        while let Some(mut frame) = self.reader.next().await? {
            if parts.len() + frame.payload.len() > MAX_PAYLOAD {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "the parts of an append are too long"));
            }
            if frame.kind == kind::APPEND_PART {
                check_disk(self.failover.db(), true)?;
                parts.extend_from_slice(&frame.payload);
                self.receipts.send(()).await.map_err(io::Error::other)?;
                continue;
            }
            if !parts.is_empty() {
                parts.extend_from_slice(&frame.payload);
                frame.payload = take(&mut parts).freeze();
            }
            let request = decode_append(frame)?;
            check_disk(self.failover.db(), !request.entries.is_empty())?;
            self.failover.silence().appended(request.vote);
            self.failover.fence().pass(request.vote).await;
            return Ok(Some(request));
        }
        Ok(None)
    }
}

/// Fails, which closes the connection, if the disk is stalled, or is full and the append has entries. The leader
/// resends them later. Heartbeats use another connection, so this replica stays a follower.
fn check_disk(db: &Db, has_entries: bool) -> io::Result<()> {
    if let Some(stall) = db.syncs().stall() {
        return Err(io::Error::other(stall.to_string()));
    }
    if has_entries && db.space().is_out() {
        return Err(io::Error::new(io::ErrorKind::StorageFull, db.space().to_string()));
    }
    Ok(())
}
