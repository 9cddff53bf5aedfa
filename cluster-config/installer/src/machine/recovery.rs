//! Obtains the backup for a restore, on the first replica's machine. This module changes no replica's data.

use std::{
    fs::{DirBuilder, File},
    io::{self, Read, Seek, Write},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, ensure};
use cluster_layout::ArchiveUrl;
use rustix::fs::{MemfdFlags, memfd_create};
use serde::{Deserialize, Serialize};

use super::{
    data::run,
    files,
    system::{DATA, program},
};
use crate::bucket;

/// The name prefix of the temporary folders that recoveries use inside the data folder.
const WORK: &str = ".recovery.";

#[derive(Debug, Clone, Default, clap::Args, Serialize, Deserialize)]
#[command(next_help_heading = "Restore")]
pub struct Restore {
    /// Starts the store from an archive or a backup. Only the first replica's machine reads the source.
    #[arg(long, value_name = "URL|BACKUP")]
    pub restore: Option<String>,
    /// A file with the archive's private key. Can be repeated. `apply` uses archive.key in the operator's folder by
    /// default.
    #[arg(long, value_name = "KEY", requires = "restore")]
    pub identity: Vec<PathBuf>,
    /// Restores the archive only up to this revision, or up to a time such as 2026-12-24T14:30:00Z.
    #[arg(long, value_name = "TIME|REVISION", requires = "restore")]
    pub until: Option<String>,
    /// The history to restore, if the archive has several: its id, or the first characters of it. `apply` uses the
    /// running store's history by default.
    #[arg(long, value_name = "ID", requires = "restore")]
    pub history: Option<String>,
    /// If the archive does not reach the target of --until, restores the last state before the target.
    #[arg(long, requires = "restore")]
    allow_partial: bool,
    /// Moves existing data into a subfolder, instead of refusing to restore. Nothing is deleted.
    #[arg(long, requires = "restore")]
    pub set_aside: bool,
}

impl Restore {
    /// The archive's URL, or `None` if the source of the restore is not an archive.
    pub fn url(&self) -> anyhow::Result<Option<ArchiveUrl>> {
        let url = self.restore.as_deref().filter(|source| source.contains("://"));
        let url = url.map(str::parse).transpose().map_err(anyhow::Error::msg)?;
        let options = self.options();
        let is_valid = url.is_some() || options.is_empty();
        ensure!(is_valid, "a backup has only one state: {} needs an archive's URL", options[0]);
        Ok(url)
    }

    fn options(&self) -> Vec<String> {
        let mut options = Vec::from_iter(self.until.iter().map(|until| format!("--until={until}")));
        options.extend(self.history.iter().map(|id| format!("--history={id}")));
        options.extend(self.allow_partial.then(|| "--allow-partial".to_owned()));
        options
    }

    /// Recovers a backup from the archive at `url`, and writes it to [`staged`]. `unpacked` is the folder with the
    /// bundle's files. `keys` holds private keys in addition to those of `--identity`.
    pub fn recover(&self, url: &ArchiveUrl, unpacked: &Path, keys: &str) -> anyhow::Result<()> {
        let mut recover = Command::new(program("catalog-raft")?);
        recover.arg("--recover").arg(url.to_string()).arg(begin()?).args(self.options());
        for key in &self.identity {
            recover.arg("--identity").arg(key);
        }
        if !keys.is_empty() {
            // Pass the keys in an in-memory file, so that they appear neither in the arguments nor on a disk.
            let mut memory = File::from(memfd_create("keys", MemfdFlags::CLOEXEC)?);
            memory.write_all(keys.as_bytes()).and_then(|()| memory.rewind())?;
            recover.arg("--identity=/dev/stdin").stdin(memory);
        }
        run(recover.envs(bucket::load(unpacked).0)).inspect_err(|_| drop(clear()))
    }
}

/// Copies `backup` to [`staged`], and verifies the copy.
pub fn receive(backup: &mut impl Read) -> anyhow::Result<()> {
    let path = begin()?;
    let copied = File::create(&path).and_then(|mut file| io::copy(backup, &mut file));
    let copied = copied.with_context(|| format!("the backup cannot be copied to {DATA}"));
    copied.and_then(|_| check(&path)).inspect_err(|_| drop(clear()))
}

pub fn check(backup: &Path) -> anyhow::Result<()> {
    ensure!(backup.is_file(), "{} is not a file: name a backup, or an archive's URL", backup.display());
    run(Command::new(program("catalogctl")?).args(["backup", "--check"]).arg(std::path::absolute(backup)?))
}

pub fn staged() -> PathBuf {
    Path::new(DATA).join(format!("{WORK}staged/recovered.backup"))
}

/// Creates an empty folder for the backup of a restore, and returns the backup's path, [`staged`].
pub fn begin() -> anyhow::Result<PathBuf> {
    clear()?;
    DirBuilder::new().recursive(true).mode(0o700).create(DATA)?;
    DirBuilder::new().mode(0o700).create(staged().parent().context("it is in a folder")?)?;
    Ok(staged())
}

/// Opens the staged backup and unlinks it, so that it disappears from the disk when the returned file is closed.
pub fn take() -> anyhow::Result<File> {
    let file = File::open(staged()).context("the recovered backup is gone: run this again")?;
    clear().map(|()| file)
}

/// Removes the files that an interrupted recovery has left. They contain customers' names that no erasure would reach.
pub fn clear() -> anyhow::Result<()> {
    files::remove_left(DATA, WORK)
}
