//! Inspects a replica's data folder and stages its initial data, by running `catalog-raft`.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, ensure};
use cluster_layout::{CatalogNode, Layout};

use super::{
    plan::Contents,
    system::{DATA, User, output, program},
};

/// Runs `command` with inherited input and output, so that it can show progress and prompt the user.
pub(super) fn run(command: &mut Command) -> anyhow::Result<()> {
    let status = command.status().with_context(|| format!("cannot run {}", command.get_program().display()))?;
    ensure!(status.success(), "no data was moved or replaced: correct the error above, and run this again");
    Ok(())
}

pub fn contents(folder: &Path) -> anyhow::Result<Contents> {
    Ok(match output(Command::new(program("catalog-raft")?).arg("--inspect").arg(folder))?.as_str() {
        "Empty" => Contents::Empty,
        "Staged" => Contents::Staged,
        _ => Contents::Data,
    })
}

/// The replica folders on this machine that contain data.
pub fn folders() -> anyhow::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    if !Path::new(DATA).try_exists()? {
        return Ok(found);
    }
    for entry in fs::read_dir(DATA)? {
        let path = entry?.path();
        let id = path.file_name().and_then(|name| name.to_str()?.strip_prefix("catalog-")?.parse::<u64>().ok());
        if id.is_some() && contents(&path)? == Contents::Data {
            found.push(path);
        }
    }
    Ok(found)
}

/// Prepares the replica's folder so that its next start restores `backup`, or creates a new store if `backup` is
/// `None`.
pub fn stage(layout: &Layout, replica: &CatalogNode, backup: Option<File>, user: User) -> anyhow::Result<()> {
    let mut command = user.command(program("catalog-raft")?);
    command.arg("-c").args(&layout.file).args(["-i", &replica.id.to_string(), "--run-dir", DATA]);
    // This variable makes `catalog-raft` omit its advice to start the replicas.
    command.env("RUN_BY_CLUSTER_CONFIG", "1");
    run(match backup {
        Some(backup) => command.args(["--restore", "-"]).stdin(backup),
        None => command.arg("--new-store"),
    })
}
