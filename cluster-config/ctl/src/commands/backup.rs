//! `backup`: downloads a backup from a replica, and verifies it while it arrives. The file gets its final name only
//! after it is verified and synced to disk.

mod histories;
mod receive;
mod retention;
mod target;

use std::{
    cmp::Reverse,
    collections::BTreeMap,
    fs::File,
    io::{self, IsTerminal},
    os::fd::AsFd,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use catalog_model::{Revision, protocol::LEADER};
use catalog_net::client::{CatalogClient, ReplicaAddress};
use futures::future::OptionFuture;
use plain_text::grouped;
use serde::Serialize;
use snapshot_file::{Contents, Reconciliation};
use tokio::time::{Instant, sleep};

use self::{
    receive::{Broken, Received, receive},
    retention::Retention,
    target::Target,
};
use super::{Tools, operate, reconciliation};
use crate::{
    cli::Backup,
    failure::{Exit, Failure},
    output::{Output, bar, note, spinner},
    signals::interrupted,
};

/// The pause before retrying replicas that are busy with other backups.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// The result that is printed after a backup was made or verified.
#[derive(Debug, Serialize)]
struct Summary {
    /// The path of the backup, or `None` if it was streamed through standard input or output.
    file: Option<PathBuf>,
    bytes: u64,
    orders: u64,
    revision: Revision,
    last_write: Option<String>,
    replicas: BTreeMap<String, String>,
    /// The path of the previous backup, if the store has been restored or started empty since that backup was made.
    #[serde(skip_serializing_if = "Option::is_none")]
    other_history: Option<PathBuf>,
    /// Whether the backup's stock, orders and journal agree. Present only with `--check`.
    #[serde(skip_serializing_if = "Option::is_none")]
    reconciliation: Option<Reconciliation>,
}

impl Summary {
    fn new(file: Option<PathBuf>, bytes: u64, contents: Contents) -> Self {
        let Contents { orders, revision, last_write, replicas, .. } = contents;
        Self { file, bytes, orders, revision, last_write, replicas, other_history: None, reconciliation: None }
    }
}

/// Runs `backup --check`, which verifies a backup file without contacting a cluster.
pub fn check(mut out: Output, path: &Path) -> Result<(), Failure> {
    let is_stdin = path.as_os_str() == "-";
    let shown = if is_stdin { "standard input".into() } else { path.to_string_lossy() };
    let unreadable = |error: io::Error| {
        Failure::refused(format_args!("{shown} cannot be read: {error}; check the path and its permissions"))
    };
    let file = if is_stdin { io::stdin().as_fd().try_clone_to_owned().map(File::from) } else { File::open(path) };
    let file = file.map_err(unreadable)?;
    if file.is_terminal() {
        return Err(Failure::usage(format_args!("{shown} is a terminal: name a backup, or send one through a pipe")));
    }
    let metadata = file.metadata().map_err(unreadable)?;
    let progress = if metadata.is_file() { bar(metadata.len(), "bytes") } else { spinner("bytes") };
    let checked = reconciliation::check(&mut progress.wrap_read(file), &std::env::temp_dir());
    let bytes = progress.position();
    progress.finish_and_clear();
    let (contents, books) = checked.map_err(|error| match error.kind() {
        io::ErrorKind::InvalidData => Failure::refused(format_args!("{shown} {error}: take another backup")),
        _ => unreadable(error),
    })?;
    let origin = contents.origin();
    let mut summary = Summary::new((!is_stdin).then(|| path.to_owned()), bytes, contents);
    summary.reconciliation = Some(books.clone());
    out.json_or_line(&summary, sentence(&summary))?;
    if !out.is_json() {
        out.line(origin)?;
        reconciliation::print(&mut out, &books)?;
    }
    out.flush()?;
    reconciliation::warn_of_differences(&books);
    Ok(())
}

/// Runs `backup`.
///
/// # Errors
/// Fails if no replica can make a backup, or if the backup is damaged or cannot be written. In these cases, no file
/// gets the backup's name.
pub async fn backup(tools: &mut Tools, wanted: &Backup) -> Result<(), Failure> {
    let retention = Retention::of(wanted);
    let target = Target::of(&wanted.target, retention.is_some())?;
    let catalog = operate::catalog(tools)?;
    // Catch signals, so that the temporary file is removed. A stream has no temporary file and its writes may block, so
    // there a signal is left to end the process.
    let signal = OptionFuture::from((!target.is_stream()).then(interrupted));
    let Received { stream, contents, bytes, draft } = tokio::select! {
        biased;
        Some(Ok(())) = signal => {
            return Err(Failure::Exit(Exit::Interrupted, "interrupted: no backup was made".to_owned()));
        }
        received = from_any_replica(&catalog, wanted, &target, tools.store.timeout()) => received?,
    };
    let mut file = wanted.target.clone();
    let mut pruned = Ok(());
    let mut other_history = None;
    let failed = |error| unwritable(&wanted.target, &error);
    match (&target, draft) {
        (Target::File(path), Some(draft)) => {
            let aside = histories::keep_aside(path, &contents).map_err(failed)?;
            target::publish(draft, path).map_err(failed)?;
            other_history = aside.and_then(|aside| histories::warn_if_other(aside, &contents));
        }
        (Target::Folder(folder), Some(draft)) => {
            // Lock the folder, so that two backups that finish at the same time do not prune each other.
            let _lock = target::lock(folder).map_err(failed)?;
            let cluster = &catalog.options().cluster;
            let name = retention::name(cluster, SystemTime::now(), contents.revision);
            file = folder.join(&name);
            let previous = histories::keep_aside(&file, &contents).map_err(failed)?;
            let previous = previous.or_else(|| retention::latest(folder, cluster));
            target::publish(draft, &file).map_err(failed)?;
            other_history = previous.and_then(|previous| histories::warn_if_other(previous, &contents));
            pruned = retention.map_or(Ok(()), |retention| retention.prune(folder, cluster, &name, &contents));
        }
        _ => {}
    }
    if let Err(error) = stream.note_kept().await {
        note(format_args!("the backup is complete, but catalogctl status may not show it as the last one: {error}"));
    }
    let summary = Summary { other_history, ..Summary::new(Some(file), bytes, contents) };
    match target {
        Target::StandardOutput(_) => note(sentence(&Summary { file: None, ..summary })),
        _ => tools.out.json_or_line(&summary, sentence(&summary))?,
    }
    pruned.map_err(|error| {
        let folder = wanted.target.display();
        Failure::refused(format_args!(
            "the backup is complete, but older ones in {folder} cannot be removed: {error}; delete them by hand"
        ))
    })
}

/// Requests a backup from one replica after another until one succeeds. Replicas that are busy with another backup are
/// retried until `timeout`.
async fn from_any_replica(
    catalog: &CatalogClient,
    wanted: &Backup,
    target: &Target,
    timeout: Duration,
) -> Result<Received, Failure> {
    let mut replicas = candidates(catalog, wanted.from.as_deref(), timeout).await?;
    let deadline = Instant::now() + timeout;
    let mut failures = Vec::new();
    while !replicas.is_empty() {
        for replica in std::mem::take(&mut replicas) {
            match receive(catalog, &replica, target, timeout).await {
                Ok(received) => {
                    failures.iter().for_each(|why| note(format_args!("{why}; {} made it instead", replica.name)));
                    return Ok(received);
                }
                Err(Broken::Disk(error)) => return Err(unwritable(&wanted.target, &error)),
                Err(Broken::Transfer(why)) if target.is_stream() => {
                    return Err(Failure::unavailable(format_args!("{why}; discard the output, and run it again")));
                }
                Err(Broken::Busy(_)) if Instant::now() < deadline => replicas.push(replica),
                Err(Broken::Busy(why) | Broken::Refused(why) | Broken::Transfer(why)) => failures.push(why),
            }
        }
        sleep(RETRY_PAUSE).await;
    }
    Err(Failure::unavailable(failures.join("\n") + "; check the replicas (catalogctl status), and run it again"))
}

/// Returns the replicas to request a backup from, at least one. Followers come first, because the leader is busier.
async fn candidates(
    catalog: &CatalogClient,
    from: Option<&str>,
    timeout: Duration,
) -> Result<Vec<ReplicaAddress>, Failure> {
    let address = |id| {
        let known = catalog.replicas().find(|replica| replica.id == id).cloned();
        known.ok_or_else(|| Failure::unavailable("the set of replicas has changed: run the backup again"))
    };
    let known = operate::replicas(catalog, timeout).await;
    if let Some(name) = from {
        return Ok(vec![address(operate::named(&known, name)?.0)?]);
    }
    let mut up = Vec::new();
    for (id, _) in &known {
        if let Ok(status) = catalog.status(*id, Instant::now() + operate::LOOK).await {
            up.push((status.role == LEADER, Reverse(status.applied), *id));
        }
    }
    if up.is_empty() {
        return Err(Failure::unavailable("no replica answers: see catalogctl status"));
    }
    up.sort();
    up.into_iter().map(|(.., id)| address(id)).collect()
}

fn unwritable(path: &Path, error: &io::Error) -> Failure {
    let advice = match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "write elsewhere, or free some space",
        io::ErrorKind::BrokenPipe => "its reader ended before the backup was complete: check that program",
        _ => "write elsewhere",
    };
    Failure::refused(format_args!("{} cannot be written: {error}; {advice}", path.display()))
}

fn sentence(summary: &Summary) -> String {
    let Summary { file, bytes, orders, revision, .. } = summary;
    let file = file.as_ref().map_or_else(|| "backup".to_owned(), |file| file.display().to_string());
    let [megabytes, orders, revision] = [bytes.div_ceil(1_000_000), *orders, *revision].map(grouped);
    format!("{file}: complete, {megabytes} MB, {orders} orders, up to revision {revision}")
}
