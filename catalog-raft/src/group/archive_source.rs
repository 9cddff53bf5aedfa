//! Serves committed log entries to an archiver. The archiver reads the log like a follower that is catching up, but no
//! write waits for it.

use std::{
    io,
    net::IpAddr,
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};

use archive::{
    HistoryId, Segment,
    wire::{Details, Findings, Position, REQUEST, RESPONSE, Request, Response, Standing, Ticket},
};
use catalog_model::{
    Revision,
    encoding::{decode_first, encode},
    frame::Frame,
    levels::{Gate, OLDEST_LIVE_LEVEL},
    v2::Action,
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, write_frame_unless_stalled},
};
use openraft::{EntryPayload, RaftLogReader};
use tokio::time::{Instant, timeout};

use super::{
    archive_progress::ArchiveProgress,
    archiver_queue::{ArchiverQueue, Place},
    clocks::now_ms,
    proposals::Proposals,
    reads::Reads,
    rollback,
};
use crate::{
    disk::{
        codec::encode_entry,
        scrub,
        start::{read_archived, write_archived},
    },
    log::LogStore,
    raft::Entry,
    state::Restored,
    threads,
};

/// The timeout for an archiver to send its next request, or to read a response.
const TIMEOUT: Duration = Duration::from_secs(60);
const READ_INDEX_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum number of entries whose timestamps one request may ask for. No archive segment has more entries.
const MAX_TIMES: u64 = 1 << 20;
/// An archiver that passes this gate says when it has found a rollback.
const DATES_ROLLBACKS: Gate = Gate::since(12);

/// Decodes what follows a `Position` request.
fn decode_report(bytes: &[u8]) -> io::Result<(Findings, Option<Ticket>, Option<Standing>)> {
    let ((mut findings, ticket, standing, drill_differences), rest) = decode_first::<(Findings, _, _, _)>(bytes)?;
    findings.drill_differences = drill_differences;
    if !rest.is_empty() || DATES_ROLLBACKS.is_open_at(OLDEST_LIVE_LEVEL) {
        findings.forked_ms = decode_first(rest)?.0;
    }
    Ok((findings, ticket, standing))
}

#[derive(Debug)]
pub struct ArchiveSource {
    pub reads: Reads,
    pub log: LogStore,
    pub proposals: Proposals,
    /// `None` if the layout has no `[archive]`.
    pub progress: Option<Arc<ArchiveProgress>>,
    pub queue: Arc<ArchiverQueue>,
}

impl ArchiveSource {
    /// Serves an archiver's connection, whose first frame is `frame`. Calls `sends` once, before the first entries are
    /// sent.
    pub async fn serve(
        &self,
        from: IpAddr,
        mut frame: Frame,
        mut reader: FrameReader<OwnedReadHalf>,
        mut writer: OwnedWriteHalf,
        sends: impl FnOnce(Revision),
    ) -> io::Result<()> {
        let mut sends = Some(sends);
        let mut reported = 0;
        let mut closed_for = None;
        let mut _place;
        loop {
            if frame.kind != REQUEST {
                return Err(crate::network::unexpected_frame(frame.kind));
            }
            let (request, rest) = decode_first(&frame.payload)?;
            let (findings, ticket, standing) = match request {
                Request::Position { .. } => decode_report(rest)?,
                _ => Default::default(),
            };
            _place = self.queue.enter(Place { from, ticket, standing });
            if let Request::Position { archived: Some((history, revision)) } = request
                && let Some(progress) = &self.progress
                && HistoryId::of(self.reads.state().group()) == Some(history)
            {
                if reported == 0 && revision > 0 {
                    self.remember(&findings.url, revision)?;
                }
                if revision < std::mem::replace(&mut reported, revision) {
                    progress.retract();
                }
                if let Some(forked_ms) = findings.forked_ms.filter(|forked_ms| closed_for != Some(*forked_ms))
                    && rollback::close_store(&self.proposals, self.reads.state(), forked_ms).await
                {
                    closed_for = Some(forked_ms);
                }
                progress.report(revision, findings);
            }
            let response = self.respond(request).await;
            let response = response.unwrap_or_else(|error| Response::Refused(error.to_string()));
            if let Response::Segment(segment) = &response
                && let Some(sends) = sends.take()
            {
                sends(segment.first);
            }
            let payload = match &response {
                Response::Position(position) => {
                    encode(&(&response, self.details(position.purged)?, self.queue.checks_requested.load(Relaxed)))
                }
                _ => encode(&response),
            };
            write_frame_unless_stalled(&mut writer, RESPONSE, &payload, TIMEOUT).await?;
            let Some(next) = timeout(TIMEOUT, reader.next()).await?? else { return Ok(()) };
            frame = next;
        }
    }

    /// Records a new archive on disk before the status shows it, so that no archiver can later start a different
    /// archive in its place.
    fn remember(&self, url: &str, revision: Revision) -> io::Result<()> {
        let state = self.reads.state();
        if read_archived(state.db())?.is_none_or(|(known, _)| known != url) {
            write_archived(state.db(), &(url.to_owned(), revision.min(state.applied())));
        }
        Ok(())
    }

    async fn respond(&self, request: Request) -> io::Result<Response> {
        if let Some(why) = self.reads.fault().get() {
            return Ok(Response::Refused(why.clone()));
        }
        let state = self.reads.state();
        let own = HistoryId::of(state.group());
        match request {
            Request::Position { .. } => {
                let applied = state.applied();
                let purged = self.log.purged_index();
                Ok(Response::Position(Position { history: own, applied, purged, keeps_log: self.progress.is_some() }))
            }
            Request::Entries { history, after } => {
                let (applied, hash) = state.hash();
                // Right after a snapshot is installed, the log may end before `applied`, in entries that were never
                // committed.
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
            Request::Times { first, last } => {
                if last > state.applied().min(self.log.last_index()) || last.saturating_sub(first) > MAX_TIMES {
                    return Ok(Response::NoEntries);
                }
                let mut times = Vec::new();
                let mut next = first.max(self.log.purged_index() + 1);
                while next <= last {
                    let entries = self.log.clone().limited_get_log_entries(next, last + 1).await?;
                    if entries.is_empty() {
                        return Ok(Response::NoEntries);
                    }
                    next += entries.len() as u64;
                    times.extend(threads::run_blocking(move || times_of(&entries)).await??);
                }
                Ok(Response::Times(times))
            }
            Request::ReadIndex => {
                let index = self.reads.read_index_from_leader(Instant::now() + READ_INDEX_TIMEOUT).await;
                Ok(index.map_or_else(|refusal| Response::Refused(refusal.to_string()), Response::ReadIndex))
            }
            Request::Archivers { check } => Ok(Response::Archivers(self.queue.standings(check))),
        }
    }

    fn details(&self, purged: Revision) -> io::Result<Details> {
        let state = self.reads.state();
        let db = state.db();
        let erased_at = Some(state.erased_at()).filter(|revision| *revision <= purged);
        Ok(Details {
            now_ms: now_ms(),
            parent: HistoryId::of(state.parent_group()),
            restored: Restored::on(db)?.map_or(0, |restored| restored.revision),
            purged_erasure: erased_at.unwrap_or_else(|| scrub::scrubbed(db)),
            archived: read_archived(db)?,
            queue: self.queue.tickets(),
        })
    }
}

fn times_of(entries: &[Entry]) -> io::Result<Vec<u64>> {
    let time = |entry: &Entry| match &entry.payload {
        EntryPayload::Normal(batch) => Ok(batch.decode()?.1.time_ms),
        _ => Ok(0),
    };
    entries.iter().map(time).collect()
}

/// Whether `action` erases data or removes tokens. A recovery to an earlier revision must still apply such an action.
fn counts_as_erasure(action: &Action) -> bool {
    matches!(action, Action::Erase(_) | Action::EraseAged(_) | Action::RemoveTokens(_))
}

/// Builds an archive segment from `entries`, ending it early if their timestamps go backwards. A segment's name
/// contains only its greatest timestamp, which must belong to its last write, because an earlier write may be shared
/// with another timeline.
fn segment(history: HistoryId, after: Revision, entries: &[Entry], state_hash: Option<u128>) -> io::Result<Segment> {
    let mut time_ms = 0;
    let mut first_erasure = None;
    let mut cut = None;
    for (position, entry) in entries.iter().enumerate() {
        if let EntryPayload::Normal(batch) = &entry.payload {
            let (_, batch) = batch.decode()?;
            if batch.time_ms >= time_ms {
                time_ms = batch.time_ms;
                cut = None;
            } else if batch.time_ms > 0 {
                cut.get_or_insert(position);
            }
            if batch.commands.iter().any(|command| counts_as_erasure(&command.action)) {
                first_erasure.get_or_insert(position);
            }
        }
    }
    let (entries, state_hash) = cut.map_or((entries, state_hash), |cut| (&entries[..cut], None));
    let has_erasure = first_erasure.is_some_and(|position| position < entries.len());
    let last = after + entries.len() as u64;
    let entries = entries.iter().map(|entry| encode_entry(entry).into()).collect();
    Ok(Segment { history, first: after + 1, last, time_ms, has_erasure, state_hash, entries })
}
