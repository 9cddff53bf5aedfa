//! The one-time permission without which no store is founded, so that disks that are not mounted never become an empty
//! shop. It comes in three ways:
//!
//! - `--new-store` writes a file into the data folder. The file is lost with the disk, and the replica deletes it as
//!   soon as it belongs to a group.
//! - `--new-store-until` ends by itself.
//! - `--new-store-unless` names a note outside the data folder, which the replica writes as soon as it belongs to a
//!   group. Local clusters and Compose use it, so that their first start needs no extra step.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    time::SystemTime,
};

use anyhow::{Context, ensure};
use cluster_layout::Layout;

use crate::{
    disk::{DATABASE_FOLDER, sync_dir},
    log::mark::{Mark, MarkFile},
    restore::staged_paths,
};

const PERMISSION: &str = "new-store";
const NOTE_TEXT: &str = "A store was founded here. While this file exists, empty replicas do not found another one.\n";

/// The options that permit founding a store.
#[derive(Debug, Clone, clap::Args)]
pub struct Permission {
    /// Permits founding a new store if the replica starts before this time, such as 2030-01-31T18:00:00Z.
    #[arg(long, env = "CATALOG_STORE_NEW_STORE_UNTIL", value_name = "TIME", value_parser = parse_time)]
    new_store_until: Option<SystemTime>,
    /// Permits founding a new store unless FILE exists, or the layout says `allow_new_store = false`. The replica
    /// writes FILE as soon as it has a store. Keep FILE on another disk than the data.
    #[arg(long, env = "CATALOG_STORE_NEW_STORE_UNLESS", value_name = "FILE")]
    new_store_unless: Option<PathBuf>,
    #[arg(skip)]
    is_unconditional: bool,
}

fn parse_time(text: &str) -> Result<SystemTime, &'static str> {
    plain_text::utc::parse(text).ok_or("write a time in UTC, such as 2030-01-31T18:00:00Z")
}

impl Permission {
    /// For a replica that a test runs inside its own process.
    pub const GRANTED: Self = Self { new_store_until: None, new_store_unless: None, is_unconditional: true };

    /// Whether the replica with the folder `data` may found a store now.
    pub(crate) fn is_given(&self, layout: &Layout, data: &Path) -> bool {
        let is_first_start = |note: &PathBuf| layout.allows_new_store && matches!(note.try_exists(), Ok(false));
        self.is_unconditional
            || layout.is_dev_store
            || is_permitted(data)
            || self.new_store_until.is_some_and(|until| SystemTime::now() < until)
            || self.new_store_unless.as_ref().is_some_and(is_first_start)
    }

    /// Ends the permission, because the replica with the folder `data` belongs to a group.
    pub(crate) fn use_up(&self, data: &Path) -> anyhow::Result<()> {
        if is_permitted(data) {
            fs::remove_file(data.join(PERMISSION))?;
            sync_dir(data)?;
        }
        let Some(note) = self.new_store_unless.as_ref().filter(|note| !note.exists()) else { return Ok(()) };
        cluster_layout::file::replace(note, NOTE_TEXT, 0o600).with_context(|| {
            format!(
                "{} cannot be written: let this user write to its folder, or correct --new-store-unless",
                note.display()
            )
        })
    }
}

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

fn is_permitted(data: &Path) -> bool {
    data.join(PERMISSION).exists()
}
