//! Gets the backup with which a restore begins, on the machine of the first replica. It changes no replica's data.

use std::{
    fs::{DirBuilder, File},
    io::{self, Read, Seek, Write},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, ensure};
use cluster_config::ArchiveUrl;
use rustix::fs::{MemfdFlags, memfd_create};
use serde::{Deserialize, Serialize};

use super::{
    data::run,
    files,
    system::{DATA, program},
};
use crate::bucket;

/// Begins the names of the folders in which recoveries work.
const WORK: &str = ".recovery.";

#[derive(Debug, Clone, Default, clap::Args, Serialize, Deserialize)]
#[command(next_help_heading = "Restore")]
pub struct Restore {
    /// Starts the store from an archive or a backup. Only the first replica's machine reads the source.
    #[arg(long, value_name = "URL|BACKUP")]
    pub restore: Option<String>,
    /// The archive's private key. Can be repeated. `apply` takes the folder's archive.key by default.
    #[arg(long, value_name = "KEY", requires = "restore")]
    pub identity: Vec<PathBuf>,
    /// The last revision of the archive to include, or a time such as 2026-12-24T14:30:00Z.
    #[arg(long, value_name = "TIME|REVISION", requires = "restore")]
    pub until: Option<String>,
    /// The id of a history or its beginning, if the archive has several. `apply` takes the running store's by default.
    #[arg(long, value_name = "ID", requires = "restore")]
    pub history: Option<String>,
    /// If the archive does not reach the target, restores the last state before it.
    #[arg(long, requires = "restore")]
    allow_partial: bool,
    /// Moves existing data into a subfolder, instead of refusing to restore. Nothing is deleted.
    #[arg(long, requires = "restore")]
    pub set_aside: bool,
}

impl Restore {
    /// The archive, or `None` for a backup.
    pub fn url(&self) -> anyhow::Result<Option<ArchiveUrl>> {
        let url = self.restore.as_deref().filter(|source| source.contains("://"));
        let url = url.map(str::parse).transpose().map_err(anyhow::Error::msg)?;
        let options = self.options();
        ensure!(
            url.is_some() || options.is_empty(),
            "a backup has only one state: {} needs an archive's URL",
            options[0]
        );
        Ok(url)
    }

    fn options(&self) -> Vec<String> {
        let mut options = Vec::from_iter(self.until.iter().map(|until| format!("--until={until}")));
        options.extend(self.history.iter().map(|id| format!("--history={id}")));
        options.extend(self.allow_partial.then(|| "--allow-partial".to_owned()));
        options
    }

    /// Writes the archive's state to [`staged`]. `unpacked` has the bundle's files, and `keys` private keys beside those of `identity`.
    pub fn recover(&self, url: &ArchiveUrl, unpacked: &Path, keys: &str) -> anyhow::Result<()> {
        let mut recover = Command::new(program("catalog-raft")?);
        recover.arg("--recover").arg(url.to_string()).arg(begin()?).args(self.options());
        for key in &self.identity {
            recover.arg("--identity").arg(key);
        }
        if !keys.is_empty() {
            // The keys are in no argument, and on no disk.
            let mut memory = File::from(memfd_create("keys", MemfdFlags::CLOEXEC)?);
            memory.write_all(keys.as_bytes()).and_then(|()| memory.rewind())?;
            recover.arg("--identity=/dev/stdin").stdin(memory);
        }
        run(recover.envs(bucket::load(unpacked).0)).inspect_err(|_| drop(clear()))
    }
}

/// Copies a backup to [`staged`], and checks it.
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

/// Makes an empty folder for [`staged`], and returns that path.
pub fn begin() -> anyhow::Result<PathBuf> {
    clear()?;
    DirBuilder::new().recursive(true).mode(0o750).create(DATA)?;
    DirBuilder::new().mode(0o700).create(staged().parent().context("it is in a folder")?)?;
    Ok(staged())
}

/// The backup that was recovered or received. It leaves the disk when it is closed.
pub fn take() -> anyhow::Result<File> {
    let file = File::open(staged()).context("the recovered backup is gone: run this again")?;
    clear().map(|()| file)
}

/// An interrupted recovery has left customers' names there, which no erasure would reach.
pub fn clear() -> anyhow::Result<()> {
    files::remove_left(DATA, WORK)
}
