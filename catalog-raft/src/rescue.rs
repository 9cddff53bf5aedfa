//! Makes a backup of what a single replica's folder has, without its group and without changing the folder.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use futures::stream;
use openraft::{RaftSnapshotBuilder, storage::RaftStateMachine};
use rocksdb::{Direction, IteratorMode};
use server_kit::{output::note, text::grouped};

use crate::{
    disk::{
        self, Db,
        codec::{StoredLogId, decode_entry},
        keys::{CF_LOG, CF_STATE, STATE_INSTALLING, log_key},
    },
    log::mark::MarkFile,
    raft::Entry,
    state::{SNAPSHOTS, Snapshot, StateMachine, read_applied},
    work_folder::WorkFolder,
};

/// Entries that are applied together.
const TOGETHER: usize = 1024;

/// What a rescued backup has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rescued {
    /// Everything that the replica had synced.
    Complete,
    /// Less, or that cannot be checked. The reason was printed.
    Incomplete,
}

/// Writes all that the replica's folder `folder` has to `file`, with its whole log applied. That may include orders that were not
/// committed when the other replicas were lost.
pub fn rescue(folder: &Path, file: &Path) -> anyhow::Result<Rescued> {
    let (from, to) = (folder.display(), file.display());
    ensure!(
        folder.join("db").join("CURRENT").try_exists().with_context(|| format!("{from} cannot be read"))?,
        "{from} has no data of a replica: name the folder of one, such as run/catalog-1"
    );
    ensure!(file.as_os_str() != "-", "a rescue needs room for a copy of {from} beside its backup: name a file");
    ensure!(file.symlink_metadata().is_err(), "{to} exists already: name another file");
    ensure!(!is_inside(file, folder)?, "{to} is inside {from}, which must stay as it is: name a file elsewhere");
    ensure!(!disk::is_in_use(folder)?, "{from} is in use: stop its replica first");
    let work = WorkFolder::beside(file)?;
    note(format_args!("copying {from}"));
    copy(folder, work.path()).with_context(|| format!("{from} cannot be copied to {}", work.path().display()))?;
    let damaged =
        || format!("nothing can be rescued from {from}; try another replica's folder, or restore the last backup");
    let (snapshot, loss) =
        tokio::runtime::Runtime::new()?.block_on(write_snapshot(work.path())).with_context(damaged)?;
    let written = File::open(&snapshot)?;
    let contents = snapshot_file::check(&written).context("its snapshot").with_context(damaged)?;
    work.publish(&snapshot).with_context(|| format!("{to} cannot be written"))?;
    let (orders, revision) = (grouped(contents.orders), grouped(contents.revision));
    note(format_args!("{to} has {orders} orders, up to revision {revision}; {}", contents.origin()));
    let Some(loss) = loss else { return Ok(Rescued::Complete) };
    note(format_args!(
        "INCOMPLETE: {from} is damaged: {loss}. Acknowledged orders may be missing. Keep the folder, and restore {to} only if no \
         other replica's folder and no backup has more"
    ));
    Ok(Rescued::Incomplete)
}

/// Applies the log in the copy of a folder. Returns a snapshot of the result, and what it lacks.
async fn write_snapshot(copy: &Path) -> anyhow::Result<(PathBuf, Option<String>)> {
    let db = Db::open(copy)?;
    review_snapshots(&db)?;
    let mut machine = StateMachine::open(db.clone())?;
    let had = machine.state().applied();
    apply_log(&db, &mut machine).await?;
    let applied = machine.state().applied();
    let loss = loss(&db, applied)?;
    ensure!(applied > 0, "{}", loss.as_deref().unwrap_or("its replica has never stored anything"));
    note(format_args!("applied {} entries of its log, writing the backup", grouped(applied - had)));
    let Snapshot { snapshot, .. } = machine.get_snapshot_builder().await.build_snapshot().await?;
    Ok((snapshot.path().to_owned(), loss))
}

/// Removes damaged snapshots from the copy, because the database may be intact. Has one installed that is ahead of the database.
fn review_snapshots(db: &Db) -> anyhow::Result<()> {
    let folder = db.dir().join(SNAPSHOTS);
    fs::create_dir_all(&folder)?;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let (path, name) = (entry.path(), entry.file_name());
        if path.extension().is_none_or(|extension| extension != "snap") {
            continue;
        }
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

/// Why the state at revision `applied` may lack acknowledged writes. RocksDB silently drops everything after damage in its WAL, so
/// only the mark shows that.
fn loss(db: &Db, applied: u64) -> anyhow::Result<Option<String>> {
    let Ok(mark) = MarkFile::open(db.dir(), false) else {
        return Ok(Some(format!("its file `mark` is unreadable, so revisions after {} may be lost", grouped(applied))));
    };
    if let Some(synced) = mark.mark().log {
        let last = grouped(synced.index);
        if synced.index > applied {
            return Ok(Some(format!("revisions {} to {last} were synced, and are lost", grouped(applied + 1))));
        }
        // The lost part may have replaced the uncommitted entries of an earlier leader.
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

/// Applies the rest of the log, as far as it can be read.
async fn apply_log(db: &Db, machine: &mut StateMachine) -> anyhow::Result<()> {
    let mut next = machine.state().applied() + 1;
    loop {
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
            return Ok(());
        }
        next += entries.len() as u64;
        machine.apply(stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await?;
        if let Some(why) = end {
            note(format_args!("{why}: the backup ends before that"));
            return Ok(());
        }
    }
}

/// Copies a replica's folder. Files that are never changed are only linked, if the file system can do that.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (path, target) = (entry.path(), to.join(entry.file_name()));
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
