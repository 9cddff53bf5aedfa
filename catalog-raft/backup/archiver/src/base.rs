//! Uploads a base: a full backup that is verified, compressed and encrypted while it streams from a replica to the
//! archive, without touching this machine's disk.

use std::{
    io::{self, Read, Write},
    pin::pin,
    time::Duration,
};

use anyhow::{Context, anyhow, bail, ensure};
use archive::{BaseName, Checksum, Hasher, HistoryId, Note, Recipients, Upload};
use bytes::Bytes;
use catalog_model::Revision;
use catalog_net::{
    backoff::Backoff,
    client::{BackupPart, BackupStream, ReplicaAddress},
};
use http_api::peer_refusals::is_busy_with_backup;
use plain_text::grouped;
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, sleep, timeout},
};

use super::{link::Link, shared::Session};

/// How long a replica may take to write its snapshot.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// How long `archive base` waits for another backup to end.
const BUSY_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// The number of received backup chunks that may be queued for the compression thread.
const WAITING_CHUNKS: usize = 4;
/// The highest `nice` value, which gives the lowest CPU priority.
const LOWEST_PRIORITY: i32 = 19;
/// The first pause after uploading a base or failing to. The pause doubles while further bases are needed, because each
/// attempt may make a replica write a snapshot.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
const MAX_PAUSE: Duration = Duration::from_secs(10 * 60);
/// The interval between progress lines in the log while the bucket joins the uploaded parts.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);

/// Uploads a base (a full backup) whenever the checker task requests one. Never returns.
pub(crate) async fn run(session: &Session<'_>) {
    let warnings = &session.archiver.warnings;
    let mut backoff = Backoff::new(FIRST_PAUSE, MAX_PAUSE);
    loop {
        session.needs_base.notified().await;
        if !session.progress.get().wants_base {
            backoff.record(false);
            continue;
        }
        // Without a majority, an attempt would fail before any snapshot is written, so waiting must not increase the
        // backoff.
        if !session.archiver.replicas.has_majority(session.group) {
            sleep(FIRST_PAUSE).await;
            session.needs_base.notify_one();
            continue;
        }
        match upload(session).await {
            Ok(_) => {
                warnings.clear("base");
                session.update(|progress| {
                    progress.wants_base = false;
                    progress.changes += 1;
                });
                session.needs_check.notify_one();
                // Discard a pending request for a base. Only the next check may reset the backoff, because the new base
                // may be damaged too.
                let _ = timeout(Duration::ZERO, session.needs_base.notified()).await;
            }
            Err(error) => {
                warnings.warn("base", format_args!("no base was uploaded: {error:#}; retrying"));
                session.needs_base.notify_one();
            }
        }
        sleep(backoff.advance()).await;
    }
}

/// Uploads a base, and retries while the replicas are busy with another backup. A busy replica is likely, because a
/// running archiver starts a base as soon as it sees a new history.
pub(crate) async fn upload_when_free(session: &Session<'_>) -> anyhow::Result<Revision> {
    let began = Instant::now();
    loop {
        match upload(session).await {
            Err(error) if is_busy_with_backup(&error.root_cause().to_string()) && began.elapsed() < BUSY_TIMEOUT => {
                session.archiver.warnings.warn("base", "waiting for another backup to end");
                sleep(FIRST_PAUSE).await;
            }
            result => return result,
        }
    }
}

/// Uploads a base, and returns its revision. Followers are tried first, because the leader has more load.
async fn upload(session: &Session<'_>) -> anyhow::Result<Revision> {
    let replicas = &session.archiver.replicas;
    let mut candidates = replicas.of(session.group);
    candidates.sort_by_key(|(replica, _)| replicas.catalog.leader() == Some(replica.id));
    let mut failure = anyhow!("no replica responds: see catalogctl status");
    for (replica, _) in candidates {
        match timeout(SNAPSHOT_TIMEOUT, begin(session, &replica)).await {
            Ok(Ok(backup)) => return transfer(session, backup).await,
            Ok(Err(error)) => failure = error.context(replica.name),
            Err(_) => failure = anyhow!("{} did not finish its snapshot in time: see its log", replica.name),
        }
    }
    Err(failure)
}

/// A backup whose first chunk has arrived.
struct Backup {
    name: BaseName,
    stream: BackupStream,
    first: Bytes,
    bytes: u64,
}

async fn begin(session: &Session<'_>, replica: &ReplicaAddress) -> anyhow::Result<Backup> {
    let catalog = &session.archiver.replicas.catalog;
    let mut stream = BackupStream::ask(catalog.options(), catalog.transport(), replica).await?;
    let mut bytes = 0;
    let first = loop {
        match stream.next().await? {
            BackupPart::Writes => {}
            BackupPart::Begins { bytes: length, .. } => bytes = length,
            BackupPart::Bytes(first) => break first,
        }
    };
    let (revision, state) = snapshot_file::peek_state(&first[..])?;
    ensure!(
        HistoryId::of(state.group) == Some(session.group),
        "the replica has switched to another history, as after a restore: try again"
    );
    session.confirm(&mut Link::default(), replica).await?;
    let name = BaseName {
        history: session.id,
        revision,
        time_ms: state.clock.time_ms,
        parent: session.parent.or(HistoryId::of(state.parent_group)),
        keys: session.archiver.recipients.keys(),
        uploaded_ms: Some(session.archiver.replicas.clocks_ms(session.group).1),
        erased_at: Some(state.erased_at),
    };
    Ok(Backup { name, stream, first, bytes })
}

async fn transfer(
    session: &Session<'_>,
    Backup { name, mut stream, first, bytes }: Backup,
) -> anyhow::Result<Revision> {
    let archiver = session.archiver;
    let (chunk_sender, chunks) = mpsc::channel(WAITING_CHUNKS);
    let (part_sender, mut parts) = mpsc::channel(1);
    let (result_sender, packed) = oneshot::channel();
    let recipients = archiver.recipients.clone();
    std::thread::Builder::new().name("base".into()).spawn(move || {
        // On Linux, `nice` affects only this thread, so copying the log keeps its priority.
        let _ = rustix::process::nice(LOWEST_PRIORITY);
        let _ = result_sender.send(pack(chunks, &recipients, part_sender));
    })?;
    let mut upload = archiver.store.upload(&name.key()).await?;
    let send = async {
        while let Some(part) = parts.recv().await {
            upload.write(part).await?;
        }
        anyhow::Ok(())
    };
    let sent = async {
        tokio::try_join!(receive(&mut stream, first, bytes, chunk_sender), send)?;
        let checksum = packed.await.map_err(io::Error::other).flatten().context("cannot pack the replica's backup")?;
        let note = Note::BaseChecksum { revision: name.revision, uploaded_ms: name.uploaded_ms.unwrap_or(0), checksum };
        archiver.store.note(session.id, note).await.map(|()| checksum)
    };
    let checksum = match sent.await {
        Ok(checksum) => checksum,
        Err(error) => {
            upload.abort().await;
            return Err(error);
        }
    };
    finish(upload, checksum).await?;
    // Tell the replicas that a backup was made, because a base counts as one. The base is complete even if this message
    // fails.
    let _ = stream.note_kept().await;
    let megabytes = grouped(checksum.bytes.div_ceil(1_000_000));
    tracing::info!("uploaded a base at revision {}, {megabytes} MB", name.revision);
    Ok(name.revision)
}

async fn finish(upload: Upload<'_>, checksum: Checksum) -> anyhow::Result<()> {
    let began = Instant::now();
    let mut finished = pin!(upload.finish(checksum));
    loop {
        if let Ok(result) = timeout(PROGRESS_INTERVAL, &mut finished).await {
            return result;
        }
        tracing::info!("waiting for the archive to confirm the base, {} s so far", began.elapsed().as_secs());
    }
}

/// Forwards `chunk` and the following chunks of `stream` to `to`, until `missing` bytes have been forwarded.
async fn receive(
    stream: &mut BackupStream,
    mut chunk: Bytes,
    mut missing: u64,
    to: mpsc::Sender<Bytes>,
) -> anyhow::Result<()> {
    loop {
        missing = missing
            .checked_sub(chunk.len() as u64)
            .context("the replica sent more than it announced: report this bug")?;
        // If the compression thread has ended, its own result has the error.
        if to.send(chunk).await.is_err() || missing == 0 {
            return Ok(());
        }
        let BackupPart::Bytes(next) =
            stream.next().await.context("the connection to the replica broke (see its log)")?
        else {
            bail!("the replica sent an unexpected message during the backup: report this bug");
        };
        chunk = next;
    }
}

/// Verifies, compresses and encrypts the chunks of a backup, and sends the result to `to` as the parts of an upload.
/// Returns the checksum of all parts.
fn pack(chunks: mpsc::Receiver<Bytes>, recipients: &Recipients, to: mpsc::Sender<Bytes>) -> io::Result<Checksum> {
    let mut parts = Parts { part: Vec::new(), to, hasher: Hasher::default() };
    recipients.encrypt(&mut parts, |output| {
        let mut tee = Tee { chunks, chunk: Bytes::new(), copy: snapshot_file::compressor(output)? };
        snapshot_file::check(&mut tee)?;
        tee.copy.finish().map(drop)
    })?;
    parts.send().map(|()| parts.hasher.finish())
}

/// A reader of the received chunks, which also writes each chunk to `copy`.
struct Tee<W> {
    chunks: mpsc::Receiver<Bytes>,
    chunk: Bytes,
    copy: W,
}

impl<W: Write> Read for Tee<W> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.chunk.is_empty() {
            self.chunk = self.chunks.blocking_recv().unwrap_or_default();
            self.copy.write_all(&self.chunk)?;
        }
        let length = buffer.len().min(self.chunk.len());
        buffer[..length].copy_from_slice(&self.chunk.split_to(length));
        Ok(length)
    }
}

/// A writer that cuts its input into upload parts of equal size, as some S3 servers require.
struct Parts {
    part: Vec<u8>,
    to: mpsc::Sender<Bytes>,
    hasher: Hasher,
}

impl Parts {
    fn send(&mut self) -> io::Result<()> {
        self.hasher.add(&self.part);
        self.to.blocking_send(std::mem::take(&mut self.part).into()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

impl Write for Parts {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.part.len() == Upload::PART_BYTES {
            self.send()?;
        }
        let length = bytes.len().min(Upload::PART_BYTES - self.part.len());
        self.part.extend_from_slice(&bytes[..length]);
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
