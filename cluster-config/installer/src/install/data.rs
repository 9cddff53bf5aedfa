//! What a replica begins with. `catalog-raft` and `catalogctl` do the work.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, bail, ensure};
use cluster_config::{ArchiveUrl, CatalogNode, Layout};
use serde_json::Value;
use server_kit::say;

use super::{
    files::private_folder,
    plan::Contents,
    system::{DATA, User, output, program},
};
use crate::{
    bucket,
    bundle::{self, INSTALLED_LAYOUT},
};

#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Restore")]
pub struct Restore {
    /// Starts the store from an archive or a backup, once all machines have run this. Only the first replica's machine reads it.
    #[arg(long, value_name = "URL|BACKUP")]
    restore: Option<String>,
    /// The archive's private key. Can be repeated.
    #[arg(long, value_name = "KEY", requires = "restore")]
    identity: Vec<String>,
    /// The last revision of the archive to include, or a time such as 2026-12-24T14:30:00Z.
    #[arg(long, value_name = "TIME|REVISION", requires = "restore")]
    until: Option<String>,
    /// The id of a history or its beginning, if the archive has several.
    #[arg(long, value_name = "ID", requires = "restore")]
    history: Option<String>,
    /// If the archive does not reach the target, restores the last state before it.
    #[arg(long, requires = "restore")]
    allow_partial: bool,
    /// Moves the data of the stopped store into a subfolder, instead of refusing. Nothing is deleted.
    #[arg(long, requires = "restore")]
    pub set_aside: bool,
}

impl Restore {
    pub fn is_wanted(&self) -> bool {
        self.restore.is_some()
    }

    /// A checked backup, if `host` has the replica that founds groups. `unpacked` has the bundle's files.
    pub fn fetch(&self, layout: &Layout, host: &str, unpacked: &Path) -> anyhow::Result<Option<File>> {
        let source = self.restore.as_deref().unwrap_or_default();
        let mut options = Vec::from_iter(self.until.iter().map(|until| format!("--until={until}")));
        options.extend(self.history.iter().map(|id| format!("--history={id}")));
        options.extend(self.allow_partial.then(|| "--allow-partial".to_owned()));
        let url =
            source.contains("://").then(|| source.parse::<ArchiveUrl>()).transpose().map_err(anyhow::Error::msg)?;
        ensure!(
            url.is_some() || options.is_empty(),
            "a backup has only one state: {} needs an archive's URL",
            options[0]
        );
        let founder = bundle::host_of(layout, &layout.catalogs[0].name);
        if founder != host {
            say!("this machine gets the data from {founder}: only the command there reads the archive or the backup");
            return Ok(None);
        }
        if url.is_none() {
            ensure!(Path::new(source).is_file(), "{source} is not a file: name a backup, or an archive's URL");
            run(Command::new(program("catalogctl")?).args(["backup", "--check"]).arg(std::path::absolute(source)?))?;
            return Ok(Some(File::open(source)?));
        }
        // An interrupted recovery has left customers' names there, which no erasure would reach.
        for (_, left) in entries()?.iter().filter(|(name, _)| name.starts_with(WORK)) {
            fs::remove_dir_all(left)?;
        }
        let work = private_folder(DATA, WORK)?;
        let backup = work.path().join("recovered.backup");
        options.extend(self.identity.iter().map(|key| format!("--identity={key}")));
        let mut recover = Command::new(program("catalog-raft")?);
        run(recover.args(["--recover", source]).arg(&backup).args(options).envs(bucket::load(unpacked)))?;
        Ok(Some(File::open(backup)?))
    }
}

/// Begins the name of the folder in which a recovery works.
const WORK: &str = ".recovery.";

/// The program shows its progress, and can ask questions.
fn run(command: &mut Command) -> anyhow::Result<()> {
    let status = command.status().with_context(|| format!("cannot run {}", command.get_program().display()))?;
    ensure!(status.success(), "the store was not started: correct that, and run this again");
    Ok(())
}

/// Also shows that this machine reaches the archive.
pub fn ensure_archive_is_empty(layout: &Layout, unpacked: &Path) -> anyhow::Result<()> {
    let Some(url) = layout.archive.as_ref().map(|archive| archive.url.to_string()) else { return Ok(()) };
    say!("checking {url}");
    let mut status = Command::new(program("catalogctl")?);
    let status = status.args(["-o", "json", "archive", "status", &url]).envs(bucket::load(unpacked)).output()?;
    match serde_json::from_slice::<Value>(&status.stdout).unwrap_or_default()["histories"].as_array() {
        Some(histories) if histories.is_empty() => Ok(()),
        Some(_) => bail!(
            "{url} has a store already, so no new one was founded: use --restore {url} --identity archive.key instead of \
             --new-store, or give the new store another archive"
        ),
        None => bail!(
            "{}\nnothing was installed. If a setting is wrong, correct the operator's layout.toml or archive.env, run \
             cluster-config -c LAYOUT bundle, and copy the new bundles",
            String::from_utf8_lossy(&status.stderr).trim()
        ),
    }
}

pub fn contents(folder: &Path) -> anyhow::Result<Contents> {
    Ok(match output(Command::new(program("catalog-raft")?).arg("--inspect").arg(folder))?.as_str() {
        "Empty" => Contents::Empty,
        "Staged" => Contents::Staged,
        _ => Contents::Data,
    })
}

fn entries() -> std::io::Result<Vec<(String, PathBuf)>> {
    fs::read_dir(DATA)?
        .map(|entry| entry.map(|it| (it.file_name().to_string_lossy().into_owned(), it.path())))
        .collect()
}

/// The folders of replicas that have data.
pub fn folders() -> anyhow::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for (name, path) in entries()? {
        if name.strip_prefix("catalog-").is_some_and(|id| id.parse::<u64>().is_ok())
            && contents(&path)? == Contents::Data
        {
            found.push(path);
        }
    }
    Ok(found)
}

/// The data stays on its disk, because the data folder may be a mount point.
pub fn set_aside() -> anyhow::Result<()> {
    for folder in folders()? {
        let aside = private_folder(DATA, "before.")?;
        fs::rename(&folder, aside.path().join(folder.file_name().unwrap_or_default()))
            .with_context(|| format!("cannot move {}: if it is a mount point, move its contents", folder.display()))?;
        say!("the old data is kept in {}", aside.keep().display());
    }
    Ok(())
}

/// Lets the replica's next start begin with `backup`, or else with a new store.
pub fn stage(replica: &CatalogNode, backup: Option<File>, user: User) -> anyhow::Result<()> {
    let mut command = user.command(program("catalog-raft")?);
    command.args(["-c", INSTALLED_LAYOUT, "-i", &replica.id.to_string(), "--run-dir", DATA]);
    run(match backup {
        Some(backup) => command.args(["--restore", "-"]).stdin(backup),
        None => command.arg("--new-store"),
    })
}
