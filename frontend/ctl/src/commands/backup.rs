//! `backup`: receives a backup from a replica, and checks it on the way. Only a file that was checked and synced gets its name.

use std::{
    fs::{self, File},
    io::{self, IsTerminal, Read, Write, stdout},
    path::{Path, PathBuf},
    time::SystemTime,
};

use bytes::Bytes;
use catalog_client::{
    Revision,
    client::{BackupPart, BackupStream, CatalogClient, ReplicaAddress},
    protocol::LEADER,
};
use indicatif::ProgressBar;
use rustix::process::nice;
use serde::Serialize;
use server_kit::text::grouped;
use snapshot_file::Contents;
use tempfile::NamedTempFile;
use tokio::{sync::mpsc, task::spawn_blocking, time::Instant};

use super::{Tools, operate};
use crate::{
    cli::Backup,
    failure::Failure,
    output::{Output, bar, note, spinner},
};

/// The extension of backups.
const EXTENSION: &str = "backup";
/// The greatest `nice` value.
const LOWEST_PRIORITY: i32 = 19;
/// Parts that may wait for the disk.
const WAITING: usize = 8;

/// What was made or checked.
#[derive(Debug, Serialize)]
struct Summary {
    /// `None` on standard output.
    file: Option<PathBuf>,
    bytes: u64,
    orders: u64,
    revision: Revision,
}

/// Where a backup goes.
enum Target {
    StandardOutput,
    /// A file of this name.
    File(PathBuf),
    /// A file named after its time and revision.
    Folder(PathBuf),
}

impl Target {
    fn of(path: &Path) -> Result<Self, Failure> {
        if path.as_os_str() == "-" {
            return match stdout().is_terminal() {
                true => Err(Failure::usage("a backup is no text: send it through a pipe, or name a folder")),
                false => Ok(Self::StandardOutput),
            };
        }
        let is_folder = path.is_dir() || path.as_os_str().as_encoded_bytes().ends_with(b"/");
        Ok(if is_folder { Self::Folder(path.to_owned()) } else { Self::File(path.to_owned()) })
    }
}

/// `backup --check`, which needs no cluster.
///
/// # Errors
/// The file is damaged, or cannot be read.
pub fn check(mut out: Output, path: &Path) -> Result<(), Failure> {
    let shown = path.display();
    let unreadable = |error: io::Error| Failure::refused(format_args!("{shown} cannot be read: {error}"));
    let file = File::open(path).map_err(unreadable)?;
    let bytes = file.metadata().map_err(unreadable)?.len();
    let progress = bar(bytes, "bytes");
    let checked = snapshot_file::check(progress.wrap_read(file));
    progress.finish_and_clear();
    let Contents { orders, revision } = checked.map_err(|error| match error.kind() {
        io::ErrorKind::InvalidData => Failure::refused(format_args!("{shown} {error}: take another backup")),
        _ => unreadable(error),
    })?;
    say(&mut out, &Summary { file: Some(path.to_owned()), bytes, orders, revision })?;
    out.flush()
}

/// `backup`.
///
/// # Errors
/// No replica can make one, it is damaged, or it cannot be written. Nothing has its name then.
pub async fn backup(tools: &mut Tools, wanted: &Backup) -> Result<(), Failure> {
    let target = Target::of(&wanted.target)?;
    // Where the store runs on the same machine, it goes first. If that is not permitted, it is only slower.
    let _ = nice(LOWEST_PRIORITY);
    let catalog = operate::catalog(tools)?;
    let replica = chosen(tools, &catalog, wanted.from.as_deref()).await?;
    let refused = |error: io::Error| Failure::unavailable(format_args!("{} made no backup: {error}", replica.name));
    let mut stream = BackupStream::ask(catalog.options(), catalog.transport(), &replica).await.map_err(refused)?;
    let waiting = spinner(&format!("{} writes a backup, entries", replica.name));
    let (revision, bytes) = loop {
        match stream.next().await.map_err(refused)? {
            BackupPart::Writes => waiting.tick(),
            BackupPart::Begins { revision, bytes } => break (revision, bytes),
            BackupPart::Bytes(_) => return Err(refused(io::ErrorKind::InvalidData.into())),
        }
    };
    waiting.finish_and_clear();
    let progress = bar(bytes, "bytes");
    let received = receive(&mut stream, bytes, &target, &progress).await;
    progress.finish_and_clear();
    let (contents, file) = received.map_err(|error| match error {
        Broken::Stream(error) => refused(error),
        Broken::Check(error) => {
            Failure::unavailable(format_args!("the backup of {} {error}: take one of another replica", replica.name))
        }
        Broken::Disk(error) => Failure::refused(format_args!(
            "{} cannot be written: {error}; write elsewhere, or free some space",
            wanted.target.display()
        )),
    })?;
    let cluster = &catalog.options().cluster;
    let file = file
        .map(|file| keep(file, &target, cluster, revision))
        .transpose()
        .map_err(|error| Failure::refused(format_args!("{} cannot be written: {error}", wanted.target.display())))?;
    if let Err(error) = stream.note_kept().await {
        note(format_args!("the backup is complete, but the group has not noted its time: {error}"));
    }
    let summary = Summary { file, bytes, orders: contents.orders, revision };
    match &target {
        Target::StandardOutput => note(sentence(&summary)),
        _ => say(&mut tools.out, &summary)?,
    }
    if let (Target::Folder(folder), Some(count)) = (&target, wanted.keep) {
        remove_older(folder, cluster, count as usize).map_err(|error| {
            Failure::refused(format_args!("older backups in {} cannot be removed: {error}", folder.display()))
        })?;
    }
    Ok(())
}

/// The replica to ask: a follower if none is named, since the leader has more to do.
async fn chosen(tools: &Tools, catalog: &CatalogClient, from: Option<&str>) -> Result<ReplicaAddress, Failure> {
    let patience = tools.store.timeout();
    let address = |id| {
        let known = catalog.replicas().find(|replica| replica.id == id).cloned();
        known.ok_or_else(|| Failure::unavailable("the group has changed: run it again"))
    };
    let known = operate::replicas(catalog, patience).await;
    if let Some(name) = from {
        return address(operate::named(&known, name)?.0);
    }
    let mut up = Vec::new();
    for (id, _) in &known {
        if let Ok(status) = catalog.status(*id, Instant::now() + operate::LOOK).await {
            up.push((status.role == LEADER, std::cmp::Reverse(status.applied), *id));
        }
    }
    let best = up.into_iter().min();
    address(best.ok_or_else(|| Failure::unavailable("no replica answers: see catalogctl status"))?.2)
}

/// What has gone wrong.
enum Broken {
    Stream(io::Error),
    Check(io::Error),
    Disk(io::Error),
}

/// Receives `bytes` of a backup, and checks and writes them on another thread.
async fn receive(
    stream: &mut BackupStream,
    bytes: u64,
    target: &Target,
    progress: &ProgressBar,
) -> Result<(Contents, Option<NamedTempFile>), Broken> {
    let file = match target {
        Target::StandardOutput => None,
        Target::Folder(folder) => Some(draft(folder).map_err(Broken::Disk)?),
        Target::File(file) => Some(draft(&parent(file)).map_err(Broken::Disk)?),
    };
    let (parts, received) = mpsc::channel(WAITING);
    let checking = spawn_blocking(move || {
        let mut tee = Tee { parts: received, part: Bytes::new(), file, failed: None };
        let checked = snapshot_file::check(&mut tee).and_then(|contents| {
            match &tee.file {
                Some(file) => file.as_file().sync_all()?,
                None => stdout().flush()?,
            }
            Ok(contents)
        });
        match (checked, tee.failed) {
            (_, Some(error)) => Err(Broken::Disk(error)),
            (Ok(contents), None) => Ok((contents, tee.file)),
            (Err(error), None) if error.kind() == io::ErrorKind::InvalidData => Err(Broken::Check(error)),
            (Err(error), None) => Err(Broken::Disk(error)),
        }
    });
    let mut missing = bytes;
    while missing > 0 {
        let part = match stream.next().await {
            Ok(BackupPart::Bytes(part)) if part.len() as u64 <= missing => part,
            Ok(_) => return Err(Broken::Stream(io::ErrorKind::InvalidData.into())),
            Err(error) => return Err(Broken::Stream(error)),
        };
        missing -= part.len() as u64;
        progress.inc(part.len() as u64);
        if parts.send(part).await.is_err() {
            // The other thread has ended, and says why.
            break;
        }
    }
    drop(parts);
    checking.await.map_err(|error| Broken::Disk(io::Error::other(error)))?
}

/// Reads what is received, and writes it to the file or standard output.
struct Tee {
    parts: mpsc::Receiver<Bytes>,
    part: Bytes,
    file: Option<NamedTempFile>,
    /// Why it could not be written.
    failed: Option<io::Error>,
}

impl Read for Tee {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.part.is_empty() {
            let Some(part) = self.parts.blocking_recv() else { return Ok(0) };
            let written = match &mut self.file {
                // Synced in pieces: a replica on the same disk would have to wait for all of it at once.
                Some(file) => file.write_all(&part).and_then(|()| file.as_file().sync_data()),
                None => stdout().write_all(&part),
            };
            if let Err(error) = written {
                self.failed = Some(error);
                return Err(io::ErrorKind::Other.into());
            }
            self.part = part;
        }
        let length = buffer.len().min(self.part.len());
        buffer[..length].copy_from_slice(&self.part.split_to(length));
        Ok(length)
    }
}

/// A file without a name yet. Only its owner may read it: it has all orders and customers.
fn draft(folder: &Path) -> io::Result<NamedTempFile> {
    fs::create_dir_all(folder)?;
    tempfile::Builder::new().prefix(".backup-").tempfile_in(folder)
}

/// Gives a complete file its name.
fn keep(file: NamedTempFile, target: &Target, cluster: &str, revision: Revision) -> io::Result<PathBuf> {
    let path = match target {
        Target::File(path) => path.clone(),
        Target::Folder(folder) => folder.join(name(cluster, SystemTime::now(), revision)),
        Target::StandardOutput => return Err(io::ErrorKind::InvalidInput.into()),
    };
    file.persist(&path).map_err(|error| error.error)?;
    File::open(parent(&path))?.sync_all()?;
    Ok(path)
}

/// `bookshop-20261221T014140Z-812334.backup`: names sort by time.
fn name(cluster: &str, time: SystemTime, revision: Revision) -> String {
    let time = humantime::format_rfc3339_seconds(time).to_string().replace(['-', ':'], "");
    format!("{cluster}-{time}-{revision}.{EXTENSION}")
}

/// Removes all but the newest `count` backups of this cluster.
fn remove_older(folder: &Path, cluster: &str, count: usize) -> io::Result<()> {
    let mut backups = Vec::new();
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name();
        if name.to_str().is_some_and(|name| is_backup_of(cluster, name)) {
            backups.push(name);
        }
    }
    backups.sort();
    let older = backups.len().saturating_sub(count);
    backups[..older].iter().try_for_each(|name| fs::remove_file(folder.join(name)))
}

/// Whether a file has a name that [`name`] gives.
fn is_backup_of(cluster: &str, file: &str) -> bool {
    let rest = file.strip_prefix(cluster).and_then(|rest| rest.strip_prefix('-'));
    let parts = rest.and_then(|rest| rest.strip_suffix(EXTENSION)?.strip_suffix('.')?.split_once('-'));
    parts.is_some_and(|(time, revision)| {
        let is_time = time.len() == 16 && time.ends_with('Z') && time.as_bytes()[8] == b'T';
        is_time && !revision.is_empty() && revision.bytes().all(|byte| byte.is_ascii_digit())
    })
}

fn parent(file: &Path) -> PathBuf {
    file.parent().filter(|parent| !parent.as_os_str().is_empty()).map_or_else(|| PathBuf::from("."), Path::to_owned)
}

fn say(out: &mut Output, summary: &Summary) -> Result<(), Failure> {
    if out.is_json() { out.json(summary) } else { out.line(sentence(summary)) }
}

fn sentence(summary: &Summary) -> String {
    let Summary { file, bytes, orders, revision } = summary;
    let file = file.as_ref().map_or_else(|| "backup".to_owned(), |file| file.display().to_string());
    let [megabytes, orders, revision] = [bytes.div_ceil(1_000_000), *orders, *revision].map(grouped);
    format!("{file}: complete, {megabytes} MB, {orders} orders, up to revision {revision}")
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_older_backups_of_the_same_cluster_are_removed() {
        let folder = tempfile::tempdir().expect("a folder");
        let at = |day: u64| SystemTime::UNIX_EPOCH + Duration::from_secs(1_798_000_000 + day * 86_400);
        assert_eq!(name("shop", at(0), 812_334), "shop-20261223T042640Z-812334.backup");
        let backups: Vec<_> = (0..5).map(|day| name("shop", at(day), 9 * (6 - day))).collect();
        let others = ["shop-2.backup", "shop-20261223T042640Z-.backup", "notes.txt"].map(str::to_owned);
        let others = others.into_iter().chain([name("shop-two", at(0), 1), name("sho", at(0), 1)]);
        let others: Vec<_> = others.collect();
        for file in backups.iter().chain(&others) {
            fs::write(folder.path().join(file), "").expect("a file");
        }
        remove_older(folder.path(), "shop", 2).expect("a folder");
        let is_there = |file: &String| folder.path().join(file).exists();
        assert_eq!(backups.iter().map(is_there).collect::<Vec<_>>(), [false, false, false, true, true]);
        assert!(others.iter().all(is_there));
    }
}
