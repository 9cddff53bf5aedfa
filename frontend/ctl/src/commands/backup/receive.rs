//! Receives a backup from one replica, and checks it while it is written.

use std::{
    fs::File,
    io::{self, Read, Write},
    thread,
    time::{Duration, Instant},
};

use archiver::BUSY;
use bytes::Bytes;
use catalog_net::client::{BackupPart, BackupStream, CatalogClient, ReplicaAddress};
use rustix::process::nice;
use snapshot_file::{BackupWriter, Contents};
use tempfile::NamedTempFile;
use tokio::sync::{mpsc, oneshot};

use super::target::Target;
use crate::output::{bar, note, spinner};

/// The greatest `nice` value.
const LOWEST_PRIORITY: i32 = 19;
/// Parts that may wait for the disk.
const WAITING: usize = 8;
/// Bytes that are synced together: a replica on the same disk has to wait for them.
const SYNC_BYTES: u64 = 1 << 20;
/// How long a replica may take to write its snapshot. One of an older release never says that it cannot.
const WRITE_LIMIT: Duration = Duration::from_secs(30 * 60);

/// A backup that is checked and synced.
pub(super) struct Received {
    /// Still open, to tell the group when the backup is safe.
    pub stream: BackupStream,
    pub contents: Contents,
    /// Its size as it was written.
    pub bytes: u64,
    /// `None` if the target is a stream.
    pub draft: Option<NamedTempFile>,
}

pub(super) enum Broken {
    /// The replica is making another backup.
    Busy(String),
    /// It failed before the first byte.
    Refused(String),
    /// It failed later, so the target has a part of a backup.
    Transfer(String),
    /// The target cannot be written.
    Disk(io::Error),
}

/// Asks `replica` for a backup, and writes it to a draft or a stream. Says what it waits for after `timeout`.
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
        if why.contains(BUSY) { Broken::Busy(why) } else { Broken::Refused(why) }
    })?;
    let (sender, parts) = mpsc::channel(WAITING);
    let destination = Destination { file, syncs, written: 0, synced: 0 };
    let checking = spawn_at_low_priority(move || write_checked(parts, destination)).map_err(Broken::Disk)?;
    let forwarded = forward(&mut stream, bytes, sender).await;
    forwarded
        .map_err(|error| Broken::Transfer(format!("the connection to {name} broke during the backup: {error}")))?;
    let (checked, bytes) =
        checking.await.map_err(io::Error::other).and_then(|written| written).map_err(Broken::Disk)?;
    let contents = checked.map_err(|error| Broken::Transfer(format!("the backup of {name} {error}")))?;
    Ok(Received { stream, contents, bytes, draft })
}

/// Runs `work` on a thread that yields to a store on the same machine. The calling thread keeps its priority, because on a busy
/// machine it would otherwise miss the timeouts of its handshakes.
fn spawn_at_low_priority<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<oneshot::Receiver<T>> {
    let (sender, result) = oneshot::channel();
    thread::Builder::new().name("backup".into()).spawn(move || {
        // If this is not permitted, the store is only slower.
        let _ = nice(LOWEST_PRIORITY);
        let _ = sender.send(work());
    })?;
    Ok(result)
}

/// Waits until the replica has written its snapshot, and returns its length.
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

/// Passes the `missing` bytes on to the thread that checks them.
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
            // The other thread has ended, and says why.
            break;
        }
    }
    Ok(())
}

/// Writes the parts as a backup. Returns the result of its check, and its size.
fn write_checked(mut parts: mpsc::Receiver<Bytes>, to: Destination) -> io::Result<(io::Result<Contents>, u64)> {
    let part = parts.blocking_recv().unwrap_or_default();
    let mut writer = BackupWriter::new(to, &part)?;
    writer.write_all(&part)?;
    let mut tee = Tee { parts, part, writer, failed: None };
    let checked = snapshot_file::check(&mut tee);
    tee.failed.map_or(Ok(()), Err)?;
    if checked.is_err() {
        return Ok((checked, 0));
    }
    let mut to = tee.writer.finish()?;
    to.flush()?;
    Ok((checked, to.written))
}

/// The target, synced in pieces.
struct Destination {
    file: File,
    /// False for pipes and devices.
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

/// Reads what is received, and writes it to the target.
struct Tee {
    parts: mpsc::Receiver<Bytes>,
    part: Bytes,
    writer: BackupWriter<Destination>,
    /// Why it could not be written.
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
