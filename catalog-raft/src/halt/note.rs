//! The record of a log entry on which the rules panicked: a JSON file in the data folder, kept until that entry has
//! been applied.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use serde::{Deserialize, Serialize};
use server_kit::failed_entry::FailedEntry;

use crate::{build_id::build_id, state::State};

const FILE: &str = "failed-entry.json";
/// The replica halts once the same build has failed on the same entry this many times.
const MAX_FAILURES: u32 = 2;
/// The interval between checks whether the failed entry has been applied.
const POLL: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    #[serde(flatten)]
    pub entry: FailedEntry,
    failures: u32,
}

impl Note {
    /// Whether the running build has failed on the entry too often to try again.
    pub fn is_final(&self) -> bool {
        self.failures >= MAX_FAILURES && self.entry.build == build_id()
    }
}

/// Reads the record of a failed entry. An unreadable record counts as absent: the replica tries the entry again, and
/// writes a new record if it fails.
pub fn read(data: &Path) -> Option<Note> {
    serde_json::from_slice(&fs::read(data.join(FILE)).ok()?).ok()
}

pub(super) fn add_failure(data: &Path, entry: &FailedEntry) -> io::Result<Note> {
    let earlier = read(data).filter(|note| note.entry.index == entry.index && note.entry.build == entry.build);
    let note = Note { entry: entry.clone(), failures: earlier.map_or(1, |note| note.failures.saturating_add(1)) };
    write(data, &note)?;
    Ok(note)
}

/// Lowers the failure count, so that the next start tries the entry once more.
pub(super) fn allow_retry(data: &Path, entry: &FailedEntry) -> io::Result<()> {
    write(data, &Note { entry: entry.clone(), failures: MAX_FAILURES - 1 })
}

fn write(data: &Path, note: &Note) -> io::Result<()> {
    cluster_layout::file::replace(&data.join(FILE), serde_json::to_vec_pretty(note)?, 0o600)
}

/// Removes the record of the failed entry `index` once `state` includes that entry.
pub async fn remove_when_applied(data: PathBuf, index: u64, state: Arc<State>) {
    while state.applied() < index {
        tokio::time::sleep(POLL).await;
    }
    tracing::info!("entry {index}, which had failed before, is applied");
    if let Err(error) = fs::remove_file(data.join(FILE)) {
        tracing::warn!("{FILE} cannot be removed, so the next start tries again: {error}");
    }
}

#[cfg(test)]
mod tests {
    use server_kit::failed_entry::Stage;

    use super::*;

    fn entry(index: u64, build: &str) -> FailedEntry {
        FailedEntry {
            term: 1,
            index,
            time_ms: 5,
            commands: 0,
            build: build.to_owned(),
            place: "sale.rs:1:1".to_owned(),
            message: "a bug".to_owned(),
            stage: Stage::BeforeCommands,
            command: None,
        }
    }

    #[test]
    fn only_two_failures_of_this_build_on_one_entry_halt() {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path();
        let halts_after = |index, build| add_failure(data, &entry(index, build)).unwrap().is_final();
        assert!(!halts_after(7, "other"));
        assert!(!halts_after(7, "other"), "this build has not tried");
        assert!(!halts_after(7, build_id()));
        assert!(!halts_after(8, build_id()));
        assert!(halts_after(8, build_id()));
        allow_retry(data, &entry(8, build_id())).unwrap();
        assert!(!read(data).unwrap().is_final());
        assert!(halts_after(8, build_id()));
        fs::write(data.join(FILE), "{").unwrap();
        assert!(!halts_after(8, build_id()));
    }
}
