//! Passes the requests of other replicas to Raft, and sends the responses.

use std::{io, path::Path, sync::Arc, time::Duration};

use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    frame::invalid,
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, Hello, Purpose, write_frame},
};
use openraft::raft::{TransferLeaderError, VoteResponse};

use super::wire::{SnapshotBegin, SnapshotInstalled, TransferAnswer, TransferFrame, VoteAnswer, VoteFrame, kind};
use crate::{
    disk::{Space, codec::StoredVote},
    log::LogStore,
    network::{Failover, append_server, heartbeats, raft_timeout::in_time},
    raft::{SnapshotMeta, StoredMembership, TypeConfig, Vote},
    state::{Raft, Snapshot, SnapshotReceiver},
};

/// For how long the sender of a snapshot may be silent.
const SNAPSHOT_SILENCE: Duration = Duration::from_secs(30);

/// Serves one Raft connection, after its handshake, until it closes.
///
/// # Errors
/// A socket error, or `InvalidData` for a protocol violation. Either closes the connection.
pub async fn serve_raft(
    failover: &Arc<Failover>,
    log: &LogStore,
    snapshots: &Path,
    hello: &Hello,
    reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    let raft = failover.raft();
    let db = failover.db();
    let (sender, _) = hello.sender_replica.ok_or_else(|| invalid("the sender is not a replica: check its layout"))?;
    match hello.purpose {
        Purpose::RaftData => append_server::serve(failover, reader, writer).await,
        Purpose::RaftHeartbeat => heartbeats::serve(failover, reader, writer).await,
        Purpose::RaftVote => serve_votes(failover, log, sender, reader, writer).await,
        Purpose::RaftSnapshot => {
            let (vote, snapshot) = receive_snapshot(snapshots, db.space(), reader, &mut writer).await?;
            let response = raft.install_full_snapshot(vote, snapshot).await.map_err(io::Error::other)?;
            let installed = SnapshotInstalled { vote: response.vote.into() };
            write_frame(&mut writer, kind::SNAPSHOT_INSTALLED, &encode(&installed)).await
        }
        other => Err(invalid(format!("{other:?} is not a purpose of Raft: report this bug"))),
    }
}

async fn serve_votes(
    failover: &Failover,
    log: &LogStore,
    sender: NodeId,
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
                // Check after Raft has answered, because Raft may have been saving a vote meanwhile.
                response.vote_granted &= failover.admits(candidate);
                write_frame(&mut writer, kind::VOTE_ANSWER, &encode(&VoteAnswer::from(response))).await?;
            }
            kind::TERM => {
                let question: u64 = decode(&frame.payload)?;
                write_frame(&mut writer, kind::TERM_ANSWER, &encode(&(question, log.term_voted()))).await?;
            }
            kind::LEADER_CHECK => {
                let report = failover.respond_to_poll(sender, decode::<StoredVote>(&frame.payload)?.into()).await;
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
            other => return Err(super::unexpected_frame(other)),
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
    let begin = match reader.next_unless_silent(SNAPSHOT_SILENCE).await? {
        Some(frame) if frame.kind == kind::SNAPSHOT_BEGIN => decode::<SnapshotBegin>(&frame.payload)?,
        _ => return Err(invalid("a snapshot without its beginning has arrived: wait for the leader's retry")),
    };
    // The snapshot needs space twice: for the file, which is kept until there is a newer one, and for its rows in the
    // database.
    if !space.has_room_for(begin.length.saturating_mul(2)) {
        tracing::warn!("refused a snapshot of {} bytes: {space}", begin.length);
        return Err(io::Error::new(io::ErrorKind::StorageFull, space.to_string()));
    }
    let mut receiver = SnapshotReceiver::begin(folder, begin.length).await?;
    loop {
        match reader.next_unless_silent(SNAPSHOT_SILENCE).await? {
            Some(frame) if frame.kind == kind::SNAPSHOT_CHUNK => {
                receiver.write(frame.payload).await?;
                write_frame(writer, kind::SNAPSHOT_CHUNK_ANSWER, &[]).await?;
            }
            Some(frame) if frame.kind == kind::SNAPSHOT_END => break,
            _ => return Err(invalid("an incomplete snapshot has arrived: wait for the leader's retry")),
        }
    }
    let meta = SnapshotMeta {
        last_log_id: begin.last_log_id.map(Into::into),
        last_membership: StoredMembership::new(begin.membership_log_id.map(Into::into), begin.membership.into()),
    };
    let file = receiver.finish(&meta).await?;
    tracing::info!("received a snapshot of {} bytes up to {:?}", file.len(), begin.last_log_id);
    Ok((begin.vote.into(), Snapshot { meta, snapshot: file }))
}
