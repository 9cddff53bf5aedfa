//! Downloads a backup from one replica, and verifies it while writing it.

use std::{
    fs::File,
    io::{self, Read, Write},
    thread,
    time::{Duration, Instant},
};

use bytes::Bytes;
use catalog_net::client::{BackupPart, BackupStream, CatalogClient, ReplicaAddress};
use http_api::peer_refusals::is_busy_with_backup;
use rustix::process::nice;
use snapshot_file::{Compressor, Contents};
use tempfile::NamedTempFile;
use tokio::sync::{mpsc, oneshot};

use super::target::Target;
use crate::output::{bar, note, spinner};

/// The highest `nice` value, which means the lowest scheduling priority.
const LOWEST_PRIORITY: i32 = 19;
/// How many received chunks may be queued for the thread that writes them to disk.
const WAITING: usize = 8;
/// How many bytes are written between two syncs. The amount is small because a replica on the same disk has to wait for
/// each sync.
const SYNC_BYTES: u64 = 1 << 20;
/// How long to wait for a replica to write its snapshot. The limit is needed because a replica with a stalled disk
/// reports no failure.
const WRITE_LIMIT: Duration = Duration::from_secs(30 * 60);

/// A backup that has been received, verified and synced to disk.
pub(super) struct Received {
    /// The connection to the replica. It stays open so that the cluster can be notified once the backup is safely
    /// stored.
    pub stream: BackupStream,
    pub contents: Contents,
    /// The size of the written backup.
    pub bytes: u64,
    /// The temporary file with the backup, or `None` if the target is a stream.
    pub draft: Option<NamedTempFile>,
}

pub(super) enum Broken {
    /// The replica is making another backup.
    Busy(String),
    /// The replica failed before it sent the first byte.
    Refused(String),
    /// The transfer failed or was damaged after it began, so the target contains a partial backup.
    Transfer(String),
    /// The target file or stream cannot be written.
    Disk(io::Error),
}

/// Requests a backup from `replica`, and writes it to a temporary file or a stream. If the replica needs longer than
/// `timeout` to start sending, a note is printed and the wait continues.
pub(super) async fn receive(
    catalog: &CatalogClient,
    replica: &ReplicaAddress,
    target: &Target,
    timeout: Duration,
) -> Result<Received, Broken> {
    let name = &replica.name;
    let (file, draft) = target.open().map_err(Broken::Disk)?;
    let syncs = file.metadata().map_err(Broken::Disk)?.is_file();
    let (mut stream, bytes) = begin(catalog, replica, timeout).await.map_err(|error| {
        let why = format!("{name} made no backup: {error}");
        if is_busy_with_backup(&why) { Broken::Busy(why) } else { Broken::Refused(why) }
    })?;
    let (sender, parts) = mpsc::channel(WAITING);
    let destination = Destination { file, syncs, written: 0, synced: 0 };
    let checking = spawn_at_low_priority(move || write_checked(parts, destination)).map_err(Broken::Disk)?;
    let broke = |error| Broken::Transfer(format!("the connection to {name} broke during the backup: {error}"));
    forward(&mut stream, bytes, sender).await.map_err(broke)?;
    let (checked, bytes) = checking.await.map_err(io::Error::other).flatten().map_err(Broken::Disk)?;
    let contents = checked.map_err(|error| Broken::Transfer(format!("the backup of {name} {error}")))?;
    Ok(Received { stream, contents, bytes, draft })
}

/// Runs `work` on a low-priority thread, so that it does not slow down a store on the same machine. The calling thread
/// keeps its priority; otherwise its handshakes would time out on a busy machine.
fn spawn_at_low_priority<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<oneshot::Receiver<T>> {
    let (sender, result) = oneshot::channel();
    thread::Builder::new().name("backup".into()).spawn(move || {
        // Ignore a failure to lower the priority: the backup then only slows the store down.
        let _ = nice(LOWEST_PRIORITY);
        let _ = sender.send(work());
    })?;
    Ok(result)
}

/// Requests a backup, and waits until the replica has written its snapshot. Returns the stream and the snapshot's
/// length in bytes.
async fn begin(
    catalog: &CatalogClient,
    replica: &ReplicaAddress,
    timeout: Duration,
) -> io::Result<(BackupStream, u64)> {
    let waiting = spinner(&format!("{} writes a backup, entries", replica.name));
    let mut stream = BackupStream::ask(catalog.options(), catalog.transport(), replica).await?;
    let began = Instant::now();
    let mut is_noted = false;
    let minutes = WRITE_LIMIT.as_secs() / 60;
    loop {
        match stream.next().await? {
            BackupPart::Writes if began.elapsed() > WRITE_LIMIT => {
                return Err(io::Error::other(format!(
                    "its snapshot is not complete after {minutes} minutes; see its log"
                )));
            }
            BackupPart::Writes => {
                if began.elapsed() > timeout && !std::mem::replace(&mut is_noted, true) {
                    let name = &replica.name;
                    waiting.suspend(|| {
                        note(format_args!("{name} is still writing its snapshot; waiting up to {minutes} minutes"))
                    });
                }
                waiting.tick();
            }
            BackupPart::Begins { bytes, .. } => return Ok((stream, bytes)),
            BackupPart::Bytes(_) => return Err(io::ErrorKind::InvalidData.into()),
        }
    }
}

/// Reads the `missing` bytes of the backup from `stream`, and sends them to the thread that writes and verifies them.
async fn forward(stream: &mut BackupStream, mut missing: u64, parts: mpsc::Sender<Bytes>) -> io::Result<()> {
    let progress = bar(missing, "bytes");
    while missing > 0 {
        let part = match stream.next().await? {
            BackupPart::Bytes(part) if part.len() as u64 <= missing => part,
            _ => return Err(io::ErrorKind::InvalidData.into()),
        };
        missing -= part.len() as u64;
        progress.inc(part.len() as u64);
        if parts.send(part).await.is_err() {
            // The writing thread has stopped, and its result contains the error.
            break;
        }
    }
    Ok(())
}

/// Writes the received chunks as a backup file while verifying them. Returns the result of the verification and the
/// size written. The outer error is a failure to write.
fn write_checked(parts: mpsc::Receiver<Bytes>, to: Destination) -> io::Result<(io::Result<Contents>, u64)> {
    let mut tee = Tee { parts, part: Bytes::new(), writer: snapshot_file::compressor(to)?, failed: None };
    let checked = snapshot_file::check(&mut tee);
    tee.failed.map_or(Ok(()), Err)?;
    if checked.is_err() {
        return Ok((checked, 0));
    }
    let mut to = tee.writer.finish()?;
    to.flush()?;
    Ok((checked, to.written))
}

/// The file or stream that receives the backup. A file is synced after every [`SYNC_BYTES`].
struct Destination {
    file: File,
    /// Whether the target can be synced to disk. False for pipes and devices.
    syncs: bool,
    written: u64,
    synced: u64,
}

impl Write for Destination {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.written - self.synced >= SYNC_BYTES {
            self.flush()?;
        }
        self.file.write(bytes).inspect(|written| self.written += *written as u64)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.synced = self.written;
        if self.syncs { self.file.sync_data() } else { Ok(()) }
    }
}

/// A reader of the received backup that also writes every chunk to the target.
struct Tee {
    parts: mpsc::Receiver<Bytes>,
    part: Bytes,
    writer: Compressor<Destination>,
    /// The error from writing to the target, kept separately so that it is not mistaken for a damaged backup.
    failed: Option<io::Error>,
}

impl Read for Tee {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.part.is_empty() {
            let Some(part) = self.parts.blocking_recv() else { return Ok(0) };
            if let Err(error) = self.writer.write_all(&part) {
                self.failed = Some(error);
                return Err(io::ErrorKind::Other.into());
            }
            self.part = part;
        }
        let length = buffer.len().min(self.part.len());
        buffer[..length].copy_from_slice(&self.part.split_to(length));
        Ok(length)
    }
}
