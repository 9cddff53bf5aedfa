//! Stores objects in a folder or an S3 bucket. An object appears completely or not at all. Its name determines its
//! content, so writes need not be conditional, which some S3 servers do not support.

mod credentials;
mod folder;
mod multipart;
mod object;
mod response;
mod retry;
mod s3;
mod xml;

use std::{fmt, io::Write, time::Duration};

use anyhow::Context;
use bytes::Bytes;
use cluster_layout::ArchiveUrl;

pub use self::{
    credentials::Variables,
    folder::Unreadable,
    object::Object,
    response::Forbidden,
    retry::{RETRY_SECONDS, Unavailable},
};
use self::{
    folder::{Draft, Folder},
    multipart::Multipart,
    retry::Retries,
    s3::S3,
};
use crate::{
    checksum::{Checksum, Hasher},
    names::HistoryId,
    notes::Note,
};

/// The storage of an archive: a folder or an S3 bucket.
#[derive(Debug)]
pub struct Store {
    url: ArchiveUrl,
    backend: Backend,
}

#[derive(Debug)]
enum Backend {
    Folder(Folder),
    S3(Box<S3>),
}

impl Store {
    /// Opens the archive at `url` without sending a request. A bucket's endpoint and credentials come from the
    /// environment.
    pub fn open(url: &ArchiveUrl) -> anyhow::Result<Self> {
        Self::open_with(url, Variables::default())
    }

    pub fn open_with(url: &ArchiveUrl, variables: Variables) -> anyhow::Result<Self> {
        let backend = match url {
            ArchiveUrl::Folder(path) => Backend::Folder(Folder::new(path)),
            ArchiveUrl::S3 { bucket, prefix } => Backend::S3(Box::new(S3::new(bucket, prefix, variables)?)),
        };
        Ok(Self { url: url.clone(), backend })
    }

    /// Makes the store retry a failed request to a bucket for up to `limit`, instead of only twice. Progress messages
    /// are passed to `report` meanwhile.
    #[must_use]
    pub fn retrying_for(mut self, limit: Duration, report: fn(&str)) -> Self {
        if let Backend::S3(s3) = &mut self.backend {
            s3.retries = Retries::lasting(limit, report);
        }
        self
    }

    /// Checks write access by creating and deleting an empty object, in the folder of `history` if given. Fails if the
    /// write fails, and returns the error of the deletion if only the deletion fails. `writer` is a unique id that
    /// keeps concurrent checks apart.
    pub async fn check_writing(
        &self,
        history: Option<HistoryId>,
        writer: u128,
    ) -> anyhow::Result<Option<anyhow::Error>> {
        // This key sorts last in its history's folder, so that listing the histories need not scan the key's delete
        // markers.
        let key = format!("{}/write-check-{writer:032x}", history.map_or("checks".to_owned(), |id| id.to_string()));
        self.create(&key, Bytes::new()).await?;
        Ok(self.delete(&key).await.err())
    }

    pub fn url(&self) -> &ArchiveUrl {
        &self.url
    }

    pub fn is_folder(&self) -> bool {
        matches!(self.backend, Backend::Folder(_))
    }

    /// Creates the folder of a history, and removes the temporary files that killed archivers left there. Writes never
    /// create this folder, because it may be missing only while its disk is unmounted. Does nothing for a bucket, which
    /// must already exist.
    pub async fn prepare(&self, history: HistoryId) -> anyhow::Result<()> {
        let Backend::Folder(folder) = &self.backend else { return Ok(()) };
        folder.prepare(history.to_string()).await.with_context(|| format!("{self} cannot be written"))
    }

    /// Lists the histories that have a folder in the archive.
    pub async fn histories(&self) -> anyhow::Result<Vec<HistoryId>> {
        let listed = match &self.backend {
            Backend::Folder(folder) => folder.folders().await,
            Backend::S3(s3) => s3.folders().await,
        };
        let names = listed.with_context(|| format!("{self} cannot be read"))?;
        Ok(names.iter().filter_map(|name| name.parse().ok()).collect())
    }

    /// Lists the objects below `folder` whose keys sort after `after` and before `before`, sorted by key.
    pub async fn list(&self, folder: &str, after: &str, before: Option<&str>) -> anyhow::Result<Vec<Object>> {
        let listed = match &self.backend {
            Backend::Folder(root) => root.list(folder, after, before).await,
            Backend::S3(s3) => s3.list(folder, after, before).await,
        };
        listed.with_context(|| format!("{self} cannot be read"))
    }

    /// Copies the content of the object with this key to `output`.
    pub async fn read(&self, key: &str, output: &mut (impl Write + Send)) -> anyhow::Result<()> {
        let read = match &self.backend {
            Backend::Folder(folder) => folder.read(key, output),
            Backend::S3(s3) => s3.read(key, output).await,
        };
        read.with_context(|| format!("{self}/{key} cannot be copied"))
    }

    /// Reads an object, and returns its checksum.
    pub async fn checksum(&self, key: &str) -> anyhow::Result<Checksum> {
        let mut hasher = Hasher::default();
        let read = match &self.backend {
            Backend::Folder(folder) => folder.checksum(key).await,
            Backend::S3(s3) => s3.read(key, &mut hasher).await.map(|()| hasher.finish()),
        };
        read.with_context(|| format!("{self}/{key} cannot be read"))
    }

    pub async fn note(&self, history: HistoryId, note: Note) -> anyhow::Result<()> {
        self.create(&note.key(history), Bytes::new()).await
    }

    /// Creates an object durably. An existing object is replaced, which repairs it if it was damaged.
    pub async fn create(&self, key: &str, content: Bytes) -> anyhow::Result<()> {
        let created = match &self.backend {
            Backend::Folder(folder) => folder.create(key, content).await,
            Backend::S3(s3) => s3.create(key, content).await,
        };
        created.with_context(|| format!("{self} cannot be written"))
    }

    /// Starts writing an object in parts, for content that is too large for memory.
    pub async fn upload(&self, key: &str) -> anyhow::Result<Upload<'_>> {
        let parts = match &self.backend {
            Backend::Folder(folder) => folder.draft(key).await.map(Parts::Folder),
            Backend::S3(s3) => Multipart::begin(s3, key).await.map(Parts::S3),
        };
        Ok(Upload { store: self, parts: parts.with_context(|| format!("{self} cannot be written"))? })
    }

    /// Deletes an object, if it exists.
    pub async fn delete(&self, key: &str) -> anyhow::Result<()> {
        let deleted = match &self.backend {
            Backend::Folder(folder) => folder.delete(key).await,
            Backend::S3(s3) => s3.delete(key).await,
        };
        deleted.with_context(|| format!("{self}/{key} cannot be deleted"))
    }
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.url.fmt(f)
    }
}

/// An object that is being written. It exists only after [`Upload::finish`].
#[derive(Debug)]
pub struct Upload<'a> {
    store: &'a Store,
    parts: Parts<'a>,
}

#[derive(Debug)]
enum Parts<'a> {
    Folder(Draft),
    S3(Multipart<'a>),
}

impl Upload<'_> {
    /// The size of each part of an upload except the last. S3 accepts 10,000 parts of at least 5 MiB, so an object can
    /// have up to 78 GiB.
    pub const PART_BYTES: usize = 8 << 20;

    pub async fn write(&mut self, part: Bytes) -> anyhow::Result<()> {
        let written = match &mut self.parts {
            Parts::Folder(draft) => draft.write(part).await,
            Parts::S3(multipart) => multipart.write(part).await,
        };
        written.with_context(|| format!("{} cannot be written", self.store))
    }

    /// Completes the upload, which can take minutes. `checksum` covers all parts, and is used to recognise the finished
    /// object if the server's response is lost.
    pub async fn finish(self, checksum: Checksum) -> anyhow::Result<()> {
        let finished = match self.parts {
            Parts::Folder(draft) => draft.finish().await,
            Parts::S3(multipart) => multipart.finish(checksum).await,
        };
        finished.with_context(|| format!("{} cannot be written", self.store))
    }

    /// Cancels the upload, and tries to delete the parts that were written.
    pub async fn abort(self) {
        if let Parts::S3(multipart) = self.parts {
            multipart.abort().await;
        }
    }
}
