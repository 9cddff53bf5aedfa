//! What the group remembers of its operators: whether they hold an upgrade, and when they last made a backup. Each replica keeps it on
//! disk and adds it to its integrity reports, so that all of them know it a second later.

use std::{io, sync::Mutex, time::Duration};

use catalog_model::Revision;
use serde::{Deserialize, Serialize};

use super::clocks::now_ms;
use crate::disk::{self, Db};

/// How far the clock of another replica may be ahead.
const CLOCK_SLACK_MS: u64 = 10 * 60 * 1000;

/// What is remembered. Later versions add fields behind these.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Notes {
    /// The group does not rise by itself from this level.
    pub held_at: u8,
    pub backup: Option<Backup>,
}

/// A backup that somebody has on a disk of theirs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    /// It includes everything up to this revision.
    pub revision: Revision,
    /// When it was complete, in milliseconds since the Unix epoch.
    pub at_ms: u64,
}

impl Backup {
    /// How long ago it was complete.
    pub fn age(&self) -> Duration {
        Duration::from_millis(now_ms().saturating_sub(self.at_ms))
    }
}

impl Notes {
    /// The newer of each. A backup that a wrong clock has dated in the future would hide that later ones are missing, so it counts least.
    fn merged(self, other: Self) -> Self {
        let latest = now_ms().saturating_add(CLOCK_SLACK_MS);
        let backups = [self.backup, other.backup].into_iter().flatten();
        let backup = backups.max_by_key(|backup| (backup.at_ms <= latest, backup.at_ms));
        Self { held_at: self.held_at.max(other.held_at), backup }
    }
}

/// The notes of this replica.
#[derive(Debug)]
pub struct NoteBook {
    db: Db,
    notes: Mutex<Notes>,
}

impl NoteBook {
    pub fn open(db: Db) -> io::Result<Self> {
        let notes = Mutex::new(disk::start::read_notes(&db)?);
        Ok(Self { db, notes })
    }

    pub fn get(&self) -> Notes {
        *disk::lock_beside_writes(&self.notes).expect(NOT_POISONED)
    }

    /// Adds what an operator or another replica says.
    pub fn add(&self, said: Notes) {
        let mut notes = disk::lock_beside_writes(&self.notes).expect(NOT_POISONED);
        let merged = notes.merged(said);
        if merged != *notes {
            *notes = merged;
            disk::start::write_notes(&self.db, &merged);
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
