//! The folder in which a rescue or a recovery builds a state, and from which its backup is written.

use std::{
    ffi::OsString,
    fs::{self, DirBuilder, File},
    io,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use server_kit::output::note;
use tempfile::NamedTempFile;

use crate::disk::sync_dir;

/// A temporary folder next to the backup that is to be written. Removed on drop.
#[derive(Debug)]
pub struct WorkFolder {
    folder: PathBuf,
    backup: PathBuf,
}

impl WorkFolder {
    /// Creates the folder `BACKUP.work` next to the file `backup`.
    pub fn beside(backup: &Path) -> anyhow::Result<Self> {
        let mut name = backup.file_name().map_or_else(OsString::new, OsString::from);
        name.push(".work");
        let folder = parent(backup).join(name);
        ensure!(!folder.exists(), "{} is left from an earlier attempt: remove it first", folder.display());
        let made = DirBuilder::new().recursive(true).mode(0o700).create(&folder);
        made.with_context(|| format!("{} cannot be made: name a backup in a writable folder", folder.display()))?;
        Ok(Self { folder, backup: backup.to_owned() })
    }

    pub fn path(&self) -> &Path {
        &self.folder
    }

    /// Writes a snapshot as the backup, durably and readable by its owner alone.
    pub fn publish(&self, snapshot: &Path) -> io::Result<()> {
        let mut writer = snapshot_file::compressor(NamedTempFile::new_in(&self.folder)?)?;
        io::copy(&mut File::open(snapshot)?, &mut writer)?;
        let draft = writer.finish()?;
        draft.as_file().sync_all()?;
        draft.persist_noclobber(&self.backup)?;
        sync_dir(parent(&self.backup))
    }
}

impl Drop for WorkFolder {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.folder) {
            note(format_args!("{} cannot be removed: {error}; delete it yourself", self.folder.display()));
        }
    }
}

fn parent(file: &Path) -> &Path {
    file.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
