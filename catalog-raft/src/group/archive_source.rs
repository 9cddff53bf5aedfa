//! Gives committed entries to an archiver. It reads the log like a follower that catches up, and nothing waits for it.

use std::{io, sync::Arc, time::Duration};

use archive::{
    HistoryId, Segment,
    wire::{Position, REQUEST, RESPONSE, Request, Response},
};
use catalog_model::{
    Revision,
    encoding::{decode_first, encode},
    frame::Frame,
    v2::Action,
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, write_frame},
};
use openraft::{EntryPayload, RaftLogReader};
use tokio::time::timeout;

use super::{archive_progress::ArchiveProgress, reads::Reads};
use crate::{disk::codec::encode_entry, log::LogStore, raft::Entry, threads};

/// How long an archiver may be silent, or take to read a response.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub struct ArchiveSource {
    pub reads: Reads,
    pub log: LogStore,
    /// `None` if the layout has no `[archive]`.
    pub progress: Option<Arc<ArchiveProgress>>,
}

impl ArchiveSource {
    /// Serves a connection whose first frame is `frame`. Calls `sends` before the first entries leave.
    pub async fn serve(
        &self,
        mut frame: Frame,
        mut reader: FrameReader<OwnedReadHalf>,
        mut writer: OwnedWriteHalf,
        sends: impl FnOnce(Revision),
    ) -> io::Result<()> {
        let mut sends = Some(sends);
        loop {
            if frame.kind != REQUEST {
                return Err(io::Error::new(io::ErrorKind::InvalidData, format!("an unexpected frame {}", frame.kind)));
            }
            let response = self.respond(decode_first(&frame.payload)?.0).await;
            let response = response.unwrap_or_else(|error| Response::Refused(error.to_string()));
            if let Response::Segment(segment) = &response
                && let Some(sends) = sends.take()
            {
                sends(segment.first);
            }
            timeout(TIMEOUT, write_frame(&mut writer, RESPONSE, &encode(&response))).await??;
            let Some(next) = timeout(TIMEOUT, reader.next()).await?? else { return Ok(()) };
            frame = next;
        }
    }

    async fn respond(&self, request: Request) -> io::Result<Response> {
        if let Some(why) = self.reads.fault().get() {
            return Ok(Response::Refused(why.clone()));
        }
        let state = self.reads.state();
        let own = HistoryId::of(state.group());
        match request {
            Request::Position { archived } => {
                if let (Some(progress), Some((history, revision))) = (&self.progress, archived)
                    && own == Some(history)
                {
                    progress.report(revision);
                }
                let (applied, purged, keeps_log) = (state.applied(), self.log.purged_index(), self.progress.is_some());
                Ok(Response::Position(Position { history: own, applied, purged, keeps_log }))
            }
            Request::Entries { history, after } => {
                let (applied, hash) = state.hash();
                // Right after a snapshot is installed, a shorter log may still end in entries that were never committed.
                if own != Some(history) || after >= applied || self.log.last_index() < applied {
                    return Ok(Response::NoEntries);
                }
                let entries = self.log.clone().limited_get_log_entries(after + 1, applied + 1).await?;
                if entries.is_empty() {
                    return Ok(Response::NoEntries);
                }
                let state_hash = (after + entries.len() as u64 == applied).then_some(hash);
                threads::run_blocking(move || segment(history, after, &entries, state_hash))
                    .await?
                    .map(Response::Segment)
            }
        }
    }
}

fn segment(history: HistoryId, after: Revision, entries: &[Entry], state_hash: Option<u128>) -> io::Result<Segment> {
    let (mut time_ms, mut has_erasure) = (0, false);
    for entry in entries {
        if let EntryPayload::Normal(batch) = &entry.payload {
            let (_, batch) = batch.decode()?;
            time_ms = time_ms.max(batch.time_ms);
            has_erasure |= batch.commands.iter().any(|command| matches!(command.action, Action::Erase(_)));
        }
    }
    let (first, last) = (after + 1, after + entries.len() as u64);
    let entries = entries.iter().map(|entry| encode_entry(entry).into()).collect();
    Ok(Segment { history, first, last, time_ms, has_erasure, state_hash, entries })
}
