//! `--set-aside` and `--put-back`: keep the data that a restore replaces inside its volume, and bring it back. The
//! container images have no shell with which an operator could move a folder.

use std::{
    ffi::OsString,
    fs::{self, DirBuilder},
    os::unix::fs::DirBuilderExt,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use cluster_layout::file::unless_missing;
use server_kit::output::note;

use crate::{
    disk::{self, sync_dir},
    new_store::Contents,
};

const PREFIX: &str = "before.";
/// How long to wait for a replica to stop. Kubernetes starts a recovery while it is still stopping the pods.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_millis(200);

#[derive(Debug, clap::Args)]
#[group(id = "aside", conflicts_with_all = ["check", "check_config", "restore", "rescue", "recover", "new_store"])]
pub struct Options {
    /// Moves the data of the stopped replicas in the run folder to its subfolder before.NAME, and exits. That makes
    /// room for a restore.
    #[arg(long, value_name = "NAME", value_parser = parse_name)]
    set_aside: Option<String>,
    /// Moves the data in the subfolder before.NAME back, and exits. If there is other data, add --set-aside with
    /// another name.
    #[arg(long, value_name = "NAME", value_parser = parse_name)]
    put_back: Option<String>,
}

fn parse_name(name: &str) -> Result<String, &'static str> {
    let is_plain = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    is_plain.then(|| name.to_owned()).ok_or("use letters, digits, dots, dashes and underscores, as in restore-1")
}

impl Options {
    pub fn is_given(&self) -> bool {
        self.set_aside.is_some() || self.put_back.is_some()
    }

    /// Moves the folders in `run_dir`. Checks everything first, so that a refusal has moved nothing.
    pub fn run(&self, run_dir: &Path) -> anyhow::Result<()> {
        let folder = |name: &String| run_dir.join(format!("{PREFIX}{name}"));
        let present = with_data(run_dir)?;
        let source = self.put_back.as_ref().map(folder);
        if let Some(source) = &source {
            let known = Vec::from_iter(names(run_dir)?.into_iter().filter_map(name_of_folder));
            ensure!(
                !with_data(source)?.is_empty(),
                "{} has no data, so nothing was moved: give --put-back one of [{}]",
                source.display(),
                known.join(", ")
            );
            ensure!(
                present.is_empty() || self.set_aside.is_some(),
                "{} has other data, so nothing was moved: add --set-aside with another name",
                run_dir.display()
            );
        }
        if let Some(name) = &self.set_aside {
            set_aside(run_dir, &present, &folder(name), name)?;
        }
        source.map_or(Ok(()), |source| put_back(&source, run_dir))
    }
}

fn name_of_folder(folder: OsString) -> Option<String> {
    Some(folder.to_str()?.strip_prefix(PREFIX)?.to_owned())
}

fn set_aside(run_dir: &Path, replicas: &[OsString], target: &Path, name: &str) -> anyhow::Result<()> {
    if replicas.is_empty() {
        note(format_args!("{} has no data to set aside", run_dir.display()));
        return Ok(());
    }
    ensure!(
        with_data(target)?.is_empty(),
        "{} has earlier data, so nothing was moved: give --set-aside another name",
        target.display()
    );
    replicas.iter().try_for_each(|replica| wait_until_stopped(&run_dir.join(replica)))?;
    let created = DirBuilder::new().recursive(true).mode(0o700).create(target);
    created.with_context(|| format!("{} cannot be made: check --run-dir and its permissions", target.display()))?;
    move_all(replicas, run_dir, target)?;
    note(format_args!("the data is now in {}, and --put-back {name} brings it back", target.display()));
    Ok(())
}

fn put_back(source: &Path, run_dir: &Path) -> anyhow::Result<()> {
    let replicas = with_data(source)?;
    // These folders have no data. A refused start or a staged backup has left them.
    for unused in replicas.iter().map(|replica| run_dir.join(replica)).filter(|folder| folder.exists()) {
        wait_until_stopped(&unused)?;
        ensure!(
            Contents::of(&unused)? != Contents::Data,
            "{} has got data meanwhile: run this again",
            unused.display()
        );
        fs::remove_dir_all(&unused).with_context(|| format!("{} cannot be removed", unused.display()))?;
    }
    move_all(&replicas, source, run_dir)?;
    // The folder stays if somebody has put other files into it.
    let _ = fs::remove_dir(source);
    note(format_args!("the data of {} is back in {}", source.display(), run_dir.display()));
    Ok(())
}

fn move_all(replicas: &[OsString], from: &Path, to: &Path) -> anyhow::Result<()> {
    for replica in replicas {
        let folder = from.join(replica);
        fs::rename(&folder, to.join(replica)).with_context(|| {
            format!("{} cannot be moved: if it is a mount point, move its contents", folder.display())
        })?;
    }
    sync_dir(to)?;
    Ok(sync_dir(from)?)
}

fn wait_until_stopped(data: &Path) -> anyhow::Result<()> {
    let give_up = Instant::now() + STOP_TIMEOUT;
    if disk::is_in_use(data)? {
        note(format_args!("waiting for the replica that uses {} to stop", data.display()));
    }
    while disk::is_in_use(data)? {
        ensure!(Instant::now() < give_up, "{} is in use: stop its replica, and run this again", data.display());
        thread::sleep(PAUSE);
    }
    Ok(())
}

/// The names of the replicas' folders in `parent` that have data.
fn with_data(parent: &Path) -> anyhow::Result<Vec<OsString>> {
    let mut found = Vec::new();
    for name in names(parent)? {
        let id = name.to_str().and_then(|name| name.strip_prefix("catalog-")?.parse::<u64>().ok());
        let folder = parent.join(&name);
        if id.is_some() && Contents::of(&folder)? == Contents::Data {
            found.push(name);
        }
    }
    Ok(found)
}

fn names(folder: &Path) -> anyhow::Result<Vec<OsString>> {
    let names = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.file_name())).collect());
    Ok(unless_missing(names).with_context(|| format!("{} cannot be read", folder.display()))?.unwrap_or_default())
}
