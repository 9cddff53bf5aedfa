//! Checks, before anything is changed, whether a bundle would work on this machine.

use std::{
    fs,
    os::unix::fs::{MetadataExt, chown},
    path::Path,
    process::{Command, Stdio},
    time::UNIX_EPOCH,
};

use anyhow::{Context, bail, ensure};
use archive::{History, Recipients, Store, other_writer};
use cluster_layout::{ArchiveUrl, Layout};
use server_kit::say;

use super::{
    Machine, data, firewall,
    system::{BACKUPS, DATA, ETC, User, output, program},
    units::{self, check_archive_path},
};
use crate::{
    bucket,
    bundle::{ARCHIVE_CA, ARCHIVE_ENV, FIREWALL},
};

/// The free space that `/tmp` and `/var/tmp` must each have.
const TEMPORARY_BYTES: usize = 1 << 20;

/// Runs all checks of the bundle. If the archive is inaccessible and the bundle leaves its settings unchanged, returns
/// that problem instead of failing, because an outage of the bucket must not block other changes.
pub async fn all(machine: &Machine) -> anyhow::Result<Option<String>> {
    servers(machine)?;
    if machine.bundle.files.contains_key(Path::new(FIREWALL)) {
        firewall::check(&machine.unpacked.path().join(FIREWALL))?;
    }
    let (Some(archive), Some(_)) = (&machine.layout.archive, machine.replica()) else { return Ok(None) };
    Recipients::parse(&archive.recipients)?;
    let Err(error) = access(machine, &archive.url).await else { return Ok(None) };
    let url_before = machine.before.as_ref().and_then(|before| Some(&before.archive.as_ref()?.url));
    let is_new = url_before != Some(&archive.url) || machine.changes(ARCHIVE_ENV) || machine.changes(ARCHIVE_CA);
    ensure!(!is_new, "{error:#}. If a setting is wrong, correct layout.toml or {ARCHIVE_ENV} in the operator's folder");
    Ok(Some(format!("this machine cannot archive: {error:#}")))
}

/// Checks that `/tmp` and `/var/tmp` have free space. apt writes there, and systemd cannot start a server without
/// creating a private folder in both.
pub fn temporary_folders() -> anyhow::Result<()> {
    for parent in ["/tmp", "/var/tmp"] {
        let unwritable = || format!("installing and starting servers needs room in {parent}, which cannot be written");
        let folder = tempfile::tempdir_in(parent).with_context(unwritable)?;
        fs::write(folder.path().join("test"), vec![1; TEMPORARY_BYTES]).with_context(unwritable)?;
    }
    Ok(())
}

/// Runs `--check-config` for each of the machine's servers, as the servers' user. Also refuses a new peer address for a
/// replica that has data.
fn servers(machine: &Machine) -> anyhow::Result<()> {
    for node in machine.nodes() {
        let (kind, id) = node.split_once('-').context("a server's name has its id")?;
        let path = program(if kind == "catalog" { "catalog-raft" } else { kind })?;
        let mut check = User::find().map_or_else(|| Command::new(&path), |user| user.command(&path));
        check.arg("-c").args(&machine.layout.file).args(["-i", id, "--check-config"]).stdin(Stdio::null());
        if let Err(error) = output(&mut check) {
            let why = error.to_string().replace(&*machine.unpacked.path().to_string_lossy(), ETC);
            bail!("{node} would not start with this bundle, so nothing was changed: {why}");
        }
    }
    let peer = |layout: &Layout| {
        layout.catalogs.iter().find(|it| Some(it.id) == machine.replica().map(|own| own.id)).map(|it| it.peer.clone())
    };
    if let Some((old, new)) = machine.before.as_ref().and_then(peer).zip(peer(&machine.layout)) {
        ensure!(
            old == new || data::folders()?.is_empty(),
            "the group knows this replica at {old}, so it cannot move to {new}: undo that, and use cluster-config apply --replace"
        );
    }
    Ok(())
}

async fn access(machine: &Machine, url: &ArchiveUrl) -> anyhow::Result<()> {
    if let ArchiveUrl::Folder(path) = url {
        return folder(path, User::find(), false);
    }
    if !machine.unpacked.path().join(ARCHIVE_ENV).exists() && units::runs(units::ARCHIVER) {
        say!("the bucket was not checked, because its key is not in {ARCHIVE_ENV}");
        return Ok(());
    }
    let store = open(machine, url)?;
    store.histories().await?;
    if let Some(error) = store.check_writing(None, rand::random()).await? {
        say!("WARNING: nothing will expire, because {error:#}");
    }
    Ok(())
}

pub fn open(machine: &Machine, url: &ArchiveUrl) -> anyhow::Result<Store> {
    Store::open_with(url, bucket::load(machine.unpacked.path()))
}

/// Checks that `user` can write to the archive's folder. With `hands_over`, an empty folder owned by root is first
/// given to `user`.
fn folder(path: &Path, user: Option<User>, hands_over: bool) -> anyhow::Result<()> {
    check_archive_path(path)?;
    // Under `BACKUPS` the archiver creates a missing folder itself, so check `BACKUPS` instead.
    let path = if path.starts_with(BACKUPS) && !path.exists() { Path::new(BACKUPS) } else { path };
    let shown = path.display();
    ensure!(path.exists() || path == Path::new(BACKUPS), "mount or create the archive's folder {shown}");
    // The servers' user does not exist until the package is installed, so there is nothing more to check.
    let Some(user) = user else { return Ok(()) };
    let folder = fs::metadata(path).with_context(|| format!("cannot read {shown}"))?;
    if folder.uid() == 0 && path.read_dir().is_ok_and(|mut entries| entries.next().is_none()) {
        if !hands_over {
            return Ok(());
        }
        // Ignore errors: a file server may refuse `chown` and still allow writes.
        let _ = chown(path, Some(user.uid), Some(user.gid));
    }
    ensure!(
        user.command("test").arg("-w").arg(path).status()?.success(),
        "the user catalog-store cannot write to {shown}: give it that folder, and the same user id on all machines"
    );
    if hands_over && folder.dev() == fs::metadata(DATA)?.dev() {
        say!("WARNING: {shown} is on the disk of the data, and would be lost with it: mount a remote disk there");
    }
    Ok(())
}

/// Makes the servers' user the owner of the archive's folder, if the folder is empty and owned by root.
pub fn prepare_folder(machine: &Machine, user: User) -> anyhow::Result<()> {
    match machine.layout.archive.as_ref().map(|archive| &archive.url) {
        Some(ArchiveUrl::Folder(path)) if machine.replica().is_some() => folder(path, Some(user), true),
        _ => Ok(()),
    }
}

pub async fn ensure_archive_is_empty(machine: &Machine) -> anyhow::Result<()> {
    let Some(url) = machine.layout.archive.as_ref().map(|archive| &archive.url) else { return Ok(()) };
    ensure!(
        open(machine, url)?.histories().await?.is_empty(),
        "{url} has a store already, so no new one was founded: use --restore {url} --identity archive.key instead of \
         --new-store, or give the new store another archive"
    );
    Ok(())
}

/// Refuses a restore on new machines while another store writes to the layout's archive.
pub async fn ensure_archive_is_unused(machine: &Machine) -> anyhow::Result<()> {
    let Some(url) = machine.layout.archive.as_ref().map(|archive| &archive.url) else { return Ok(()) };
    say!("checking that no other store writes to {url}");
    let store = open(machine, url)?;
    let now_ms = UNIX_EPOCH.elapsed()?.as_millis() as u64;
    ensure!(
        other_writer(&store, &History::all(&store).await?, None, now_ms).await?.is_none(),
        "a running store writes to {url}, so nothing was restored. Give a staging store another archive or none, or its erasures \
         would apply to the recoveries of that store. To replace that store, stop it first"
    );
    Ok(())
}
