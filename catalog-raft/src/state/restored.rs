//! Makes a backup the first state of a new group.
//!
//! The new group's revisions and terms lie far beyond those of the old one. So clients that know later revisions than
//! the backup has learn that those are gone, and commands that were under way are refused as expired.
//!
//! A fixed jump from the backup's revision would not do: a backup cannot know that it was restored before, so two
//! restores would use the same revisions. The first revision comes from the clock instead: microseconds since 2025. No
//! group appends a million entries a second, so each restore starts beyond all earlier groups. If the clock is
//! implausible, the jump is random.
//!
//! # Invariants
//!
//! - With a correct clock, no revision is given twice, however often a backup is restored.
//! - Each restore begins a new history, with a new group id.

use std::{
    fs, io,
    ops::Range,
    path::Path,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use catalog_model::{NodeId, Revision};
use catalog_rules::Level;
use rocksdb::WriteBatch;
use serde::{Deserialize, Serialize};

use super::{
    SNAPSHOTS,
    snapshot::{Header, SnapshotReader, SnapshotWriter},
};
use crate::disk::{
    Db,
    codec::{StoredLogId, StoredMembership, StoredVote, from_bytes, to_bytes},
    keys::{CF_META, CF_STATE, META_PURGED, META_RESTORED, META_VOTE, STATE_INSTALLING},
};

/// 2025-01-01, since the Unix epoch. Counted from there, revisions fit the 15 digits of a spreadsheet for 31 years.
const EPOCH: Duration = archive::REVISION_EPOCH;
/// Microseconds since [`EPOCH`] that a correct clock can show. The end leaves ample room below 2^53, up to which JavaScript is exact.
const PLAUSIBLE: Range<u64> = 10_000_000_000_000..1 << 52;
/// With a wrong clock, revisions jump by a random number of this range: more than the old group can have used since the backup.
const JUMPS: Range<u64> = 10_000_000_000..1_000_000_000_000;
/// Terms jump too, by one for every 10 ms: no election is that fast.
const REVISIONS_PER_TERM: u64 = 10_000;

/// Which backup a group was founded with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restored {
    pub revision: Revision,
    /// The hash of its state.
    pub hash: u128,
}

impl Restored {
    /// For the backup in this file, of which only the beginning is read.
    pub fn of(backup: &Path) -> io::Result<Self> {
        let Header { last_log_id, state, .. } = SnapshotReader::open(backup)?.header;
        Ok(Self { revision: last_log_id.map_or(0, |id| id.index), hash: state.hashes.sum() })
    }

    /// The backup that the group of this disk was founded with, if any.
    pub fn on(db: &Db) -> io::Result<Option<Self>> {
        let bytes = db.raw().get_pinned_cf(db.cf(CF_META), META_RESTORED).map_err(io::Error::other)?;
        bytes.map(|bytes| from_bytes(&bytes)).transpose()
    }
}

/// Puts the state of `backup` on the empty disk of replica `founder`, as that of a new group with these members, who all know `level`.
/// The next [`StateMachine::open`](super::StateMachine::open) installs it. If this is interrupted, the disk is still empty.
pub fn bootstrap_from_backup(
    db: &Db,
    backup: &Path,
    founder: NodeId,
    members: StoredMembership,
    level: Level,
) -> io::Result<()> {
    let restored = Restored::of(backup)?;
    let mut reader = SnapshotReader::open(backup)?;
    if reader.header.state.level > level {
        let why = format!(
            "it is of level {}, which not all replicas know: install this version on all of them",
            reader.header.state.level as u8
        );
        return Err(io::Error::new(io::ErrorKind::InvalidData, why));
    }
    if level < Level::Seven {
        tracing::warn!("not all replicas run this version, so no sale is paused: pause waiting lists by hand");
    }
    let before = reader.header.last_log_id.unwrap_or(StoredLogId { term: 0, index: 0 });
    let id = first_log_id(before, SystemTime::now());
    let header = Header {
        format: level.format(),
        last_log_id: Some(id),
        membership_log_id: Some(id),
        membership: members,
        state: reader.header.state.restored(level, rand::random::<u128>().max(1)),
    };
    let folder = db.dir().join(SNAPSHOTS);
    fs::create_dir_all(&folder)?;
    let mut writer = SnapshotWriter::begin(&folder, header)?;
    while let Some(rows) = reader.next_rows()? {
        let table = rows.table;
        for row in rows {
            let (key, value) = row?;
            writer.row(table, &key, &value)?;
        }
    }
    let file = writer.finish()?;
    let name = file.path().file_name().map_or(&[][..], |name| name.as_encoded_bytes());
    let mut batch = WriteBatch::default();
    batch.put_cf(db.cf(CF_STATE), STATE_INSTALLING, name);
    batch.put_cf(db.cf(CF_META), META_VOTE, to_bytes(&StoredVote { term: id.term, node: founder, committed: false }));
    batch.put_cf(db.cf(CF_META), META_PURGED, to_bytes(&id));
    batch.put_cf(db.cf(CF_META), META_RESTORED, to_bytes(&restored));
    db.write(batch);
    db.sync();
    Ok(())
}

/// Where the log of a group starts that is restored `now` from a backup that ends at `before`.
fn first_log_id(before: StoredLogId, now: SystemTime) -> StoredLogId {
    let micros = now.duration_since(UNIX_EPOCH + EPOCH).ok().and_then(|time| u64::try_from(time.as_micros()).ok());
    let index = micros.filter(|micros| PLAUSIBLE.contains(micros) && *micros > before.index).unwrap_or_else(|| {
        tracing::warn!("the clock is wrong, or was at an earlier restore: restart order servers and front ends");
        before.index + rand::random_range(JUMPS)
    });
    StoredLogId { term: (index / REVISIONS_PER_TERM).max(before.term + 1), index }
}

#[cfg(test)]
mod tests {
    use super::*;

    const YEAR: Duration = Duration::from_secs(365 * 86_400);
    const BACKUP: StoredLogId = StoredLogId { term: 7, index: 812_334 };

    #[test]
    fn each_restore_starts_beyond_all_earlier_groups() {
        let (mut now, mut backups) = (UNIX_EPOCH + EPOCH + YEAR, vec![BACKUP]);
        for round in 0..1000 {
            // Each backup is restored twice, also those of restored groups.
            let (first, used) = (first_log_id(backups[round / 2], now), backups[round]);
            assert!(first.index > used.index + 50_000 && first.term > used.term, "{first:?} after {used:?}");
            assert!(first.index < 1 << 53);
            now += Duration::from_secs(1);
            backups.push(StoredLogId { term: first.term + 10, index: first.index + 100_000 });
        }
    }

    #[test]
    fn a_wrong_clock_still_gives_new_revisions_that_javascript_can_read() {
        let ahead = first_log_id(BACKUP, UNIX_EPOCH + YEAR * 150);
        for (before, years) in [(BACKUP, 0), (BACKUP, 400), (ahead, 57)] {
            let [one, other] = [(); 2].map(|()| first_log_id(before, UNIX_EPOCH + YEAR * years));
            assert_ne!(one.index, other.index);
            assert!((before.index + 10_000_000_000..1 << 53).contains(&one.index), "{one:?}");
            assert!(one.term > before.term + 900_000, "{one:?}");
        }
    }
}
