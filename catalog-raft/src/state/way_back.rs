//! Keeps the state from just before a rise of the feature level as a backup file, which the program that stored it can
//! restore. That file is the only way back to that program.
//!
//! # Invariants
//!
//! - The file has every entry before the one that raises the level, and no other.
//! - The file gets its name only when it is complete and verified, so a crash leaves no file rather than a wrong one.

use std::{
    io,
    path::{Path, PathBuf},
};

use catalog_rules::Level;

use super::{State, build::write_rows, snapshot::SnapshotWriter};
use crate::{
    disk::{files_with_extension, removal},
    threads,
};

const PREFIX: &str = "before-level-";
const EXTENSION: &str = "backup";

/// Starts to write `before-level-LEVEL.backup`, and returns once the entry that raises the store to `level` may be
/// applied. A store that serves goes on as soon as its state is captured. An older store waits for the whole file,
/// because no client waits for it, and a start after a crash then writes the file again.
///
/// A failure is only logged, because the entry is committed and every replica must apply it.
pub(super) async fn keep(state: &State, snapshots: &Path, level: Level) {
    if state.is_unused() {
        return;
    }
    let path = state.dir().join(format!("{PREFIX}{}.{EXTENSION}", level as u8));
    if !state.has_room_for_snapshot() {
        return report(&path, Err(io::Error::other(state.db().space().to_string())));
    }
    state.write_deferred();
    let db = state.db().clone();
    let items = state.read_lock().view();
    let target = path.clone();
    // An unfinished file lies among the snapshots, because a start removes such files there.
    let snapshots = snapshots.to_owned();
    let write = move |frozen: &dyn Fn()| {
        let written = write_rows(&db, items, &snapshots, frozen);
        report(&target, written.and_then(|(_, writer)| replace_earlier(writer, db.dir(), &target)));
    };
    tracing::info!("the group rises to level {}: writing {}", level as u8, path.display());
    match threads::spawn_until_ready("way-back", write).await {
        Ok(written) if !state.is_live() => drop(written.await),
        Ok(_) => {}
        Err(error) => report(&path, Err(error)),
    }
}

/// Completes the file as `path`, and then removes the files of earlier rises from `folder`, but no other backups.
fn replace_earlier(writer: SnapshotWriter, folder: &Path, path: &Path) -> io::Result<()> {
    writer.finish_as(path.to_owned())?;
    let is_earlier = |other: &PathBuf| {
        other != path && other.file_name().is_some_and(|name| name.to_string_lossy().starts_with(PREFIX))
    };
    files_with_extension(folder, EXTENSION)?.into_iter().filter(is_earlier).try_for_each(|old| removal::remove(&old))
}

fn report(path: &Path, result: io::Result<()>) {
    match result {
        Ok(()) => tracing::info!("kept {}", path.display()),
        Err(error) => tracing::error!(
            "{} could not be written, so take that file from another replica if you must go back: {error}",
            path.display()
        ),
    }
}

#[cfg(test)]
mod tests;
