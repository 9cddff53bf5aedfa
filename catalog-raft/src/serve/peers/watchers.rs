//! Streams the changes to one watcher.

use std::{io, time::Duration};

use catalog_model::{
    encoding::{decode, encode},
    protocol::{WATCH, WATCH_FROM, WATCH_IDLE_MS, WatchFrame, WatchFrom, events_frame},
    stock_events,
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, write_frame_unless_stalled},
    next_tick,
};

use crate::{
    group::reads::Reads,
    network::unexpected_frame,
    state::watch_buffer::{Compacted, EventRange},
};

/// The connection is closed if the watcher reads nothing for this long.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Serves a watcher until it closes the connection or falls behind the buffer, or the replica stops.
pub(super) async fn serve(
    reads: &Reads,
    mut reader: FrameReader<OwnedReadHalf>,
    mut writer: OwnedWriteHalf,
) -> io::Result<()> {
    let from: WatchFrom = match reader.next().await? {
        Some(frame) if frame.kind == WATCH_FROM => decode(&frame.payload)?,
        Some(frame) => return Err(unexpected_frame(frame.kind)),
        None => return Ok(()),
    };
    let buffer = reads.state().watch_buffer();
    let mut progress = buffer.progress();
    let mut position = from.after.unwrap_or_else(|| *progress.borrow());
    let mut is_idle = true;
    // Whether the log is known to reach the requested position.
    let mut is_in_log = false;
    loop {
        let reached = *progress.borrow_and_update();
        is_in_log |= position <= reached;
        if !is_in_log {
            // The position is ahead of this replica. Either other replicas have applied more, or the position is from
            // an earlier store with the same name.
            match reads.log_end().await {
                Some(end) if end < position => {
                    return write(&mut writer, &encode(&WatchFrame::Compacted { oldest: buffer.oldest() })).await;
                }
                end => is_in_log = end.is_some(),
            }
        }
        let (mut frame, upto) = match buffer.since(position) {
            Ok(EventRange { upto, events }) => (events_frame(position, upto, &events), upto),
            Err(Compacted { oldest }) => return write(&mut writer, &encode(&WatchFrame::Compacted { oldest })).await,
        };
        if upto > position || is_idle {
            stock_events::append(&mut frame, &buffer.stock.between(position, upto), upto);
            write(&mut writer, &frame).await?;
            position = upto;
            is_idle = false;
            continue;
        }
        tokio::select! {
            changed = progress.changed() => if changed.is_err() { return Ok(()) },
            () = next_tick(Duration::from_millis(WATCH_IDLE_MS)) => match reads.left_behind() {
                Some(stall) => return Err(io::Error::other(stall.to_string())),
                None => is_idle = true,
            },
            frame = reader.next() => match frame? {
                Some(frame) => return Err(unexpected_frame(frame.kind)),
                None => return Ok(()),
            },
        }
    }
}

async fn write(writer: &mut OwnedWriteHalf, frame: &[u8]) -> io::Result<()> {
    write_frame_unless_stalled(writer, WATCH, frame, WRITE_TIMEOUT).await
}
