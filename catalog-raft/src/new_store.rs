//! The one-time permission to found a store despite `allow_new_store = false`. The permission is a file in the data
//! folder, so it is lost with the disk, and the replica deletes it as soon as it belongs to a group.

use std::{
    fs::{self, File},
    io,
    path::Path,
};

use anyhow::{Context, ensure};

use crate::{
    disk::{DATABASE_FOLDER, sync_dir},
    log::mark::{Mark, MarkFile},
    restore::staged_paths,
};

const PERMISSION: &str = "new-store";

/// What a replica's data folder contains. Determined without opening the database, so the replica may be running.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Contents {
    /// The folder has votes or log entries, or damage that may hide them.
    Data,
    /// The folder has a staged backup, or the permission to found a store, which the next start will use.
    Staged,
    Empty,
}

impl Contents {
    pub fn of(data: &Path) -> io::Result<Self> {
        let is_unused = || MarkFile::open(data, false).is_ok_and(|file| file.mark() == Mark::default());
        Ok(if data.join(DATABASE_FOLDER).try_exists()? && !is_unused() {
            Self::Data
        } else if is_permitted(data) || staged_paths(data)[0].exists() {
            Self::Staged
        } else {
            Self::Empty
        })
    }
}

pub fn permit(data: &Path) -> anyhow::Result<()> {
    let unwritable = || format!("{} cannot be written: check --run-dir and its permissions", data.display());
    let contents = Contents::of(data).with_context(unwritable)?;
    ensure!(contents != Contents::Data, "{} has a store already: start the replica to use it", data.display());
    fs::create_dir_all(data).and_then(|()| File::create(data.join(PERMISSION))).with_context(unwritable)?;
    sync_dir(data).with_context(unwritable)
}

pub fn is_permitted(data: &Path) -> bool {
    data.join(PERMISSION).exists()
}

pub(crate) fn revoke(data: &Path) -> io::Result<()> {
    if is_permitted(data) {
        fs::remove_file(data.join(PERMISSION))?;
        sync_dir(data)?;
    }
    Ok(())
}
