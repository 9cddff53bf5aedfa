//! Finds the servers of an installation: a package, a tarball and `cargo install` all put them beside this program.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use local_cluster::launch::BINARIES;

use crate::commands::clean::is_run_folder;

/// The folder to take programs from: `from`, else that of this program.
pub fn folder(from: Option<&Path>, run_dir: &Path) -> anyhow::Result<PathBuf> {
    if let Some(from) = from {
        return Ok(from.to_owned());
    }
    // An installed program runs in any folder, and must not mix its files with those of others.
    ensure!(
        is_run_folder(run_dir) || !run_dir.read_dir().is_ok_and(|mut entries| entries.next().is_some()),
        "the folder {} has files that are not a cluster's: go to another folder, or name a new one with --run-dir",
        run_dir.display()
    );
    beside_this_program()
}

/// The folder of this program, if it has the servers.
pub fn beside_this_program() -> anyhow::Result<PathBuf> {
    let mut folder = std::env::current_exe().context("cannot find this program's own file")?;
    folder.pop();
    let missing = missing_in(&folder).join(", ");
    ensure!(
        missing.is_empty(),
        "{} lacks {missing}: install them there, or name their folder with --from",
        folder.display()
    );
    Ok(folder)
}

/// As [`folder`], but `None` if the copies that the cluster already has are the only ones.
pub fn to_install(from: Option<&Path>, run_dir: &Path) -> anyhow::Result<Option<PathBuf>> {
    let copies = run_dir.join("bin");
    match folder(from, run_dir) {
        Ok(folder) if copies.canonicalize().is_ok_and(|copies| copies == folder) => Ok(None),
        Err(_) if missing_in(&copies).is_empty() => Ok(None),
        found => found.map(Some),
    }
}

fn missing_in(folder: &Path) -> Vec<&'static str> {
    BINARIES.into_iter().filter(|name| !folder.join(name).is_file()).collect()
}
