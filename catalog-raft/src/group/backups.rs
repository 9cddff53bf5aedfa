//! Sends a backup to an operator: a snapshot that includes every write acknowledged before the request.

use std::{io, sync::Arc, time::Duration};

use catalog_model::{
    Revision,
    encoding::encode,
    frame::Frame,
    protocol::{BACKUP, BACKUP_BYTES, BACKUP_STEP, BackupStep},
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, MAX_CHUNK, write_frame},
};
use http_api::peer_refusals::BUSY;
use server_kit::bulk::CommitRate;
use tokio::{
    io::AsyncWrite,
    sync::Mutex,
    time::{Instant, MissedTickBehavior, interval, timeout},
};

use super::{
    clocks::now_ms,
    notes::{Backup, NoteBook, Notes},
    reads::Reads,
    snapshots::Snapshots,
};
use crate::state::SnapshotFile;

/// The interval between progress messages to the client while the backup's snapshot is being written.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout for getting a read index from the leader and applying the log up to that index.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(10);
/// The minimum interval between two chunks of a backup, so that it hardly slows buys: 32 MB/s, halved during a busy
/// sale.
const CHUNK_EVERY: Duration = Duration::from_millis(32);
/// The timeout for the client to send its request, or to read a status message.
const READ_WITHIN: Duration = Duration::from_secs(30);
/// How long the client may stop reading the backup, as a pipe does while somebody types a passphrase. The timeout can
/// be long because other replicas can make backups meanwhile, and TCP detects a dead machine.
const STALL_TIMEOUT: Duration = Duration::from_secs(60 * 60);

/// Makes backups, one at a time.
#[derive(Debug)]
pub struct Backups {
    reads: Reads,
    snapshots: Snapshots,
    notes: Arc<NoteBook>,
    one: Mutex<()>,
}

impl Backups {
    pub fn new(reads: Reads, snapshots: Snapshots, notes: Arc<NoteBook>) -> Self {
        Self { reads, snapshots, notes, one: Mutex::default() }
    }

    /// Serves one backup connection, whose [`first_frame`] is `first`. Calls `sends` before any data of the backup is
    /// sent.
    pub async fn serve(
        &self,
        first: &Frame,
        mut reader: FrameReader<OwnedReadHalf>,
        mut writer: OwnedWriteHalf,
        sends: impl FnOnce(Revision),
    ) -> io::Result<()> {
        expect_backup(first)?;
        let Ok(_one) = self.one.try_lock() else {
            let why = format!("{} {BUSY}: try again later, or ask another replica", self.reads.name());
            return say(&mut writer, &BackupStep::Refused(why)).await;
        };
        let (revision, file) = {
            let mut made = std::pin::pin!(self.make());
            let mut still_writes = interval(PROGRESS_INTERVAL);
            loop {
                tokio::select! {
                    made = &mut made => match made {
                        Ok(made) => break made,
                        Err(why) => return say(&mut writer, &BackupStep::Refused(why)).await,
                    },
                    _ = still_writes.tick() => say(&mut writer, &BackupStep::Writes).await?,
                }
            }
        };
        sends(revision);
        say(&mut writer, &BackupStep::Begins { revision, bytes: file.len() }).await?;
        let mut at = 0;
        let mut pace = interval(CHUNK_EVERY);
        pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut rate = CommitRate::new(self.reads.state().applied());
        while at < file.len() {
            pace.tick().await;
            if rate.is_high(self.reads.state().applied()) {
                pace.tick().await;
            }
            let chunk = file.read_at(at, MAX_CHUNK).await?;
            send_chunk(&mut writer, &chunk).await?;
            at += chunk.len() as u64;
        }
        expect_backup(&next_frame(&mut reader, STALL_TIMEOUT).await?)?;
        tracing::info!("a backup up to revision {revision} was made");
        self.notes.add(Notes { held_at: 0, backup: Some(Backup { revision, at_ms: now_ms() }) });
        say(&mut writer, &BackupStep::Noted).await
    }

    /// Returns a snapshot that includes every write acknowledged before the call, and its revision. The error is a
    /// message for the operator.
    async fn make(&self) -> Result<(Revision, SnapshotFile), String> {
        let deadline = Instant::now() + CONFIRMED_WITHIN;
        let revision = self.reads.read_index_from_leader(deadline).await.map_err(|refusal| {
            format!("{refusal}: a backup needs a majority of the replicas; without one, see catalog-raft --rescue")
        })?;
        self.reads.wait_for(revision, deadline).await.map_err(|refusal| format!("{refusal}: ask another replica"))?;
        let asked = self.snapshots.request_fresh().map_err(|refusal| refusal.to_string())?;
        self.snapshots.reaches(asked.applied).await
    }
}

/// Waits for a connection's first frame, whose kind shows whether the client wants a backup or is an archiver.
pub async fn first_frame(reader: &mut FrameReader<OwnedReadHalf>) -> io::Result<Frame> {
    next_frame(reader, READ_WITHIN).await
}

async fn next_frame(reader: &mut FrameReader<OwnedReadHalf>, within: Duration) -> io::Result<Frame> {
    Ok(timeout(within, reader.next()).await??.ok_or(io::ErrorKind::UnexpectedEof)?)
}

/// Fails unless `frame` is a `BACKUP` frame, which the client sends to request a backup and again to confirm receipt.
fn expect_backup(frame: &Frame) -> io::Result<()> {
    if frame.kind == BACKUP { Ok(()) } else { Err(crate::network::unexpected_frame(frame.kind)) }
}

async fn say(writer: &mut OwnedWriteHalf, step: &BackupStep) -> io::Result<()> {
    timeout(READ_WITHIN, write_frame(writer, BACKUP_STEP, &encode(step))).await?
}

async fn send_chunk(writer: &mut (impl AsyncWrite + Unpin), chunk: &[u8]) -> io::Result<()> {
    timeout(STALL_TIMEOUT, write_frame(writer, BACKUP_BYTES, chunk)).await?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_stalled_reader_gets_up_to_an_hour() {
        for (seconds, is_sent) in [(35, true), (3_500, true), (3_700, false)] {
            let (mut writer, mut reader) = tokio::io::duplex(64);
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_secs(seconds)).await;
                tokio::io::copy(&mut reader, &mut tokio::io::sink()).await
            });
            assert_eq!(send_chunk(&mut writer, &[0; 1024]).await.is_ok(), is_sent, "{seconds} s");
        }
    }
}
