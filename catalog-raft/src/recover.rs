//! Makes a backup from the archive: installs a base in a database of its own, and applies the log as a replica would. It only reads
//! the archive.

mod choice;
mod erasures;
mod replay;
mod source;
mod target;

use std::{
    fs::File,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use archive::{History, Identities, Store, format_time};
use catalog_model::Revision;
use cluster_config::ArchiveUrl;
use openraft::{RaftSnapshotBuilder, storage::RaftStateMachine};
use server_kit::{output::note, text::grouped};

pub use self::target::Until;
use self::{replay::Replay, source::Source};
use crate::work_folder::WorkFolder;

/// The options of `--recover`.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// With --recover: a file with a private key, as age-keygen writes it. Can be repeated.
    #[arg(long, value_name = "KEY", requires = "recover")]
    identity: Vec<PathBuf>,
    /// With --recover: the last revision to include, or a time such as 2026-12-24T14:30:00Z. Later erasures are applied too.
    #[arg(long, value_name = "TIME|REVISION", requires = "recover")]
    until: Option<Until>,
    /// With --recover: the id of a history or its beginning, if the archive has several.
    #[arg(long, value_name = "ID", requires = "recover")]
    history: Option<String>,
}

/// Writes the state that the archive at `url` has, at its end or at `--until`, to the backup `file`.
///
/// # Errors
/// That state cannot be recovered, or `file` exists. The message says what to do, and no backup is written.
pub fn recover(url: &str, file: &Path, options: &Options) -> anyhow::Result<()> {
    let url: ArchiveUrl = url.parse().map_err(anyhow::Error::msg)?;
    ensure!(file.as_os_str() != "-", "a recovery needs room for a database beside its backup: name a file");
    ensure!(file.symlink_metadata().is_err(), "{} exists already: name another file", file.display());
    let source = Source { store: Store::open(&url)?, identities: Identities::load(&options.identity)? };
    tokio::runtime::Runtime::new()?.block_on(run(&source, file, options))
}

async fn run(source: &Source, file: &Path, options: &Options) -> anyhow::Result<()> {
    let all = History::all(&source.store).await?;
    let mut history = choice::choose(&source.store, &all, options.history.as_deref()).await?;
    note(format_args!("listing history {}", history.id));
    let target = target::find(source, &mut history, options.until).await?;
    let work = WorkFolder::beside(file)?;
    let mut replay = begin(source, &history, target, work.path()).await?;
    replay.apply(source, &history.chain(replay.revision(), target), target).await?;
    note(format_args!(
        "recovered revision {target} of {}, state hash {:032x}",
        format_time(replay.time_ms()),
        replay.machine.state().hash().1
    ));
    if options.until.is_some() {
        replay.erase(erasures::after(source, &all, &history, target).await?).await?;
    }
    note("writing the backup");
    let snapshot = replay.machine.get_snapshot_builder().await.build_snapshot().await?.snapshot;
    let contents = snapshot_file::check(File::open(snapshot.path())?).context("the recovered state")?;
    work.publish(snapshot.path()).with_context(|| format!("{} cannot be written", file.display()))?;
    let (orders, revision) = (grouped(contents.orders), grouped(contents.revision));
    note(format_args!("{} has {orders} orders, up to revision {revision}; {}", file.display(), contents.origin()));
    Ok(())
}

/// Starts from the newest base that leads to `target`. If that is damaged, from the one before.
async fn begin(source: &Source, history: &History, target: Revision, folder: &Path) -> anyhow::Result<Replay> {
    let bases = target::bases(history, target)?;
    let mut bases = bases.iter().peekable();
    loop {
        let base = bases.next().context("no base is left")?;
        note(format_args!("reading the base at revision {} of {}", base.revision, format_time(base.time_ms)));
        match source.base(base, folder).await {
            Ok(file) => return Replay::begin(folder, &file, base.revision),
            Err(error) if bases.peek().is_some() && source::is_damage(&error) => {
                note(format_args!("WARNING: {error:#}; using the base before it"));
            }
            Err(error) => return Err(error),
        }
    }
}
