//! Passes what other replicas send to Raft, and answers them.

use std::{io, path::Path, pin::pin, sync::Arc, time::Duration};

use catalog_model::{
    encoding::{decode, encode},
    frame::Frame,
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, Purpose, write_frame},
    send,
};
use futures::{StreamExt, stream};
use openraft::raft::{TransferLeaderError, VoteResponse};
use tokio::{
    sync::oneshot,
    time::{Instant, sleep_until, timeout},
};

use super::wire::{
    AppendRequest, SnapshotBegin, SnapshotInstalled, TransferAnswer, TransferFrame, VoteAnswer, VoteFrame,
    decode_append, kind,
};
use crate::{
    disk::{Db, Space, codec::StoredVote},
    log::LogStore,
    network::{
        Failover,
        fence::Fence,
        heartbeats,
        pending_acks::PendingAcks,
        raft_timeout::{RAFT_TIMEOUT, in_time},
    },
    raft::{SnapshotMeta, StoredMembership, TypeConfig, Vote},
    state::{Raft, Snapshot, SnapshotReceiver},
};

/// How long the next chunk of a snapshot may take to arrive.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(30);
/// Answers that go out in one write.
const MAX_ANSWERS_PER_WRITE: usize = 64;

/// Serves one Raft connection, after its handshake, until it closes.
///
/// # Errors
/// The socket's, or `InvalidData`. Either closes the connection.
pub async fn serve_raft(
    failover: &Failover,
    log: &LogStore,
    snapshots: &Path,
    purpose: Purpose,
    reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    let (raft, db) = (failover.raft(), failover.db());
    match purpose {
        Purpose::RaftData => serve_appends(raft, db.clone(), failover.fence().clone(), reader, writer).await,
        Purpose::RaftHeartbeat => heartbeats::serve(failover, reader, writer).await,
        Purpose::RaftVote => serve_votes(failover, log, reader, writer).await,
        Purpose::RaftSnapshot => {
            let (vote, snapshot) = receive_snapshot(snapshots, db.space(), reader, &mut writer).await?;
            let response = raft.install_full_snapshot(vote, snapshot).await.map_err(io::Error::other)?;
            let installed = SnapshotInstalled { vote: response.vote.into() };
            write_frame(&mut writer, kind::SNAPSHOT_INSTALLED, &encode(&installed)).await
        }
        other => Err(invalid(format!("{other:?} is not a purpose of Raft"))),
    }
}

async fn serve_appends(
    raft: &Raft,
    db: Db,
    fence: Arc<Fence>,
    reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    let mut pending = PendingAcks::new();
    let (ended, has_ended) = oneshot::channel();
    let requests = stream::unfold((reader, ended, db, fence), |(mut reader, ended, db, fence)| async move {
        let next = reader.next().await.and_then(|frame| frame.map(decode_append).transpose());
        match next.and_then(|request| refuse_for_disk(request, &db)) {
            Ok(Some(request)) => {
                fence.pass(request.vote).await;
                Some((request, (reader, ended, db, fence)))
            }
            end => {
                // The receiver is gone if sending the answers failed first.
                let _ = ended.send(end.map(drop));
                None
            }
        }
    });
    let mut answers = pin!(raft.stream_append(requests.boxed()).ready_chunks(MAX_ANSWERS_PER_WRITE));
    let mut given_up = pin!(async {
        let end = has_ended.await.unwrap_or(Ok(()));
        tokio::time::sleep(RAFT_TIMEOUT).await;
        end
    });
    loop {
        let chunk = tokio::select! {
            chunk = answers.next() => match chunk {
                Some(chunk) => chunk,
                None => return Ok(()),
            },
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

/// Ends the connection when entries arrive and the disk is full or stalled. The leader sends them again later. Heartbeats have a
/// connection of their own, so this replica stays a follower.
fn refuse_for_disk(request: Option<AppendRequest>, db: &Db) -> io::Result<Option<AppendRequest>> {
    if let Some(stall) = db.syncs().stall() {
        return Err(io::Error::other(stall.to_string()));
    }
    match request {
        Some(request) if !request.entries.is_empty() && db.space().is_out() => {
            Err(io::Error::new(io::ErrorKind::StorageFull, db.space().to_string()))
        }
        other => Ok(other),
    }
}

async fn serve_votes(
    failover: &Failover,
    log: &LogStore,
    mut reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    let raft = failover.raft();
    while let Some(frame) = reader.next().await? {
        match frame.kind {
            kind::VOTE => {
                let answer = VoteAnswer::from(vote(raft, decode(&frame.payload)?).await?);
                write_frame(&mut writer, kind::VOTE_ANSWER, &encode(&answer)).await?;
            }
            kind::PRE_VOTE => {
                let request = decode::<VoteFrame>(&frame.payload)?.into_request(None);
                let candidate = StoredVote::from(request.vote).node;
                let mut response = in_time(raft.pre_vote(request)).await?;
                // Only now: Raft may have been saving a vote.
                response.vote_granted &= failover.admits(candidate);
                let answer = VoteAnswer::from(response);
                write_frame(&mut writer, kind::VOTE_ANSWER, &encode(&answer)).await?;
            }
            kind::TERM => {
                let question: u64 = decode(&frame.payload)?;
                write_frame(&mut writer, kind::TERM_ANSWER, &encode(&(question, log.term_voted()))).await?;
            }
            kind::LEADER_CHECK => {
                let report = failover.respond_to_poll(decode::<StoredVote>(&frame.payload)?.into()).await;
                write_frame(&mut writer, kind::LEADER_REPORT, &encode(&report)).await?;
            }
            kind::SPACE => {
                let condition = failover.condition();
                let answer = if frame.payload.is_empty() { encode(&condition.is_fit) } else { condition.encode() };
                write_frame(&mut writer, kind::SPACE_ANSWER, &answer).await?;
            }
            kind::PULSE => failover.silence().pulse(decode::<StoredVote>(&frame.payload)?.into()),
            kind::TRANSFER => {
                let transfer: TransferFrame = decode(&frame.payload)?;
                let answer = match in_time(raft.handle_transfer_leader(transfer.into())).await? {
                    Ok(()) => TransferAnswer::Accepted,
                    Err(TransferLeaderError::VoteChanged { expected, actual }) => {
                        TransferAnswer::VoteChanged { expected: expected.into(), actual: actual.into() }
                    }
                    Err(TransferLeaderError::LogNotFlushed { expected, actual }) => TransferAnswer::LogNotFlushed {
                        expected: expected.map(Into::into),
                        actual: actual.map(Into::into),
                    },
                };
                write_frame(&mut writer, kind::TRANSFER_ANSWER, &encode(&answer)).await?;
            }
            other => return Err(invalid(format!("an unexpected frame {other} among votes"))),
        }
    }
    Ok(())
}

pub(super) async fn vote(raft: &Raft, request: VoteFrame) -> io::Result<VoteResponse<TypeConfig>> {
    let own = in_time(raft.with_raft_state(|state| *state.vote_ref())).await?;
    in_time(raft.vote(request.into_request(Some(own.into())))).await
}

async fn receive_snapshot(
    folder: &Path,
    space: &Space,
    mut reader: FrameReader<OwnedReadHalf>,
    writer: &mut OwnedWriteHalf,
) -> io::Result<(Vote, Snapshot)> {
    let begin = match next_chunk(&mut reader).await? {
        Some(frame) if frame.kind == kind::SNAPSHOT_BEGIN => decode::<SnapshotBegin>(&frame.payload)?,
        _ => return Err(invalid("a snapshot without its beginning".to_owned())),
    };
    // Once for the file and once for the rows in the database. The file stays until there is a newer one.
    if !space.has_room_for(begin.length.saturating_mul(2)) {
        tracing::warn!("refused a snapshot of {} bytes: {space}", begin.length);
        return Err(io::Error::new(io::ErrorKind::StorageFull, space.to_string()));
    }
    let mut receiver = SnapshotReceiver::begin(folder, begin.length).await?;
    loop {
        match next_chunk(&mut reader).await? {
            Some(frame) if frame.kind == kind::SNAPSHOT_CHUNK => {
                receiver.write(frame.payload).await?;
                write_frame(writer, kind::SNAPSHOT_CHUNK_ANSWER, &[]).await?;
            }
            Some(frame) if frame.kind == kind::SNAPSHOT_END => break,
            _ => return Err(invalid("an incomplete snapshot".to_owned())),
        }
    }
    let last_log_id = begin.last_log_id.map(Into::into);
    let meta = SnapshotMeta {
        last_log_id,
        last_membership: StoredMembership::new(begin.membership_log_id.map(Into::into), begin.membership.into()),
    };
    let file = receiver.finish(&meta).await?;
    tracing::info!("received a snapshot of {} bytes up to {:?}", file.len(), begin.last_log_id);
    Ok((begin.vote.into(), Snapshot { meta, snapshot: file }))
}

async fn next_chunk(reader: &mut FrameReader<OwnedReadHalf>) -> io::Result<Option<Frame>> {
    timeout(CHUNK_TIMEOUT, reader.next())
        .await
        .unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "the next chunk of a snapshot took too long")))
}

fn invalid(message: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, message)
}
