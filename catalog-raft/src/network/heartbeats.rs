//! Answers the leader's heartbeats, without waiting for a sync.
//!
//! openraft answers a heartbeat only when every entry that it has accepted is synced, so a slow disk would end the leader's lease.
//! But a heartbeat only names an entry that the follower has acknowledged before. If that entry is synced under this leader's vote,
//! the answer is known.

use std::{io, pin::pin, time::Duration};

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

/// How long Raft gets to answer for itself.
const RAFT_FIRST: Duration = Duration::from_millis(5);
/// For how long a stalled replica still passes heartbeats to Raft. They keep it from standing for election, but each takes some
/// memory until the sync returns.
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

/// Fails while the disk is stalled: the leader must not count on this replica then.
pub(super) async fn answer(raft: &Raft, db: &Db, request: AppendRequest) -> io::Result<AppendAnswer> {
    if let Some(stall) = db.syncs().stall() {
        if stall.0 < PASSED_ON_FOR {
            drop(timeout(RAFT_FIRST, raft.append_entries(request)).await);
        }
        return Err(io::Error::other(stall.to_string()));
    }
    let (vote, prev) = (request.vote, request.prev_log_id);
    let last = request.entries.last().map(|entry| entry.log_id).or(prev);
    let mut call = pin!(in_time(raft.append_entries(request)));
    let response = match timeout(RAFT_FIRST, &mut call).await {
        Ok(response) => response?,
        Err(_) => match raft.watch_log_progress().get() {
            Some(synced) if synced.vote == vote && synced.last_log_id >= last => {
                return Ok(AppendAnswer::Matching(last.map(Into::into)));
            }
            _ => call.await?,
        },
    };
    Ok(response.into_stream_result(prev, last).into())
}
