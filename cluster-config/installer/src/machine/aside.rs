//! Keeps the data that a restore replaces. It is moved to a dated folder inside the data folder, not elsewhere, because
//! the data folder may be a mount point.

use std::{
    fs::{self, DirBuilder},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    time::SystemTime,
};

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};

use super::{data, plan::Contents, system::DATA};

const PREFIX: &str = "before.";
/// A marker file in the data folder. It contains [`Target::shared`] from the start of a restore until all machines
/// serve.
const UNFINISHED: &str = ".unfinished-restore";

/// The folder into which a restore moves one machine's old data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    pub folder: String,
    /// The folder name that holds the old store on all machines. It differs from `folder` on a machine where an
    /// interrupted restore has already filled it.
    pub shared: String,
}

/// The folders of old data that restores have left on a machine.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Folders {
    /// The names of the non-empty folders of old data.
    pub names: Vec<String>,
    /// If a restore on this machine was interrupted: the name of its folder for the old store, [`Target::shared`].
    pub unfinished: Option<String>,
}

impl Folders {
    pub fn read() -> Self {
        let is_filled =
            |name: &String| fs::read_dir(Path::new(DATA).join(name)).is_ok_and(|mut it| it.next().is_some());
        let unfinished = fs::read_to_string(Path::new(DATA).join(UNFINISHED)).ok().filter(|name| path(name).is_ok());
        Self { names: all().into_iter().filter(is_filled).collect(), unfinished }
    }

    pub fn has(&self, name: &str) -> bool {
        self.names.iter().chain(&self.unfinished).any(|known| known == name)
    }
}

/// A new folder name, such as `before.2026-12-24T143000Z`. It has no colons, because scp treats the text before a colon
/// as a host.
pub fn new_name() -> String {
    format!("{PREFIX}{}", plain_text::utc::seconds(SystemTime::now())).replace(':', "")
}

fn path(name: &str) -> anyhow::Result<PathBuf> {
    ensure!(
        name.starts_with(PREFIX) && !name.contains('/'),
        "{name} is not a folder that a restore has set aside: name a folder in {DATA}, such as {}",
        new_name()
    );
    Ok(Path::new(DATA).join(name))
}

fn move_into(folder: &Path, target: &Path) -> anyhow::Result<()> {
    fs::rename(folder, target.join(folder.file_name().unwrap_or_default()))
        .with_context(|| format!("cannot move {}: if it is a mount point, move its contents", folder.display()))
}

/// Moves the data of the stopped replicas into the folder `name`. Returns whether there was any.
pub fn set_aside(name: &str) -> anyhow::Result<bool> {
    let folders = data::folders()?;
    let aside = path(name)?;
    for folder in &folders {
        DirBuilder::new().recursive(true).mode(0o700).create(&aside)?;
        move_into(folder, &aside)?;
    }
    Ok(!folders.is_empty())
}

/// Moves the data in the folder `name` back, undoing [`set_aside`]. The empty folder stays, so that a repeated
/// `--put-back` can see that this machine is done.
pub fn move_back(name: &str) -> anyhow::Result<()> {
    for entry in fs::read_dir(path(name)?)? {
        let entry = entry?;
        let data = Path::new(DATA);
        let unused = data.join(entry.file_name());
        if unused.exists() && data::contents(&unused)? != Contents::Data {
            fs::remove_dir_all(unused)?;
        }
        move_into(&entry.path(), data)?;
    }
    Ok(())
}

/// Whether the data in the folder `name` still has to be moved back; false if the folder is empty. Fails if the folder
/// is missing or lacks the data of `replica`.
pub fn waits(name: &str, replica: &str) -> anyhow::Result<bool> {
    let aside = path(name)?;
    if fs::read_dir(&aside).is_ok_and(|mut entries| entries.next().is_none()) {
        return Ok(false);
    }
    ensure!(
        data::contents(&aside.join(replica))? == Contents::Data,
        "{} has no data of {replica}; this machine has [{}]. If only some machines have the folder, make a backup from it with \
         catalog-raft --rescue, and restore that",
        aside.display(),
        all().join(", ")
    );
    Ok(true)
}

fn all() -> Vec<String> {
    let names =
        fs::read_dir(DATA).into_iter().flatten().flatten().map(|it| it.file_name().to_string_lossy().into_owned());
    names.filter(|name| name.starts_with(PREFIX)).collect()
}

/// Records the folder of the old store's data, so that `apply` uses the same folder if the restore is repeated.
pub fn note_unfinished(target: &Target) -> anyhow::Result<()> {
    let file = Path::new(DATA).join(UNFINISHED);
    fs::write(&file, &target.shared).with_context(|| format!("cannot write {}", file.display()))
}

/// Removes the marker file and the empty folders that let `apply` resume an interrupted restore.
pub fn finish() -> anyhow::Result<()> {
    // `remove_dir` removes only empty folders, so old data is kept.
    all().iter().for_each(|name| drop(fs::remove_dir(Path::new(DATA).join(name))));
    let file = Path::new(DATA).join(UNFINISHED);
    if file.exists() {
        fs::remove_file(&file).with_context(|| format!("cannot remove {}", file.display()))?;
    }
    Ok(())
}
