//! Makes a backup from a single replica's data folder, without its group and without changing the folder.

use std::{
    fs::{self, File},
    io::{self, IsTerminal, Write},
    path::Path,
};

use anyhow::{Context, ensure};
use archive::HistoryId;
use openraft::{RaftSnapshotBuilder, storage::RaftStateMachine};
use plain_text::{grouped, shown_json};
use rocksdb::{Direction, IteratorMode};
use server_kit::{
    examination::{Examination, LogPosition},
    failed_entry::{FailedEntry, RUNBOOK},
    output::note,
};

use crate::{
    disk::{
        self, Db,
        codec::{StoredLogId, decode_entry},
        keys::{CF_LOG, CF_STATE, STATE_INSTALLING, log_key},
    },
    halt,
    log::mark::MarkFile,
    raft::Entry,
    state::{SNAPSHOTS, Snapshot, StateMachine, apply_until_failure, read_applied},
    work_folder::WorkFolder,
};

/// The number of log entries that are applied in one batch.
const TOGETHER: usize = 1024;

/// How complete a rescued backup is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rescued {
    /// The backup has everything that the replica had synced.
    Complete,
    /// The backup lacks synced entries, or its completeness cannot be verified. The reason was printed.
    Incomplete,
}

/// Writes the state of the data folder `folder`, with its whole log applied, to the backup `file`. The backup may
/// include orders that were not yet committed when the other replicas were lost.
pub fn rescue(folder: &Path, file: &Path) -> anyhow::Result<Rescued> {
    let from = folder.display();
    let to = file.display();
    let work = copy_beside(folder, file)?;
    let runtime = tokio::runtime::Runtime::new()?;
    let (mut machine, found) = runtime.block_on(replay(work.path())).with_context(|| unusable(folder))?;
    note(format_args!("applied {} entries of its log, writing the backup", grouped(found.revision - found.applied)));
    let built = runtime.block_on(async { machine.get_snapshot_builder().await.build_snapshot().await });
    let Snapshot { snapshot, .. } = built.with_context(|| unusable(folder))?;
    let written = File::open(snapshot.path())?;
    let contents = snapshot_file::check(&written).context("its snapshot").with_context(|| unusable(folder))?;
    work.publish(snapshot.path()).with_context(|| format!("{to} cannot be written"))?;
    let orders = grouped(contents.orders);
    let revision = grouped(contents.revision);
    note(format_args!("{to} has {orders} orders, up to revision {revision}; {}", contents.origin()));
    if let Some(failed) = &found.failed {
        note(format_args!("INCOMPLETE: {}", left_out(failed, &found)));
    }
    if let Some(damage) = &found.damage {
        note(format_args!(
            "INCOMPLETE: {from} is damaged: {damage}. Acknowledged orders may be missing. Keep the folder, and restore {to} only \
             if no other replica's folder and no backup has more"
        ));
    }
    Ok(if found.failed.is_none() && found.damage.is_none() { Rescued::Complete } else { Rescued::Incomplete })
}

/// Like [`rescue`], but writes the backup to standard output, which is a container's only way to hand out a file.
/// Temporary files are created next to `folder`.
pub fn rescue_to_stdout(folder: &Path) -> anyhow::Result<Rescued> {
    ensure!(!io::stdout().is_terminal(), "a backup cannot go to a terminal: redirect the output, or name a file");
    let parent = std::path::absolute(folder)?.with_file_name("");
    // Use the same prefix as the installer's work folders, so that the installer removes the folder if this process is
    // killed.
    let scratch = tempfile::Builder::new().prefix(".recovery.").tempdir_in(&parent);
    let scratch = scratch.with_context(|| format!("{} cannot be written: name a file", parent.display()))?;
    let file = scratch.path().join("rescued.backup");
    let rescued = rescue(folder, &file)?;
    let mut stdout = io::stdout().lock();
    let written = io::copy(&mut File::open(file)?, &mut stdout).and_then(|_| stdout.flush());
    written.context("the backup cannot be written to standard output")?;
    Ok(rescued)
}

/// Prints as JSON what a rescue of `folder` would find. Temporary files are created next to `file`, which is not
/// written.
pub fn examine(folder: &Path, file: &Path) -> anyhow::Result<()> {
    let work = copy_beside(folder, file)?;
    let (_, found) = tokio::runtime::Runtime::new()?.block_on(replay(work.path()))?;
    server_kit::say!("{}", shown_json(&serde_json::to_string(&found)?));
    Ok(())
}

fn unusable(folder: &Path) -> String {
    let from = folder.display();
    format!("nothing can be rescued from {from}; try another replica's folder, or restore the last backup")
}

fn left_out(failed: &FailedEntry, found: &Examination) -> String {
    let acknowledged = if found.build.as_ref().is_some_and(|it| it.build == failed.build && it.predates(failed)) {
        "This replica has acknowledged none of them, but a replica with another build may have"
    } else {
        "They may have been acknowledged, because another build has used this folder"
    };
    format!(
        "this program cannot apply {failed}. The backup leaves out that entry and {} later ones. {acknowledged}. See {RUNBOOK}",
        grouped(found.last_log.index - failed.index)
    )
}

fn copy_beside(folder: &Path, file: &Path) -> anyhow::Result<WorkFolder> {
    let from = folder.display();
    let to = file.display();
    ensure!(
        folder.join("db").join("CURRENT").try_exists().with_context(|| format!("{from} cannot be read"))?,
        "{from} has no data of a replica: name the folder of one, such as run/catalog-1"
    );
    ensure!(file.symlink_metadata().is_err(), "{to} exists already: name another file");
    ensure!(!is_inside(file, folder)?, "{to} is inside {from}, which must stay as it is: name a file elsewhere");
    ensure!(!disk::is_in_use(folder)?, "{from} is in use: stop its replica first");
    let work = WorkFolder::beside(file)?;
    note(format_args!("copying {from}"));
    copy(folder, work.path()).with_context(|| format!("{from} cannot be copied to {}", work.path().display()))?;
    Ok(work)
}

/// Applies the whole log in `copy`, a copy of a data folder, and reports what was found.
async fn replay(copy: &Path) -> anyhow::Result<(StateMachine, Examination)> {
    let db = Db::open(copy)?;
    review_snapshots(&db)?;
    let mut machine = StateMachine::open(db.clone())?;
    let applied = machine.state().applied();
    let (last_log, failed) = apply_log(&db, &mut machine).await?;
    let state = machine.state();
    let damage = loss(&db, last_log.index)?;
    ensure!(state.applied() > 0, "{}", damage.as_deref().unwrap_or("its replica has never stored anything"));
    let found = Examination {
        group: HistoryId::of(state.group()).map(|id| id.to_string()),
        applied,
        last_log,
        revision: state.applied(),
        failed,
        noted: halt::note::read(copy).map(|note| note.entry).filter(|entry| entry.index > applied),
        build: disk::start::read_build(&db)?,
        damage,
        is_closed: state.is_closed(),
    };
    Ok((machine, found))
}

/// Removes damaged snapshots from the copied data folder, because the database may still be intact. Marks a snapshot
/// that is ahead of the database for installation.
fn review_snapshots(db: &Db) -> anyhow::Result<()> {
    let folder = db.dir().join(SNAPSHOTS);
    fs::create_dir_all(&folder)?;
    for path in disk::files_with_extension(&folder, "snap")? {
        let name = path.file_name().unwrap_or_default();
        match snapshot_file::check(File::open(&path)?) {
            Ok(contents) if contents.revision > read_applied(db)?.revision() => {
                db.raw().put_cf(db.cf(CF_STATE), STATE_INSTALLING, name.as_encoded_bytes())?;
            }
            Ok(_) => {}
            Err(error) => {
                note(format_args!("the snapshot {} {error}; continuing without it", name.display()));
                fs::remove_file(path)?;
            }
        }
    }
    Ok(())
}

/// Returns why a log that is readable up to the index `applied` may lack acknowledged writes. RocksDB silently drops
/// everything after corruption in its WAL, so only the mark file reveals the loss.
fn loss(db: &Db, applied: u64) -> anyhow::Result<Option<String>> {
    let Ok(mark) = MarkFile::open(db.dir(), false) else {
        return Ok(Some(format!("its file `mark` is unreadable, so revisions after {} may be lost", grouped(applied))));
    };
    if let Some(synced) = mark.mark().log {
        let last = grouped(synced.index);
        if synced.index > applied {
            return Ok(Some(format!("revisions {} to {last} were synced, and are lost", grouped(applied + 1))));
        }
        // The lost part of the WAL may have overwritten an earlier leader's uncommitted entries, which are now back.
        let entry = db.raw().get_cf(db.cf(CF_LOG), log_key(synced.index)).ok().flatten();
        let entry = entry.and_then(|bytes| decode_entry(&bytes).ok());
        if entry.is_some_and(|entry| StoredLogId::from(entry.log_id) != synced) {
            return Ok(Some(format!(
                "the last revisions up to {last} are lost, and discarded writes are in their place"
            )));
        }
    }
    Ok(disk::start::read_fault(db)?.map(|_| "its state differed from that of the other replicas".to_owned()))
}

/// Whether `file`, which need not exist, is below `folder`.
fn is_inside(file: &Path, folder: &Path) -> io::Result<bool> {
    let folder = folder.canonicalize()?;
    let existing = std::path::absolute(file)?.ancestors().find_map(|path| path.canonicalize().ok());
    Ok(existing.is_some_and(|path| path.starts_with(folder)))
}

/// Applies the rest of the log, as far as it can be read and applied. Returns the last readable entry, and the entry on
/// which the rules panicked, if any.
async fn apply_log(db: &Db, machine: &mut StateMachine) -> anyhow::Result<(LogPosition, Option<FailedEntry>)> {
    let position = |id: StoredLogId| LogPosition { term: id.term, index: id.index };
    let mut last = read_applied(db)?.last_log_id.map(position).unwrap_or_default();
    let mut failed = None;
    loop {
        let next = last.index + 1;
        let from = log_key(next);
        let rows = db.raw().iterator_cf(db.cf(CF_LOG), IteratorMode::From(&from, Direction::Forward));
        let mut entries: Vec<Entry> = Vec::with_capacity(TOGETHER);
        let mut end = None;
        for row in rows.take(TOGETHER) {
            let expected = next + entries.len() as u64;
            match row.map_err(io::Error::other).and_then(|(_, value)| decode_entry(&value)) {
                Ok(entry) if entry.log_id.index == expected => entries.push(entry),
                Ok(entry) => {
                    end = Some(format!("entries {expected} to {} are missing", entry.log_id.index - 1));
                    break;
                }
                Err(error) => {
                    end = Some(format!("entry {expected} cannot be read ({error})"));
                    break;
                }
            }
        }
        if entries.is_empty() && end.is_none() {
            return Ok((last, failed));
        }
        last = entries.last().map_or(last, |entry| position(entry.log_id.into()));
        if failed.is_none() {
            failed = apply_until_failure(machine, entries).await?;
        }
        if let Some(why) = end {
            note(format_args!("{why}: the backup ends before that"));
            return Ok((last, failed));
        }
    }
}

/// Copies a replica's data folder. Immutable table files are hard-linked instead, if the file system allows that.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let path = entry.path();
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            fs::create_dir_all(&target)?;
            copy(&path, &target)?;
            continue;
        }
        let is_table = path.extension().is_some_and(|extension| extension == "sst");
        if entry.file_name() != disk::RESERVE && !(is_table && fs::hard_link(&path, &target).is_ok()) {
            fs::copy(&path, &target)?;
        }
    }
    File::open(to)?.sync_all()
}
