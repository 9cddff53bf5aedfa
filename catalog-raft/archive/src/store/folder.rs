//! Objects as files. A file is written and synced as a draft, and then gets its name. Only the owner can read it.

use std::{
    fs::{self, DirBuilder, File},
    io::{self, ErrorKind, Write},
    os::unix::fs::DirBuilderExt,
    path::Path,
    sync::Arc,
    time::Duration,
};

use anyhow::Context;
use bytes::Bytes;
use tempfile::NamedTempFile;

use super::object::Object;

const DRAFTS: &str = ".drafts";
/// Nobody writes to a draft that has not changed for so long.
const ABANDONED: Duration = Duration::from_secs(60 * 60);
/// Bytes that are synced together: a replica on the same disk has to wait for them.
const SYNC_BYTES: usize = 1 << 20;

/// The folder of an archive.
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

    pub async fn prepare(&self) -> anyhow::Result<()> {
        self.run(|root| {
            make_folder(&root.join(DRAFTS))?;
            for draft in fs::read_dir(root.join(DRAFTS))?.flatten() {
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
            fs::read_dir(root)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
        })
        .await
    }

    pub async fn list(&self, folder: &str, after: &str, before: Option<&str>) -> anyhow::Result<Vec<Object>> {
        let (folder, after, before) = (folder.to_owned(), after.to_owned(), before.map(str::to_owned));
        self.run(move |root| {
            let (mut objects, mut folders) = (Vec::new(), vec![folder]);
            while let Some(folder) = folders.pop() {
                for entry in unless_missing(fs::read_dir(root.join(&folder)))?.into_iter().flatten() {
                    let entry = entry?;
                    let key = format!("{folder}{}", entry.file_name().to_string_lossy());
                    let is_wanted = key > after || after.starts_with(&key);
                    if !is_wanted || before.as_ref().is_some_and(|before| key >= *before) {
                        continue;
                    }
                    // An archiver may be expiring it.
                    match unless_missing(fs::metadata(entry.path()))? {
                        Some(file) if file.is_dir() => folders.push(key + "/"),
                        Some(file) if key > after => {
                            objects.push(Object { key, bytes: file.len(), modified: file.modified()? });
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

    /// Blocks, which only a recovery has to bear.
    pub fn read(&self, key: &str, output: &mut impl Write) -> anyhow::Result<()> {
        io::copy(&mut File::open(self.0.join(key))?, output)?;
        Ok(())
    }

    pub async fn create(&self, key: &str, content: Bytes) -> anyhow::Result<()> {
        let mut draft = self.draft(key).await?;
        draft.write(content).await?;
        draft.finish().await
    }

    pub async fn draft(&self, key: &str) -> anyhow::Result<Draft> {
        // This fails if the folder is gone, as when its disk was unmounted.
        let file = self.run(|root| NamedTempFile::new_in(root.join(DRAFTS))).await?;
        Ok(Draft { folder: self.clone(), key: key.to_owned(), file: Arc::new(file) })
    }

    pub async fn delete(&self, key: &str) -> anyhow::Result<()> {
        let path = self.0.join(key);
        self.run(move |_| {
            unless_missing(fs::remove_file(&path))?;
            // Succeeds only for the last file of a folder.
            let _ = path.parent().map(fs::remove_dir);
            Ok(())
        })
        .await
    }
}

/// A file without its name. It is removed if this is dropped.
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
            let path = root.join(key);
            let parent = path.parent().unwrap_or(root);
            make_folder(parent)?;
            match file.persist_noclobber(&path) {
                Err(failed) if failed.error.kind() != ErrorKind::AlreadyExists => Err(failed.error),
                _ => File::open(parent)?.sync_all(),
            }
        };
        folder.run(publish).await
    }
}

/// Creates a folder and its parents durably.
fn make_folder(folder: &Path) -> io::Result<()> {
    let missing = folder.ancestors().take_while(|path| !path.is_dir()).count();
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    folder.ancestors().skip(1).take(missing).try_for_each(|parent| File::open(parent)?.sync_all())
}

fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn objects_are_never_replaced_and_are_listed_by_range() {
        let root = tempfile::tempdir().unwrap();
        let folder = Folder::new(&root.path().join("new"));
        folder.prepare().await.unwrap();
        for key in ["h/log/1/15", "h/log/0/07", "h/log/1/12", "h/log/2/20", "h/base/3"] {
            folder.create(key, "first".into()).await.unwrap();
        }
        folder.create("h/base/3", "second".into()).await.unwrap();
        assert_eq!(fs::read(folder.0.join("h/base/3")).unwrap(), b"first");
        assert_eq!(fs::read_dir(folder.0.join(DRAFTS)).unwrap().count(), 0);
        let keys = async |after, before| {
            Vec::from_iter(folder.list("h/log/", after, before).await.unwrap().into_iter().map(|object| object.key))
        };
        assert_eq!(keys("h/log/1/12", None).await, ["h/log/1/15", "h/log/2/20"]);
        assert_eq!(keys("", Some("h/log/1/13")).await, ["h/log/0/07", "h/log/1/12"]);
    }
}
