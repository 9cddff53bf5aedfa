//! Tracks a replica's newest snapshot, and whether it must be rewritten.
//!
//! A snapshot only duplicates the database, so a damaged snapshot is moved aside and rebuilt. Writing a snapshot
//! verifies the database (`row_check.rs`), so it is also rebuilt every day.

use std::{
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use catalog_model::Revision;
use tokio::time::Instant;

use super::snapshot::{self, Header, SnapshotFile};
use crate::threads;

const RENEW_AFTER: Duration = Duration::from_secs(24 * 60 * 60);
/// How long after startup a replica without any snapshot writes its first.
const FIRST_AFTER: Duration = Duration::from_secs(60 * 60);

/// A complete snapshot file and its header.
pub(super) type SavedSnapshot = (Header, SnapshotFile);

#[derive(Debug, Clone)]
pub struct CurrentSnapshot(Arc<Mutex<Current>>);

#[derive(Debug)]
struct Current {
    saved: Option<SavedSnapshot>,
    renew_at: Instant,
    /// Whether `saved` was found damaged and moved aside. It is kept until the next snapshot, because openraft must
    /// always get one; a follower would refuse the damaged file.
    is_damaged: bool,
    is_verifying: bool,
    damaged: u64,
    set_aside: Option<PathBuf>,
}

impl CurrentSnapshot {
    /// Finds the newest snapshot in `folder`. The database is at revision `applied`.
    pub(super) fn open(folder: &Path, applied: Revision) -> io::Result<Self> {
        let renew_at = Instant::now() + FIRST_AFTER;
        let mut current =
            Current { saved: None, renew_at, is_damaged: false, is_verifying: false, damaged: 0, set_aside: None };
        if let Some(path) = snapshot::newest_path(folder)? {
            let opened = snapshot::open(&path).and_then(|(header, file)| {
                // A snapshot that is ahead of the database is about to be installed, so verify it now. Otherwise verify
                // it later, so that startup time does not grow with the number of orders.
                if header.last_log_id.is_some_and(|id| id.index > applied) {
                    snapshot::verify(&path)?;
                } else {
                    file.suspect();
                }
                Ok((header, file))
            });
            match opened {
                Ok(saved) => {
                    current.renew_at = Instant::now() + RENEW_AFTER.saturating_sub(saved.1.age());
                    current.saved = Some(saved);
                }
                Err(error) if is_damage(&error) => current.note_damage(&error, Some(snapshot::set_aside(&path)?)),
                Err(error) => return Err(error),
            }
        }
        Ok(Self(Arc::new(Mutex::new(current))))
    }

    pub(super) fn get(&self) -> Option<SavedSnapshot> {
        self.lock().saved.clone()
    }

    /// The revision of the newest snapshot, or 0 if there is none.
    pub fn revision(&self) -> Revision {
        self.lock().saved.as_ref().and_then(|(header, _)| header.last_log_id).map_or(0, |id| id.index)
    }

    /// The size of the newest snapshot in bytes, or 0 if there is none.
    pub(super) fn bytes(&self) -> u64 {
        self.lock().saved.as_ref().map_or(0, |(_, file)| file.len())
    }

    pub(super) fn replace(&self, saved: SavedSnapshot) {
        self.lock().replace(saved);
    }

    /// Makes the given snapshot current unless the current snapshot is newer. Returns the file of the snapshot that is
    /// now current.
    pub(super) fn advance(&self, (header, file): SavedSnapshot) -> SnapshotFile {
        let mut current = self.lock();
        // A snapshot that was installed meanwhile may be newer. It must be kept, because the log is purged up to it.
        match &current.saved {
            Some((newer, its_file)) if newer.last_log_id > header.last_log_id => its_file.clone(),
            _ => {
                current.replace((header, file.clone()));
                file
            }
        }
    }

    /// Whether a snapshot must be written, even if nothing was applied since the last snapshot.
    pub fn is_due(&self) -> bool {
        self.lock().renew_at <= Instant::now()
    }

    pub fn make_due(&self) {
        self.lock().renew_at = Instant::now();
    }

    pub fn is_damaged(&self) -> bool {
        self.lock().is_damaged
    }

    /// How many snapshot files were found damaged since startup.
    pub fn damaged(&self) -> u64 {
        self.lock().damaged
    }

    /// A warning that a snapshot was found damaged. It lasts until the operator deletes the damaged file.
    pub fn warning(&self) -> Option<String> {
        let path = self.lock().set_aside.clone()?;
        path.exists().then(|| {
            format!("a damaged snapshot was set aside: check this machine's disk, then delete {}", path.display())
        })
    }

    /// Verifies the newest snapshot in the background if it has been marked as suspect.
    pub fn verify_if_suspect(&self) {
        let mut current = self.lock();
        let saved = if current.is_verifying || current.is_damaged { None } else { current.saved.as_ref() };
        let Some(file) = saved.map(|(_, file)| file.clone()).filter(SnapshotFile::take_suspicion) else { return };
        current.is_verifying = true;
        drop(current);
        let this = self.clone();
        let suspect = file.clone();
        if threads::spawn_low_priority("verify", move || this.verify(&file)).is_err() {
            // The process is at its limit of threads, which it reports itself. The next call tries again.
            suspect.suspect();
            self.lock().is_verifying = false;
        }
    }

    fn verify(&self, file: &SnapshotFile) {
        match snapshot::verify(file.path()) {
            Ok(_) => tracing::info!("verified the snapshot {}", file.path().display()),
            // A newer snapshot has replaced this file, so the error does not matter.
            Err(_) if !file.has_its_name() => {}
            Err(error) if is_damage(&error) => {
                let moved = snapshot::set_aside(file.path());
                let moved = moved.inspect_err(|error| tracing::warn!("a damaged snapshot stays in place: {error}"));
                self.lock().note_damage(&error, moved.ok());
            }
            Err(error) => tracing::warn!("the snapshot {} could not be verified: {error}", file.path().display()),
        }
        self.lock().is_verifying = false;
    }

    fn lock(&self) -> MutexGuard<'_, Current> {
        self.0.lock().expect("no holder of this lock can panic")
    }
}

impl Current {
    fn replace(&mut self, saved: SavedSnapshot) {
        self.saved = Some(saved);
        self.renew_at = Instant::now() + RENEW_AFTER;
        self.is_damaged = false;
    }

    fn note_damage(&mut self, error: &io::Error, set_aside: Option<PathBuf>) {
        tracing::warn!(
            "a damaged snapshot is set aside and rebuilt from the database; check this machine's disk: {error}"
        );
        self.damaged += 1;
        self.is_damaged = true;
        self.renew_at = Instant::now();
        self.set_aside = set_aside;
    }
}

/// A lack of memory, permissions or file descriptors says nothing about the file.
fn is_damage(error: &io::Error) -> bool {
    error.raw_os_error().is_none_or(|code| code == rustix::io::Errno::IO.raw_os_error())
}
