//! Stores objects as files. Each is written and synced as a temporary file (a draft), and then renamed. Only the owner
//! can read the files.
//!
//! The first folder in an object's key must already exist, so that nothing is written below the mount point of an
//! unmounted disk.

use std::{
    fmt,
    fs::{self, DirBuilder, File},
    io::{self, BufRead, BufReader, ErrorKind, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt, fchown, lchown},
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, UNIX_EPOCH},
};

use anyhow::Context;
use bytes::Bytes;
use cluster_layout::file::unless_missing;
use tempfile::NamedTempFile;

use super::object::Object;
use crate::checksum::{Checksum, Hasher};

const DRAFTS: &str = ".drafts";
/// A temporary file that has not changed for this long is considered abandoned, and is deleted.
const ABANDONED: Duration = Duration::from_secs(60 * 60);
/// The number of bytes that are written between two syncs. It is small because each sync delays a replica on the same
/// disk.
const SYNC_BYTES: usize = 1 << 20;
const READ_BYTES: usize = 64 << 10;

/// The error for a file that exists but cannot be read, for example because of a bad sector. Callers can treat the
/// object as damaged, and use or write another copy.
#[derive(Debug)]
pub struct Unreadable(io::Error);

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl std::error::Error for Unreadable {}

/// An archive that is stored in a folder, given by its path.
#[derive(Debug, Clone)]
pub(super) struct Folder(Arc<Path>);

impl Folder {
    pub fn new(root: &Path) -> Self {
        Self(root.into())
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        let root = self.0.clone();
        Ok(tokio::task::spawn_blocking(move || work(&root)).await??)
    }

    pub async fn prepare(&self, top: String) -> anyhow::Result<()> {
        self.run(|root| {
            let drafts = root.join(top).join(DRAFTS);
            let missing = Vec::from_iter(drafts.ancestors().take_while(|path| !path.is_dir()));
            missing.into_iter().rev().try_for_each(make_folder)?;
            for draft in fs::read_dir(drafts)?.flatten() {
                let modified = draft.metadata().and_then(|file| file.modified());
                if modified.is_ok_and(|time| time.elapsed().is_ok_and(|age| age > ABANDONED)) {
                    unless_missing(fs::remove_file(draft.path()))?;
                }
            }
            Ok(())
        })
        .await
    }

    pub async fn folders(&self) -> anyhow::Result<Vec<String>> {
        self.run(|root| {
            let entries = unless_missing(fs::read_dir(root))?.into_iter().flatten();
            entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
        })
        .await
    }

    pub async fn list(&self, folder: &str, after: &str, before: Option<&str>) -> anyhow::Result<Vec<Object>> {
        let folder = folder.to_owned();
        let after = after.to_owned();
        let before = before.map(str::to_owned);
        self.run(move |root| {
            let mut objects = Vec::new();
            let mut folders = vec![folder];
            while let Some(folder) = folders.pop() {
                for entry in unless_missing(fs::read_dir(root.join(&folder)))?.into_iter().flatten() {
                    let entry = entry?;
                    let key = format!("{folder}{}", entry.file_name().to_string_lossy());
                    let is_wanted = key > after || after.starts_with(&key);
                    if !is_wanted || before.as_ref().is_some_and(|before| key >= *before) {
                        continue;
                    }
                    // The file may be gone already, if an archiver is deleting expired objects.
                    match unless_missing(fs::metadata(entry.path()))? {
                        Some(file) if file.is_dir() => folders.push(key + "/"),
                        Some(file) if key > after => {
                            let modified = file.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
                            let etag = format!("{}.{}", file.ctime(), file.ctime_nsec());
                            objects.push(Object {
                                key,
                                bytes: file.len(),
                                modified_ms: modified.as_millis() as u64,
                                etag,
                            });
                        }
                        _ => {}
                    }
                }
            }
            objects.sort_by(|one, other| one.key.cmp(&other.key));
            Ok(objects)
        })
        .await
    }

    /// Copies an object to `output`. This blocks the thread, which is acceptable because only a recovery calls it from
    /// an async task.
    pub fn read(&self, key: &str, output: &mut impl Write) -> anyhow::Result<()> {
        let failure = |error: io::Error| match error.kind() {
            ErrorKind::NotFound => anyhow::Error::from(error),
            _ => Unreadable(error).into(),
        };
        // `io::copy` would not distinguish an error of the file from an error of `output`.
        let mut file = BufReader::with_capacity(READ_BYTES, File::open(self.0.join(key)).map_err(failure)?);
        while !file.fill_buf().map_err(failure)?.is_empty() {
            output.write_all(file.buffer())?;
            file.consume(file.buffer().len());
        }
        Ok(())
    }

    pub async fn checksum(&self, key: &str) -> anyhow::Result<Checksum> {
        let folder = self.clone();
        let key = key.to_owned();
        let mut hasher = Hasher::default();
        tokio::task::spawn_blocking(move || folder.read(&key, &mut hasher).map(|()| hasher.finish())).await?
    }

    pub async fn create(&self, key: &str, content: Bytes) -> anyhow::Result<()> {
        let mut draft = self.draft(key).await?;
        draft.write(content).await?;
        draft.finish().await
    }

    pub async fn draft(&self, key: &str) -> anyhow::Result<Draft> {
        let drafts = Path::new(key.split_once('/').map_or("", |(top, _)| top)).join(DRAFTS);
        let file = self.run(move |root| NamedTempFile::new_in(make_below_top(root, &drafts)?)).await?;
        Ok(Draft { folder: self.clone(), key: key.to_owned(), file: Arc::new(file) })
    }

    pub async fn delete(&self, key: &str) -> anyhow::Result<()> {
        let path = self.0.join(key);
        self.run(move |_| {
            unless_missing(fs::remove_file(&path))?;
            // Remove the folder if it is now empty. Otherwise this fails harmlessly.
            let _ = path.parent().map(fs::remove_dir);
            Ok(())
        })
        .await
    }
}

/// A temporary file that becomes the object `key` when it is finished. Dropping the draft deletes the file.
#[derive(Debug)]
pub(super) struct Draft {
    folder: Folder,
    key: String,
    file: Arc<NamedTempFile>,
}

impl Draft {
    pub async fn write(&mut self, part: Bytes) -> anyhow::Result<()> {
        let draft = self.file.clone();
        let write = move |_: &Path| {
            let mut file = draft.as_file();
            part.chunks(SYNC_BYTES).try_for_each(|piece| file.write_all(piece).and_then(|()| file.sync_data()))
        };
        self.folder.run(write).await
    }

    pub async fn finish(self) -> anyhow::Result<()> {
        let Self { folder, key, file } = self;
        let file = Arc::into_inner(file).context("a part is still being written")?;
        let publish = move |root: &Path| {
            let parent = make_below_top(root, Path::new(&key).parent().unwrap_or(Path::new("")))?;
            inherit_owner(&parent, |user, group| fchown(&file, user, group))?;
            file.persist(root.join(key))?;
            File::open(parent)?.sync_all()
        };
        folder.run(publish).await
    }
}

/// Creates the relative path `folder` below `root` durably, and returns the full path. The first component of `folder`
/// must already exist.
fn make_below_top(root: &Path, folder: &Path) -> io::Result<PathBuf> {
    let mut path = root.to_owned();
    for (depth, part) in folder.iter().enumerate() {
        path.push(part);
        if depth > 0 && !path.is_dir() {
            make_folder(&path)?;
        }
    }
    Ok(path)
}

/// Creates a folder durably. Its parent must exist.
fn make_folder(folder: &Path) -> io::Result<()> {
    let parent = folder.parent().unwrap_or(folder);
    match DirBuilder::new().mode(0o700).create(folder) {
        Ok(()) => inherit_owner(parent, |user, group| lchown(folder, user, group))?,
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
        Err(error) => return Err(error),
    }
    File::open(parent)?.sync_all()
}

/// When running as root, gives a new file or folder to the owner of `parent`. Otherwise a command that an operator runs
/// with sudo would lock the archiver out.
fn inherit_owner(parent: &Path, chown: impl FnOnce(Option<u32>, Option<u32>) -> io::Result<()>) -> io::Result<()> {
    if rustix::process::geteuid().is_root() {
        let parent = fs::metadata(parent)?;
        // Ignore errors: network file systems may refuse `chown` even to root.
        let _ = chown(Some(parent.uid()), Some(parent.gid()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn objects_are_listed_by_range_and_need_their_first_folder() {
        let root = tempfile::tempdir().unwrap();
        let folder = Folder::new(&root.path().join("new"));
        assert!(folder.create("h/base/3", "first".into()).await.is_err() && !folder.0.exists());
        folder.prepare("h".to_owned()).await.unwrap();
        for key in ["h/log/1/15", "h/log/0/07", "h/log/1/12", "h/log/2/20", "h/base/3"] {
            folder.create(key, "first".into()).await.unwrap();
        }
        assert_eq!(folder.checksum("h/base/3").await.unwrap(), Checksum::of(b"first"));
        assert_eq!(fs::read_dir(folder.0.join("h").join(DRAFTS)).unwrap().count(), 0);
        let keys = async |after, before| {
            Vec::from_iter(folder.list("h/log/", after, before).await.unwrap().into_iter().map(|object| object.key))
        };
        assert_eq!(keys("h/log/1/12", None).await, ["h/log/1/15", "h/log/2/20"]);
        assert_eq!(keys("", Some("h/log/1/13")).await, ["h/log/0/07", "h/log/1/12"]);
    }

    #[test]
    fn a_missing_file_and_a_full_output_are_not_unreadable() {
        let root = tempfile::tempdir().unwrap();
        fs::write(root.path().join("file"), "too long").unwrap();
        let error = |key| Folder::new(root.path()).read(key, &mut &mut [0; 3][..]).unwrap_err();
        assert_eq!(["missing", "file", "."].map(|key| error(key).is::<Unreadable>()), [false, false, true]);
    }
}
