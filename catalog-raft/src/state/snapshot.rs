//! Snapshot files: written from a consistent view, received in chunks, and read row by row, always in bounded memory.
//! The package snapshot-file defines their format.
//!
//! A file gets its final name only when it is complete, synced and, if it was received, verified.

mod reader;
mod receiver;

use std::{
    fs::{self, File},
    io::{self, BufWriter, Write},
    os::unix::fs::FileExt,
    os::unix::fs::{MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use bytes::{BufMut, BytesMut};
use catalog_model::{encoding::encode, frame::put_frame};
use catalog_rules::rows::{Table, row_hash};
use snapshot_file::{HEADER, ROWS, TRAILER};

pub use self::{reader::SnapshotReader, receiver::SnapshotReceiver};

use crate::{
    disk::{
        codec::{StoredLogId, StoredMembership},
        files_with_extension, removal, sync_dir,
    },
    raft, threads,
};

/// The approximate size of the rows in one frame of a snapshot file.
const FRAME_BYTES: usize = 256 << 10;
/// A snapshot file is synced each time this many bytes have been written. A sync of the log may have to wait for them:
/// its p99 latency was 9.5 ms with pieces of 4 MB, and 1.3 ms with 256 kB.
const SYNC_BYTES: u64 = 256 << 10;
/// The file mode of snapshots, which contain customers' names.
const PRIVATE: u32 = 0o600;
/// The extension of complete snapshot files.
const SUFFIX: &str = "snap";
/// The extension of snapshot files that are being written. Files left by a crash are removed at startup.
pub const UNFINISHED: &str = "tmp";
/// The name to which a damaged snapshot is renamed. Only the latest such file is kept.
pub const SET_ASIDE: &str = "last.damaged";

/// Describes a snapshot. The first frame of its file.
pub type Header = snapshot_file::Header<StoredLogId, StoredMembership>;

/// The header for a snapshot of the state `applied`, in the format that belongs to the group's feature level.
pub fn header_of(applied: &super::Applied) -> Header {
    Header {
        format: applied.state.level.format(),
        last_log_id: applied.last_log_id,
        membership_log_id: applied.membership_log_id,
        membership: applied.membership.clone(),
        state: applied.state,
    }
}

/// The record of the last applied entry after the snapshot with this `header` is installed.
pub fn applied_of(header: &Header) -> super::Applied {
    let Header { last_log_id, membership_log_id, membership, state, .. } = header.clone();
    super::Applied { last_log_id, membership_log_id, membership, state }
}

pub fn meta_of(header: &Header) -> raft::SnapshotMeta {
    let membership = header.membership.clone().into();
    raft::SnapshotMeta {
        last_log_id: header.last_log_id.map(Into::into),
        last_membership: raft::StoredMembership::new(header.membership_log_id.map(Into::into), membership),
    }
}

/// A complete snapshot file. Cheap to clone, and still readable after a newer snapshot has replaced it.
#[derive(Debug, Clone)]
pub struct SnapshotFile {
    file: Arc<File>,
    path: PathBuf,
    length: u64,
    is_suspect: Arc<AtomicBool>,
}

impl SnapshotFile {
    fn open(path: PathBuf) -> io::Result<Self> {
        let file = removal::open(&path)?;
        let length = file.metadata()?.len();
        Ok(Self { file: Arc::new(file), path, length, is_suspect: Arc::default() })
    }

    /// The file's length in bytes, never 0.
    #[allow(clippy::len_without_is_empty, reason = "a snapshot is never empty")]
    pub fn len(&self) -> u64 {
        self.length
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Marks the file as possibly damaged, so that it is verified soon.
    pub fn suspect(&self) {
        self.is_suspect.store(true, Relaxed);
    }

    pub(super) fn take_suspicion(&self) -> bool {
        self.is_suspect.swap(false, Relaxed)
    }

    pub(super) fn age(&self) -> Duration {
        let written = self.file.metadata().and_then(|metadata| metadata.modified());
        written.ok().and_then(|written| written.elapsed().ok()).unwrap_or_default()
    }

    /// Whether the path still refers to this file, which was neither removed nor replaced by another snapshot of the
    /// same revision.
    pub(super) fn has_its_name(&self) -> bool {
        matches!((self.file.metadata(), self.path.metadata()), (Ok(open), Ok(named)) if open.ino() == named.ino())
    }

    /// Reads up to `length` bytes of the file, starting at `offset`.
    pub async fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let file = self.file.clone();
        let length = length.min(usize::try_from(self.length - offset).unwrap_or(usize::MAX));
        threads::run_blocking(move || {
            let mut bytes = vec![0; length];
            file.read_exact_at(&mut bytes, offset)?;
            Ok(bytes)
        })
        .await?
    }

    /// Opens a reader for the snapshot's rows.
    pub fn read(&self) -> io::Result<SnapshotReader> {
        SnapshotReader::open(&self.path)
    }
}

#[derive(Debug)]
pub struct SnapshotWriter {
    folder: PathBuf,
    unfinished: Unfinished,
    file: BufWriter<File>,
    header: Header,
    table: Table,
    pending: BytesMut,
    pending_rows: u32,
    items: u128,
    rows: u64,
    unsynced: u64,
}

impl SnapshotWriter {
    /// Starts to write a snapshot file in `folder`, under a temporary name.
    pub fn begin(folder: &Path, header: Header) -> io::Result<Self> {
        let (unfinished, file) = Unfinished::create(folder)?;
        let mut writer = Self {
            folder: folder.to_owned(),
            unfinished,
            file: BufWriter::new(file),
            header,
            table: Table::Items,
            pending: BytesMut::new(),
            pending_rows: 0,
            items: 0,
            rows: 0,
            unsynced: 0,
        };
        let header = writer.header.encode();
        writer.write(HEADER, &header)?;
        Ok(writer)
    }

    pub fn row(&mut self, table: Table, key: &[u8], value: &[u8]) -> io::Result<()> {
        if table != self.table || self.pending.len() >= FRAME_BYTES {
            self.flush_rows()?;
            self.table = table;
        }
        for piece in [key, value] {
            self.pending.put_u32_le(u32::try_from(piece.len()).expect("rows are bounded by the largest frame"));
            self.pending.put_slice(piece);
        }
        self.pending_rows += 1;
        if table == Table::Items {
            self.items = self.items.wrapping_add(row_hash(table, key, value));
        }
        Ok(())
    }

    /// Completes and syncs the file, and then renames it to its final name.
    pub fn finish(self) -> io::Result<SnapshotFile> {
        let path = path_of(&self.folder, &self.header);
        self.finish_as(path)
    }

    /// Like [`SnapshotWriter::finish`], for a file that is not one of the replica's snapshots.
    pub fn finish_as(mut self, path: PathBuf) -> io::Result<SnapshotFile> {
        self.flush_rows()?;
        let trailer = encode(&(self.rows, self.items));
        self.write(TRAILER, &trailer)?;
        self.file.flush()?;
        self.file.get_ref().sync_all()?;
        self.unfinished.publish(path)
    }

    fn flush_rows(&mut self) -> io::Result<()> {
        if self.pending_rows == 0 {
            return Ok(());
        }
        let mut payload = BytesMut::with_capacity(5 + self.pending.len());
        payload.put_u8(self.table as u8);
        payload.put_u32_le(self.pending_rows);
        payload.put_slice(&self.pending);
        self.rows += u64::from(self.pending_rows);
        self.pending.clear();
        self.pending_rows = 0;
        self.write(ROWS, &payload)
    }

    fn write(&mut self, kind: u8, payload: &[u8]) -> io::Result<()> {
        let mut bytes = BytesMut::new();
        put_frame(&mut bytes, kind, payload);
        self.file.write_all(&bytes)?;
        self.unsynced += bytes.len() as u64;
        if self.unsynced >= SYNC_BYTES {
            self.unsynced = 0;
            self.file.get_ref().sync_data()?;
        }
        Ok(())
    }
}

/// Reads a whole snapshot file and verifies its hashes, using little memory. That the items are consistent with their
/// orders is checked only at installation.
pub fn verify(path: &Path) -> io::Result<Header> {
    SnapshotReader::open(path)?.verify(path)
}

/// The newest complete snapshot in a folder. Creates the folder, and removes unfinished and older files.
pub fn newest_path(folder: &Path) -> io::Result<Option<PathBuf>> {
    fs::create_dir_all(folder)?;
    files_with_extension(folder, UNFINISHED)?.iter().try_for_each(fs::remove_file)?;
    let mut whole = files_with_extension(folder, SUFFIX)?;
    // The file names sort by log index.
    let newest = whole.pop_last();
    whole.iter().try_for_each(fs::remove_file)?;
    Ok(newest)
}

/// Opens a snapshot. Only its header is read: see [`verify`].
pub fn open(path: &Path) -> io::Result<(Header, SnapshotFile)> {
    Ok((SnapshotReader::open(path)?.header, SnapshotFile::open(path.to_owned())?))
}

#[cfg(test)]
pub fn newest(folder: &Path) -> io::Result<Option<(Header, SnapshotFile)>> {
    newest_path(folder)?.as_deref().map(open).transpose()
}

/// Renames a damaged snapshot, and returns its new path.
pub fn set_aside(path: &Path) -> io::Result<PathBuf> {
    let aside = path.with_file_name(SET_ASIDE);
    fs::rename(path, &aside).map(|()| aside)
}

/// Removes all snapshots older than `kept`. This takes longer the larger they are.
pub fn remove_older(folder: &Path, kept: &SnapshotFile) -> io::Result<()> {
    files_with_extension(folder, SUFFIX)?
        .iter()
        .filter(|path| **path < kept.path)
        .try_for_each(|old| removal::remove(old))
}

/// The final path of the snapshot with this `header`. The names sort by log index.
fn path_of(folder: &Path, header: &Header) -> PathBuf {
    let id = header.last_log_id.unwrap_or(StoredLogId { term: 0, index: 0 });
    folder.join(format!("{:020}-{:020}.{SUFFIX}", id.index, id.term))
}

/// A file with a temporary name, which is deleted on drop unless it has been published.
#[derive(Debug)]
struct Unfinished(PathBuf);

impl Unfinished {
    fn create(folder: &Path) -> io::Result<(Self, File)> {
        let path = folder.join(format!("{:032x}.{UNFINISHED}", rand::random::<u128>()));
        let file = File::options().read(true).write(true).create_new(true).mode(PRIVATE).open(&path)?;
        Ok((Self(path), file))
    }

    fn publish(&mut self, path: PathBuf) -> io::Result<SnapshotFile> {
        fs::rename(&self.0, &path)?;
        self.0 = PathBuf::new();
        path.parent().map_or(Ok(()), sync_dir)?;
        SnapshotFile::open(path)
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        if !self.0.as_os_str().is_empty() {
            // If the removal fails, the next start removes the file.
            let _ = fs::remove_file(&self.0);
        }
    }
}

fn invalid(path: &Path, what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("the snapshot {} {what}", path.display()))
}

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod tests;
