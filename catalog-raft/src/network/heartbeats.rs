//! Answers the leader's heartbeats, unless this replica's disk is stalled.

use std::{io, time::Duration};

use catalog_model::encoding::encode;
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, write_frame},
};
use tokio::time::timeout;

use super::{
    Failover,
    raft_timeout::in_time,
    wire::{AppendAnswer, AppendRequest, decode_append, kind},
};
use crate::{disk::Db, state::Raft};

/// How long a replica with a stalled disk waits for Raft to accept a heartbeat.
const PASS_ON_TIMEOUT: Duration = Duration::from_millis(5);
/// For how long a replica with a stalled disk still passes heartbeats to Raft. They keep the replica from starting an
/// election, but each uses some memory until the sync returns.
const PASSED_ON_FOR: Duration = Duration::from_secs(60);

/// Serves one connection for heartbeats.
pub(super) async fn serve(
    failover: &Failover,
    mut reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    while let Some(frame) = reader.next().await? {
        let request = decode_append(frame)?;
        failover.silence().heard(request.vote);
        let answer = answer(failover.raft(), failover.db(), request).await?;
        write_frame(&mut writer, kind::APPEND_ANSWER, &encode(&answer)).await?;
    }
    Ok(())
}

/// Passes a heartbeat to Raft and returns the response. Fails while the disk is stalled, so that the leader does not
/// count on this replica.
pub(super) async fn answer(raft: &Raft, db: &Db, request: AppendRequest) -> io::Result<AppendAnswer> {
    if let Some(stall) = db.syncs().stall() {
        if stall.0 < PASSED_ON_FOR {
            drop(timeout(PASS_ON_TIMEOUT, raft.append_entries(request)).await);
        }
        return Err(io::Error::other(stall.to_string()));
    }
    Ok(in_time(raft.append_entries(request)).await?.into())
}
