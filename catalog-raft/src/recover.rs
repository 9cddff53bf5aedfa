//! Makes a backup from the archive: installs a base (full backup) in a temporary database, and applies the archived log
//! as a replica would. The archive is only read.

mod choice;
mod erasures;
mod replay;
mod shortfall;
mod source;
mod target;

use std::{
    fs::File,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, anyhow, ensure};
use archive::{Forbidden, History, Identities, Listed, RETRY_SECONDS, Store, Unavailable, format_time};
use catalog_model::Revision;
use cluster_layout::ArchiveUrl;
use openraft::{RaftSnapshotBuilder, storage::RaftStateMachine};
use plain_text::grouped;
use server_kit::{failed_entry::FailedEntry, output::note};

pub use self::target::Until;
use self::{replay::Replay, shortfall::Shortfall, source::Source};
use crate::work_folder::WorkFolder;

/// The options of `--recover`.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// With --recover: a file with a private key, as age-keygen writes it. Can be repeated.
    #[arg(long, value_name = "KEY", requires = "recover")]
    identity: Vec<PathBuf>,
    /// With --recover: recovers the state at this revision, or at a time such as 2026-12-24T14:30:00Z, instead of the
    /// newest state.
    #[arg(long, value_name = "TIME|REVISION", requires = "recover")]
    until: Option<Until>,
    /// With --recover: the id, or a prefix of the id, of the history to recover. Needed if the archive has several
    /// histories, as it does after a restore; the error then lists them.
    #[arg(long, value_name = "ID", requires = "recover")]
    history: Option<String>,
    /// With --recover: if the requested state cannot be recovered, writes the latest earlier state that can, instead of
    /// failing.
    #[arg(long, requires = "recover")]
    allow_partial: bool,
    /// With --recover: for how long a request is retried while the bucket is unavailable [default: 300].
    #[arg(long, value_name = "SECONDS", requires = "recover")]
    retry_seconds: Option<u64>,
    /// Runs a trial recovery for catalogctl archive verify: fails instead of falling back to an older base backup or
    /// other keys, and does not look for later erasures.
    #[arg(long, requires = "recover", hide = true)]
    drill: bool,
}

impl Options {
    /// Whether this is a drill (trial recovery) that proves nothing, because `error` shows that the archive was
    /// inaccessible.
    pub fn is_inconclusive(&self, error: &anyhow::Error) -> bool {
        self.drill && (error.is::<Unavailable>() || error.is::<Forbidden>())
    }
}

/// How complete a recovered backup is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Recovered {
    /// The backup has the requested state, or an earlier state that `--allow-partial` has accepted.
    AsAsked,
    /// The backup ends before an entry that this program cannot apply. The reason was printed.
    BeforeFailedEntry,
}

/// Writes the newest state in the archive at `url`, or the state at `--until`, to the backup `file`.
///
/// # Errors
/// The state cannot be recovered, or `file` exists. The message says what to do, and no backup is written.
pub fn recover(url: &str, file: &Path, options: &Options) -> anyhow::Result<Recovered> {
    let url: ArchiveUrl = url.parse().map_err(anyhow::Error::msg)?;
    ensure!(file.as_os_str() != "-", "a recovery needs room for a database beside its backup: name a file");
    ensure!(file.symlink_metadata().is_err(), "{} exists already: name another file", file.display());
    let retries = Duration::from_secs(options.retry_seconds.unwrap_or(RETRY_SECONDS));
    let store = Store::open(&url)?.retrying_for(retries, |line| note(line));
    let source = Source { store, identities: Identities::load(&options.identity)? };
    tokio::runtime::Runtime::new()?.block_on(run(&source, file, options))
}

async fn run(source: &Source, file: &Path, options: &Options) -> anyhow::Result<Recovered> {
    let all = History::all(&source.store).await?;
    let mut history = choice::choose(&source.store, &all, options.history.as_deref()).await?;
    note(format_args!("listing history {}", history.id));
    let shortfall = Shortfall { is_allowed: options.allow_partial };
    let target = target::find(source, &mut history, options.until, shortfall).await?;
    // Replay from a copy, from which unusable segments are dropped. The search for erasures needs the full list.
    let mut usable = history.clone();
    let work = WorkFolder::beside(file)?;
    let mut replay = begin(source, &mut usable, target, work.path(), options.drill).await?;
    let obstacle = replay.apply(source, &mut usable, target).await?;
    let left_out = replay.failed.as_ref().map(|failed| left_out(failed, target));
    if let Some(left_out) = &left_out {
        ensure!(!options.drill, "{left_out}");
    } else if let Some(obstacle) = obstacle {
        shortfall.of_revision(obstacle, replay.revision(), replay.time_ms())?;
    }
    let (revision, hash) = replay.machine.state().hash();
    note(format_args!("recovered revision {revision} of {}, state hash {hash:032x}", format_time(replay.time_ms())));
    if !options.drill {
        let later = erasures::beyond(source, &all, &history, revision, work.path()).await?;
        replay.erase(later.erased).await?;
        replay.remove_tokens(&later.removed_tokens).await?;
    }
    note("writing the backup");
    let snapshot = replay.machine.get_snapshot_builder().await.build_snapshot().await?.snapshot;
    let contents = snapshot_file::check(File::open(snapshot.path())?).context("the recovered state")?;
    work.publish(snapshot.path()).with_context(|| format!("{} cannot be written", file.display()))?;
    let orders = grouped(contents.orders);
    let revision = grouped(contents.revision);
    note(format_args!("{} has {orders} orders, up to revision {revision}; {}", file.display(), contents.origin()));
    let Some(left_out) = left_out else { return Ok(Recovered::AsAsked) };
    if options.allow_partial {
        note(format_args!("WARNING: {left_out}"));
        return Ok(Recovered::AsAsked);
    }
    note(format_args!("INCOMPLETE: {left_out}. To accept the loss instead, add --allow-partial"));
    Ok(Recovered::BeforeFailedEntry)
}

fn left_out(failed: &FailedEntry, target: Revision) -> String {
    format!(
        "this program cannot apply {failed}. The recovery leaves out that entry and {} later ones. They may have been \
         acknowledged, because the archive has only entries that a replica has applied. Recover with that replica's \
         program, or with a fixed one",
        grouped(target - failed.index)
    )
}

/// Starts a replay from the newest readable base (full backup) at or before `target`, and lists the segments after that
/// base.
async fn begin(
    source: &Source,
    history: &mut History,
    target: Revision,
    folder: &Path,
    is_drill: bool,
) -> anyhow::Result<Replay> {
    let mut bases = Vec::from_iter(history.bases.iter().filter(|base| base.name.revision <= target).cloned());
    let newest = bases.last().ok_or_else(|| anyhow!(target::before_first_base(history, target)))?.name;
    bases.retain(|base| !is_drill || (base.name.revision, base.name.keys) == (newest.revision, newest.keys));
    loop {
        let Listed { name: base, checksum, .. } = bases.pop().context("no base is left")?;
        note(format_args!("reading the base at revision {} of {}", base.revision, format_time(base.time_ms)));
        match source.base(&base, checksum, folder).await {
            Ok(file) => {
                history.list_segments(&source.store, base.revision, Some(newest.revision)).await?;
                return Replay::begin(folder, &file, base.revision);
            }
            Err(error) => {
                // If the key is missing, skip all other bases with the same keys, which would be downloaded in vain.
                bases.retain(|other| !source::is_locked(&error) || other.name.keys != base.keys);
                if !source::is_unusable(&error) || bases.is_empty() && source::is_locked(&error) {
                    return Err(error);
                }
                let cure =
                    "if the store still runs, upload a new one with catalogctl archive base, or else restore a backup";
                ensure!(!bases.is_empty(), "{error:#}; no other base can be used: {cure}");
                note(format_args!("WARNING: {error:#}; using the base before it"));
            }
        }
    }
}
