//! Finds the server programs. The Debian package, the tarball and `cargo install` all put them next to this program.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use cluster_config::launch::BINARIES;

use crate::commands::clean::is_run_folder;

/// The folder with the server programs: `from` if given, or else this program's folder.
pub fn folder(from: Option<&Path>, run_dir: &Path) -> anyhow::Result<PathBuf> {
    if let Some(from) = from {
        return Ok(from.to_owned());
    }
    // An installed program can be run from anywhere, so refuse a run folder that holds unrelated files.
    ensure!(
        is_run_folder(run_dir) || !run_dir.read_dir().is_ok_and(|mut entries| entries.next().is_some()),
        "the folder {} has files that are not a cluster's: go to another folder, or name a new one with --run-dir",
        run_dir.display()
    );
    beside_this_program()
}

/// This program's folder. Fails if any server program is missing from it.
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

/// The folder from which to install programs into `run_dir/bin`, as [`folder`] finds it. `None` if the copies in
/// `run_dir/bin` are the only ones available.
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
