//! The operators' notes: whether an upgrade is on hold, and when the last backup was made. Each replica stores the
//! notes on disk and adds them to its integrity reports, so that all replicas have them a second later.

use std::{io, sync::Mutex, time::Duration};

use catalog_model::Revision;
use serde::{Deserialize, Serialize};

use super::clocks::now_ms;
use crate::disk::{self, Db, keys::META_NOTES};

/// How far in the future a backup's time may lie and still be trusted, to allow for another replica's clock.
const CLOCK_SLACK_MS: u64 = 10 * 60 * 1000;

/// The upgrade hold and the last backup. Later versions may append fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Notes {
    /// The feature level at which an operator has put the automatic upgrade on hold.
    pub held_at: u8,
    pub backup: Option<Backup>,
}

/// A backup whose receipt a client has confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    /// The backup includes everything up to this revision.
    pub revision: Revision,
    /// When the backup was completed, in milliseconds since the Unix epoch.
    pub at_ms: u64,
}

impl Backup {
    /// The time since the backup was completed.
    pub fn age(&self) -> Duration {
        Duration::from_millis(now_ms().saturating_sub(self.at_ms))
    }
}

impl Notes {
    /// Merges two sets of notes, keeping the higher hold and the newer backup. A backup that a wrong clock has dated in
    /// the future ranks last, because it would hide that later backups are missing.
    fn merged(self, other: Self) -> Self {
        let latest = now_ms().saturating_add(CLOCK_SLACK_MS);
        let backups = [self.backup, other.backup].into_iter().flatten();
        let backup = backups.max_by_key(|backup| (backup.at_ms <= latest, backup.at_ms));
        Self { held_at: self.held_at.max(other.held_at), backup }
    }
}

/// This replica's copy of the operators' notes, kept in memory and on disk.
#[derive(Debug)]
pub struct NoteBook {
    db: Db,
    notes: Mutex<Notes>,
}

impl NoteBook {
    pub fn open(db: Db) -> io::Result<Self> {
        let notes = Mutex::new(disk::start::read(&db, META_NOTES)?.unwrap_or_default());
        Ok(Self { db, notes })
    }

    pub fn get(&self) -> Notes {
        *disk::lock_beside_writes(&self.notes).expect(NOT_POISONED)
    }

    /// Merges in the notes from an operator's request or another replica, and stores the result if it has changed.
    pub fn add(&self, said: Notes) {
        let mut notes = disk::lock_beside_writes(&self.notes).expect(NOT_POISONED);
        let merged = notes.merged(said);
        if merged != *notes {
            *notes = merged;
            // On a full disk, the notes remain only in memory and on the other replicas.
            disk::start::write_if_room(&self.db, META_NOTES, &merged);
        }
    }
}

const NOT_POISONED: &str = "nothing panics while it holds this lock";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_keep_their_bytes() {
        let backup = Some(Backup { revision: 300, at_ms: 9 });
        crate::golden::keeps(&Notes { held_at: 4, backup }, "0401fb2c0109");
    }

    #[test]
    fn the_last_backup_counts_wherever_it_was_noted() {
        let dir = tempfile::tempdir().unwrap();
        let backup = |revision, at_ms| Some(Backup { revision, at_ms });
        let db = Db::open(dir.path()).unwrap();
        let notes = NoteBook::open(db.clone()).unwrap();
        assert_eq!(notes.get(), Notes::default());
        notes.add(Notes { held_at: 4, backup: None });
        notes.add(Notes { held_at: 0, backup: backup(300, 9) });
        // From a group that was restored, revisions may be lower.
        notes.add(Notes { held_at: 3, backup: backup(200, 10) });
        notes.add(Notes { held_at: 0, backup: backup(400, 8) });
        notes.add(Notes { held_at: 0, backup: backup(500, now_ms() + 2 * CLOCK_SLACK_MS) });
        let known = Notes { held_at: 4, backup: backup(200, 10) };
        assert_eq!(notes.get(), known);
        assert_eq!(NoteBook::open(db).unwrap().get(), known);
    }
}
