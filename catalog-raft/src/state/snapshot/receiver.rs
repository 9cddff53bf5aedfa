//! Receives a snapshot file from the leader in chunks, and verifies it.

use std::{fs::File, io, os::unix::fs::FileExt, path::Path, path::PathBuf, sync::Arc};

use bytes::Bytes;

use super::{SnapshotFile, Unfinished, invalid, meta_of, verify};
use crate::{raft, threads};

#[derive(Debug)]
pub struct SnapshotReceiver {
    folder: PathBuf,
    unfinished: Unfinished,
    file: Arc<File>,
    expected: u64,
    received: u64,
}

impl SnapshotReceiver {
    /// Starts to receive a file of `length` bytes into `folder`.
    pub async fn begin(folder: &Path, length: u64) -> io::Result<Self> {
        let folder = folder.to_owned();
        threads::run_blocking(move || {
            let (unfinished, file) = Unfinished::create(&folder)?;
            Ok(Self { folder, unfinished, file: Arc::new(file), expected: length, received: 0 })
        })
        .await?
    }

    pub async fn write(&mut self, bytes: Bytes) -> io::Result<()> {
        let offset = self.received;
        self.received += bytes.len() as u64;
        if self.received > self.expected {
            return Err(invalid(&self.unfinished.0, "is longer than announced"));
        }
        let file = self.file.clone();
        threads::run_blocking(move || file.write_all_at(&bytes, offset)).await?
    }

    /// Syncs the received file, verifies it against `meta`, and renames it to its final name.
    pub async fn finish(mut self, meta: &raft::SnapshotMeta) -> io::Result<SnapshotFile> {
        let meta = meta.clone();
        threads::run_blocking(move || {
            if self.received != self.expected {
                return Err(invalid(&self.unfinished.0, "is shorter than announced"));
            }
            self.file.sync_all()?;
            let header = verify(&self.unfinished.0)?;
            if meta_of(&header) != meta {
                return Err(invalid(&self.unfinished.0, "is of another state than announced"));
            }
            self.unfinished.publish(super::path_of(&self.folder, &header))
        })
        .await?
    }
}
