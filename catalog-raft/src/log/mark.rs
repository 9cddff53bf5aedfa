//! The mark: the last synced log id and vote, kept in a small file next to the database.
//!
//! RocksDB recovers to the last consistent point of its WAL, so corruption in the middle of the WAL silently undoes
//! synced entries and votes. The replica could then vote twice in a term, or help to elect a leader that lacks
//! committed entries. The mark detects this: everything that it records must have been recovered.
//!
//! The file has two slots, each in its own sector. They are written alternately with an increasing number, so a torn
//! write leaves the other slot intact. The mark is written after each sync but is not synced itself, since a power
//! failure only leaves an older mark. Only lowering the mark must be durable.

use std::{
    fs::{self, File},
    io::{self, Write},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use crate::{
    disk::{
        OpenError,
        codec::{StoredLogId, StoredVote, from_bytes, to_bytes},
        sync_dir,
    },
    raft::Vote,
};

/// The name of the file in the data folder that records the last synced entry and vote.
pub const FILE: &str = "mark";
/// The distance between the file's two slots: at least the sector size of any disk.
const SLOT_DISTANCE: u64 = 4096;
/// The size of a slot: smaller than any disk's sector, so that a write is rarely torn.
const SLOT_BYTES: usize = 128;
/// The size of a slot's header, which holds a checksum and a length.
const HEADER: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Mark {
    pub log: Option<StoredLogId>,
    pub vote: Option<StoredVote>,
}

/// The log ids and the vote that were found in the database at startup.
#[derive(Debug, Clone, Copy, Default)]
pub struct Recovered {
    /// The last log entry, or the last purged entry if the log is empty.
    pub last: Option<StoredLogId>,
    pub purged: Option<StoredLogId>,
    /// The entry at the index that the mark records as synced, if the log has one there.
    pub at_mark: Option<StoredLogId>,
    pub vote: Option<StoredVote>,
}

impl Mark {
    /// Checks that no synced entry or vote is missing from `recovered`. The mark is lowered before each truncation, so
    /// the entry that it records must be in the log unless it has been purged.
    pub fn verify(&self, recovered: &Recovered) -> Result<(), String> {
        if let Some(synced) = self.log {
            let purged = recovered.purged.is_some_and(|purged| purged.index >= synced.index);
            if !purged && recovered.at_mark != Some(synced) {
                return Err(format!(
                    "this disk has lost synced log entries: it had synced up to {}, and {}",
                    shown(&synced),
                    match (recovered.at_mark, recovered.last) {
                        (Some(other), _) => format!("holds {} in its place", shown(&other)),
                        (None, Some(last)) => format!("came back with entries up to {}", shown(&last)),
                        (None, None) => "came back without any".to_owned(),
                    }
                ));
            }
        }
        if let Some(synced) = self.vote {
            let synced = Vote::from(synced);
            let found = recovered.vote.map(Vote::from);
            if found.is_none_or(|found| !matches!(found.partial_cmp(&synced), Some(order) if order.is_ge())) {
                return Err(format!(
                    "this disk has lost a synced vote: it had synced {synced}, and came back with {}",
                    found.map_or_else(|| "none".to_owned(), |vote| vote.to_string())
                ));
            }
        }
        Ok(())
    }
}

fn shown(id: &StoredLogId) -> String {
    format!("{}.{}", id.term, id.index)
}

/// One of the two copies of the mark in its file. The copy with the higher `number` is the newer.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Slot {
    number: u64,
    mark: Mark,
}

/// The open file that records the last synced log id and vote.
#[derive(Debug)]
pub struct MarkFile {
    file: File,
    number: u64,
    mark: Mark,
}

impl MarkFile {
    /// Opens the mark file in the data folder `dir`. A missing file is created only if the log store is `fresh`,
    /// meaning that it has no vote and no entry.
    pub fn open(dir: &Path, fresh: bool) -> Result<Self, OpenError> {
        let path = dir.join(FILE);
        if !path.exists() {
            if !fresh {
                return Err(OpenError::damaged(&path, "the mark of what was synced is missing"));
            }
            create(dir, &path).map_err(OpenError::io(&path))?;
        }
        let file = File::options().read(true).write(true).open(&path).map_err(OpenError::io(&path))?;
        let slots = [0, 1].map(|place| read_slot(&file, place));
        let newest = slots.into_iter().flatten().max_by_key(|slot| slot.number);
        let Slot { number, mark } =
            newest.ok_or_else(|| OpenError::damaged(&path, "the mark of what was synced is damaged"))?;
        Ok(Self { file, number, mark })
    }

    pub fn mark(&self) -> Mark {
        self.mark
    }

    /// Records `mark` as the last synced log id and vote. The file itself is not synced.
    pub fn write(&mut self, mark: Mark) -> io::Result<()> {
        if mark == self.mark {
            return Ok(());
        }
        self.mark = mark;
        self.write_next()
    }

    /// Lowers the mark to `after` before the later entries are truncated, and syncs the file: if a power failure kept
    /// the truncation but lost the lower mark, a healthy disk would be refused. Both slots are written, so that neither
    /// refers to a truncated entry.
    pub fn lower(&mut self, after: Option<StoredLogId>) -> io::Result<()> {
        if self.mark.log.map(|log| log.index) <= after.map(|after| after.index) {
            return Ok(());
        }
        self.mark.log = after;
        self.write_next()?;
        self.write_next()?;
        self.file.sync_data()
    }

    fn write_next(&mut self) -> io::Result<()> {
        self.number += 1;
        let slot = encode(&Slot { number: self.number, mark: self.mark });
        self.file.write_all_at(&slot, self.number % 2 * SLOT_DISTANCE)
    }
}

/// Creates the mark file under a temporary name and renames it, so that a crash leaves either no file or a complete
/// file.
fn create(dir: &Path, path: &Path) -> io::Result<()> {
    let draft: PathBuf = path.with_extension("new");
    let mut bytes = Vec::new();
    for number in [0, 1] {
        bytes.extend(encode(&Slot { number, mark: Mark::default() }));
        bytes.resize((number as usize + 1) * SLOT_DISTANCE as usize, 0);
    }
    let mut file = File::create(&draft)?;
    file.write_all(&bytes)?;
    file.sync_all()?;
    fs::rename(&draft, path)?;
    sync_dir(dir)
}

fn encode(slot: &Slot) -> [u8; SLOT_BYTES] {
    let record = to_bytes(slot);
    let mut bytes = [0; SLOT_BYTES];
    bytes[HEADER..HEADER + record.len()].copy_from_slice(&record);
    let length = u32::try_from(record.len()).expect("a record is smaller than a slot");
    bytes[4..HEADER].copy_from_slice(&length.to_be_bytes());
    let checksum = crc32fast::hash(&bytes[4..]);
    bytes[..4].copy_from_slice(&checksum.to_be_bytes());
    bytes
}

/// Reads slot number `place` (0 or 1) of the mark file. Returns `None` if the slot is damaged.
fn read_slot(file: &File, place: u64) -> Option<Slot> {
    let mut bytes = [0; SLOT_BYTES];
    file.read_exact_at(&mut bytes, place * SLOT_DISTANCE).ok()?;
    let (header, record) = bytes.split_at(HEADER);
    let checksum = u32::from_be_bytes(header[..4].try_into().expect("four bytes"));
    let length = u32::from_be_bytes(header[4..].try_into().expect("four bytes"));
    if crc32fast::hash(&bytes[4..]) != checksum {
        return None;
    }
    from_bytes(record.get(..usize::try_from(length).ok()?)?).ok()
}

#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod tests {
    use super::*;

    fn log(term: u64, index: u64) -> Option<StoredLogId> {
        Some(StoredLogId { term, index })
    }

    fn vote(term: u64, node: u64, committed: bool) -> Option<StoredVote> {
        Some(StoredVote { term, node, committed })
    }

    fn damage(dir: &Path, place: u64) {
        let file = File::options().read(true).write(true).open(dir.join(FILE)).unwrap();
        let mut byte = [0];
        let offset = place * SLOT_DISTANCE + HEADER as u64 + 1;
        file.read_exact_at(&mut byte, offset).unwrap();
        file.write_all_at(&[byte[0] ^ 0x40], offset).unwrap();
    }

    #[test]
    fn the_largest_slot_fits() {
        let mark = Mark { log: log(u64::MAX, u64::MAX), vote: vote(u64::MAX, u64::MAX, true) };
        assert!(to_bytes(&Slot { number: u64::MAX, mark }).len() + HEADER <= SLOT_BYTES);
    }

    #[test]
    fn a_written_mark_is_read_back() {
        let dir = tempfile::tempdir().unwrap();
        let mut file = MarkFile::open(dir.path(), true).unwrap();
        assert_eq!(file.mark(), Mark::default());
        for index in 0..10 {
            let mark = Mark { log: log(3, index), vote: vote(3, 2, true) };
            file.write(mark).unwrap();
            assert_eq!(MarkFile::open(dir.path(), false).unwrap().mark(), mark);
        }
    }

    #[test]
    fn a_torn_slot_leaves_the_one_before() {
        let dir = tempfile::tempdir().unwrap();
        let mut file = MarkFile::open(dir.path(), true).unwrap();
        file.write(Mark { log: log(1, 1), vote: None }).unwrap();
        file.write(Mark { log: log(1, 2), vote: None }).unwrap();
        damage(dir.path(), file.number % 2);
        assert_eq!(MarkFile::open(dir.path(), false).unwrap().mark().log, log(1, 1));
        damage(dir.path(), (file.number + 1) % 2);
        for fresh in [false, true] {
            assert!(matches!(MarkFile::open(dir.path(), fresh), Err(OpenError::Damaged { .. })));
        }
    }

    #[test]
    fn a_missing_or_cut_mark_is_an_error() {
        let dir = tempfile::tempdir().unwrap();
        assert!(matches!(MarkFile::open(dir.path(), false), Err(OpenError::Damaged { .. })));
        drop(MarkFile::open(dir.path(), true).unwrap());
        File::options().write(true).open(dir.path().join(FILE)).unwrap().set_len(10).unwrap();
        assert!(matches!(MarkFile::open(dir.path(), true), Err(OpenError::Damaged { .. })));
    }

    #[test]
    fn lowering_reaches_both_slots_and_never_raises() {
        let dir = tempfile::tempdir().unwrap();
        let mut file = MarkFile::open(dir.path(), true).unwrap();
        file.write(Mark { log: log(1, 5), vote: vote(1, 1, false) }).unwrap();
        file.lower(log(1, 7)).unwrap();
        assert_eq!(file.mark().log, log(1, 5));
        file.lower(log(1, 3)).unwrap();
        damage(dir.path(), file.number % 2);
        let mark = MarkFile::open(dir.path(), false).unwrap().mark();
        assert_eq!(mark, Mark { log: log(1, 3), vote: vote(1, 1, false) });
        file.lower(None).unwrap();
        assert_eq!(file.mark().log, None);
    }

    #[test]
    fn refuses_a_log_behind_the_mark() {
        let mark = Mark { log: log(2, 5), vote: None };
        let recovered = |last, purged, at_mark| Recovered { last, purged, at_mark, vote: None };
        assert!(mark.verify(&recovered(log(2, 5), None, log(2, 5))).is_ok());
        assert!(mark.verify(&recovered(log(3, 9), None, log(2, 5))).is_ok());
        assert!(mark.verify(&recovered(log(3, 9), log(2, 5), None)).is_ok());
        assert!(mark.verify(&recovered(log(3, 9), log(3, 9), None)).is_ok());
        let behind = mark.verify(&recovered(log(2, 4), None, None)).unwrap_err();
        assert!(behind.contains("had synced up to 2.5") && behind.contains("up to 2.4"), "{behind}");
        assert!(mark.verify(&recovered(None, None, None)).is_err());
        assert!(mark.verify(&recovered(log(1, 9), None, log(1, 5))).is_err());
        assert!(mark.verify(&recovered(log(1, 4), log(1, 4), None)).is_err());
    }

    #[test]
    fn refuses_a_vote_behind_the_mark() {
        let verify = |synced, vote| {
            let mark = Mark { log: None, vote: synced };
            mark.verify(&Recovered { vote, ..Recovered::default() })
        };
        assert!(verify(None, None).is_ok());
        assert!(verify(vote(2, 1, false), vote(2, 1, false)).is_ok());
        assert!(verify(vote(2, 1, false), vote(2, 1, true)).is_ok());
        // Voted for 1, but 3 won the term: openraft holds a committed vote for the greater.
        assert!(verify(vote(2, 1, false), vote(2, 3, true)).is_ok());
        assert!(verify(vote(2, 1, false), vote(3, 2, false)).is_ok());
        assert!(verify(vote(2, 1, false), None).is_err());
        assert!(verify(vote(2, 1, true), vote(2, 1, false)).is_err());
        assert!(verify(vote(2, 1, false), vote(2, 3, false)).is_err());
        assert!(verify(vote(2, 1, false), vote(1, 1, true)).is_err());
    }
}
